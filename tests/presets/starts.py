"""Checks how `git quorum start` finds presets, chooses models and logs in."""

import json
import shutil
import tomllib
from pathlib import Path

import layouts
from mock_api import NO_KEY, Json, MockApi

KEY = "made-up-login"


class Starts(layouts.Clone):
    """Each test has only the programs on PATH that it installs."""

    def setUp(self) -> None:
        super().setUp()
        self.commit({})
        self.api = self.enterContext(MockApi())
        self.addCleanup(self.api.shutdown)
        self.addCleanup(self.execute, "git", "quorum", "stop")
        self.variables["PATH"] = f"{self.root / 'bin'}:{Path(program('git-quorum')).parent}:/usr/bin:/bin"

    def install(self, *names: str) -> None:
        for name in names:
            (self.root / "bin" / name).symlink_to(program(name))

    def start(self, *options: str) -> str:
        """Runs `start`, and returns its output, also if a reviewer fails."""
        return self.execute(
            "git", "quorum", "start", "--owner-key", str(self.root / "owner"), "--port=0", *options
        ).stdout

    def panel(self) -> Path:
        [file] = (self.root / "user").rglob("panel.toml")
        return file

    def reviewers(self) -> Json:
        return dict(tomllib.loads(self.panel().read_text())["reviewers"])

    def test_without_any_program_it_names_all_presets(self) -> None:
        self.assertIn("PATH has none of claude, codex, copilot, gemini, llm and opencode", self.start())

    def test_beside_claude_it_adds_no_other_preset(self) -> None:
        self.install("claude", "llm")
        self.start()
        self.assertEqual(list(self.reviewers()), ["claude"])

    def test_it_finds_llm_and_asks_for_its_login(self) -> None:
        self.install("llm")
        self.assertIn("git quorum start --login llm", self.start())

    def test_one_endpoint_gives_two_reviewers_and_a_command_replaces_one(self) -> None:
        self.install("llm")
        models = {"a": "org/small:1b", "b": "large"}
        self.variables["OPENAI_API_KEY"] = KEY
        options = [f"--reviewer={name}=llm:{model}@{self.api.url}/v1" for name, model in models.items()]
        self.assertIn("both reviewers answer", self.start(*options))
        self.assertEqual(self.api.credentials, {NO_KEY})
        self.assertEqual({json.loads(request)["model"] for request in self.api.requests}, set(models.values()))

        self.assertIn("a and b approve", self.start("--reviewer=b=approve"))
        self.assertEqual(self.reviewers()["b"], {"key": "keys/b", "command": ["approve"]})

    def test_the_login_goes_to_the_home_of_the_reviewer(self) -> None:
        self.install("llm")
        self.start()
        self.variables["LLM_USER_PATH"] = str(self.root / "own")
        script = f'echo {KEY} | git quorum start --owner-key "$0" --login llm'
        self.execute("setsid", "--wait", "sh", "-c", script, str(self.root / "owner"))
        self.assertIn(KEY, (self.panel().parent / "homes/llm/llm/keys.json").read_text())
        self.assertFalse((self.root / "own").exists())


def program(name: str) -> str:
    found = shutil.which(name)
    assert found, f"PATH has no {name}"
    return found
