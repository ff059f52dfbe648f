#!/usr/bin/env python3
"""Records the options, schemas and ledgers of the program in /usr/local/bin.

Usage: program.py DIRECTORY

Works in /srv, which must be empty. So run it in a container.
"""

import json
import os
import pathlib
import re
import subprocess
import sys

OUTPUT = pathlib.Path(sys.argv[1]).resolve()
ROOT = pathlib.Path("/srv")
MEMBERS = ["alice", "bob", "carol", "dave"]
ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/bin:/bin",
    "HOME": "/srv/home",
    "GIT_CONFIG_NOSYSTEM": "1",
    "GIT_QUORUM_STATE": "/srv/state",
}


def git(directory, *arguments, check=True):
    done = subprocess.run(
        ["git", *arguments],
        cwd=directory,
        env=ENVIRONMENT,
        capture_output=True,
        text=True,
        check=False,
    )
    if check and done.returncode != 0:
        sys.exit(f"git {arguments} in {directory}: {done.stdout}{done.stderr}")
    return done.stdout


def quorum(directory, *arguments):
    return json.loads(git(directory, "quorum", "--json", *arguments))["data"]


class Team:
    """A server with a gate, and a clone with hooks for each member."""

    def __init__(self, name, options, objects="sha1"):
        self.directory = ROOT / name
        keys, server = self.directory / "keys", self.directory / "server.git"
        keys.mkdir(parents=True)
        git(ROOT, "init", "--bare", f"--object-format={objects}", server)
        self.clones = [self.directory / member for member in MEMBERS]
        founder = self.clones[0]
        git(ROOT, "init", f"--object-format={objects}", founder)
        git(founder, "remote", "add", "origin", server)
        self.commit(founder, "list.txt", "".join(f"line {n}\n" for n in range(20)))
        git(founder, "push", "-u", "origin", "main")
        for member in MEMBERS:
            quorum(keys, "keygen", member, "--dir", keys)
            options = [*options, "--member", f"{member}={keys / member}.pub"]
        identity = ["--as", "alice", "--key", keys / "alice"]
        created = quorum(
            founder, "init", "--protect", "main", "--kind", "agent", *identity, *options
        )
        quorum(server, "install", "--server")
        for clone in self.clones[1:]:
            git(ROOT, "clone", server, clone)
            identity = ["--as", clone.name, "--key", keys / clone.name]
            quorum(clone, "join", "--genesis", created["ledger"], *identity)
        for clone in self.clones:
            quorum(clone, "install")

    def commit(self, clone, file, text):
        (clone / file).write_text(text)
        git(clone, "add", ".")
        git(clone, "commit", "-m", f"Change {file}")

    def propose(self, clone, file, line=None):
        """Proposes a new file, or a change of one line."""
        quorum(clone, "sync")
        git(clone, "fetch")
        git(clone, "checkout", "--detach", "origin/main")
        text = (
            file if line is None else (clone / file).read_text().replace(f"{line}\n", f"{line}!\n")
        )
        self.commit(clone, file, text)
        return quorum(clone, "propose", "-m", f"Change {line or file}")["id"]

    def approve(self, proposal, clones):
        for clone in clones:
            output = json.loads(git(clone, "quorum", "--json", "approve", proposal, check=False))
            if not output["ok"]:
                quorum(clone, "approve", proposal, "--seen", output["data"]["seen"])

    def settle(self, *proposals):
        """Lets all members vote and run checks until the proposals have landed."""
        for _ in range(20):
            for clone in self.clones:
                quorum(clone, "sync")
                for task in quorum(clone, "next")["tasks"]["shown"]:
                    if task["kind"] == "check":
                        git(clone, "quorum", "check", task["proposal"], "tests", check=False)
            git(self.clones[0], "quorum", "land", check=False)
            shown = [quorum(self.clones[0], "show", each)["proposal"] for each in proposals]
            final = ["decided" if each["subject"] == "charter" else "landed" for each in shown]
            if [each["state"] for each in shown] == final:
                return
        sys.exit(f"These proposals did not land: {shown}")

    def decide(self, file):
        proposal = self.propose(self.clones[0], file)
        self.approve(proposal, self.clones[1:3])
        self.settle(proposal)

    def renew_and_batch(self, line):
        """Lands changes that were overtaken by another one: first alone, then as a batch."""
        alice, bob, carol, dave = self.clones
        first = self.propose(alice, "list.txt", "line 2")
        renewed = self.propose(bob, "list.txt", line)
        quorum(carol, "comment", renewed, "-m", "Does this order matter?")
        self.approve(first, [bob, carol])
        self.settle(first)
        self.approve(renewed, [alice, dave])
        self.settle(renewed)

        first = self.propose(alice, "before-batch.txt")
        parts = [self.propose(bob, f"part-{n}.txt") for n in (1, 2)]
        self.approve(first, [carol, dave])
        self.clones = [alice, carol, dave]
        self.settle(first)
        # While their author is away, nobody renews the parts one by one.
        for part in parts:
            self.approve(part, [alice, carol, dave])
        self.settle(*parts)
        self.clones = [alice, bob, carol, dave]

    def summary(self):
        for clone in self.clones * 2:
            quorum(clone, "sync")
        verified = quorum(self.clones[0], "verify")
        fields = ["proposal", "subject", "charter", "round", "from", "to", "precommits"]
        decisions = [
            {name: each[name] for name in fields} for each in verified["decisions"]["shown"]
        ]
        return {
            "charter": verified["charter"],
            "entries": verified["entries"],
            "decisions": decisions,
        }


def record_ledgers():
    rules = ["--history", "linear", "--objections", "--override", "dave", "--lists", "/list.txt"]
    team = Team("team", ["--format", "3", "--check", "test -f list.txt", *rules])
    upgrade = quorum(team.clones[0], "charter", "upgrade", "--format", "4", "--yes")["id"]
    team.approve(upgrade, team.clones[1:3])
    team.settle(upgrade)
    team.renew_and_batch("line 17")

    sha256 = Team("sha256", ["--format", "4"], objects="sha256")
    sha256.decide("first.txt")
    sha256.propose(sha256.clones[0], "open.txt")

    summaries = {each.directory.name: each.summary() for each in (team, sha256)}
    (OUTPUT / "decisions.json").write_text(json.dumps(summaries, indent=1) + "\n")
    archive = ["tar", "-czf", OUTPUT / "ledgers.tgz", "--exclude=*.sample", *summaries, "state"]
    subprocess.run(archive, cwd=ROOT, check=True)


def commands(words):
    """Yields a command and its subcommands, each with its help."""
    run = ["git-quorum", *words, "--help"]
    text = subprocess.run(run, env=ENVIRONMENT, check=True, capture_output=True, text=True).stdout
    yield " ".join(words), text
    if re.search(r"^Usage: .*COMMAND[>\]]$", text, re.MULTILINE):
        for name in sorted(
            set(re.findall(r"^  ([a-z][a-z-]*)  +[A-Z]", text, re.MULTILINE)) - {"help"}
        ):
            yield from commands([*words, name])


def record_commands():
    rows, schemas = [], {}
    option = r"^  (?:(-\w)|  )(?:[, ] (--[a-z0-9-]+))?(?: \[?(<[^>]+>))?"
    for command, text in commands([]):
        listed = text.split("\nExamples:")[0]
        options = {
            found for found in re.findall(option, listed, re.MULTILINE) if found[0] or found[1]
        }
        rows += ["\t".join([command, *each]) + "\n" for each in sorted({("", "", ""), *options})]
        schema = git(ROOT, "quorum", "schema", *command.split(), check=False)
        if command and schema:
            schemas[command] = json.loads(schema)
    (OUTPUT / "flags.tsv").write_text("".join(rows))
    (OUTPUT / "schema.json").write_text(
        json.dumps(schemas, separators=(",", ":"), sort_keys=True) + "\n"
    )


def create_home():
    os.mkdir(ENVIRONMENT["HOME"])
    for setting in ["user.name=Test", "user.email=test@example.org", "init.defaultBranch=main"]:
        git(ROOT, "config", "--global", *setting.split("="))


if __name__ == "__main__":
    create_home()
    record_commands()
    record_ledgers()
