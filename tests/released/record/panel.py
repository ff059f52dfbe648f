#!/usr/bin/env python3
"""Records a panel that `start` of the program in /usr/local/bin has made, with its owner's clone.

Usage: panel.py DIRECTORY

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock.
"""

import json
import os
import pty
import sys

import solo
from solo import branch, commit, git, propose, verdicts, wait_for

PASSPHRASE = "sesame"

# Fails beside a file `broken`. Prints when the ignored file `out/built` was made, so the log of a
# warm run has the time of an earlier run.
CHECK = (
    "mkdir -p out; test -e out/built || date '+built at %s.%N' >out/built; cat out/built; "
    "test ! -e broken"
)


def as_owner(*arguments: str) -> None:
    """Runs a command on a terminal, and types the passphrase whenever it asks."""
    child, terminal = pty.fork()
    if child == 0:
        os.chdir(solo.APP)
        os.execvpe("git", ["git", "quorum", *arguments], solo.ENVIRONMENT)
    shown = b""
    try:
        while chunk := os.read(terminal, 4096):
            shown += chunk
            if shown.endswith((b"passphrase: ", b"again: ", b"owner's key: ")):
                os.write(terminal, f"{PASSPHRASE}\n".encode())
    except OSError:
        pass  # Linux reports the end of a terminal as an error.
    if os.waitpid(child, 0)[1] != 0:
        sys.exit(f"{arguments}: {shown.decode()}")


def record() -> None:
    as_owner("start", *solo.PANEL_OPTIONS, f"--check={CHECK}", "--no-publish-ledger")
    panel = solo.panel_directory()
    changes = {}

    branch("landed")
    # This file makes the run cold. After a warm run, the panel would replace the warm state as soon
    # as the recording is a day old.
    commit(".gitignore", "out/")
    commit("code", "work with a bug")
    propose(6)
    commit("code", "work that is revised")
    changes["landed"] = propose(0)
    solo.wait_for_mirror()

    branch("failing")
    commit("broken", "work that fails")
    changes["failing"] = propose(6)

    branch("for-the-owner")
    commit("CLAUDE.md", "work for the owner")
    changes["for-the-owner"] = propose(9)

    branch("rejected")
    commit("code", "work with a bug again")
    changes["rejected"] = propose(6)
    wait_for(lambda: verdicts("a") == verdicts("b") == 4)

    # The panel holds the approval of `a` back, and ends while `b` reads.
    (panel / "homes/b/busy").touch()
    branch("open")
    commit("open", "work that is open")
    changes["open"] = propose(8, seconds=5)
    wait_for(lambda: verdicts("a") == 5)
    git("quorum", "stop")
    (panel / "homes/b/busy").unlink()

    (solo.OUTPUT / "panel.json").write_text(json.dumps(changes, indent=1) + "\n")
    solo.archive("panel.tgz", ".")


solo.create_project()
try:
    record()
finally:
    git("quorum", "stop")
