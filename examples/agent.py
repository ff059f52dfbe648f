#!/usr/bin/env python3
"""A member of a team that reviews and proposes changes through `git quorum --json`.

Run it in a directory that `git quorum team new` made, while `git quorum team watch` runs.
To make it a real reviewer, replace `find_problem` with a call to your model.
"""

from __future__ import annotations

import argparse
import json
import re
import signal
import subprocess
import sys
import time
from typing import Any

SECRET = re.compile(r"(password|secret)\s*=", re.IGNORECASE)


def find_problem(change: Any, faulty: int) -> str | None:
    """Returns the reason to reject a change, or None to approve it. Up to `faulty` members may lie."""
    added = [line for line in change["patch"]["text"].split("\n") if line.startswith("+")]
    # What one commit adds and a later one removes is not in the patch, but it lands too.
    for file in change.get("history_only", {}).get("files", []):
        added += file["lines"]
    if any(SECRET.search(line) for line in added):
        return "It adds a password."
    # Any member can propose a copy of a change and reject it. Of more than `faulty`, one is honest.
    same = [old for old in change["earlier"]["shown"] if old["applies"] and old["link"] == "same-change"]
    rejecting = {rejection["member"] for old in same for rejection in old["rejections"]}
    if len(rejecting) > faulty:
        return f"The same change was rejected by {', '.join(sorted(rejecting))}."
    return None


class Refused(Exception):
    """A command failed, and running it again would not help."""


def quorum(*args: str) -> Any:
    """Runs a command and returns its data. Repeats it while only time is needed."""
    while True:
        command = ["git", "quorum", *args, "--json"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            try:
                output, _ = process.communicate()
            finally:
                process.terminate()  # A command that waits must not outlive the agent.
        if not output:
            raise Refused(f"`git quorum {args[0]}` printed nothing.")
        reply = json.loads(output)
        if reply["ok"]:
            return reply["data"]
        if reply["retry"] != "now" and reply["code"] not in ("PENDING", "UNREACHABLE"):
            raise Refused(f"{reply['message']}\nhint: {reply['hint']}")
        print(reply["message"], file=sys.stderr)
        time.sleep(2)


def review(proposal: str, approves_all: bool) -> None:
    """Reads a proposal, and signs a verdict. The view also has its messages and its discussion."""
    change = quorum("show", proposal, "--full")
    if not change.get("patch", {}).get("stat"):
        raise Refused(f"{proposal[:12]} has no patch that I can read, so a person must review it.")
    problem = None if approves_all else find_problem(change, quorum("status")["f"])
    verdict = "reject" if problem else "approve"
    quorum(verdict, proposal, f"--message={problem or 'I found no problem.'}")
    print(verdict, proposal[:12], flush=True)


def review_forever(approves_all: bool) -> None:
    """Reviews each new proposal. `next --wait` blocks, and `--since` skips the tasks it has shown."""
    seen = ""
    while True:
        inbox = quorum("next", "--wait", "--all", f"--since={seen}")
        seen = inbox["seen"]
        for task in inbox["tasks"]["shown"]:
            if task["kind"] == "review":
                try:
                    review(task["proposal"], approves_all)
                except Refused as refusal:  # For example, its author has withdrawn it meanwhile.
                    print(refusal, file=sys.stderr)


def propose(title: str) -> None:
    """Proposes HEAD, and waits until it has landed. Raises Refused if it cannot land."""
    change = quorum("propose", "--wait", f"--title={title}")["proposal"]
    print("landed, approved by", ", ".join(change["approvals"]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    reviewing = commands.add_parser("review", help="review proposals until you end it")
    reviewing.add_argument("--approve-all", action="store_true", help="play a faulty member")
    commands.add_parser("propose", help="propose HEAD, and wait").add_argument("title")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        if args.command == "review":
            review_forever(args.approve_all)
        else:
            propose(args.title)
    except Refused as refusal:
        sys.exit(str(refusal))
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
