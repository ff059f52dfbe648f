"""Reads lists of projects. `own.toml` describes the format."""

import tomllib
from dataclasses import dataclass, field
from pathlib import Path


class SetupError(Exception):
    """The measurement could not be made, through no fault of git-quorum."""


@dataclass(frozen=True)
class Project:
    name: str
    kinds: list[str]
    test: str
    file: str
    old: str
    harmless: str
    bug: str
    address: str | None = None
    commit: str | None = None
    files: dict[str, str] = field(default_factory=dict)
    submodules: dict[str, str] = field(default_factory=dict)
    setup: str | None = None
    venv: str | None = None
    server: str | None = None
    env: dict[str, str] = field(default_factory=dict)
    cure: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        if bool(self.files) == bool(self.address and self.commit):
            raise SetupError(f"{self.name} needs either `files`, or `address` and `commit`.")


def read(lists: list[Path], names: list[str]) -> list[Project]:
    """Returns the projects with these names, or all if there are no names."""
    projects: dict[str, Project] = {}
    for path in lists:
        try:
            for name, row in tomllib.loads(path.read_text()).items():
                if name in projects:
                    raise SetupError(f"{name} is in two lists.")
                projects[name] = Project(name=name, **row)
        except (OSError, TypeError, tomllib.TOMLDecodeError) as error:
            raise SetupError(f"The list {path} cannot be read: {error}") from error
    if unknown := set(names) - set(projects):
        raise SetupError(f"No list has {', '.join(sorted(unknown))}.")
    return [projects[name] for name in names or projects]
