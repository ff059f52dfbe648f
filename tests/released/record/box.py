#!/usr/bin/env python3
"""Records a team of three people, an agent and one box, made by the program in /usr/local/bin.

Usage: box.py DIRECTORY

Works in /srv, which must be empty. So run it in a container.
"""

import json
import pathlib
import subprocess

from program import OUTPUT, ROOT, create_home, git, quorum

DIRECTORY = ROOT / "box"
SERVER = DIRECTORY / "server.git"
ROLES = {"ann": "--approver", "ben": "--approver", "cat": "--approver", "coder": "--author"}
BOX, ANN, BEN, CAT, CODER = (DIRECTORY / name for name in ["box", *ROLES])


def commit(clone: pathlib.Path, file: str) -> None:
    (clone / file).write_text(f"{file}\n")
    git(clone, "add", file)
    git(clone, "commit", "-m", f"Add {file}")


def propose(clone: pathlib.Path, file: str, start: str = "origin/main") -> str:
    git(clone, "fetch")
    git(clone, "switch", "--no-track", "--create", file, start)
    commit(clone, file)
    return str(quorum(clone, "propose")["id"])


def watch() -> None:
    for _ in range(4):
        git(BOX, "quorum", "team", "watch", "--once")


def create_team() -> str:
    """Follows "People and one box", with a gate. Returns the ledger id."""
    git(ROOT, "init", "--bare", SERVER)
    git(ROOT, "clone", SERVER, BOX)
    commit(BOX, "list")
    git(BOX, "push", "-u", "origin", "main")
    requests = []
    for name, role in ROLES.items():
        git(ROOT, "clone", SERVER, DIRECTORY / name)
        requests += git(DIRECTORY / name, "quorum", "join", "--as", name, "--request", role).split()
    quorum(BOX, "team", "new", "box", *requests, "--approvals", "1", "--check", "test -f list")
    quorum(SERVER, "install", "--server", "--auto-land")
    ledger = str(git(BOX, "config", "quorum.ledger")).strip()
    for name in ROLES:
        quorum(DIRECTORY / name, "join", "--genesis", ledger)
    return ledger


def rotate_key_of_ann(ledger: str) -> None:
    git(ANN, "quorum", "join", "--as", "ann", "--request", "--new-key")
    key = git(ANN, "config", "quorum.requestedKey").strip()
    rotation = quorum(BEN, "charter", "rotate", "ann", f"{key}.pub")["id"]
    refusal = json.loads(git(CAT, "quorum", "--json", "approve", rotation, check=False))
    quorum(CAT, "approve", rotation, "--seen", refusal["data"]["seen"])
    watch()
    quorum(ANN, "join", "--genesis", ledger)
    assert git(ANN, "config", "quorum.member").strip() != "ann"


def record() -> None:
    ledger = create_team()
    changes = {file: propose(CODER, file) for file in ("landed", "batched-1", "batched-2")}
    quorum(ANN, "approve", changes["landed"])
    watch()
    for name in ("batched-1", "batched-2"):
        quorum(BEN, "approve", changes[name])
    watch()
    rotate_key_of_ann(ledger)
    changes["lower"] = propose(CODER, "lower")
    changes["upper"] = propose(CODER, "upper", start="lower")
    quorum(ANN, "approve", changes["upper"])
    watch()

    shown = {name: quorum(BOX, "status", each)["proposal"] for name, each in changes.items()}
    assert shown["batched-1"]["batch"] and shown["lower"]["state"] == "open"
    recorded = {name: {"id": changes[name], "state": it["state"]} for name, it in shown.items()}
    (OUTPUT / "box.json").write_text(json.dumps(recorded, indent=1) + "\n")
    archive = ["tar", "-czf", str(OUTPUT / "box.tgz"), "--exclude=*.sample", "box", "state"]
    subprocess.run(archive, cwd=ROOT, check=True)


create_home()
record()
