"""The owner's machine in /srv/solo, on which the scripts beside this file record their data."""

import json
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

OUTPUT = pathlib.Path(sys.argv[1]).resolve()
ROOT = pathlib.Path("/srv/solo")
APP = ROOT / "app"
HOME = ROOT / "home"
ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/bin:/bin",
    "HOME": str(HOME),
    "GIT_CONFIG_NOSYSTEM": "1",
    # A warm state is valid only for the same variables, and `panel.rs` runs with these.
    "LC_ALL": "C",
    "TMPDIR": str(ROOT / "tmp"),
}
# The system gives no port below 32768 to a program that asks for any.
PANEL_OPTIONS = ["--reviewer=a=../review.sh", "--reviewer=b=sh review.sh", "--port=17878"]
# An owner's key without a passphrase, which `start_with_quick_polls` creates.
OWNER_OPTION = f"--owner-key={ROOT}/owner"

# Notes each added line that begins with `work` in the file `read` of its home. It answers
# `work with a bug` with a blocking finding and a note. It does not answer while its home has a file
# `busy`.
REVIEWER = r"""#!/bin/sh
prompt=$(cat)
printf '%s\n' "$prompt" | sed -n 's/^+work/work/p' >>"$HOME/read"
while [ -e "$HOME/busy" ]; do sleep 1; done
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
findings=
case $prompt in *"+work with a bug"*)
    findings='{"blocking":true,"file":"code","line":1,"what":"It is a bug.","when":"Always."},
              {"blocking":false,"file":"code","line":1,"what":"It is hard to read.","when":""}'
esac
printf '{"words":[%s],"summary":"Read it.","findings":[%s]}\n' "$words" "$findings"
"""


def git(
    *arguments: str | pathlib.Path,
    directory: pathlib.Path = APP,
    home: pathlib.Path = HOME,
    status: int = 0,
) -> str:
    environment = {**ENVIRONMENT, "HOME": str(home)}
    run = ["git", *arguments]
    done = subprocess.run(
        run, cwd=directory, env=environment, capture_output=True, text=True, check=False
    )
    if done.returncode != status:
        sys.exit(f"{run} has status {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def quorum(*arguments: str, directory: pathlib.Path = APP, home: pathlib.Path = HOME) -> Any:
    """Runs a command that must succeed, and returns its data."""
    return json.loads(git("quorum", "--json", *arguments, directory=directory, home=home))["data"]


def wait_for(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            sys.exit("The panel did not get there.")
        time.sleep(1)


def commit(file: str, text: str) -> None:
    (APP / file).write_text(f"{text}\n")
    git("add", file)
    git("commit", "-m", f"Change {file}")


def branch(name: str) -> None:
    git("fetch", "quorum")
    git("switch", "--no-track", "-c", name, "quorum/main")


def propose(status: int, seconds: int = 90) -> str:
    """Proposes the branch, and expects an exit status. Returns the id."""
    wait = ["--wait", "--timeout", str(seconds)]
    return str(json.loads(git("quorum", "--json", "propose", *wait, status=status))["data"]["id"])


def create_project(url: str | None = None) -> None:
    """Pushes a first commit to the empty repository at `url`, or else to a new `app.git`."""
    HOME.mkdir(parents=True)
    (ROOT / "tmp").mkdir()
    for setting in ["user.name=Test", "user.email=test@example.org", "init.defaultBranch=main"]:
        git("config", "--global", *setting.split("="), directory=ROOT)
    if url is None:
        url = str(ROOT / "app.git")
        git("init", "--bare", url, directory=ROOT)
    git("clone", url, APP, directory=ROOT)
    (ROOT / "review.sh").write_text(REVIEWER)
    (ROOT / "review.sh").chmod(0o755)
    # `start` copies a script that is in the clone.
    commit("review.sh", REVIEWER)
    git("push", "-u", "origin", "main")


def panel_directory(home: pathlib.Path = HOME) -> pathlib.Path:
    return home / ".local/share/git-quorum/panels" / git("config", "quorum.ledger")


def verdicts(reviewer: str) -> int:
    return len(list(panel_directory().glob(f"reviews/*/{reviewer}/verdict.json")))


def has_read(reviewer: str, line: str) -> bool:
    return line in (panel_directory() / "homes" / reviewer / "read").read_text().splitlines()


def set_intervals(seconds: int, home: pathlib.Path = HOME) -> None:
    """Sets how often a panel polls and pushes. Its next `start` signs that."""
    settings = panel_directory(home) / "panel.toml"
    poll = f"poll_interval = {seconds}\n"
    settings.write_text(
        settings.read_text()
        .replace("[mirror]\n", f"[mirror]\n{poll}push_interval = {seconds}\n")
        .replace("[pull_requests]\n", f"[pull_requests]\n{poll}")
    )


def start_with_quick_polls(*options: str) -> None:
    """Starts a panel that polls and pushes each second, so that its tests do not have to wait."""
    git("quorum", "keygen", "owner", "--dir", ROOT, directory=ROOT)
    git("quorum", "start", OWNER_OPTION, *PANEL_OPTIONS, *options)
    set_intervals(1)
    git("quorum", "start", OWNER_OPTION)


def wait_for_mirror() -> None:
    main = git("-C", panel_directory() / "repo.git", "rev-parse", "main")
    wait_for(lambda: git("-C", ROOT / "app.git", "rev-parse", "main") == main)


def archive(name: str, *paths: str) -> None:
    left_out = ["--exclude=*.sample", "--exclude=bin/git-quorum"]
    subprocess.run(["tar", "-czf", OUTPUT / name, *left_out, *paths], cwd=ROOT, check=True)
