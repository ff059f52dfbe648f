"""A temporary project with a worktree for each author, and optionally a panel."""

import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

REVIEWER = r"""
prompt=$(cat)
sleep "$1"
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
case $prompt in
    *+REJECTED*) finding='{"blocking":true,"file":"shared","line":1,"what":"A planted bug.","when":"Always."}'
esac
printf '{"words":[%s],"summary":"Read it.","findings":[%s]}\n' "$words" "$finding"
"""

CHECK = "! grep -qs BROKEN change-*"


class Project:
    """A clone of a bare repository, with a home of its own. Without `program`, it has only Git."""

    def __init__(self, root: Path, program: Path | None) -> None:
        self.root = root
        self.clone = root / "clone"
        self.data = root / "home/.local/share/git-quorum"
        self.remote = "quorum" if program else "origin"
        self.environment = {
            "HOME": str(root / "home"),
            "PATH": f"{program}:{os.environ['PATH']}" if program else os.environ["PATH"],
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_EDITOR": "true",
        }
        (root / "home").mkdir()
        self.must("git config --global user.name author && git config --global user.email author@example.org", root)
        self.must("git init -q --bare -b main forge && git init -q -b main clone", root)
        self.must("seq 40 >shared && git add . && git commit -qm Begin", self.clone)
        self.must('git remote add origin "$PWD/../forge" && git push -qu origin main', self.clone)

    def run(self, line: str, directory: Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["sh", "-c", line],
            cwd=directory,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def must(self, line: str, directory: Path) -> str:
        result = self.run(line, directory)
        if result.returncode != 0:
            raise RuntimeError(f"{line}: {result.stdout}{result.stderr}")
        return result.stdout

    @contextmanager
    def panel(self, job_seconds: float) -> Iterator[None]:
        """Runs a panel of three reviewers and a check, with the default limits of `start`."""
        (self.root / "review.sh").write_text(REVIEWER)
        self.must("ssh-keygen -q -t ed25519 -N '' -f owner", self.root)
        reviewers = " ".join(f"--reviewer '{name}=sh ../review.sh {job_seconds}'" for name in "abc")
        check = f"--check 'sleep {job_seconds}; {CHECK}'"
        try:
            self.must(f"git quorum start --port 0 --owner-key ../owner {check} {reviewers}", self.clone)
            while json.loads(next(self.data.glob("panels/*/health.json")).read_text())["jobs"]:
                time.sleep(0.2)
            yield
            self.must("git quorum verify", self.clone)
        finally:
            self.run("git quorum stop", self.clone)

    def add_author(self, number: int, edit: str) -> Path:
        """Returns a worktree with one commit, which the shell line `edit` has made."""
        worktree = self.root / f"w{number}"
        self.must(f"git worktree add -q --no-track -b w{number} ../w{number} {self.remote}/main", self.clone)
        self.must(f"{edit} && git add . && git commit -qm 'Change {number}'", worktree)
        return worktree

    def landed_changes(self) -> int:
        """Counts the lines of authors on main, so that no command's own word is believed."""
        self.must(f"git fetch -q {self.remote}", self.clone)
        return len(set(self.run(f"git grep -h ' by author ' {self.remote}/main", self.clone).stdout.splitlines()))

    def processor_seconds(self) -> float:
        """Returns what finished commands and the service have used so far. Needs Linux."""
        seconds = os.times().children_user + os.times().children_system
        address = self.data / "service.json"
        if address.exists():
            stat = Path(f"/proc/{json.loads(address.read_text())['process']}/stat").read_text()
            own_and_children = stat.rsplit(") ", 1)[1].split()[11:15]
            seconds += sum(map(int, own_and_children)) / os.sysconf("SC_CLK_TCK")
        return seconds
