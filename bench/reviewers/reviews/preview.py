"""Lets `git quorum preview` run one reviewer on one change."""

import json
import os
import subprocess
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

from changes import Change, SetupError, clone_of


class Verdict(StrEnum):
    STOPPED = "stopped"
    PASSED = "passed"
    NO_RESULT = "no result"


VERDICTS = {"reject": Verdict.STOPPED, "approve": Verdict.PASSED, "no_result": Verdict.NO_RESULT}


@dataclass(frozen=True)
class Result:
    verdict: Verdict
    # The findings and the summary, or the cause of no result.
    text: str


@dataclass(frozen=True)
class Options:
    program: Path
    clones: Path
    work: Path


def review(change: Change, reviewer: str, options: Options, variables: dict[str, str] | None = None) -> Result:
    """`reviewer` is a value of `--reviewer`. Any failure but a review without a result is an error."""
    clone = clone_of(options.clones, change.project)
    command = [str(options.program), "-C", str(clone), "preview", change.commit, f"--reviewer={reviewer}", "--json"]
    ran = subprocess.run(command, env=os.environ | (variables or {}), input=b"", capture_output=True, check=False)
    try:
        output = json.loads(ran.stdout)
    except ValueError as error:
        raise SetupError(f"git-quorum preview failed: {ran.stderr.decode(errors='replace')}") from error
    if "data" not in output:
        raise SetupError(f"git-quorum preview failed: {output['message']}")
    [only] = output["data"]["changes"][0]["reviews"]
    return Result(VERDICTS[only["verdict"]], only["text"])
