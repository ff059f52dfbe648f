"""A scripted author who works on one change until it has landed or is refused."""

import json
import re
import time
from dataclasses import dataclass, field
from pathlib import Path

from project import CHECK, Project


@dataclass
class Author:
    project: Project
    worktree: Path
    job_seconds: float
    resolution_seconds: float
    resolutions: int = 0
    # The codes of failures that say nothing about her change.
    errors: list[str] = field(default_factory=list)
    is_reviewed: bool = False

    def work(self, deadline: float) -> bool:
        """Returns whether she has finished before the deadline."""
        attempt = self.propose if self.project.remote == "quorum" else self.push
        while time.monotonic() < deadline:
            if attempt():
                return True
        return False

    def propose(self) -> bool:
        """Runs `propose --wait`, and does what it says. Returns whether she has finished."""
        result = self.project.run("git quorum propose --wait --json", self.worktree)
        response = json.loads(result.stdout)
        if result.returncode == 0 or response["code"] in ("OBJECTED", "CHECK_FAILED"):
            return True
        if response["code"] == "PENDING":
            return False
        if merge := re.search(r"git merge( --[a-z-]+)* [0-9a-z/]+", response.get("hint") or ""):
            self.integrate(merge[0], "git commit -qam Merge")
            return False
        self.errors.append(response["code"])
        time.sleep(1)
        return bool(response["code"] == "NEEDS_PERSON")

    def push(self) -> bool:
        """Rebases and pushes with plain Git. Only new work is reviewed and tested, and not a clean rebase."""
        # Another worktree may be moving the same tracking ref. A stale base only makes the push fail.
        self.project.run("git fetch -q origin", self.worktree)
        self.integrate("git rebase origin/main", "git add . && git rebase --continue")
        if not self.is_reviewed:
            time.sleep(self.job_seconds)
            self.is_reviewed = True
            if not self.succeeds(f"{CHECK} && ! grep -qs REJECTED change-*"):
                return True
        return self.succeeds("git push -q origin HEAD:main")

    def integrate(self, begin: str, finish: str) -> None:
        """Merges or rebases. She resolves a conflict by keeping both sides."""
        if self.succeeds(begin):
            return
        self.resolutions += 1
        self.is_reviewed = False
        time.sleep(self.resolution_seconds)
        unmerged = "$(git diff --name-only --diff-filter=U)"
        self.project.must(f"sed -i -E '/^[<=>]{{7}}/d' {unmerged} && {finish}", self.worktree)

    def succeeds(self, line: str) -> bool:
        return self.project.run(line, self.worktree).returncode == 0
