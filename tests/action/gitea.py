"""A real Gitea on loopback, with the users ann and bob, and a runner that only fetches jobs."""

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from urllib.error import URLError
from urllib.request import Request, urlopen

Json = dict[str, Any]

PROJECT = Path(__file__).resolve().parents[2]
# The network namespace is new, so every port is free.
PORT = 3000
URL = f"http://127.0.0.1:{PORT}"
RUNNER_API = "/api/actions/runner.v1.RunnerService"
SECONDS = 180


def call(
    path: str, headers: dict[str, str], body: Json | None = None, method: str | None = None
) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = Request(
        URL + path, data, {"content-type": "application/json", **headers}, method=method
    )
    with urlopen(request, timeout=SECONDS) as reply:
        return json.loads(reply.read() or "null")


def eventually(attempt: Callable[[], Any]) -> Any:
    end = time.monotonic() + SECONDS
    while time.monotonic() < end:
        with suppress(URLError):
            if found := attempt():
                return found
        time.sleep(0.3)
    raise TimeoutError("Gitea did not get there.")


class Gitea:
    def __init__(self, command: list[str]) -> None:
        self.tokens = {}
        for name in ("ann", "bob"):
            options = [
                f"--username={name}",
                f"--email={name}@example.org",
                "--must-change-password=false",
            ]
            create = [
                *command,
                "admin",
                "user",
                "create",
                *options,
                "--random-password",
                "--access-token",
            ]
            self.tokens[name] = subprocess.check_output(create, text=True).split()[-1]
        generate = [
            *command,
            "admin",
            "user",
            "generate-access-token",
            "--username=bob",
            "--token-name=read",
        ]
        scopes = "--scopes=read:issue,read:repository,read:user"
        self.reading_token = subprocess.check_output([*generate, scopes], text=True).split()[-1]

    def api(
        self, path: str, body: Json | None = None, user: str = "ann", method: str | None = None
    ) -> Any:
        return call(f"/api/v1{path}", {"authorization": f"token {self.tokens[user]}"}, body, method)

    def remote(self, user: str, repository: str) -> str:
        return f"http://{user}:{self.tokens[user]}@127.0.0.1:{PORT}/{user}/{repository}"


class Runner:
    def __init__(self, token: str) -> None:
        runner = call(
            f"{RUNNER_API}/Register",
            {},
            {"name": "act", "token": token, "labels": ["ubuntu-24.04"]},
        )
        self.headers = {f"x-runner-{key}": runner["runner"][key] for key in ("uuid", "token")}

    def next_job(self) -> Json:
        return dict(
            eventually(lambda: call(f"{RUNNER_API}/FetchTask", self.headers, {}).get("task"))
        )


@contextmanager
def serve(directory: Path) -> Iterator[Gitea]:
    template = (PROJECT / "crates/forge/src/testing/app.ini").read_text()
    settings = directory / "app.ini"
    settings.write_text(
        template.replace("@DIRECTORY@", str(directory)).replace("@PORT@", str(PORT))
    )
    command = ["env", f"HOME={directory}", os.environ["GITEA"], "--config", str(settings)]
    with subprocess.Popen([*command, "web"], cwd=directory, stdout=subprocess.DEVNULL) as server:
        try:
            eventually(lambda: call("/api/healthz", {}))
            yield Gitea(command)
        finally:
            server.kill()
