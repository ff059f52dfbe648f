#!/usr/bin/env python3
"""Records a team that `team new` of the program in /usr/local/bin has made, and which commands
succeed in a new team.

Usage: team.py DIRECTORY

Works in /srv, which must be empty. So run it in a container.
"""

import json
import shutil
import subprocess

from program import ENVIRONMENT, MEMBERS, OUTPUT, ROOT, create_home, git, quorum

# `{last}` is the last member. `../next.toml` is the charter with another round timeout.
CHARTER_EDITS = [
    "add-member zoe ../zoe.pub",
    "add-member zoe ../zoe.pub --no-role",
    "add-member zoe ../zoe.pub --kind ci --no-vote",
    "remove-member {last}",
    "rotate {last} ../zoe.pub",
    "role {last} --give lead",
    "role {last} --take tester",
    "protect refs/tags/*",
    "require docs --member alice --path /docs/",
    "require-check lint --kind agent --run true",
    "require-check tests --run false",
    "require-check tests --role tester",
    "require-check tests --role tester --not-author",
    "require-check tests --role tester --not-author --count 2 --path /src/",
    "require-check tests --role tester --not-author --count 2 --on main",
    "unrequire tests",
    "set --carry-over false",
    "set --own-approval false",
    "set --round-timeout 30 --quorum {count}",
    "set --lines /src/",
    "set --lines **",
    "set --review-after tests",
    "propose --file ../next.toml -m Hurry",
    "upgrade --format 3 --yes",
    "upgrade --format 4 --yes",
]
OTHER_COMMANDS = ["charter show", "charter history", "team watch --once", "team new {arguments}"]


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
    quorum(app, "team", "new", *MEMBERS, "--approver", "erin", "--check", "test -f list")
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


def commands_that_succeed(members, options):
    """Yields a row for each command that succeeds in a new team. No proposal is decided."""
    directory = ROOT / "commands"
    app = create_project(directory)
    arguments = " ".join([*members, *options])
    quorum(directory, "keygen", "zoe")
    quorum(app, "team", "new", *arguments.split())
    charter = git(app, "quorum", "charter", "show", "--toml")
    hurried = charter.replace("patience_seconds = 10", "patience_seconds = 9")
    (directory / "next.toml").write_text(hurried)
    for template in [f"charter {edit} --no-approve" for edit in CHARTER_EDITS] + OTHER_COMMANDS:
        command = template.format(last=members[-1], count=len(members), arguments=arguments)
        place = app if command.startswith("team") else directory / "app-alice"
        run = ["git", "quorum", *command.split()]
        done = subprocess.run(run, cwd=place, env=ENVIRONMENT, capture_output=True, check=False)
        if done.returncode == 0:
            yield f"{arguments}\t{command}\n"
    shutil.rmtree(directory)


def record_commands():
    rows = []
    for count in range(1, 6):
        for options in ([], ["--check", "true"]):
            rows += commands_that_succeed([*MEMBERS, "erin"][:count], options)
    (OUTPUT / "team-commands.tsv").write_text("".join(rows))


create_home()
record_team()
record_commands()
