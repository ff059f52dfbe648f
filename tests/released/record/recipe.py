#!/usr/bin/env python3
"""Records the team that `team new` of the program in /usr/local/bin makes without names: Ann, who
approves, one author that her agents share, and a box, all in one clone.

Usage: recipe.py DIRECTORY

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock.
"""

import functools
import json
import os
import pathlib
import pty
import re
import signal
import urllib.request

import solo
from solo import APP, ROOT, git, quorum, wait_for

AS_ANN = ["--as", "ann"]


def worktree(name: str) -> pathlib.Path:
    """Adds a worktree, as the tool of an agent would."""
    git("worktree", "add", "--no-track", "-b", name, ROOT / name, "origin/main")
    return ROOT / name


def propose(tree: pathlib.Path, file: str) -> str:
    (tree / file).write_text(f"{file}\n")
    git("add", file, directory=tree)
    git("commit", "-m", f"Add {file}", directory=tree)
    return str(quorum("propose", directory=tree)["id"])


def has_result(change: str) -> bool:
    statements = [each["statement"] for each in quorum("show", change)["judgements"]["shown"]]
    return any("passed" in each for each in statements)


def write_draft(change: str) -> None:
    """Saves a review on her page, as her browser does, and signs nothing."""
    child, terminal = pty.fork()
    if child == 0:
        os.chdir(APP)
        command = ["git-quorum", "review", "--no-open", change, *AS_ANN]
        os.execvpe(command[0], command, {**solo.ENVIRONMENT, "NO_COLOR": "1"})
    shown = ""
    while not (address := re.search(r"(http://127[^/]+/[^/\s]+)\S*\s", shown)):
        shown += os.read(terminal, 4096).decode()
    remark = {"file": "open", "lines": {"first": 1, "last": 1}, "source": "open"}
    contents: list[dict[str, object]] = [
        {"kind": "verdict", "choice": "approve"},
        {"kind": "summary", "words": "It reads well."},
        {"kind": "remark", "words": "A good name.", **remark},
    ]
    for content in contents:
        edit = {"id": content["kind"], "time": 1, "change": change, "version": change}
        body = json.dumps({**edit, "content": content}).encode()
        with urllib.request.urlopen(f"{address[1]}/desk/save", body) as response:
            assert response.read() == b"Saved.\n"
    os.kill(child, signal.SIGTERM)
    os.waitpid(child, 0)


def record() -> None:
    options = ["--yes", "--no-passphrase", "--approver=ann", "--check=ls; test ! -e broken"]
    git("quorum", "team", "new", *options)
    wait_for((APP / "AGENTS.md").exists)

    changes = {"landed": propose(worktree("landed"), "landed")}
    quorum("approve", changes["landed"], *AS_ANN)
    wait_for((APP / "landed").exists)

    for name in ("rejected", "closed", "broken", "open"):
        changes[name] = propose(worktree(name), name)
        wait_for(functools.partial(has_result, changes[name]))
    changes["stacked"] = propose(ROOT / "open", "stacked")
    remark = "--remark=rejected:1: Say more."
    quorum("reject", changes["rejected"], "-m", "It is too short.", remark, *AS_ANN)
    quorum("reject", changes["closed"], "--close", "-m", "We do not need it.", *AS_ANN)
    write_draft(changes["open"])
    quorum("stop")
    quorum("verify", "--strict")

    recorded = {
        name: {"id": change, "state": quorum("status", change)["state"]}
        for name, change in changes.items()
    }
    (solo.OUTPUT / "recipe.json").write_text(json.dumps(recorded, indent=1) + "\n")
    trees = [path.parent.name for path in ROOT.glob("*/.git")]
    solo.archive("recipe.tgz", "app.git", solo.HOME.name, *trees)


solo.create_project()
try:
    record()
finally:
    git("quorum", "stop")
