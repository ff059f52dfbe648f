"""The parts of verify.py that read Git objects. They are written from the specification alone."""
