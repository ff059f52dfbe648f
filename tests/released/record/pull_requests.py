#!/usr/bin/env python3
"""Records a panel in pull-request mode of the program in /usr/local/bin, with its Gitea.

Usage: pull_requests.py DIRECTORY GITEA

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock and user
namespaces. GITEA is Gitea's program, which must not be newer than the one that runs the tests.
"""

import gitea
import solo
from gitea import open_request, wait_for_status


def pass_ci_and_wait(number: int, state: str, words: str = "") -> None:
    """Reports that CI has passed, and waits for the panel's summary and status."""
    gitea.report_ci(number, "success")
    solo.wait_for(lambda: gitea.comments(number))
    wait_for_status(number, state, words)


def record() -> None:
    token = f"--token-file={gitea.token_file('ann')}"
    solo.start_with_quick_polls("--pull-requests", token, "--expect=build")
    # `start` has opened this request, which needs the owner.
    pass_ci_and_wait(1, "pending", "owner")

    open_request("merged", "merged", "work that is merged")
    pass_ci_and_wait(2, "success")
    gitea.merge(2)
    gitea.as_auditor("verify", "--wait=120")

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


with gitea.running():
    gitea.create_project()
    try:
        record()
    finally:
        solo.git("quorum", "stop")
(solo.panel_directory() / "homes/b/busy").unlink()
solo.archive("requests.tgz", ".")
