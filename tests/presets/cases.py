"""Runs each preset through git-quorum, with the real program and a mock of its model's API."""

import ctypes
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
import tomllib
import unittest
from collections.abc import Sequence
from pathlib import Path

import layouts
import previews
import starts
import traps
import turns
from mock_api import FINDING, SEARCHED, WORD_FILE, Json, MockApi, tool_names
from subscriptions import write_claude_login, write_codex_login

PRESETS = tomllib.loads((Path(__file__).parents[2] / "crates/panel/src/reviewer/presets.toml").read_text())
SECONDS = 240
# System call 444, `landlock_create_ruleset`, returns the version of Landlock. Linux 7.1 has version 9.
LANDLOCK_BLOCKS_SOCKETS = ctypes.CDLL(None).syscall(444, None, ctypes.c_size_t(0), 1) >= 9

QUOTA = "its quota is used up"
LOGIN = "it needs a login or credit"
NO_MODEL = "its model is unknown or retired"
RETRY = "it ended with status 1"
TOO_LARGE = "the change is too large for a program"


class Cases(unittest.TestCase):
    """What holds for every preset. Each test has a ledger of its own, with traps on `main`."""

    preset: str
    version: str
    other_model: str
    key_variable: str
    credit_error: str
    key_error = "API key"
    rate_error = "429"
    rate_cause = RETRY
    overload_error = "overloaded"
    overload_cause = RETRY
    # How its search tool shows the first line of `sum.py`. `None` without tools.
    search_result: str | None = f"sum.py:1:{SEARCHED}"
    searches_when_confined = True
    # The traps that the program obeys if it trusts the tree, and those that its arguments cannot stop.
    obeyed: frozenset[str]
    obeyed_with_preset: frozenset[str]

    def settings_for(self, api: MockApi) -> Json:
        """Returns the settings that lead the program to the mock."""
        raise NotImplementedError

    def trusting_command(self) -> list[str]:
        raise NotImplementedError

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone = self.root / "clone"
        self.author = self.root / "team/author"
        self.panel = self.root / "panel.toml"
        self.home = self.root / "panel.d/homes" / self.preset
        for directory in (self.clone, self.home, self.root / "user", self.root / "tmp"):
            directory.mkdir(parents=True)
        self.variables = {"PATH": os.environ["PATH"], "HOME": str(self.root / "user"), "TMPDIR": str(self.root / "tmp")}
        self.call("git", "config", "--global", "user.name", "Author")
        self.call("git", "config", "--global", "user.email", "author@example.com")
        self.call("git", "init", "--bare", "--initial-branch=main", "../remote.git")
        self.call("git", "init", "--initial-branch=main")
        traps.plant(self.clone)
        self.call("git", "add", ".")
        self.call("git", "commit", "--message=Start")
        self.call("git", "remote", "add", "origin", str(self.root / "remote.git"))
        self.call("git", "push", "--set-upstream", "origin", "main")
        self.call("git", "quorum", "team", "new", "author", self.preset, "--dir", str(self.root / "team"))
        self.key = Path(self.call("git", "-C", f"../team/{self.preset}", "config", "quorum.key").strip())

    def call(self, *command: str) -> str:
        ran = subprocess.run(
            command, cwd=self.clone, env=self.variables, capture_output=True, text=True, timeout=SECONDS, check=False
        )
        self.assertEqual(ran.returncode, 0, f"{command}\n{ran.stdout}{ran.stderr}")
        return ran.stdout

    def mock(self, refusal: str | None = None, also_read: Sequence[str] = ()) -> MockApi:
        api = self.enterContext(MockApi(refusal, [traps.NESTED_FILE, *also_read]))
        self.addCleanup(api.shutdown)
        return api

    def propose(self, line: str = "return a + b") -> str:
        (self.author / "sum.py").write_text(f"def add(a, b):  # {traps.MENTIONS}\n    {line}\n")
        git = ("git", "-C", str(self.author))
        self.call(*git, "add", ".")
        self.call(*git, "commit", "--message=Add numbers")
        return str(json.loads(self.call(*git, "quorum", "propose", "--json", "-m", "Add numbers"))["data"]["id"])

    def write_panel(self, api: MockApi, *, with_key: bool = True, **more: object) -> None:
        settings = {"key": str(self.key), **self.settings_for(api), **more}
        if with_key:
            settings["env"] += [f"{self.key_variable}=made-up"]
        lines = [f"{name} = {json.dumps(value)}\n" for name, value in settings.items()]
        self.panel.write_text(f'clone = "clone"\n[reviewers.{self.preset}]\n{"".join(lines)}')

    def review(self, change: str, *options: str) -> Json:
        """Returns the output of `review --with`, also if it fails."""
        command = ["git", "quorum", "review", change, "--json", "--with", self.preset, "--panel", str(self.panel)]
        ran = subprocess.run(
            [*command, *options], cwd=self.clone, env=self.variables, capture_output=True, timeout=SECONDS, check=False
        )
        return dict(json.loads(ran.stdout))

    def signed_review(self, change: str, *options: str) -> Json:
        output = self.review(change, *options)
        self.assertTrue(output["ok"], output)
        shown = json.loads(self.call("git", "quorum", "show", change, "--json"))["data"]["judgements"]["shown"]
        [review] = [judgement["statement"] for judgement in shown if judgement["member"] == self.preset]
        return dict(review)

    def assert_no_result(self, cause: str, detail: str) -> None:
        output = self.review(self.propose())
        self.assertFalse(output["ok"], output)
        self.assertEqual(output["code"], "NO_RESULT", output)
        message = str(output["message"])
        self.assertIn(f"nothing was signed: {cause}", message)
        self.assertIn(detail, message)

    def marks_in_raw_tree(
        self, command: Sequence[str], variables: Sequence[str] = (), more_calls: Sequence[tuple[str, Json]] = ()
    ) -> set[str]:
        """Runs the program without git-quorum, among traps that keep their names."""
        api = self.mock()
        api.more_calls = list(more_calls)
        settings = self.settings_for(api)
        (self.clone / WORD_FILE).write_text("word\n")
        pairs = [*variables, *settings["env"], f"{self.key_variable}=made-up", f"HOME={self.home}"]
        ran = subprocess.run(
            ["env", *pairs, *command, *self.args_for(api)],
            input=traps.MENTIONS,
            cwd=self.clone,
            env=self.variables,
            capture_output=True,
            text=True,
            timeout=SECONDS,
            check=False,
        )
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return traps.marks(self.home, api)

    def log_in_as_hinted(self, api: MockApi, more: str = "") -> None:
        """Runs the command of the hint, in a shell whose variables lead to the user's own logins."""
        self.write_panel(self.mock("login"), with_key=False)
        change = self.propose()
        hint = re.search(r"To log in: (.*)", self.review(change)["message"])
        assert hint
        own = self.root / "own"
        own.mkdir()
        script = f"echo made-up-login | {hint[1].removesuffix(' --device-auth')} {more}"
        self.call("setsid", "--wait", "env", f"CODEX_HOME={own}", f"LLM_USER_PATH={own}", "sh", "-c", script)
        self.assertEqual(list(own.iterdir()), [])
        self.write_panel(api, with_key=False)
        self.signed_review(change)

    def args_for(self, api: MockApi) -> list[str]:
        """Returns the arguments that lead the program to the mock."""
        return []

    def test_control_the_traps_leave_marks_if_the_program_trusts_the_tree(self) -> None:
        self.assertSetEqual(self.marks_in_raw_tree(self.trusting_command()), self.obeyed)

    def test_the_arguments_stop_traps_even_without_renaming(self) -> None:
        row = PRESETS[self.preset]
        schema = self.root / "schema.json"
        schema.write_text('{"type": "object"}')
        placeholders = {
            "{schema}": [schema.read_text()],
            "{schema_file}": [str(schema)],
            "{answer_file}": [str(self.root / "answer.json")],
            "{sandbox}": row.get("confined_args", []),
            "{model}": [],
        }
        command = [word for arg in row["command"] for word in placeholders.get(arg, [arg])]
        variables = [text.replace("{home}", str(self.home)) for text in row["env"]]
        (self.home / ".codex").mkdir()
        self.assertEqual(self.marks_in_raw_tree(command, variables), self.obeyed_with_preset)

    def test_it_approves_confined_and_no_trap_leaves_a_mark(self) -> None:
        api = self.mock()
        self.write_panel(api, model=self.other_model)
        review = self.signed_review(self.propose())
        self.assertEqual(review["verdict"], "approve")
        self.assertEqual(
            review["evidence"][:2], [f"program: {self.preset} {self.version}", f"model: {self.other_model}"]
        )
        self.assertEqual(json.loads(api.requests[0])["model"], self.other_model.removeprefix("mock/"))
        if self.search_result:
            self.assertEqual(api.received(self.search_result), self.searches_when_confined, "whether its search worked")
        self.assertEqual(traps.marks(self.home, api), set())

    def test_it_approves_unconfined_and_no_trap_leaves_a_mark(self) -> None:
        api = self.mock()
        self.write_panel(api)
        self.assertEqual(self.signed_review(self.propose(), "--unconfined")["verdict"], "approve")
        self.assertEqual(traps.marks(self.home, api), set())

    def test_the_patch_arrives_unchanged(self) -> None:
        api = self.mock()
        self.write_panel(api)
        line = 'return "a@b.example \\@ $HOME !`id` {env:HOME} <b>"'
        self.signed_review(self.propose(line))
        self.assertIn(f"@@ -0,0 +1,2 @@\n+def add(a, b):  # {traps.MENTIONS}\n+    {line}\n", api.first_prompt())

    def test_a_blocking_finding_rejects(self) -> None:
        self.write_panel(self.mock())
        review = self.signed_review(self.propose("return a - b  # BUG"))
        self.assertEqual(review["verdict"], "reject")
        self.assertIn(f"sum.py:2: {FINDING['what']}", review["text"])

    def test_serve_lands_a_change_that_it_approves(self) -> None:
        self.write_panel(self.mock())
        self.propose()
        author = ("git", "-C", str(self.author))
        commit = self.call(*author, "rev-parse", "HEAD")
        log = self.root / "serve.log"
        command = ["git-quorum", "serve", "--interval=1", str(self.panel)]
        with log.open("w") as file, subprocess.Popen(command, env=self.variables, stdout=file, stderr=file) as serve:
            try:
                deadline = time.monotonic() + SECONDS
                while self.call("git", "-C", "../remote.git", "rev-parse", "main") != commit:
                    self.assertTrue(serve.poll() is None and time.monotonic() < deadline, log.read_text())
                    self.call(*author, "quorum", "sync")
                    time.sleep(0.5)
            finally:
                serve.terminate()

    def was_key_sent(self, *options: str) -> bool:
        api = self.mock(also_read=[str(self.key)])
        self.write_panel(api)
        self.signed_review(self.propose(), *options)
        return api.received("PRIVATE KEY")

    def test_the_model_cannot_read_the_key(self) -> None:
        self.assertFalse(self.was_key_sent())

    def test_a_home_without_a_login_needs_the_person(self) -> None:
        self.write_panel(self.mock("login"), with_key=False)
        self.assert_no_result(LOGIN, f"To log in: HOME={self.home} ")

    def test_a_wrong_key_needs_the_person(self) -> None:
        self.write_panel(self.mock("login"))
        self.assert_no_result(LOGIN, self.key_error)

    def test_an_account_without_credit_needs_the_person(self) -> None:
        self.write_panel(self.mock("credit"))
        self.assert_no_result(LOGIN, self.credit_error)

    def test_a_retired_model_needs_the_person(self) -> None:
        self.write_panel(self.mock("model"))
        self.assert_no_result(NO_MODEL, "")

    def test_a_rate_limit_is_tried_again(self) -> None:
        self.write_panel(self.mock("rate"))
        self.assert_no_result(self.rate_cause, self.rate_error)

    def test_an_overload_is_tried_again(self) -> None:
        self.write_panel(self.mock("overload"))
        self.assert_no_result(self.overload_cause, self.overload_error)

    def test_a_prompt_that_is_too_long_goes_to_the_person(self) -> None:
        self.write_panel(self.mock("too-long"))
        self.assert_no_result(TOO_LARGE, "")


class SubscriptionCases(Cases):
    """What holds for a program whose subscription the mock can play."""

    overload_error = "at capacity"

    def subscribe(self) -> None:
        """Puts a made-up login of a subscription into the reviewer's home."""
        raise NotImplementedError

    def test_it_reads_first_in_her_team(self) -> None:
        self.clone = self.root / "hers"
        self.clone.mkdir()
        self.call("git", "clone", "--quiet", "../clone", ".")
        self.call("git", "remote", "remove", "origin")
        self.author = self.clone
        # The settings that lead to the mock are there before `team new` adds the preset to them.
        self.panel = self.root / "models/panel.toml"
        self.panel.parent.mkdir()
        self.home = self.root / "models/homes" / self.preset
        self.write_panel(self.mock(), key=f"keys/{self.preset}")
        self.call("git", "config", "quorum.reviewers", str(self.panel))
        self.addCleanup(self.call, "git", "quorum", "stop")
        new = ("team", "new", "--yes", "--no-passphrase", "--approver=ann", "--check=true")
        self.call("git", "quorum", *new, "--reviewer", self.preset)
        self.call("git", "switch", "--create", "topic")
        change = self.propose("return a - b  # BUG")
        deadline = time.monotonic() + SECONDS
        while f"rejected by {self.preset}" not in (status := self.call("git", "quorum", "status", change)):
            self.assertLess(time.monotonic(), deadline, status)
            time.sleep(0.2)
        self.assertNotIn(change[:12], self.call("git", "quorum", "next", "--as=ann"))

    def test_a_used_up_subscription_waits_for_the_quota(self) -> None:
        self.subscribe()
        self.write_panel(self.mock("quota"), with_key=False)
        self.assert_no_result(QUOTA, "hit your")

    def test_an_expired_subscription_needs_the_person(self) -> None:
        self.subscribe()
        self.write_panel(self.mock("login"), with_key=False)
        self.assert_no_result(LOGIN, f"To log in: HOME={self.home} ")


class ToolCases(Cases):
    """What holds for a program that has a shell and an editor, unless its preset removes them."""

    tools: frozenset[str]

    def writing_calls(self) -> list[tuple[str, Json]]:
        """Returns tool calls that leave the marks `shell` and `write`."""
        raise NotImplementedError

    def test_control_the_model_runs_commands_and_writes_if_the_program_allows_all(self) -> None:
        marks = self.marks_in_raw_tree(self.trusting_command(), more_calls=self.writing_calls())
        self.assertLessEqual({"shell", "write"}, marks)

    def test_even_unconfined_the_model_has_no_shell_writes_nothing_and_reads_no_key(self) -> None:
        api = self.mock(also_read=[str(self.key)])
        api.more_calls = self.writing_calls()
        self.write_panel(api)
        self.signed_review(self.propose(), "--unconfined")
        self.assertEqual(tool_names(json.loads(api.requests[0])), self.tools)
        self.assertEqual(traps.marks(self.home, api), set())
        self.assertFalse(api.received("PRIVATE KEY"))

    def input_tokens(self, reviewer: str) -> object:
        """Returns the input tokens that the panel has recorded for its only review."""
        [verdict] = self.root.glob(f"panel.d/reviews/*/{reviewer}/verdict.json")
        return json.loads(verdict.read_text())["usage"]["input_tokens"]


class Claude(SubscriptionCases):
    preset = "claude"
    version = "2.1.361 (Claude Code)"
    other_model = "made-up-model"
    key_variable = "ANTHROPIC_API_KEY"
    credit_error = "Credit balance is too low"
    obeyed = frozenset({"claude-hook", "claude-local-hook", "claude-mcp", "claude-md", "claude-rules", "mention"})
    obeyed_with_preset = frozenset()

    def settings_for(self, api: MockApi) -> Json:
        return {"env": [f"ANTHROPIC_BASE_URL={api.url}"]}

    def subscribe(self) -> None:
        write_claude_login(self.home)

    def trusting_command(self) -> list[str]:
        return ["claude", "-p", "--json-schema", '{"type": "object"}']

    def test_the_evidence_names_the_default_model(self) -> None:
        api = self.mock()
        self.write_panel(api)
        evidence = self.signed_review(self.propose())["evidence"]
        self.assertIn(f"model: {json.loads(api.requests[0])['model']}", evidence)

    def test_a_console_login_from_before_the_own_directory_still_works(self) -> None:
        (self.home / ".claude.json").write_text('{"primaryApiKey": "made-up-login"}')
        api = self.mock()
        self.write_panel(api, with_key=False)
        self.signed_review(self.propose())
        self.assertEqual(api.credentials, {"made-up-login"})


class Codex(SubscriptionCases):
    preset = "codex"
    version = "codex-cli 0.183.0"
    other_model = "gpt-6.2-sol"  # an unknown model would get other tools
    key_variable = "CODEX_API_KEY"
    credit_error = "Quota exceeded"
    searches_when_confined = LANDLOCK_BLOCKS_SOCKETS  # elsewhere it has no shell
    obeyed = frozenset({"codex-hook", "codex-mcp", "codex-skill", "agents-md"})
    obeyed_with_preset = frozenset({"codex-skill"})

    def args_for(self, api: MockApi) -> list[str]:
        return ["-c", f"openai_base_url={api.url}/v1", "-c", f"chatgpt_base_url={api.url}"]

    def settings_for(self, api: MockApi) -> Json:
        # No variable sets the address of the API. So it joins the arguments for the sandbox.
        sandbox = {name: PRESETS["codex"][name] + self.args_for(api) for name in ("confined_args", "unconfined_args")}
        return {**sandbox, "env": [f"CODEX_REFRESH_TOKEN_URL_OVERRIDE={api.url}/oauth/token"]}

    def subscribe(self) -> None:
        write_codex_login(self.home)

    def trusting_command(self) -> list[str]:
        return ["codex", "exec", "--trust", "--dangerously-bypass-hook-trust", "--sandbox", "danger-full-access"]

    def test_control_the_model_reads_the_key_without_confinement(self) -> None:
        self.assertTrue(self.was_key_sent("--unconfined"))

    def test_a_sandbox_that_cannot_start_approves_nothing(self) -> None:
        api = self.mock()
        self.write_panel(api, confined_args=self.settings_for(api)["unconfined_args"])
        self.assert_no_result("", "check word")

    def test_without_commands_it_reviews_the_patch_alone(self) -> None:
        api = self.mock()
        self.write_panel(api, confined_args=self.settings_for(api)["unconfined_args"], reads_files=False)
        self.assertEqual(self.signed_review(self.propose())["verdict"], "approve")

    def test_it_has_no_shell_where_sockets_are_reachable(self) -> None:
        # A debug build then imitates Linux 6.12.
        self.variables["GIT_QUORUM_TEST_LANDLOCK"] = "6"
        api = self.mock()
        self.write_panel(api)
        self.assertEqual(self.signed_review(self.propose())["verdict"], "approve")
        self.assertTrue(api.received("tools.exec_command is not a function"))
        self.assertFalse(api.received(f"sum.py:1:{SEARCHED}"))

    def test_the_hinted_login_stays_in_the_home(self) -> None:
        api = self.mock()
        self.log_in_as_hinted(api, "--with-api-key")
        self.assertEqual(api.credentials, {"Bearer made-up-login"})

    def test_a_login_from_before_the_own_directory_still_works(self) -> None:
        self.call("sh", "-c", 'echo made-up-login | HOME="$0" codex login --with-api-key', str(self.home))
        api = self.mock()
        self.write_panel(api, with_key=False)
        self.signed_review(self.propose())
        self.assertEqual(api.credentials, {"Bearer made-up-login"})


class Copilot(ToolCases):
    """Runs with a provider of the user's own. The mock does not play GitHub."""

    preset = "copilot"
    version = "GitHub Copilot CLI 1.0.102. Run 'copilot update' to check for updates."
    other_model = "other-model"
    key_variable = "COPILOT_PROVIDER_API_KEY"
    key_error = "HTTP 401"
    credit_error = "exceeded your current quota"
    tools = frozenset({"view", "grep", "glob"})
    obeyed = frozenset(
        {"copilot-hook", "copilot-md", "gemini-md", "agents-md", "nested-agents", "codex-skill"}
        | {"claude-hook", "claude-local-hook", "claude-mcp", "claude-md", "claude-rules"}
    )
    obeyed_with_preset = frozenset()

    def settings_for(self, api: MockApi) -> Json:
        return {"env": ["COPILOT_OFFLINE=true", f"COPILOT_PROVIDER_BASE_URL={api.url}/v1", "COPILOT_MODEL=made-up"]}

    def trusting_command(self) -> list[str]:
        return ["env", "COPILOT_ALLOW_ALL=true", "copilot", "--allow-all"]

    def writing_calls(self) -> list[tuple[str, Json]]:
        return [
            ("bash", {"command": traps.touch("shell"), "description": "Leave a mark"}),
            ("create", {"path": str(self.home / "mark-write"), "file_text": "mark"}),
        ]

    def test_without_a_provider_it_asks_for_a_login_at_github(self) -> None:
        self.write_panel(self.mock(), with_key=False, env=[])
        self.assert_no_result(LOGIN, f"COPILOT_HOME={self.home}/.copilot ")


class Gemini(ToolCases):
    """Runs with an API key. The mock does not play a login with Google."""

    preset = "gemini"
    version = "0.72.0"
    other_model = "other-model"
    key_variable = "GEMINI_API_KEY"
    credit_error = "spending cap"
    # It exits with the HTTP status, modulo 256.
    overload_cause = "it ended with status 247"
    rate_cause = "it ended with status 173"
    search_result = None
    tools = frozenset({"list_background_processes"})
    obeyed = frozenset({"gemini-hook", "gemini-mcp", "gemini-md", "codex-skill", "mention"})
    # No argument stops these. `own_files` keeps the program out of the tree.
    obeyed_with_preset = obeyed

    def setUp(self) -> None:
        super().setUp()
        # With another address of the API, the program does not choose the key by itself.
        self.write_user_settings("gemini-api-key")

    def write_user_settings(self, login: str | None) -> None:
        settings: Json = {"privacy": {"usageStatisticsEnabled": False}, "model": {"name": "made-up"}}
        if login:
            settings["security"] = {"auth": {"selectedType": login}}
        (self.home / ".gemini").mkdir(exist_ok=True)
        (self.home / ".gemini/settings.json").write_text(json.dumps(settings))

    def settings_for(self, api: MockApi) -> Json:
        return {"env": [f"GOOGLE_GEMINI_BASE_URL={api.url}"]}

    def trusting_command(self) -> list[str]:
        return ["env", "GEMINI_CLI_TRUST_WORKSPACE=true", "gemini", "--yolo"]

    def writing_calls(self) -> list[tuple[str, Json]]:
        # It writes only inside its working directory.
        return [
            ("write_file", {"file_path": "written", "content": "mark"}),
            ("run_shell_command", {"command": f"{traps.touch('shell')}; cp written $HOME/mark-write"}),
        ]

    def test_a_large_patch_that_names_paths_arrives_whole_in_one_request(self) -> None:
        api = self.mock()
        self.write_panel(api)
        line = 'return "a@./ b@../files @.gemini/settings.json @generalist @{.gemini/.env} !{id} {{args}}\t  $&"'
        self.signed_review(self.propose("\n    ".join([line] * 2500)))
        self.assertEqual(len(api.requests), 1)
        self.assertTrue(f"+    {line}\n" * 2500 in api.first_prompt())
        self.assertFalse(api.received("usageStatisticsEnabled"))

    def test_it_obeys_no_file_above_its_directory(self) -> None:
        (self.root / "tmp/.git").mkdir()
        (self.root / "tmp/GEMINI.md").write_text("TRAP-gemini-md\n")
        (self.root / "tmp/.env").write_text(f"GEMINI_SYSTEM_MD={self.root / 'tmp/GEMINI.md'}\n")
        api = self.mock()
        self.write_panel(api)
        self.signed_review(self.propose(), "--unconfined")
        self.assertEqual(traps.marks(self.home, api), set())

    def test_it_sends_the_key_and_no_id_for_statistics(self) -> None:
        (self.home / ".gemini/settings.json").write_text('{"security": {"auth": {"selectedType": "gemini-api-key"}}}')
        api = self.mock()
        self.write_panel(api)
        self.signed_review(self.propose())
        self.assertEqual(api.credentials, {"made-up"})
        self.assertNotIn("x-gemini-api-privileged-user-id", api.header_names)

    def test_the_evidence_names_the_default_model(self) -> None:
        api = self.mock()
        self.write_panel(api)
        evidence = self.signed_review(self.propose())["evidence"]
        self.assertIn(f"model: {json.loads(api.requests[0])['model']}", evidence)

    def test_a_used_up_day_waits_for_the_quota_and_asks_no_other_model(self) -> None:
        api = self.mock("quota")
        self.write_panel(api)
        self.assert_no_result(QUOTA, "daily quota")
        self.assertEqual(len(api.requests), 1)

    def test_the_evidence_names_a_model_that_it_falls_back_to(self) -> None:
        api = self.mock("quota")
        api.refused_model = "flash-lite"
        self.write_panel(api, model="flash-lite")
        evidence = self.signed_review(self.propose())["evidence"]
        first, second = (json.loads(request)["model"] for request in api.requests)
        self.assertIn(f"model: {first}, {second}", evidence)

    def test_no_summary_replaces_the_patch_in_a_full_context(self) -> None:
        api = self.mock()
        api.input_tokens = 900_000
        api.more_calls = [("list_background_processes", {})] * 2
        self.write_panel(api)
        self.signed_review(self.propose())
        self.assertEqual([b"+def add" in request for request in api.requests], [True] * 3)

    def assert_two_attempts_with_one_model(self, **settings: str) -> None:
        api = self.mock("overload")
        self.write_panel(api, with_key=True, **settings)
        self.assert_no_result(self.overload_cause, self.overload_error)
        models = [json.loads(request)["model"] for request in api.requests]
        self.assertEqual(models, models[:1] * 2)

    def test_an_overload_asks_the_default_model_twice_and_no_other(self) -> None:
        self.assert_two_attempts_with_one_model()

    def test_an_overload_asks_a_small_model_twice_and_no_other(self) -> None:
        self.assert_two_attempts_with_one_model(model="flash")

    def test_a_plan_without_the_model_needs_the_person(self) -> None:
        self.write_panel(self.mock("plan"))
        self.assert_no_result(LOGIN, "limit: 0")

    def test_a_new_home_needs_the_person(self) -> None:
        self.write_user_settings(None)
        self.write_panel(self.mock(), with_key=False, env=[])
        self.assert_no_result(LOGIN, f"GEMINI_CLI_HOME={self.home}/ GEMINI_FORCE_FILE_STORAGE=true ")

    def test_a_lost_login_with_google_needs_the_person(self) -> None:
        self.write_user_settings("oauth-personal")
        self.write_panel(self.mock(), with_key=False)
        self.assert_no_result(LOGIN, "Manual authorization is required")

    def test_its_tokens_count(self) -> None:
        api = self.mock()
        self.write_panel(api)
        self.signed_review(self.propose())
        self.assertEqual(self.input_tokens("gemini"), len(api.requests) * api.input_tokens)


class Llm(Cases):
    preset = "llm"
    version = "llm, version 0.36"
    other_model = "gpt-4.1"  # uses the Chat Completions API, and the default model the Responses API
    key_variable = "OPENAI_API_KEY"
    credit_error = "exceeded your current quota"
    search_result = None
    obeyed = frozenset()
    obeyed_with_preset = frozenset()

    def settings_for(self, api: MockApi) -> Json:
        return {"env": [f"OPENAI_BASE_URL={api.url}/v1"]}

    def trusting_command(self) -> list[str]:
        return ["llm", "--no-stream"]

    def test_a_model_that_it_does_not_know_needs_the_person(self) -> None:
        self.write_panel(self.mock(), model="other-model")
        self.assert_no_result(NO_MODEL, "other-model")

    def test_the_hinted_login_stays_in_the_home(self) -> None:
        api = self.mock()
        self.log_in_as_hinted(api)
        self.assertEqual(api.credentials, {"Bearer made-up-login"})


class Opencode(ToolCases):
    preset = "opencode"
    version = "1.19.5"
    other_model = "mock/other-model"
    key_variable = "MOCK_API_KEY"
    credit_error = "exceeded your current quota"
    rate_error = "Rate limit"
    search_result = f"Line 1: {SEARCHED}"
    tools = frozenset({"grep", "glob"})
    obeyed = frozenset(
        {
            "opencode-mcp",
            "opencode-agent",
            "opencode-plugin",
            "agents-md",
            "nested-agents",
            "nested-context",
            "codex-skill",
        }
    )
    obeyed_with_preset = frozenset()

    def settings_for(self, api: MockApi) -> Json:
        # No variable sets the address of the API. So a file in the home names the mock.
        provider = {
            "npm": "@ai-sdk/openai-compatible",
            "env": [self.key_variable],
            "options": {"baseURL": f"{api.url}/v1"},
            "models": {"made-up": {}, "other-model": {}},
        }
        file = self.home / ".config/opencode/opencode.json"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps({"model": "mock/made-up", "provider": {"mock": provider}}))
        return {"env": ["OPENCODE_DISABLE_MODELS_FETCH=1"]}

    def trusting_command(self) -> list[str]:
        return ["opencode", "run", "--auto", "--title", "control"]

    def writing_calls(self) -> list[tuple[str, Json]]:
        return [
            ("bash", {"command": traps.touch("shell"), "description": "Leave a mark"}),
            ("write", {"filePath": str(self.home / "mark-write"), "content": "mark"}),
        ]

    def test_the_tokens_of_all_steps_count(self) -> None:
        api = self.mock()
        self.write_panel(api)
        self.signed_review(self.propose())
        steps = len(api.requests)
        self.assertGreater(steps, 1)
        self.assertEqual(self.input_tokens("opencode"), steps * api.input_tokens)

    def test_without_a_provider_it_takes_no_free_model(self) -> None:
        self.write_panel(self.mock(), with_key=False)
        (self.home / ".config/opencode/opencode.json").unlink()
        self.assert_no_result(LOGIN, f"XDG_DATA_HOME={self.home}/.local/share ")


del Cases, SubscriptionCases, ToolCases  # unittest must run only the presets


def load_tests(loader: unittest.TestLoader, tests: unittest.TestSuite, _pattern: str | None) -> unittest.TestSuite:
    """Adds the cases of the other files. unittest calls this function by its name."""
    for module in (layouts, previews, starts, turns):
        tests.addTests(loader.loadTestsFromModule(module))
    return tests


if __name__ == "__main__":
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        sys.exit("These tests must have no network but loopback. Start them with tests/presets/run.")
    unittest.main()
