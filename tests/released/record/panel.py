#!/usr/bin/env python3
"""Records a panel that `start` of the program in /usr/local/bin has made, with its owner's clone.

Usage: panel.py DIRECTORY

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock.
"""

import json
import os
import pathlib
import pty
import subprocess
import sys
import time

OUTPUT = pathlib.Path(sys.argv[1]).resolve()
ROOT = pathlib.Path("/srv/solo")
APP = ROOT / "app"
DATA = ROOT / "home/.local/share/git-quorum"
ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/bin:/bin",
    "HOME": str(ROOT / "home"),
    "GIT_CONFIG_NOSYSTEM": "1",
    # A warm state is valid only for the same variables, and `panel.rs` runs with these.
    "LC_ALL": "C",
    "TMPDIR": str(ROOT / "tmp"),
}
PASSPHRASE = "sesame"

# Fails beside a file `broken`. Prints when the ignored file `out/built` was made, so the log of a
# warm run has the time of an earlier run.
CHECK = (
    "mkdir -p out; test -e out/built || date '+built at %s.%N' >out/built; cat out/built; "
    "test ! -e broken"
)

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


def git(*arguments, directory=APP, status=0):
    run = ["git", *arguments]
    done = subprocess.run(
        run, cwd=directory, env=ENVIRONMENT, capture_output=True, text=True, check=False
    )
    if done.returncode != status:
        sys.exit(f"{run} has status {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def as_owner(*arguments):
    """Runs a command on a terminal, and types the passphrase whenever it asks."""
    child, terminal = pty.fork()
    if child == 0:
        os.chdir(APP)
        os.execvpe("git", ["git", "quorum", *arguments], ENVIRONMENT)
    shown = b""
    try:
        while chunk := os.read(terminal, 4096):
            shown += chunk
            if shown.endswith((b"passphrase: ", b"again: ", b"owner's key: ")):
                os.write(terminal, f"{PASSPHRASE}\n".encode())
    except OSError:
        pass  # Linux reports the end of a terminal as an error.
    if os.waitpid(child, 0)[1] != 0:
        sys.exit(f"{arguments}: {shown.decode()}")


def wait_for(condition):
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            sys.exit("The panel did not get there.")
        time.sleep(0.2)


def commit(file, text):
    (APP / file).write_text(f"{text}\n")
    git("add", file)
    git("commit", "-m", f"Change {file}")


def branch(name):
    git("fetch", "quorum")
    git("switch", "--no-track", "-c", name, "quorum/main")


def propose(status, seconds=90):
    """Proposes the branch, and expects an exit status. Returns the id."""
    wait = ["--wait", "--timeout", str(seconds)]
    return json.loads(git("quorum", "--json", "propose", *wait, status=status))["data"]["id"]


def create_project():
    (ROOT / "home").mkdir(parents=True)
    (ROOT / "tmp").mkdir()
    for setting in ["user.name=Test", "user.email=test@example.org", "init.defaultBranch=main"]:
        git("config", "--global", *setting.split("="), directory=ROOT)
    git("init", "--bare", "app.git", directory=ROOT)
    git("clone", ROOT / "app.git", APP, directory=ROOT)
    (ROOT / "review.sh").write_text(REVIEWER)
    (ROOT / "review.sh").chmod(0o755)
    # `start` copies a script that is in the clone.
    commit("review.sh", REVIEWER)
    git("push", "-u", "origin", "main")


def record():
    reviewers = ["--reviewer=a=../review.sh", "--reviewer=b=sh review.sh"]
    # The system gives no port below 32768 to a program that asks for any.
    as_owner("start", *reviewers, f"--check={CHECK}", "--port=17878")
    panel = DATA / "panels" / git("config", "quorum.ledger")
    changes = {}

    def verdicts(reviewer):
        return list(panel.glob(f"reviews/*/{reviewer}/verdict.json"))

    branch("landed")
    # This file makes the run cold. After a warm run, the panel would replace the warm state as soon
    # as the recording is a day old.
    commit(".gitignore", "out/")
    commit("code", "work with a bug")
    propose(6)
    commit("code", "work that is revised")
    changes["landed"] = propose(0)
    main = git("-C", panel / "repo.git", "rev-parse", "main")
    wait_for(lambda: git("-C", ROOT / "app.git", "rev-parse", "main") == main)

    branch("failing")
    commit("broken", "work that fails")
    changes["failing"] = propose(6)

    branch("for-the-owner")
    commit("CLAUDE.md", "work for the owner")
    changes["for-the-owner"] = propose(9)

    branch("rejected")
    commit("code", "work with a bug again")
    changes["rejected"] = propose(6)
    wait_for(lambda: len(verdicts("a")) == len(verdicts("b")) == 4)

    # The panel holds the approval of `a` back, and ends while `b` reads.
    (panel / "homes/b/busy").touch()
    branch("open")
    commit("open", "work that is open")
    changes["open"] = propose(8, seconds=5)
    wait_for(lambda: len(verdicts("a")) == 5)
    git("quorum", "stop")
    (panel / "homes/b/busy").unlink()

    (OUTPUT / "panel.json").write_text(json.dumps(changes, indent=1) + "\n")
    left_out = ["--exclude=*.sample", "--exclude=bin/git-quorum"]
    subprocess.run(["tar", "-czf", OUTPUT / "panel.tgz", *left_out, "."], cwd=ROOT, check=True)


create_project()
try:
    record()
finally:
    git("quorum", "stop")
