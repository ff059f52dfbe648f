#!/usr/bin/env python3
"""Records four machines of the program in /usr/local/bin, with a maintainer and their Gitea.

Usage: machines.py DIRECTORY GITEA

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock and user
namespaces. GITEA is Gitea's program, which must not be newer than the one that runs the tests.
"""

import json
import re
import shutil
from typing import Any

import gitea
import solo

INTERVAL_SECONDS = 3


class Machine:
    """A home and a clone. Its reviewer and its account on the forge have the machine's name."""

    def __init__(self, number: int) -> None:
        self.name = f"m{number}"
        self.port = 17877 + number
        self.home = solo.HOME if number == 1 else solo.ROOT / f"home-{self.name}"
        self.clone = solo.APP if number == 1 else solo.ROOT / self.name

    def quorum(self, *arguments: str) -> Any:
        return solo.quorum(*arguments, directory=self.clone, home=self.home)

    def set_up(self, *options: str) -> None:
        gitea.add_writer(self.name)
        reviewer = f"--reviewer={self.name}=../review.sh"
        token = f"--token-file={gitea.token_file(self.name)}"
        self.quorum("start", f"--port={self.port}", reviewer, token, *options)
        solo.set_intervals(INTERVAL_SECONDS, self.home)

    def join(self) -> str:
        """Sets a further machine up, and returns its ticket."""
        self.home.mkdir()
        shutil.copy(solo.HOME / ".gitconfig", self.home)
        solo.git("clone", gitea.URL, self.clone)
        join = f"--join={solo.panel_directory().name}"
        self.set_up(join)
        return str(self.quorum("start", join)["machine"]["ticket"])

    def wait_for_entry(self, words: str) -> None:
        gate = solo.panel_directory(self.home) / "repo.git"
        solo.wait_for(lambda: solo.git("-C", gate, "rev-list", "--all", f"--grep={words}"))


MACHINES = [Machine(number) for number in range(1, 5)]
FIRST = MACHINES[0]


def request(number: int, branch: str, file: str, text: str, ci: str = "success") -> None:
    gitea.open_request(branch, file, text)
    gitea.report_ci(number, ci)


def comment(number: int, text: str, account: str = "bea") -> None:
    gitea.api(f"{gitea.REPOSITORY}/issues/{number}/comments", {"body": text}, account)


def offered(number: int, verb: str) -> str:
    """Waits until the summary offers a command, and returns the command with its code."""
    pattern = re.compile(f"/quorum {verb} [0-9a-f]+")
    solo.wait_for(lambda: pattern.search(gitea.comments(number)))
    return str(pattern.findall(gitea.comments(number))[-1])


def wait_for_all_objections(number: int) -> None:
    """The code of a command changes with each objection."""
    solo.wait_for(lambda: "Found by m1, m2, m3 and m4" in gitea.comments(number))


def start_alone() -> None:
    gitea.add_writer("bea")
    solo.quorum("keygen", "owner", directory=solo.ROOT)
    FIRST.set_up("--pull-requests", "--expect=build", "--maintainer=bea", solo.OWNER_OPTION)
    FIRST.quorum("start", solo.OWNER_OPTION)
    # `start` has opened this request.
    gitea.api(f"{gitea.REPOSITORY}/pulls/1", {"state": "closed"}, method="PATCH")
    request(2, "alone", "code", "work with a bug on one machine")
    comment(2, f"{offered(2, 'accept')} The release is today.")
    gitea.merge(2)
    gitea.as_auditor("verify", "--wait=300")


def grow_to_four() -> None:
    tickets = [machine.join() for machine in MACHINES[1:]]
    FIRST.quorum("machines", "admit", *tickets, "--wait-for-reviewer=30", solo.OWNER_OPTION)
    for machine in MACHINES:
        machine.wait_for_entry("team settings")


def decide_as_maintainer() -> None:
    (solo.APP / ".github").mkdir()
    request(3, "approved", ".github/dependabot.yml", "version: 2")
    request(4, "waived", "waived", "work whose CI fails", ci="failure")
    request(5, "dismissed", "dismissed", "work with a bug that is none")
    request(6, "overruled", "code", "work with a bug whose objector is down")
    gitea.api(f"{gitea.REPOSITORY}/pulls/3/reviews", {"event": "APPROVED"}, "bea")
    comment(4, f"{offered(4, 'waive')} The runner is broken.")
    wait_for_all_objections(5)
    comment(5, "/quorum dispute The caller checks that.", "ann")
    FIRST.wait_for_entry("The caller checks that")
    comment(5, f"{offered(5, 'dismiss')} The author is right.")
    for number in (3, 4, 5):
        gitea.merge(number)


def go_on_without_the_first() -> None:
    wait_for_all_objections(6)
    accept = offered(6, "accept")
    FIRST.quorum("stop")
    comment(6, f"{accept} We fix it next week.")
    request(7, "without-m1", "without-m1", "work that three machines read")
    for number in (6, 7):
        gitea.merge(number)
    gitea.as_auditor("verify", "--wait=300")
    FIRST.quorum("start")
    FIRST.wait_for_entry("goes on without")
    # With this wait, a slow computer that runs the tests makes no machine look absent.
    FIRST.quorum("machines", "settings", "--wait-for-reviewer=600", solo.OWNER_OPTION)
    for machine in MACHINES:
        machine.wait_for_entry("wait_for_reviewer = 600")


def leave_requests_open() -> None:
    request(8, "cleared", "cleared", "work with a bug that is accepted")
    request(9, "rejected", "code", "work with a bug that is rejected")
    wait_for_all_objections(8)
    comment(8, f"{offered(8, 'accept')} Nobody calls it yet.")
    wait_for_all_objections(9)
    gitea.wait_for_status(8, "success")
    gitea.wait_for_status(9, "failure")


def save_results() -> None:
    verified = gitea.as_auditor("verify")
    results = {
        "charter": verified["charter"],
        "entries": verified["entries"],
        "decisions": sorted(each["proposal"] for each in verified["decisions"]["shown"]),
        "records": gitea.as_auditor("audit")["records"],
        "command": offered(9, "dismiss"),
    }
    (solo.OUTPUT / "machines.json").write_text(json.dumps(results, indent=1) + "\n")


with gitea.running():
    gitea.create_project()
    # This hook starts Gitea's program once for each pushed lane, and guards only `refs/pull/`.
    (gitea.GITEA / "data/gitea-repositories/ann/app.git/hooks/update").unlink()
    try:
        start_alone()
        grow_to_four()
        decide_as_maintainer()
        go_on_without_the_first()
        leave_requests_open()
    finally:
        for each in MACHINES:
            if each.clone.exists():
                each.quorum("stop")
    save_results()
solo.archive("machines.tgz", ".")
