"""A Gitea in /srv/solo with the repository ann/app. The script's second argument is its program."""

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
PORT = 13000
URL = f"http://127.0.0.1:{PORT}/ann/app.git"
REPOSITORY = "/repos/ann/app"
SETTINGS = pathlib.Path(__file__).resolve().parents[3] / "crates/forge/src/testing/app.ini"
# Gitea does not run as root.
AS_NOBODY = ["unshare", "--map-user=65534", "--map-group=65534"]
COMMAND = [*AS_NOBODY, f"{GITEA}/gitea", f"--config={GITEA}/app.ini"]
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "HOME": str(GITEA)}


def token_file(account: str) -> pathlib.Path:
    return solo.ROOT / ("token" if account == "ann" else f"token-{account}")


def api(path: str, body: object = None, account: str = "ann", method: str = "POST") -> Any:
    """Sends a GET, or `method` with a body. Raises OSError if the call fails."""
    headers = {"Content-Type": "application/json"}
    if token_file(account).exists():
        headers["Authorization"] = f"token {token_file(account).read_text()}"
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORT)) as connection:
        connection.request(method if body else "GET", f"/api/v1{path}", json.dumps(body), headers)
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
def running() -> Iterator[None]:
    """Runs Gitea, and afterwards prepares its files for an archive."""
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
    (GITEA / "gitea").unlink()
    # Closing the database also removes its write-ahead log, which is larger than the data.
    with contextlib.closing(sqlite3.connect(GITEA / "data/gitea.db")) as database:
        database.execute("VACUUM")


def create_account(name: str) -> None:
    def manage(*arguments: str) -> str:
        command = [*COMMAND, "admin", "user", *arguments, f"--username={name}"]
        return subprocess.check_output(command, cwd=GITEA, env=ENVIRONMENT, text=True)

    password = ["--random-password", "--must-change-password=false"]
    manage("create", f"--email={name}@example.org", *password)
    token = manage("generate-access-token", "--scopes=all", "--raw").split()[-1]
    token_file(name).write_text(token)


def add_writer(name: str) -> None:
    create_account(name)
    api(f"{REPOSITORY}/collaborators/{name}", {"permission": "write"}, method="PUT")


def push_url() -> str:
    return URL.replace("//", f"//ann:{token_file('ann').read_text()}@")


def create_project() -> None:
    create_account("ann")
    api("/user/repos", {"name": "app", "default_branch": "main"})
    solo.create_project(push_url())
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


def wait_for_status(number: int, state: str, words: str = "") -> None:
    path = f"{REPOSITORY}/commits/{head(number)}/status"

    def matches(status: dict[str, str]) -> bool:
        is_ours = status["context"] == "git-quorum"
        return is_ours and status["status"] == state and words in status["description"]

    solo.wait_for(lambda: any(map(matches, api(path)["statuses"] or [])))


def report_ci(number: int, state: str) -> None:
    api(f"{REPOSITORY}/statuses/{head(number)}", {"context": "build", "state": state})


def comments(number: int) -> str:
    return "\n".join(each["body"] for each in api(f"{REPOSITORY}/issues/{number}/comments"))


def merge(number: int) -> None:
    wait_for_status(number, "success")
    retry(f"{REPOSITORY}/pulls/{number}/merge", {"Do": "squash"})


def as_auditor(*arguments: str) -> Any:
    """Runs a command in a new clone of the forge, and returns its data."""
    clone = solo.ROOT / "auditor"
    solo.git("clone", URL, clone)
    ledger = f"--genesis={solo.panel_directory().name}"
    data = solo.quorum(*arguments, ledger, directory=clone)
    shutil.rmtree(clone)
    return data
