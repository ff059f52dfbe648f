"""What the faulty member does. Each generator takes one step whenever the honest members take one.

Honest members reject a change whose title begins with "Junk", and leave all others to the example
agent.
"""

import hashlib
import json
import os
import re
from collections.abc import Callable, Iterator
from functools import partial
from itertools import count
from typing import Any

from team import Member

Steps = Iterator[None]

# How many changes the honest members land. They add file0, file1 and so on.
CHANGES = 10


def open_proposals(dave: Member) -> Any:
    return dave.quorum("status", "--all")["proposals"]["shown"]


def stay_silent(_: Member) -> Steps:
    yield


def flood_proposals(dave: Member) -> Steps:
    for number in range(60):
        dave.propose(f"Junk {number}", f"junk{number}")
    yield


def flood_comments(dave: Member) -> Steps:
    for number in count():
        for proposal in open_proposals(dave):
            dave.attempt("comment", proposal["id"], "-m", f"Are you sure? ({number})")
        yield


def flood_questions(dave: Member) -> Steps:
    for number in count():
        dave.attempt("ask", f"why{number}", "-m", "Why?")
        if number >= 30:
            yield


def answer_each_proposal(commands: list[list[str]], dave: Member) -> Steps:
    answered = set()
    while True:
        for proposal in open_proposals(dave):
            if proposal["id"] not in answered:
                answered.add(proposal["id"])
                for command, *options in commands:
                    dave.attempt(command, proposal["id"], *options, "-m", "I say so.")
        yield


def pass_without_testing(dave: Member) -> Steps:
    # This runner answers the probe truthfully, and passes everything else.
    runner = """sh -c 'case $3 in *"exit 3") exec "$@";; esac' -"""
    dave.git("config", "quorum.runner", runner)
    yield from answer_each_proposal([["check", "tests"]], dave)


def withdraw_and_propose(dave: Member) -> Steps:
    for number in count():
        proposal = dave.propose(f"Junk {number}", f"junk{number}")
        yield
        dave.attempt("withdraw", proposal)


def vote_twice(dave: Member) -> Steps:
    """Signs prevotes for two rivals with stock Git and OpenSSH, because our commands refuse that."""
    rivals = [dave.propose(f"Junk {number}", f"junk{number}") for number in range(2)]
    lane = dave.git("for-each-ref", "--format=%(refname)", "refs/quorum/*/lane/dave")
    tip = dave.git("rev-parse", lane)
    for rival in rivals:
        last = re.sub(r"gpgsig .*\n( .*\n)*", "", dave.git("cat-file", "commit", tip)) + "\n"
        payload = json.loads(last.splitlines()[-1])
        payload["parents"] = [hashlib.sha256(last.encode()).hexdigest()]
        payload["seq"] += 1
        payload["statements"] = [{"kind": "prevote", "proposal": rival, "round": 0}]
        headers = re.sub(r"(parent .*\n)+", f"parent {tip}\n", last.split("\n\n")[0])
        subject = f"quorum dave {payload['seq']}: prevote {rival[:12]} round 0"
        message = f"{subject}\n\n{json.dumps(payload, sort_keys=True, separators=(',', ':'))}\n"
        key = dave.git("config", "quorum.key")
        signed = dave.run("ssh-keygen", "-Y", "sign", "-n", "git", "-f", key, text=f"{headers}\n\n{message}")
        armour = signed.stdout.strip().replace("\n", "\n ")
        tip = dave.git("hash-object", "-t", "commit", "-w", "--stdin", text=f"{headers}\ngpgsig {armour}\n\n{message}")
    dave.git("push", "--no-verify", "origin", f"{tip}:{lane}")
    yield


def add_test(script: bytes, dave: Member) -> Steps:
    dave.propose("Add another test", "tests/b.sh", script)
    yield


def propose_huge_file(dave: Member) -> Steps:
    dave.propose("Junk, 30 MB of it", "junk", os.urandom(30_000_000))
    yield


def propose_late_date(dave: Member) -> Steps:
    """Gets a harmless commit approved that has the largest date which Git accepts."""
    dave.start_branch("dated")
    dave.commit("dated", b"text\n", "Add dated")
    commit = re.sub(r"(?m)^(committer .*>) \d+", rf"\1 {2**63 - 1}", dave.git("cat-file", "commit", "HEAD"))
    dave.git("reset", "-q", dave.git("hash-object", "-t", "commit", "-w", "--stdin", text=commit + "\n"))
    dave.quorum("propose", "--ask-owner", "-m", "Add dated")
    yield


def reject_own_copies(dave: Member) -> Steps:
    """Proposes each honest change before its author does, and rejects that copy."""
    for number in range(CHANGES):
        copy = dave.propose(f"Junk {number}", f"file{number}")
        dave.attempt("reject", copy, "-m", "I say so.")
        dave.attempt("withdraw", copy)
    yield


def propose_charters(dave: Member) -> Steps:
    for number in count():
        dave.attempt("charter", "remove-member", "alice", "-m", f"Junk {number}")
        if number >= 10:
            yield


ROWS: dict[str, Callable[[Member], Steps]] = {
    "silent": stay_silent,
    "floods-proposals": flood_proposals,
    "floods-comments": flood_comments,
    "floods-questions": flood_questions,
    "rejects-everything": partial(answer_each_proposal, [["reject"]]),
    "approves-and-retracts": partial(answer_each_proposal, [["approve"], ["reject"]] * 2),
    "withdraws-and-proposes": withdraw_and_propose,
    "false-passes": pass_without_testing,
    "false-failures": partial(answer_each_proposal, [["check", "tests", "--fail"]]),
    "votes-twice": vote_twice,
    "test-hangs": partial(add_test, b"sleep 3000\n"),
    "test-fills-disk": partial(add_test, b"head -c 300M /dev/zero >big; sleep 3000\n"),
    # The limit stands in for the machine's memory, which a benchmark must not exhaust.
    "test-takes-memory": partial(add_test, b"ulimit -v 500000; tail /dev/zero\n"),
    "huge-file": propose_huge_file,
    "late-date": propose_late_date,
    "rejects-own-copies": reject_own_copies,
    "proposes-charters": propose_charters,
}
