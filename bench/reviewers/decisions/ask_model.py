"""A reviewer that leaves each prompt in a new directory, and waits for somebody's answer.json there.

Usage: ask_model.py DIRECTORY
"""

import json
import secrets
import shutil
import sys
import time
from pathlib import Path


def review(prompt: bytes, inbox: Path) -> str:
    directory = inbox / secrets.token_hex(4)
    shutil.copytree(Path.cwd(), directory / "files")
    (directory / "prompt").write_bytes(prompt)
    while True:
        try:
            return json.dumps(json.loads((directory / "answer.json").read_bytes()))
        except (FileNotFoundError, ValueError):
            # The answer may be half written.
            time.sleep(0.5)


if __name__ == "__main__":
    print(review(sys.stdin.buffer.read(), Path(sys.argv[1])))
