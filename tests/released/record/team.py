#!/usr/bin/env python3
"""Records a team that `team new` of the program in /usr/local/bin has made.

Usage: team.py DIRECTORY

Works in /srv, which must be empty. So run it in a container.
"""

import json
import subprocess

from program import MEMBERS, OUTPUT, ROOT, create_home, git, quorum


def create_project(directory):
    """Returns a clone of a new server. Its file `list` has forty lines."""
    app = directory / "app"
    git(ROOT, "init", "--bare", directory / "server.git")
    git(ROOT, "clone", directory / "server.git", app)
    commit(app, "list", "".join(f"line {n}\n" for n in range(1, 41)))
    git(app, "push", "-u", "origin", "main")
    return app


def commit(clone, file, text):
    (clone / file).write_text(text)
    git(clone, "add", file)
    git(clone, "commit", "-m", f"Change {file}")


def propose(clone, file):
    commit(clone, file, f"{file}\n")
    return quorum(clone, "propose", "-m", f"Add {file}")["id"]


def record_team():
    directory = ROOT / "worktrees"
    app = create_project(directory)
    server = directory / "server.git"
    approver = ["--approver", "erin", "--no-passphrase"]
    quorum(app, "team", "new", *MEMBERS, *approver, "--check", "test -f list")
    quorum(server, "install", "--server")
    alice, bob, carol, dave, erin = [directory / f"app-{member}" for member in [*MEMBERS, "erin"]]

    def watch():
        for _ in range(4):
            git(app, "quorum", "team", "watch", "--once")

    changes = {"landed": propose(alice, "landed")}
    for reviewer in (bob, carol, erin):
        quorum(reviewer, "approve", changes["landed"])
    watch()

    # The members see an undecided commit, which the operator then takes away.
    operator = ["-c", "core.hooksPath=/dev/null"]
    bypass = git(server, "commit-tree", "-p", "main", "-m", "Bypass", "main^{tree}").strip()
    git(server, *operator, "update-ref", "refs/heads/main", bypass)
    git(app, "quorum", "team", "watch", "--once", check=False)
    git(server, *operator, "update-ref", "refs/heads/main", "main~")
    watch()

    for clone in (bob, carol, dave):
        git(clone, "fetch")
        git(clone, "switch", "--no-track", "--create", f"work-of-{clone.name}", "origin/main")
    changes["rejected"] = propose(dave, "rejected")
    for reviewer in (alice, bob):
        quorum(reviewer, "reject", changes["rejected"], "-m", "It is wrong.")
    changes["open"] = propose(bob, "open")
    for reviewer in (carol, erin):
        quorum(reviewer, "approve", changes["open"])
    changes["stacked"] = propose(bob, "stacked")
    watch()

    entries = git(server, "log", "--all")
    assert "refs stood at: " in entries and "saw an undecided value: " in entries
    recorded = {
        name: {"id": each, "state": quorum(app, "status", each)["proposal"]["state"]}
        for name, each in changes.items()
    }
    assert recorded["landed"]["state"] == "landed"
    assert recorded["stacked"]["state"] == "stacked"
    (OUTPUT / "team.json").write_text(json.dumps(recorded, indent=1) + "\n")
    archive = ["tar", "-czf", OUTPUT / "team.tgz", "--exclude=*.sample", "worktrees", "state"]
    subprocess.run(archive, cwd=ROOT, check=True)


create_home()
record_team()
