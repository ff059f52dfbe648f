"""Runs the guide's workflow on the jobs that Gitea creates. Start it with tests/action/run."""

import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
import unittest
from dataclasses import dataclass
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from threading import Thread

from gitea import PROJECT, SECONDS, URL, Gitea, Json, Runner, eventually, serve

STAND_INS = PROJECT / "tests/action/stand-ins"
WORKFLOW = (PROJECT / "docs/panels/action.md").read_text().split("```yaml\n")[1].split("```")[0]
KEY = "made-up-key-of-the-model"
APPROVAL = "found no blocking problem"
# A shell that interprets one of these leaves a file.
BRANCH = "a$(touch${IFS}$SEEN/mark)'\""
TITLE = "`touch $SEEN/mark` @bob ##[error]title"


@dataclass(frozen=True)
class Result:
    passed: bool
    log: str
    summary: str


class Action(unittest.TestCase):
    gitea: Gitea
    action: Path

    @classmethod
    def setUpClass(cls) -> None:
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.gitea = cls.enterClassContext(serve(directory))
        # act copies the whole action for each job, so leave out what a build does not read.
        cls.action = directory / "action"
        for name in ("crates", "hooks", "packaging", "src"):
            shutil.copytree(PROJECT / name, cls.action / name)
        for name in ("action.yml", "build.rs", "Cargo.lock", "Cargo.toml"):
            shutil.copy(PROJECT / name, cls.action)

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(suffix="app")))
        self.name = self.root.name
        self.repo = f"/repos/ann/{self.name}"
        self.gitea.api("/user/repos", {"name": self.name, "default_branch": "main"})
        self.gitea.api(
            f"{self.repo}/actions/secrets/ANTHROPIC_API_KEY", {"data": KEY}, method="PUT"
        )
        self.runner = Runner(
            self.gitea.api(f"{self.repo}/actions/runners/registration-token", {})["token"]
        )
        self.clone = self.root / "clone"
        (self.clone / ".github/workflows").mkdir(parents=True)
        (self.clone / ".github/workflows/review.yml").write_text(WORKFLOW)
        self.git("init", "--initial-branch=main")
        self.push("start", branch="main")
        self.job_of_main = self.runner.next_job()

    def git(self, *args: str) -> None:
        identity = ["-c", "user.name=Ann", "-c", "user.email=ann@example.org"]
        subprocess.run(["git", *identity, *args], cwd=self.clone, check=True, capture_output=True)

    def commit(self, text: str) -> None:
        (self.clone / "code").write_text(f"{text}\n")
        self.git("add", ".")
        self.git("commit", "--message=Edit the code")

    def push(self, text: str, branch: str = BRANCH, user: str = "ann") -> None:
        self.commit(text)
        self.git("push", self.gitea.remote(user, self.name), f"HEAD:refs/heads/{branch}")

    def open_request(self, text: str, user: str = "ann") -> Json:
        """Returns the job for the new request."""
        self.push(text, user=user)
        request = {"head": f"{user}:{BRANCH}", "base": "main", "title": TITLE}
        eventually(lambda: self.gitea.api(f"{self.repo}/pulls", request, user))
        return self.runner.next_job()

    def comments(self) -> list[str]:
        return [it["body"] for it in self.gitea.api(f"{self.repo}/issues/1/comments")]

    def act(self, job: Json, *options: str, workflow: str = WORKFLOW) -> Result:
        context = job["context"]
        (self.root / "event.json").write_text(json.dumps(context["event"]))
        (self.root / "workflow.yml").write_text(workflow)
        command = [
            os.environ["ACT"],
            context["event_name"],
            "--eventpath=event.json",
            "--workflows=workflow.yml",
        ]
        command += [
            "--platform=ubuntu-24.04=-self-hosted",
            "--container-daemon-socket=-",
            "--no-cache-server",
        ]
        command += [
            "--no-skip-checkout",
            "--json",
            f"--local-repository=OWNER/git-quorum@COMMIT={self.action}",
        ]
        for name, commit in re.findall(
            r"actions/(\w+)\S*@(\w+)", workflow + (PROJECT / "action.yml").read_text()
        ):
            command.append(f"--local-repository=actions/{name}@{commit}={STAND_INS / name}")
        command += [
            f"--env=GITHUB_{it.upper()}={context[it]}" for it in ("api_url", "ref", "repository")
        ]
        command += [f"--env=GITHUB_SERVER_URL={URL}", f"--env=SHA_REF={context['sha']}"]
        command += [f"--secret={name}={value}" for name, value in job["secrets"].items()]
        variables = {
            "ACT_DISABLE_VERSION_CHECK": "1",
            "DOCKER_HOST": f"unix://{self.root}/no-docker",
            "HOME": str(self.root),
            "PATH": f"{STAND_INS}/bin:{os.environ['PATH']}",
            "PROGRAM": os.environ["PROGRAM"],
            "SEEN": str(self.root),
        }
        command += options
        ran = subprocess.run(
            command,
            cwd=self.root,
            env=variables,
            capture_output=True,
            text=True,
            timeout=SECONDS,
            check=False,
        )
        self.assertFalse((self.root / "mark").exists())
        lines = [json.loads(it) for it in ran.stdout.splitlines() if it.startswith("{")]
        log = "\n".join(it["msg"].rstrip() for it in lines) + ran.stderr
        summary = "".join(it["content"] for it in lines if it.get("command") == "summary")
        return Result(ran.returncode == 0, log, summary)

    def assert_passes(self, result: Result) -> None:
        self.assertTrue(result.passed, result.log)

    def assert_fails(self, result: Result, *phrases: str) -> None:
        self.assertFalse(result.passed, result.log)
        self.assertNotIn(APPROVAL, result.summary)
        for phrase in phrases:
            self.assertIn(phrase, result.summary, result.log)

    def test_one_build_serves_all_jobs_and_one_comment_follows_the_head(self) -> None:
        self.assertLessEqual(len(WORKFLOW.splitlines()), 20)
        self.assert_passes(self.act(self.job_of_main))
        job = self.open_request("BUG")
        self.assert_fails(self.act(job), "found one problem")
        [objection] = self.comments()
        self.assertIn(f"/src/commit/{job['context']['sha']}/code#L1", objection)
        self.assertNotRegex(objection, f"@ann|@bob|{KEY}")
        self.assertIn(TITLE, (self.root / "prompt").read_text())
        self.assertNotIn(job["context"]["token"], (self.root / "env").read_text())

        self.gitea.api(f"{self.repo}/issues/1/comments", {"body": objection}, "bob")
        self.push("fixed")
        newer = self.runner.next_job()
        self.assert_passes(self.act(newer))
        # Gitea has cancelled the old job. When it is run again, it gets a new token.
        self.assert_fails(self.act({**job, "secrets": newer["secrets"]}), "has a newer head")
        [approval, copy] = self.comments()
        self.assertIn(APPROVAL, approval)
        self.assertEqual(copy, objection)
        self.assertEqual((self.root / "builds").read_text(), "build\n")
        statuses = self.gitea.api(f"{self.repo}/statuses/{newer['context']['sha']}")
        self.assertNotIn("git-quorum", [it["context"] for it in statuses])

    def test_a_push_during_the_review_keeps_its_result_off_the_page(self) -> None:
        job = self.open_request("fine")
        self.commit("BUG")
        self.git("config", "remote.origin.url", self.gitea.remote("ann", self.name))
        self.git("config", "remote.origin.push", f"HEAD:refs/heads/{BRANCH}")
        (self.root / "meanwhile").write_text(f"git -C {self.clone} push")
        # The push would end the job's own token.
        self.assert_fails(
            self.act(job, workflow=with_inputs({"token": self.gitea.tokens["ann"]})),
            "has a newer head",
        )
        self.assertEqual(self.comments(), [])

    def test_a_fork_gets_no_approval_without_secrets_or_write_access(self) -> None:
        # Gitea starts no job for a stranger until somebody allows it.
        self.gitea.api(f"{self.repo}/collaborators/bob", {"permission": "write"}, method="PUT")
        self.gitea.api(f"{self.repo}/forks", {}, "bob")
        job = self.open_request("fine", "bob")
        self.assert_fails(self.act(job), "no approval", "get no secrets")
        self.assertIn("no approval", self.comments()[0])
        # Gitea lets a fork's job comment. This token has the rights that GitHub would give it.
        workflow = with_inputs({"token": self.gitea.reading_token})
        result = self.act(job, f"--secret=ANTHROPIC_API_KEY={KEY}", workflow=workflow)
        self.assert_fails(result, "Nothing was posted", "cannot comment", "pull-requests: write")

    def test_a_failure_replaces_an_earlier_approval(self) -> None:
        job = self.open_request("fine")
        self.assert_passes(self.act(job, workflow=with_inputs({"reviewers": "\n"})))
        self.assert_fails(
            self.act(job, workflow=WORKFLOW.replace("depth: 0", "depth: 1")), "fetch-depth: 0"
        )
        [comment] = self.comments()
        self.assertIn("no approval", comment)
        self.assert_fails(self.act(job, "--env=CLAUDE_VERSION=2.1.298"), "too old")

    def test_a_release_file_runs_only_with_its_checksum(self) -> None:
        file = self.root / "release.tar.gz"
        with tarfile.open(file, "w:gz", compresslevel=0) as archive:
            archive.add(os.environ["PROGRAM"], "git-quorum-0-linux/bin/git-quorum")
        checksum = hashlib.sha256(file.read_bytes()).hexdigest()
        files = partial(SimpleHTTPRequestHandler, directory=str(self.root))
        server = self.enterContext(HTTPServer(("127.0.0.1", 0), files))
        Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        job = self.open_request("fine")
        url = f"http://127.0.0.1:{server.server_port}/{file.name}"
        inputs = {"release-file": url, "reviewers": "a=claude:large\nb=claude:small\n"}
        for wrong, why in (("", "Set both"), ("f" * 64, "another checksum")):
            self.assertIn(
                why, self.act(job, workflow=with_inputs({**inputs, "release-sha256": wrong})).log
            )
        self.assertEqual(self.comments(), [])
        self.assert_passes(
            self.act(job, workflow=with_inputs({**inputs, "release-sha256": checksum}))
        )
        self.assertIn("by a and b", self.comments()[0])
        self.assertFalse((self.root / "builds").exists())


def with_inputs(inputs: dict[str, str]) -> str:
    return f"{WORKFLOW}        with: {json.dumps(inputs)}\n"


if __name__ == "__main__":
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        sys.exit("These tests must have no network but loopback. Start them with tests/action/run.")
    unittest.main()
