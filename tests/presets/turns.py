"""A real Claude Code or Codex proposes and ends its turn. Its next turn must reach it, and nobody types."""

import fcntl
import json
import os
import pty
import re
import struct
import subprocess
import sys
import termios
import threading
import time
from collections.abc import Callable
from pathlib import Path

from author_api import TASK, AuthorApi
from layouts import Clone
from mock_api import Json

MANUAL = (Path(__file__).parents[2] / "docs/guides/reaching-agents.md").read_text()
SECONDS = 60

PROPOSE = "git add -A && git commit -qm Sum && git quorum propose --wait --timeout {}"
# It resolves a conflict in its own favour. A closing leaves nothing to do.
REVISE = f"""
git quorum next $1 2>&1 | tee ../task
grep -q 'not wanted' ../task && exit
if grep -q conflict ../task; then git merge -q -X ours --no-edit origin/main; fi
echo revised >sum.py; {PROPOSE.format(0)}
"""


class Terminal:
    """Runs an interactive program, and keeps what it prints."""

    def __init__(self, command: list[str], directory: Path, variables: dict[str, str]) -> None:
        self.own, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 150, 0, 0))
        self.process = subprocess.Popen(
            ["setsid", "--ctty", *command], cwd=directory, env=variables, stdin=theirs, stdout=theirs, stderr=theirs
        )
        os.close(theirs)
        self.printed = b""
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        try:
            while piece := os.read(self.own, 1 << 16):
                self.printed += piece
                # A terminal answers where its cursor is.
                if b"\x1b[6n" in piece:
                    os.write(self.own, b"\x1b[1;1R")
        except OSError:
            os.close(self.own)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


class Team(Clone):
    """One person's team, with a worktree for an agent."""

    program: str
    # How the program runs one task, and then ends.
    one_task: list[str]

    def write_settings(self) -> None:
        """Leads the program to the mock, and lets it run commands."""
        raise NotImplementedError

    def setUp(self) -> None:
        super().setUp()
        self.api = self.enterContext(AuthorApi(f"echo first >sum.py; {PROPOSE.format(0)}", REVISE))
        self.addCleanup(self.api.shutdown)
        self.worktree = self.root / "topic"
        self.write_settings()
        self.commit({"sum.py": ""})
        self.call("git", "init", "--bare", "--initial-branch=main", "../remote.git")
        self.call("git", "remote", "add", "origin", str(self.root / "remote.git"))
        self.call("git", "push", "--set-upstream", "origin", "main")
        self.call("git", "config", "quorum.runner", "env")
        self.addCleanup(self.execute, "git", "quorum", "stop")
        # The tests take a while, so that the agent's turn ends before they fail.
        check = "if grep -q broken sum.py; then sleep 4; false; fi"
        self.call("git", "quorum", "team", "new", "--yes", "--no-passphrase", "--approver=ann", "--check", check)
        self.until(lambda: (self.clone / "AGENTS.md").exists())
        self.call("git", "worktree", "add", "--no-track", "-b", "topic", str(self.worktree), "origin/main")
        [command] = re.findall(rf"--resume '({self.program}=.*?)'", MANUAL)
        self.call("git", "quorum", "team", "watch", "--background", "--resume", command)

    def until(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + SECONDS
        while not condition():
            self.assertLess(time.monotonic(), deadline, self.story())
            time.sleep(0.05)

    def story(self) -> str:
        logs = (self.root / "user").glob(".local/share/git-quorum/watchers/*/watch.log")
        return "\n".join([*(log.read_text() for log in logs), *self.api.outputs])

    def quorum(self, *arguments: str) -> Json:
        # Notes come before the one line of JSON.
        return dict(json.loads(self.call("git-quorum", *arguments, "--json").splitlines()[-1])["data"])

    def propose(self, *, stays_open: bool) -> str:
        """Gives the agent its task, and returns the id of its change once its turn is over."""
        if stays_open:
            self.terminal = Terminal([self.program, TASK], self.worktree, self.variables)
            self.addCleanup(self.terminal.close)
        else:
            self.call("env", "-C", str(self.worktree), *self.one_task, TASK)
        self.until(lambda: self.api.outputs)
        [change] = {*re.findall(r"\b[0-9a-f]{12}(?= is pending| objects| failed|:)", self.api.outputs[0])}
        return str(change)

    def sign(self, *arguments: str) -> None:
        self.call("git", "quorum", *arguments, "--as=ann")

    def assert_revises(self, change: str, cause: str) -> None:
        self.until(lambda: len(self.api.outputs) > 1)
        self.assertIn(cause, self.api.outputs[1])
        revision = self.quorum("next", change)["id"]
        self.assertFalse(revision.startswith(change), self.story())
        self.sign("approve", revision)
        self.until(lambda: "revised" in (self.clone / "sum.py").read_text())
        self.assertEqual(len(self.api.wakes), 1, self.story())
        self.assertIn(f"written with {self.program}", self.call("git", "quorum", "why", revision))


class Stories(Team):
    """Each way in which a turn falls to an author."""

    stays_open: bool

    def test_a_rejection(self) -> None:
        change = self.propose(stays_open=self.stays_open)
        time.sleep(3)
        self.sign("reject", change, "-m", "Name the arguments.")
        signed = time.monotonic()
        self.assert_revises(change, "Name the arguments.")
        print(f"[the model had the sentence after {self.api.wakes[0] - signed:.1f} s] ", end="", file=sys.stderr)

    def test_failed_tests(self) -> None:
        self.api.on_task = f"echo broken >sum.py; {PROPOSE.format(0)}"
        self.assert_revises(self.propose(stays_open=self.stays_open), "tests failed")

    def test_a_conflict(self) -> None:
        change = self.propose(stays_open=self.stays_open)
        self.call("git", "worktree", "add", "--no-track", "-b", "rival", "../rival", "origin/main")
        self.call("sh", "-c", "cd ../rival && echo rival >sum.py && git commit -qam Rival")
        self.sign("approve", self.quorum("-C", "../rival", "propose")["id"])
        self.assert_revises(change, "conflict")

    def test_a_closing(self) -> None:
        change = self.propose(stays_open=self.stays_open)
        self.sign("reject", change, "--close", "-m", "We need no sum.")
        if self.stays_open:
            self.until(lambda: len(self.api.outputs) > 1)
            self.assertIn("We need no sum.", self.api.outputs[1])
            self.assertIn("stop working on this change", self.api.outputs[1])
        self.until(lambda: not any(self.clone.glob(".git/worktrees/topic/quorum/agents/*")))
        self.assertEqual(len(self.api.wakes), int(self.stays_open), self.story())


class WithClaude(Team):
    program = "claude"
    one_task = ["claude", "-p"]  # noqa: RUF012

    def write_settings(self) -> None:
        self.variables |= {"ANTHROPIC_API_KEY": "made-up", "ANTHROPIC_BASE_URL": self.api.url, "TERM": "xterm"}
        user = {
            "hasCompletedOnboarding": True,
            "customApiKeyResponses": {"approved": ["made-up"]},
            "projects": {str(tree): {"hasTrustDialogAccepted": True} for tree in (self.clone, self.worktree)},
        }
        (self.root / "user/.claude.json").write_text(json.dumps(user))
        (self.root / "user/.claude").mkdir()
        permissions = {"permissions": {"allow": ["Bash"], "defaultMode": "default"}}
        (self.root / "user/.claude/settings.json").write_text(json.dumps(permissions))


class WithCodex(Team):
    program = "codex"
    one_task = ["codex", "exec"]  # noqa: RUF012

    def write_settings(self) -> None:
        self.variables["TERM"] = "xterm"
        (self.root / "user/.codex").mkdir()
        (self.root / "user/.codex/config.toml").write_text(f"""
            openai_base_url = "{self.api.url}/v1"
            chatgpt_base_url = "{self.api.url}"
            approval_policy = "never"
            sandbox_mode = "danger-full-access"
            projects."{self.clone}".trust_level = "trusted"
        """)
        self.call("sh", "-c", "echo made-up | codex login --with-api-key")
        # An interactive Codex leaves a daemon, which runs from its home.
        self.addCleanup(self.execute, "pkill", "-KILL", "-f", str(self.root / "user/.codex"))


class TurnsOfOpenClaude(WithClaude, Stories):
    stays_open = True

    def test_its_wait_says_to_end_the_turn(self) -> None:
        self.api.on_task = f"echo first >sum.py; {PROPOSE.format(4)}"
        self.propose(stays_open=True)
        self.assertIn("end your turn", self.api.outputs[0])

    def test_after_it_is_killed_the_watcher_starts_it(self) -> None:
        change = self.propose(stays_open=True)
        time.sleep(2)
        self.terminal.close()
        self.sign("reject", change, "-m", "Name the arguments.")
        self.assert_revises(change, "Name the arguments.")
        self.assertIn("Started the agent", self.story())


class TurnsOfEndedClaude(WithClaude, Stories):
    stays_open = False


class TurnsOfOpenCodex(WithCodex, Stories):
    stays_open = True


class TurnsOfEndedCodex(WithCodex, Stories):
    stays_open = False


class AfterElevenMinutes(WithClaude):
    """Claude Code ends a hook after ten minutes, unless its settings say otherwise."""

    def test_the_agent_wakes_and_has_not_called_its_model_meanwhile(self) -> None:
        change = self.propose(stays_open=True)
        time.sleep(10)
        calls = len(self.api.requests)
        time.sleep(650)
        self.assertEqual(len(self.api.requests), calls)
        self.sign("reject", change, "-m", "Name the arguments.")
        self.assert_revises(change, "Name the arguments.")
        self.assertIn("Told the agent", self.story())


del Stories  # unittest must run it only with a program
