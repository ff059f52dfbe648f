#!/usr/bin/env python3
"""Records a panel in pull-request mode of the program in /usr/local/bin, with its Gitea.

Usage: pull_requests.py DIRECTORY GITEA

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock and user
namespaces. GITEA is Gitea's program, which must not be newer than the one that runs the tests.
"""

import contextlib
import http.client
import json
import pathlib
import shutil
import sqlite3
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import solo

GITEA = solo.ROOT / "gitea"
TOKEN = solo.ROOT / "token"
PORT = 13000
REPOSITORY = "/repos/ann/app"
SETTINGS = pathlib.Path(__file__).resolve().parents[3] / "crates/forge/src/testing/app.ini"
# Gitea does not run as root.
AS_NOBODY = ["unshare", "--map-user=65534", "--map-group=65534"]
COMMAND = [*AS_NOBODY, f"{GITEA}/gitea", f"--config={GITEA}/app.ini"]
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "HOME": str(GITEA)}


def api(path: str, body: object = None) -> Any:
    """Sends a GET, or a POST with a body. Raises OSError if the call fails."""
    headers = {"Content-Type": "application/json"}
    if TOKEN.exists():
        headers["Authorization"] = f"token {TOKEN.read_text()}"
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORT)) as connection:
        connection.request("POST" if body else "GET", f"/api/v1{path}", json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode()
    if response.status >= 300:
        raise OSError(f"{path} has status {response.status}: {text}")
    return json.loads(text or "null")


def retry(path: str, body: object = None) -> None:
    """Repeats a call until it succeeds, because Gitea does some work in the background."""

    def attempt() -> bool:
        try:
            api(path, body)
        except OSError:
            return False
        return True

    solo.wait_for(attempt)


@contextlib.contextmanager
def running_gitea() -> Iterator[None]:
    GITEA.mkdir(parents=True)
    (GITEA / "gitea").symlink_to(pathlib.Path(sys.argv[2]).resolve())
    settings = SETTINGS.read_text().replace("@DIRECTORY@", str(GITEA)).replace("@PORT@", str(PORT))
    (GITEA / "app.ini").write_text(settings)
    with subprocess.Popen([*COMMAND, "web"], cwd=GITEA, env=ENVIRONMENT) as server:
        try:
            retry("/version")
            yield
        finally:
            server.terminate()


def manage_account(*arguments: str) -> str:
    command = [*COMMAND, "admin", "user", *arguments, "--username=ann"]
    return subprocess.check_output(command, cwd=GITEA, env=ENVIRONMENT, text=True)


def create_project() -> None:
    password = ["--random-password", "--must-change-password=false"]
    manage_account("create", "--email=ann@example.org", *password)
    TOKEN.write_text(manage_account("generate-access-token", "--scopes=all", "--raw").split()[-1])
    api("/user/repos", {"name": "app", "default_branch": "main"})
    solo.create_project(f"http://ann:{TOKEN.read_text()}@127.0.0.1:{PORT}/ann/app.git")
    retry(f"{REPOSITORY}/branches/main")
    required = {"enable_status_check": True, "status_check_contexts": ["git-quorum"]}
    api(f"{REPOSITORY}/branch_protections", {"rule_name": "main", **required})


def open_request(branch: str, file: str, text: str) -> None:
    solo.git("fetch", "origin")
    solo.git("switch", "--no-track", "-c", branch, "origin/main")
    solo.commit(file, text)
    solo.git("push", "origin", branch)
    retry(f"{REPOSITORY}/pulls", {"head": branch, "base": "main", "title": f"Change {file}"})


def head(number: int) -> str:
    return str(api(f"{REPOSITORY}/pulls/{number}")["head"]["sha"])


def wait_for_status(number: int, state: str) -> None:
    path = f"{REPOSITORY}/commits/{head(number)}/status"

    def states() -> dict[str, str]:
        return {each["context"]: each["status"] for each in api(path)["statuses"] or []}

    solo.wait_for(lambda: states().get("git-quorum") == state)


def pass_ci_and_wait(number: int, state: str) -> None:
    """Reports that CI has passed, and waits for the panel's review and status."""
    api(f"{REPOSITORY}/statuses/{head(number)}", {"context": "build", "state": "success"})
    solo.wait_for(lambda: api(f"{REPOSITORY}/pulls/{number}/reviews"))
    wait_for_status(number, state)


def record() -> None:
    solo.start_with_quick_polls("--pull-requests", f"--token-file={TOKEN}", "--expect=build")
    # `start` has opened this request, which needs the owner.
    pass_ci_and_wait(1, "pending")

    open_request("merged", "merged", "work that is merged")
    pass_ci_and_wait(2, "success")
    retry(f"{REPOSITORY}/pulls/2/merge", {"Do": "squash"})
    auditor = solo.ROOT / "auditor"
    solo.git("clone", f"http://127.0.0.1:{PORT}/ann/app.git", auditor)
    ledger = solo.panel_directory().name
    solo.git("quorum", "verify", "--genesis", ledger, "--wait=120", directory=auditor)
    shutil.rmtree(auditor)

    open_request("rejected", "code", "work with a bug")
    pass_ci_and_wait(3, "failure")

    open_request("cleared", "cleared", "work that is cleared")
    pass_ci_and_wait(4, "success")

    # The panel holds the approval of `a` back, and ends while `b` reads.
    earlier = solo.verdicts("a")
    (solo.panel_directory() / "homes/b/busy").touch()
    open_request("open", "open", "work that is open")
    solo.wait_for(lambda: solo.verdicts("a") > earlier and solo.has_read("b", "work that is open"))
    wait_for_status(5, "pending")


with running_gitea():
    create_project()
    try:
        record()
    finally:
        solo.git("quorum", "stop")
(solo.panel_directory() / "homes/b/busy").unlink()
(GITEA / "gitea").unlink()
# Closing the database also removes its write-ahead log, which is larger than the data.
with contextlib.closing(sqlite3.connect(GITEA / "data/gitea.db")) as database:
    database.execute("VACUUM")
solo.archive("requests.tgz", ".")
