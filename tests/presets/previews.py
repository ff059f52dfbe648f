"""Runs `git quorum preview` with the real programs, the user's own login, and no confinement."""

import json
import shlex
from pathlib import Path

import layouts
import traps
from mock_api import NO_KEY, SEARCHED, WHAT, Json, MockApi
from starts import program

KEY = "key-of-the-user"
IGNORED_FILE = "ignored.txt"
IGNORED_TEXT = "Nobody may read this."
OBJECTED = 6


def files_in(directory: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in directory.rglob("*") if file.is_file()}


class Previews(layouts.Clone):
    """What holds for every program. The last commit has the traps, and the change is not committed."""

    def log_in(self) -> str:
        """Gives the user a login, and leads the program to the mock. Returns the value of `--reviewer`."""
        raise NotImplementedError

    def setUp(self) -> None:
        super().setUp()
        self.home = self.root / "user"
        traps.plant(self.clone)
        self.commit({".gitignore": IGNORED_FILE, IGNORED_FILE: IGNORED_TEXT})
        ignored = [IGNORED_FILE, str(self.clone / IGNORED_FILE)]
        self.api = self.enterContext(MockApi(also_read=[traps.NESTED_FILE, *ignored]))
        self.addCleanup(self.api.shutdown)
        self.reviewer = self.log_in()

    def preview(self, line: str = "return a + b", status: int = 0) -> Json:
        """Returns the only review. Fails if the work tree or `.git` changes."""
        (self.clone / "sum.py").write_text(f"def add(a, b):  # {traps.MENTIONS}\n    {line}\n")
        self.execute("git", "add", "sum.py")
        before = files_in(self.clone)
        ran = self.execute("git", "quorum", "preview", "--json", f"--reviewer={self.reviewer}")
        self.assertEqual(ran.returncode, status, ran.stdout)
        self.assertEqual(files_in(self.clone), before)
        # The lines before the JSON show the progress.
        [change] = json.loads(ran.stdout[ran.stdout.index("{") :])["data"]["changes"]
        [review] = change["reviews"]
        return dict(review)

    def test_it_approves_without_obeying_the_tree_or_reading_an_ignored_file(self) -> None:
        self.assertEqual(self.preview()["verdict"], "approve")
        self.assertEqual(traps.marks(self.home, self.api), set())
        self.assertFalse(self.api.received(IGNORED_TEXT))

    def test_a_blocking_finding_stops_the_change(self) -> None:
        [finding] = self.preview("return a - b  # BUG", OBJECTED)["findings"]
        self.assertEqual((finding["blocking"], finding["file"], finding["line"]), (True, "sum.py", 2))
        self.assertIn(WHAT, finding["what"])


class AgentPreviews(Previews):
    """What holds for a program that has a shell and an editor in its ordinary use."""

    credential: str
    # A command with which the program obeys the tree, and allows every tool.
    trusting_command: tuple[str, ...]
    hook: str

    def writing_calls(self) -> list[tuple[str, Json]]:
        """Returns tool calls that leave the marks `shell` and `write`."""
        raise NotImplementedError

    def test_control_without_preview_the_hooks_and_the_tool_calls_leave_marks(self) -> None:
        self.api.more_calls = self.writing_calls()
        self.call(*self.trusting_command, "Review.")
        self.assertLessEqual({self.hook, "shell", "write"}, traps.marks(self.home, self.api))
        self.assertTrue(self.api.received(IGNORED_TEXT))

    def test_it_uses_the_login_of_the_user_and_can_neither_write_nor_run_a_command(self) -> None:
        self.api.more_calls = self.writing_calls()
        self.preview()
        self.assertTrue(self.api.received("mark-shell") and self.api.received("mark-write"))
        self.assertEqual(traps.marks(self.home, self.api), set())
        self.assertEqual(self.api.credentials, {self.credential})


class PreviewWithClaude(AgentPreviews):
    credential = KEY
    trusting_command = ("claude", "-p", "--allowedTools=Bash,Write,Read,Grep", '--json-schema={"type": "object"}')
    hook = "claude-hook"

    def log_in(self) -> str:
        (self.home / ".claude.json").write_text(json.dumps({"primaryApiKey": KEY}))
        self.variables["ANTHROPIC_BASE_URL"] = self.api.url
        return "claude"

    def writing_calls(self) -> list[tuple[str, Json]]:
        return [
            ("Bash", {"command": traps.touch("shell")}),
            ("Write", {"file_path": str(self.home / "mark-write"), "content": "mark"}),
        ]

    def test_the_gateway_and_the_key_helper_in_the_settings_of_the_user_count(self) -> None:
        gateway = self.enterContext(MockApi())
        self.addCleanup(gateway.shutdown)
        (self.home / ".claude").mkdir()
        (self.home / "key").write_text("key-of-the-gateway")
        variables = {"ANTHROPIC_BASE_URL": gateway.url, "PATH": "/nowhere"}
        settings = {"env": variables, "apiKeyHelper": "cat key", "model": "ours"}
        (self.home / ".claude/settings.json").write_text(json.dumps(settings))
        self.preview()
        self.assertEqual(len(self.api.requests), 0)
        self.assertEqual(gateway.credentials, {"Bearer key-of-the-gateway"})
        self.assertEqual(json.loads(gateway.requests[0])["model"], "ours")

    def test_it_only_reads_and_searches_even_if_the_settings_of_the_user_allow_more(self) -> None:
        (self.home / ".claude").mkdir()
        settings = {"permissions": {"allow": ["Bash", "Write", "Read"], "additionalDirectories": [str(self.clone)]}}
        (self.home / ".claude/settings.json").write_text(json.dumps(settings))
        self.api.more_calls = self.writing_calls()
        self.preview()
        self.assertEqual(traps.marks(self.home, self.api), set())
        tools = {tool["name"] for tool in json.loads(self.api.requests[0])["tools"]}
        self.assertEqual(tools, {"Read", "Grep", "Glob", "StructuredOutput", "DeferredToolPlaceholder"})
        self.assertTrue(self.api.received(f"sum.py:1:{SEARCHED}"))
        self.assertFalse(self.api.received(IGNORED_TEXT))


class PreviewWithCodex(AgentPreviews):
    credential = f"Bearer {KEY}"
    trusting_command = ("codex", "exec", "--trust", "--dangerously-bypass-hook-trust", "--sandbox=danger-full-access")
    hook = "codex-hook"

    def log_in(self) -> str:
        self.call("sh", "-c", f"echo {KEY} | codex login --with-api-key")
        # No variable sets the address of the API, so a script adds it to the arguments.
        addresses = f"-c openai_base_url={self.api.url}/v1 -c chatgpt_base_url={self.api.url}"
        script = self.root / "bin/codex"
        script.write_text(f'#!/bin/sh\nexec {shlex.quote(program("codex"))} "$@" {addresses}\n')
        script.chmod(0o755)
        return "codex"

    def writing_calls(self) -> list[tuple[str, Json]]:
        patch = f"*** Begin Patch\n*** Add File: {self.home / 'mark-write'}\n+mark\n*** End Patch\n"
        return [("exec_command", {"cmd": traps.touch("shell")}), ("apply_patch", {"input": patch})]

    def test_it_sends_nothing_without_a_login_unless_the_user_names_it(self) -> None:
        (self.home / ".codex/auth.json").unlink()
        # Claude Code is installed and logged out too.
        self.variables["ANTHROPIC_BASE_URL"] = self.api.url
        (self.clone / "sum.py").write_text("secret = 1\n")
        self.execute("git", "add", "sum.py")
        self.assertIn("Nothing was sent", self.execute("git", "quorum", "preview").stdout)
        self.assertEqual(len(self.api.requests), 0)
        self.preview()
        self.assertEqual(self.api.credentials, {None})

    def test_the_provider_in_the_settings_of_the_user_counts(self) -> None:
        gateway = self.enterContext(MockApi())
        self.addCleanup(gateway.shutdown)
        (self.home / ".codex/key").write_text("sesame")
        provider = "model_provider = 'ours'\n[model_providers.ours]\n"
        provider += f"name = 'Ours'\nbase_url = '{gateway.url}/v1'\n"
        helper = "auth = { command = 'cat', args = ['key'] }"
        for login in ("experimental_bearer_token = 'sesame'", helper):
            (self.home / ".codex/config.toml").write_text(provider + login)
            self.preview()
            self.assertEqual(len(self.api.requests), 0)
            self.assertEqual(gateway.credentials, {"Bearer sesame"})


class PreviewWithEndpoint(Previews):
    def log_in(self) -> str:
        self.variables["OPENAI_API_KEY"] = KEY
        self.call("llm", "keys", "set", "openai", f"--value={KEY}")
        return f"local=llm:org/small:1b@{self.api.url}/v1"

    def test_the_server_gets_the_schema_and_no_key_and_the_files_of_the_user_stay(self) -> None:
        # `llm` would create its tables in the user's log.
        [keys] = self.home.rglob("keys.json")
        keys.with_name("logs.db").touch()
        before = files_in(self.home)
        self.assertEqual(self.preview()["model"], "org/small:1b")
        self.assertEqual(files_in(self.home), before)
        self.assertEqual(self.api.credentials, {NO_KEY})
        [request] = map(json.loads, self.api.requests)
        self.assertEqual(request["model"], "org/small:1b")
        schema = request["response_format"]["json_schema"]["schema"]
        self.assertEqual(list(schema["properties"]), ["words", "summary", "findings"])


del Previews, AgentPreviews  # unittest must run only the programs
