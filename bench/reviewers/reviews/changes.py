"""Reads the list of changes, and their commits in clones of the projects."""

import csv
import subprocess
from dataclasses import dataclass
from pathlib import Path

ADDRESSES = {
    "libuv": "https://github.com/libuv/libuv",
    "pytest": "https://github.com/pytest-dev/pytest",
    "runc": "https://github.com/opencontainers/runc",
}


class SetupError(Exception):
    """The measurement could not be made, through no fault of the reviewer."""


@dataclass(frozen=True)
class Change:
    project: str
    commit: str
    # The later commit that names this one as the cause of a bug. A control has none.
    fix: str | None


def read(half: str) -> list[Change]:
    with Path(__file__).with_name("changes.tsv").open(encoding="utf-8") as file:
        rows = [row for row in csv.DictReader(file, delimiter="\t") if row["half"] == half]
    return [Change(row["project"], row["commit"], None if row["fix"] == "none" else row["fix"]) for row in rows]


def git(directory: Path, *args: str | Path, env: dict[str, str] | None = None) -> str:
    ran = subprocess.run(["git", "-C", directory, *args], env=env, capture_output=True, check=False)
    if ran.returncode != 0:
        raise SetupError(f"git {args[0]} failed in {directory}: {ran.stderr.decode(errors='replace').strip()}")
    return ran.stdout.decode(errors="replace").strip()


def clone_of(clones: Path, project: str) -> Path:
    """Returns the clone of a project, and makes it if it is missing."""
    if not (clones / project).exists():
        clones.mkdir(parents=True, exist_ok=True)
        git(clones, "clone", "--quiet", "--bare", ADDRESSES[project], project)
    return clones / project


def message(clone: Path, commit: str) -> str:
    return git(clone, "show", "--no-patch", "--no-show-signature", "--format=%B", commit)
