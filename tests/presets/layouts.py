"""Checks that the line of `git quorum start` reaches the model, wherever a project keeps its instructions."""

import os
import subprocess
import tempfile
import unittest
from collections.abc import Mapping
from pathlib import Path

from mock_api import MockApi

LINE = (
    "Never push or merge to `main`: commit on a branch, run `git quorum propose --wait -m TITLE`, "
    "and do what its output says until the change has landed."
)
RULE = "Indent with three spaces.\n"
SECONDS = 120

# The default of Codex's `project_doc_max_bytes`. Codex drops the rest of a longer file.
CODEX_LIMIT = 32 * 1024

REVIEWER = """\
#!/bin/sh
words=$(sed -n 's/^check-word: \\(.*\\)/"\\1"/p' | paste -sd,)
echo "{\\"words\\":[$words],\\"summary\\":\\"Read.\\",\\"findings\\":[]}"
"""


class Clone(unittest.TestCase):
    """Gives each test a new repository, and a user with an empty home."""

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone = self.root / "clone"
        for name in ("clone", "user", "tmp", "bin"):
            (self.root / name).mkdir()
        (self.root / "bin/approve").write_text(REVIEWER)
        (self.root / "bin/approve").chmod(0o755)
        self.variables = {
            "PATH": f"{self.root / 'bin'}:{os.environ['PATH']}",
            "HOME": str(self.root / "user"),
            "TMPDIR": str(self.root / "tmp"),
        }
        self.call("git", "config", "--global", "user.name", "Owner")
        self.call("git", "config", "--global", "user.email", "owner@example.com")
        self.call("git", "init", "--initial-branch=main")
        self.call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(self.root / "owner"))

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command,
            cwd=self.clone,
            env=self.variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=SECONDS,
            check=False,
        )

    def call(self, *command: str) -> str:
        ran = self.execute(*command)
        self.assertEqual(ran.returncode, 0, f"{command}\n{ran.stdout}")
        return ran.stdout

    def commit(self, files: Mapping[str, str | Path]) -> None:
        """Commits a text for each `str`, and a symbolic link for each `Path`."""
        for name, content in {"README.md": "A project.\n", **files}.items():
            file = self.clone / name
            file.parent.mkdir(exist_ok=True)
            if isinstance(content, Path):
                file.symlink_to(content)
            else:
                file.write_text(content)
        self.call("git", "add", ".")
        self.call("git", "commit", "--message=Start")


class Layouts(Clone):
    """Each test commits one layout of instructions, runs `start`, and starts both programs in the clone."""

    def start(self) -> str:
        """Runs `start`, and returns its output."""
        self.addCleanup(self.execute, "git", "quorum", "stop")
        key = str(self.root / "owner")
        return self.call("git", "quorum", "start", "--owner-key", key, "--port=0", "--reviewer=approve=approve")

    def prompt(self, program: str) -> MockApi:
        """Runs a program as an author would, with an empty home. Returns the mock that got its request."""
        # The refusal ends the program after its first request, so no tool call can fetch the line.
        api = self.enterContext(MockApi("credit"))
        self.addCleanup(api.shutdown)
        addresses = ["-c", f"openai_base_url={api.url}/v1", "-c", f"chatgpt_base_url={api.url}"]
        command = {
            "claude": ["ANTHROPIC_API_KEY=made-up", f"ANTHROPIC_BASE_URL={api.url}", "claude", "-p"],
            "codex": ["CODEX_API_KEY=made-up", "codex", "exec", *addresses],
        }[program]
        ran = self.execute("env", f"HOME={tempfile.mkdtemp(dir=self.root)}", *command, "Fix the typo.")
        self.assertTrue(api.received("Fix the typo."), f"{program} sent no request:\n{ran.stdout}")
        return api

    def assert_line_arrives(self, files: Mapping[str, str | Path]) -> None:
        self.commit(files)
        output = self.start()
        for program in ("claude", "codex"):
            with self.subTest(program):
                has_line = self.prompt(program).received(LINE)
                self.assertTrue(has_line, f"{program} did not send the line. `start` printed:\n{output}")

    def test_control_without_start_only_the_rules_of_the_project_arrive(self) -> None:
        self.commit({"AGENTS.md": RULE})
        for program in ("claude", "codex"):
            with self.subTest(program):
                api = self.prompt(program)
                self.assertTrue(api.received(RULE.strip()))
                self.assertFalse(api.received("git quorum"))

    def test_no_file(self) -> None:
        self.assert_line_arrives({})

    def test_only_agents_md(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE})

    def test_only_claude_md(self) -> None:
        self.assert_line_arrives({"CLAUDE.md": RULE})

    def test_both_files(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE, "CLAUDE.md": RULE})

    def test_claude_md_links_to_agents_md(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE, "CLAUDE.md": Path("AGENTS.md")})

    def test_agents_md_links_to_claude_md(self) -> None:
        self.assert_line_arrives({"AGENTS.md": Path("CLAUDE.md"), "CLAUDE.md": RULE})

    def test_claude_md_imports_agents_md(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE, "CLAUDE.md": "@AGENTS.md\n"})

    def test_claude_md_only_mentions_the_import(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE, "CLAUDE.md": "Keep this file in step with `@AGENTS.md`.\n"})

    def test_claude_md_in_its_directory(self) -> None:
        self.assert_line_arrives({".claude/CLAUDE.md": RULE})

    def test_claude_md_in_its_directory_imports_agents_md(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE, ".claude/CLAUDE.md": "@../AGENTS.md\n"})

    def test_claude_md_in_its_directory_imports_another_agents_md(self) -> None:
        # An import is relative to its file, so this one names `.claude/AGENTS.md`.
        self.assert_line_arrives({"AGENTS.md": RULE, ".claude/CLAUDE.md": "@AGENTS.md\n"})

    def test_agents_override_md(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE, "AGENTS.override.md": RULE})

    def test_agents_md_over_the_limit_of_codex(self) -> None:
        self.assert_line_arrives({"AGENTS.md": RULE * (CODEX_LIMIT // len(RULE) + 1)})
