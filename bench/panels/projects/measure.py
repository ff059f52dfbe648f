"""Measures one project: in the owner's tree, behind `git quorum start`, and in a fresh clone."""

import json
import os
import re
import shutil
import signal
import subprocess
import time
import tomllib
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from catalog import Project, SetupError
from processes import Outcome, RunCounter, Shell, end_descendants, processor_seconds
from workspace import edit, make_clone, make_fresh, remove, start_server

# What git-quorum keeps for a user. Toolchains live beside these directories, so the home stays hers.
STATE = [Path.home() / it / "git-quorum" for it in (".local/share", ".local/state", ".cache")]


@dataclass(frozen=True)
class Options:
    work: Path
    clones: Path
    timeout: int
    outside_only: bool
    keep: bool


@dataclass
class Change:
    """What became of one proposal."""

    stage: str
    message: str
    runs: int
    service_seconds: float
    client_seconds: float
    wall_seconds: float


@dataclass
class Attempt:
    """One `start`, and the two changes after it."""

    options: list[str]
    started: bool = False
    setup: str | None = None
    check: str | None = None
    message: str = ""
    runs_after_start: int | None = None
    harmless: Change | None = None
    bug: Change | None = None

    def lands(self) -> bool:
        return self.harmless is not None and self.harmless.stage == "landed"

    def protects(self) -> bool:
        return self.lands() and self.bug is not None and self.bug.stage == "failed-check"


@dataclass
class Result:
    name: str
    kinds: list[str]
    own: bool
    passes_outside: bool = False
    problem: str | None = None
    fresh_seconds: float | None = None
    attempts: list[Attempt] = field(default_factory=list)
    cure_is_named: bool | None = None
    total_seconds: float = 0


def envelope(outcome: Outcome) -> dict[str, Any]:
    """Returns the JSON output of git-quorum, with a stand-in if there is none."""
    if outcome.status is None:
        return {"data": {}, "message": "The command did not end in time."}
    try:
        output: dict[str, Any] = json.loads(outcome.stdout)
    except json.JSONDecodeError:
        return {"data": {}, "message": outcome.stderr.strip()}
    return output | {"data": output.get("data") or {}}


def explanation(output: dict[str, Any]) -> str:
    lines = [output.get("message"), output.get("hint"), *output.get("notes", [])]
    return "\n".join(str(line) for line in lines if line)


class Trial:
    def __init__(self, project: Project, options: Options) -> None:
        self.project = project
        self.options = options
        self.directory = options.work / "projects" / project.name
        self.forge = self.directory / "forge.git"
        self.server: subprocess.Popen[bytes] | None = None
        self.original = ""
        env = dict(os.environ) | {name: os.path.expandvars(value) for name, value in project.env.items()}
        log = options.work / "logs" / f"{project.name}.log"
        log.write_text("")
        self.shell = Shell(self.directory / "clone", env, log, options.timeout)

    def run(self) -> Result:
        result = Result(self.project.name, self.project.kinds, own=bool(self.project.files))
        before = processor_seconds()
        try:
            self.prepare()
            self.outside()
            result.passes_outside = True
            if not self.options.outside_only:
                self.inside(result)
                if result.attempts[-1].protects():
                    result.fresh_seconds = self.in_fresh_clone(result.attempts[-1])
        except (SetupError, OSError) as error:
            result.problem = str(error)
        finally:
            if self.server:
                # Only an orderly end frees the shared memory of PostgreSQL.
                self.server.send_signal(signal.SIGINT)
                self.server.wait()
            end_descendants()
            if not self.options.keep:
                remove(self.directory)
        result.total_seconds = round(processor_seconds() - before, 1)
        return result

    def prepare(self) -> None:
        project, shell = self.project, self.shell
        remove(self.directory)
        self.directory.mkdir(parents=True)
        make_clone(shell, project, self.options.clones, self.forge)
        self.original = (shell.directory / project.file).read_bytes().decode()
        if project.server:
            self.server = start_server(shell, project.server, self.directory / "server")
        if project.venv:
            venv = shell.directory / project.venv
            shell.env |= {"VIRTUAL_ENV": str(venv), "PATH": f"{venv}/bin:{shell.env['PATH']}"}
        if project.setup:
            shell.must("sh", "-c", project.setup)

    def outside(self) -> None:
        """Proves that her tests tell the two changes apart."""
        project, shell = self.project, self.shell
        shell.must("sh", "-c", project.test)
        edit(shell, project, self.original, project.harmless)
        shell.must("sh", "-c", project.test)
        edit(shell, project, self.original, project.bug)
        if shell.run("sh", "-c", project.test).status in (0, None):
            raise SetupError("her own tests do not find the planted bug")
        shell.must("git", "reset", "--quiet", "--hard")
        end_descendants(spare=self.server)

    def in_fresh_clone(self, attempt: Attempt) -> float:
        """Returns the time of the panel's commands on the harmless change, as CI would run them.

        A first run fills the caches in the home. Cloning and restoring a cache count for nothing.
        """
        shell = replace(self.shell, directory=self.directory / "fresh", env=self.shell.env | {"CI": "true"})
        make_clone(shell, self.project, self.options.clones, self.directory / "fresh.git")
        seconds = 0.0
        for text in (self.project.old, self.project.harmless):
            edit(shell, self.project, self.original, text)
            make_fresh(shell)
            if attempt.options[:1] == ["--check-file"]:
                shutil.copy(self.shell.directory / attempt.options[1], shell.directory / attempt.options[1])
            before = processor_seconds()
            for line in filter(None, (attempt.setup, attempt.check)):
                shell.must("sh", "-c", line)
            seconds = processor_seconds() - before
            end_descendants(spare=self.server)
        return round(seconds, 2)

    def inside(self, result: Result) -> None:
        shell, cure = self.shell, self.project.cure
        pinned = shell.must("git", "rev-parse", "HEAD")
        copies = {self.forge: self.directory / "forge-copy", shell.directory / ".git": self.directory / "git-copy"}
        for path, copy in copies.items():
            shutil.copytree(path, copy, symlinks=True)
        first = self.attempt([])
        result.attempts.append(first)
        if first.protects() or not cure:
            return
        result.cure_is_named = cure[0] in re.findall(r"--[\w-]+", first.message)
        # The second try starts from the same state, because the first may have landed the bug.
        shell.must("git", "switch", "--quiet", "--force", "--detach", pinned)
        for path, copy in copies.items():
            remove(path)
            copy.rename(path)
        result.attempts.append(self.attempt(cure))

    def attempt(self, options: list[str]) -> Attempt:
        attempt = Attempt(options)
        shell, key = self.shell, self.options.work / "owner"
        try:
            outcome = shell.run("git", "quorum", "start", "--json", "--port", "0", "--owner-key", key, *options)
            output = envelope(outcome)
            attempt.started = outcome.status == 0
            attempt.message = explanation(output)
            attempt.check = output["data"].get("check")
            attempt.setup = output["data"].get("setup") or setup_in_settings()
            if not attempt.started:
                return attempt
            counter = RunCounter(attempt.check or "")
            with counter.counting():
                counter.wait_until_idle(shell.timeout)
            attempt.runs_after_start = len(counter.seen)
            attempt.harmless = self.propose(counter, "harmless", self.project.harmless)
            # Tests that refuse everything would also refuse the bug.
            if attempt.lands():
                attempt.bug = self.propose(counter, "bug", self.project.bug)
            return attempt
        finally:
            shell.run("git", "quorum", "stop")
            end_descendants(spare=self.server)
            self.clear_state("cured" if options else "first")

    def clear_state(self, name: str) -> None:
        if self.options.keep and STATE[0].exists():
            shutil.move(STATE[0], self.directory / f"state-{name}")
        for path in STATE:
            remove(path)

    def propose(self, counter: RunCounter, branch: str, new: str) -> Change:
        shell = self.shell
        shell.must("git", "fetch", "--quiet", "--no-recurse-submodules", "quorum")
        shell.must("git", "switch", "--quiet", "--force", "--no-track", "--create", branch, "quorum/main")
        edit(shell, self.project, self.original, new)
        # Her own hook may run the tests, and would then stop the bug before the panel sees it.
        hooks = "--no-verify" if branch == "bug" else "--verify"
        shell.must("git", "commit", "--quiet", hooks, "--message", "fix: change one line", self.project.file)
        counter.wait_until_idle(shell.timeout)
        before, begun = processor_seconds(), time.monotonic()
        with counter.counting():
            outcome = shell.run("git", "quorum", "propose", "--json", "--wait", "--timeout", str(shell.timeout - 5))
            wall = time.monotonic() - begun
            counter.wait_until_idle(shell.timeout)
        service = processor_seconds() - before - outcome.processor_seconds
        output = envelope(outcome)
        stage = "landed" if outcome.status == 0 else output["data"].get("stage") or output.get("code") or "no answer"
        seconds = (round(it, 2) for it in (service, outcome.processor_seconds, wall))
        return Change(stage, explanation(output), len(counter.seen), *seconds)


def setup_in_settings() -> str | None:
    for path in STATE[0].glob("panels/*/panel.toml"):
        for tester in tomllib.loads(path.read_text()).get("testers", {}).values():
            if "setup" in tester:
                return str(tester["setup"])
    return None
