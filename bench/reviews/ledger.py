"""Lets git-quorum run one reviewer on one change, in a ledger that exists only for that review."""

import json
import os
import subprocess
import tempfile
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import Any

from changes import Change, SetupError, clone_of, git, message


class Verdict(StrEnum):
    STOPPED = "stopped"
    PASSED = "passed"
    NO_RESULT = "no result"


@dataclass(frozen=True)
class Result:
    verdict: Verdict
    # The signed findings and the summary, or the cause of no result.
    text: str


@dataclass(frozen=True)
class Reviewer:
    # The lines of its table in the settings of a panel.
    settings: list[str]
    confined: bool


@dataclass(frozen=True)
class Options:
    program: Path
    clones: Path
    work: Path


class Ledger:
    """A ledger without a remote. Its repository borrows the objects of the project's clone."""

    def __init__(self, program: Path, root: Path) -> None:
        self.program = program
        self.root = root
        self.clone = root / "clone"
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        self.env |= {"GIT_QUORUM_STATE": str(root / "state"), "GIT_CONFIG_GLOBAL": os.devnull}

    def call(self, *args: str) -> Any:
        """Returns the JSON output of a command. Any failure but a review without a result is an error."""
        command = [str(self.program), *args, "--json"]
        ran = subprocess.run(command, cwd=self.clone, env=self.env, input=b"", capture_output=True, check=False)
        try:
            output = json.loads(ran.stdout)
        except ValueError as error:
            raise SetupError(f"git-quorum {args[0]} failed: {ran.stderr.decode(errors='replace')}") from error
        if not output["ok"] and output["code"] != "NO_RESULT":
            raise SetupError(f"git-quorum {args[0]} failed: {output['message']}")
        return output

    def propose(self, source: Path, commit: str) -> str:
        """Creates the ledger with `main` at the commit's parent. Returns the id of the proposal."""
        git(self.root, "init", "--quiet", "--initial-branch=main", self.clone, env=self.env)
        objects = git(source, "rev-parse", "--path-format=absolute", "--git-path", "objects")
        (self.clone / ".git/objects/info/alternates").write_text(f"{objects}\n", encoding="utf-8")
        git(self.clone, "update-ref", "refs/heads/main", f"{commit}^", env=self.env)
        members = []
        for name in ("author", "reviewer"):
            self.call("keygen", name, "--dir=../keys")
            members.append(f"--member={name}=../keys/{name}.pub")
        author = ("--local", "--as=author", "--key=../keys/author")
        self.call("init", *author, *members, "--kind=agent", "--protect=main")
        title, _, description = message(source, commit).partition("\n")
        output = self.call("propose", commit, *author, f"--title={title}", f"--description={description.strip()}")
        return str(output["data"]["id"])

    def review(self, proposal: str, reviewer: Reviewer) -> Result:
        lines = ['clone = "clone"', "[reviewers.reviewer]", 'key = "keys/reviewer"', *reviewer.settings]
        (self.root / "panel.toml").write_text("\n".join(lines) + "\n", encoding="utf-8")
        rights = [] if reviewer.confined else ["--unconfined"]
        output = self.call("review", proposal, "--local", "--with=reviewer", "--panel=../panel.toml", *rights)
        if not output["ok"]:
            return Result(Verdict.NO_RESULT, output["message"])
        judgements = self.call("show", proposal)["data"]["judgements"]["shown"]
        [signed] = [it["statement"] for it in judgements if it["member"] == "reviewer"]
        return Result(Verdict.STOPPED if signed["verdict"] == "reject" else Verdict.PASSED, signed["text"])


def review(change: Change, reviewer: Reviewer, options: Options) -> Result:
    """The ledger and the reviewer's home are new, so no review knows of another one."""
    with tempfile.TemporaryDirectory(dir=options.work) as root:
        ledger = Ledger(options.program, Path(root))
        proposal = ledger.propose(clone_of(options.clones, change.project), change.commit)
        return ledger.review(proposal, reviewer)
