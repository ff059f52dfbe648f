#!/usr/bin/env python3
"""Records a team that has been at work for a while, with the program in /usr/local/bin: it has an
acknowledged push, an archive of settled proposals, and the files of a watcher in the background.

Usage: upkeep.py DIRECTORY

Works in /srv/solo, which must not exist. So run it in a container.
"""

import json
import pathlib

import solo
from solo import APP, HOME, ROOT, git, quorum, wait_for

MEMBERS = ["alice", "bob", "carol", "dave"]
ALICE, BOB, CAROL, DAVE = [ROOT / f"app-{member}" for member in MEMBERS]
SERVER = ROOT / "app.git"
# So many settled proposals fill one link of an archive.
SETTLED = 64


def propose(file: str) -> str:
    """Proposes a new file on top of `main`. Returns the id."""
    git("switch", "--detach", "origin/main", directory=ALICE)
    (ALICE / file).write_text(f"{file}\n")
    git("add", file, directory=ALICE)
    git("commit", "-m", f"Add {file}", directory=ALICE)
    return str(quorum("propose", directory=ALICE)["id"])


def approved(file: str) -> str:
    proposal = propose(file)
    for reviewer in (BOB, CAROL):
        quorum("approve", proposal, directory=reviewer)
    return proposal


def has_landed(proposal: str) -> bool:
    return bool(quorum("status", proposal, directory=ALICE)["state"] == "landed")


def archive() -> str:
    return git("for-each-ref", "--format=%(refname)", "refs/quorum/*/archive")


def acknowledge_a_push() -> str:
    """Pushes a commit before the gate exists. Returns it."""
    for clone in (ALICE, BOB, CAROL, DAVE):
        quorum("sync", directory=clone)
    git("switch", "--detach")
    solo.commit("pushed", "pushed")
    git("push", "--no-verify", "origin", "HEAD:main")
    pushed = git("rev-parse", "HEAD")
    quorum("install", "--server", directory=SERVER)
    for clone in (ALICE, BOB, CAROL):
        quorum("acknowledge", pushed, "--ref=main", "-m", "Before the gate.", directory=clone)
    return pushed


def command_of_watcher() -> list[str]:
    """Returns the arguments with which a unit would start the watcher again."""
    [file] = HOME.glob(".local/share/git-quorum/watchers/*/process")
    command = pathlib.Path(f"/proc/{file.read_text()}/cmdline").read_text()
    return command.split("\0")[1:-1]


def record() -> None:
    quorum("team", "new", *MEMBERS, "--check=test -f review.sh")
    pushed = acknowledge_a_push()
    proposals = [approved(f"file-{number}") for number in range(SETTLED)]
    git("quorum", "team", "watch", "--background", "--interval=1", "--notify=tee -a ../events")
    wait_for(lambda: all(map(has_landed, reversed(proposals))) and archive())

    recorded = {
        "acknowledged": pushed,
        "archive": archive(),
        "open": propose("open"),
        "watcher": command_of_watcher(),
    }
    quorum("stop")
    quorum("verify", directory=ALICE)
    (solo.OUTPUT / "upkeep.json").write_text(json.dumps(recorded, indent=1) + "\n")
    solo.archive("upkeep.tgz", APP.name, SERVER.name, HOME.name, *[f"app-{it}" for it in MEMBERS])


solo.create_project()
record()
