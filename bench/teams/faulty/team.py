"""The README's team with separate keys: four homes, each on a small disk, and one gated server."""

import json
import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

TESTS = 'for t in tests/*.sh; do sh "$t" || exit 1; done'

EXAMPLES = next(top / "examples" for top in Path(__file__).resolve().parents if (top / "Cargo.lock").exists())

# What `doctor` advises for a server.
SERVER_SETTINGS = {"receive.fsckObjects": "true", "receive.shallowUpdate": "false", "receive.maxInputSize": "500m"}


class Member:
    def __init__(self, top: Path, name: str, programs: Path, stack: ExitStack) -> None:
        self.name = name
        self.stack = stack
        self.log = top / f"{name}.log"
        disk = top / name
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "none", disk], check=True)
        stack.callback(subprocess.run, ["umount", "--lazy", str(disk)])
        self.clone = disk / "home/app"
        self.clone.mkdir(parents=True)
        (disk / "tmp").mkdir()
        self.variables = {
            "PATH": f"{programs}:{os.environ['PATH']}",
            "HOME": str(disk / "home"),
            "TMPDIR": str(disk / "tmp"),
            "GIT_CONFIG_NOSYSTEM": "1",
        }
        self.git("config", "--global", "user.name", name)
        self.git("config", "--global", "user.email", f"{name}@example.org")
        self.git("clone", "-q", "--no-local", str(top / "server.git"), ".")
        self.git("config", "quorum.patience", "2")

    def run(self, *command: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command. Repeats it if it fails in the moment in which a test has filled the disk."""
        for _ in range(10):
            ran = subprocess.run(
                command, cwd=self.clone, env=self.variables, input=text, capture_output=True, text=True, check=False
            )
            if ran.returncode == 0 or not re.search("space|is full", ran.stdout + ran.stderr):
                break
            time.sleep(1)
        return ran

    def git(self, *args: str, text: str = "") -> str:
        ran = self.run("git", *args, text=text)
        if ran.returncode != 0:
            raise RuntimeError(f"{self.name}: git {' '.join(args)}: {ran.stdout}{ran.stderr}")
        return ran.stdout.strip()

    def quorum(self, *args: str) -> Any:
        return json.loads(self.git("quorum", *args, "--json"))["data"]

    def attempt(self, *args: str) -> Any:
        """Runs a command that may be refused, for example because its proposal has just ended."""
        return json.loads(self.run("git", "quorum", *args, "--json").stdout)

    def review_as_agent(self, proposal: str) -> None:
        """Lets examples/agent.py give one verdict. It fails if the proposal has just ended."""
        review = "import sys; sys.path.insert(0, sys.argv[1]); import agent; agent.review(sys.argv[2], False)"
        self.run(sys.executable, "-Bc", review, str(EXAMPLES), proposal)

    def start_branch(self, name: str) -> None:
        """Git resolves a start point once for the files and once for the branch. If the watcher moved
        `origin/main` in between, the next commit would undo what has just landed."""
        self.git("switch", "-qfC", name, self.git("rev-parse", "origin/main"))

    def commit(self, path: str, content: bytes, title: str) -> None:
        (self.clone / path).parent.mkdir(exist_ok=True)
        (self.clone / path).write_bytes(content)
        self.git("add", "-A")
        self.git("commit", "-qm", title)

    def propose(self, title: str, path: str, content: bytes = b"text\n") -> str:
        self.start_branch(path)
        self.commit(path, content, title)
        return str(self.quorum("propose", "--merge", "-m", title)["id"])

    def tasks(self) -> Any:
        return self.quorum("next", "--all")["tasks"]["shown"]

    def watch(self, *command: str) -> None:
        with self.log.open("a") as log:
            process = subprocess.Popen(
                ["git-quorum", *command, "--json"], cwd=self.clone, env=self.variables, stdout=log, stderr=log
            )
        self.stack.callback(process.wait)
        self.stack.callback(process.terminate)

    def runs(self) -> int:
        """Counts the runs of the tests. A failure is followed by at most two further ones."""
        log = self.log.read_text()
        return log.count('"event":"checking"') + 2 * log.count("tests FAILED")


class Team:
    def __init__(self, top: Path, programs: Path, daves_programs: Path, stack: ExitStack) -> None:
        self.server = top / "server.git"
        subprocess.run(["git", "init", "-q", "--bare", "-b", "main", self.server], check=True)
        self.alice = Member(top, "alice", programs, stack)
        self.alice.git("switch", "-qC", "main")
        self.alice.commit("tests/a.sh", b"sleep 2\n", "Add a test")
        self.alice.git("push", "-q", "origin", "main")
        self.honest = [self.alice, Member(top, "bob", programs, stack), Member(top, "carol", programs, stack)]
        self.dave = Member(top, "dave", daves_programs, stack)
        joining = [*self.honest[1:], self.dave]
        keys = [member.git("quorum", "join", "--as", member.name, "--request") for member in joining]
        self.alice.git("quorum", "team", "new", "alice", *keys, "--check", TESTS)
        self.on_server("quorum", "install", "--server")
        for key, value in SERVER_SETTINGS.items():
            self.on_server("config", key, value)
        self.ledger = self.alice.git("config", "quorum.ledger")
        for member in joining:
            member.git("quorum", "team", "watch", "--genesis", self.ledger, "--once")
        for member in self.honest:
            member.watch("team", "watch")

    def on_server(self, *args: str) -> str:
        return self.alice.git("-C", str(self.server), "--git-dir=.", *args)

    def landed_files(self) -> set[str]:
        return set(self.on_server("ls-tree", "-r", "--name-only", "main").split())

    def honest_entries(self) -> int:
        signers = self.on_server("log", "--format=%an", "--glob=refs/quorum/*/lane/*").split()
        return len(signers) - signers.count("dave")

    def honest_runs(self) -> int:
        return sum(member.runs() for member in self.honest)
