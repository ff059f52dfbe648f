"""A reviewer that judges nothing. It reports `finding.json` of its home, and saves a hearing there."""

import json
import re
import shutil
import sys
from pathlib import Path

home, prompt = Path.home(), sys.stdin.read()
in_file = Path("check-word.txt").read_text() if Path("check-word.txt").exists() else ""
words = re.findall(r"^check-word: (\w+)$", f"{prompt}\n{in_file}", re.MULTILINE)
findings = []
if "\n# Findings to judge\n" in prompt:
    shutil.copytree(Path.cwd(), home / "hearing/files")
    (home / "hearing/prompt").write_text(prompt, encoding="utf-8")
elif (home / "finding.json").exists():
    findings.append(json.loads((home / "finding.json").read_text()))
print(json.dumps({"words": words, "summary": "Read the patch and the code around it.", "findings": findings}))
