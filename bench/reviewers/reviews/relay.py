"""A reviewer that judges nothing. It saves what it gets, or repeats an answer that somebody wrote.

Usage: relay.py save|repeat DIRECTORY [--as-claude]

With --as-claude, it wraps the answer as Claude Code does.
"""

import json
import re
import shutil
import sys
from pathlib import Path


def check_words(prompt: bytes, files: Path) -> list[bytes]:
    text = prompt + b"\n" + (files / "check-word.txt").read_bytes()
    return re.findall(rb"^check-word: (\w+)$", text, re.MULTILINE)


def save(prompt: bytes, directory: Path) -> bytes:
    shutil.copytree(Path.cwd(), directory / "files")
    (directory / "prompt").write_bytes(prompt)
    words = [word.decode() for word in check_words(prompt, Path.cwd())]
    return json.dumps({"words": words, "summary": "Saved.", "findings": []}).encode()


def repeat(prompt: bytes, directory: Path) -> bytes:
    """Each run has new check words. Replacing the old ones keeps an answer invalid if it lacks one."""
    answer = (directory / "answer.json").read_bytes()
    saved = check_words((directory / "prompt").read_bytes(), directory / "files")
    for old, new in zip(saved, check_words(prompt, Path.cwd()), strict=True):
        answer = answer.replace(old, new)
    # A finding may name its file by an absolute path.
    return answer.replace(bytes(directory / "files"), bytes(Path.cwd()))


if __name__ == "__main__":
    action = {"save": save, "repeat": repeat}[sys.argv[1]]
    answer = action(sys.stdin.buffer.read(), Path(sys.argv[2]))
    if "--as-claude" in sys.argv[3:]:
        answer = json.dumps({"structured_output": answer.decode(errors="replace")}).encode()
    sys.stdout.buffer.write(answer)
