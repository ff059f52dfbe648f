"""Where refs stood when their protection began or ended: accounts.md, section 5."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from .holders import are_enough_witnesses, faulty, holders, rule_of
from .patterns import covers_ref

if TYPE_CHECKING:
    from verify import Charter, Ledger, Statement

LABEL = "refs stood at: "
GROUPS = 64


class Start(NamedTuple):
    value: str | None
    timely: bool


def protects(charter: Charter, ref: str) -> bool:
    return covers_ref(charter.body["protect"], ref)


def is_direct(charter: Charter, ref: str) -> bool:
    return protects(charter, ref) and ref not in charter.starts


def begins(charter: Charter, ref: str) -> bool:
    return is_direct(charter, ref) and not any(protects(base, ref) for base in charter.lineage[1:2])


def ends(charter: Charter, ref: str) -> bool:
    return not protects(charter, ref) and any(is_direct(base, ref) for base in charter.lineage[1:2])


def group_of(ref: str) -> int:
    return hashlib.sha256(ref.encode()).digest()[0] % GROUPS


def parse(text: str) -> dict[str, Any] | None:
    """Returns None for an ordinary comment or a malformed start."""
    try:
        start: dict[str, Any] = json.loads(text.removeprefix(LABEL))
        ids = [start["charter"], *start["refs"].values()]
        is_whole = len(start["digests"]) in (0, GROUPS) and all(re.fullmatch("[0-9a-f]{40}|[0-9a-f]{64}", it) for it in ids)
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError):
        return None
    return start if text.startswith(LABEL) and is_whole else None


class Book:
    """One ledger, with its decisions and its starts."""

    def __init__(self, ledger: Ledger, present: dict[str, str]) -> None:
        self.ledger = ledger
        self.present = present
        self.charters = ledger.in_force().lineage[::-1]
        self.decided = {each["proposal"]: each for each in ledger.report()["decisions"]}
        self.chains = ledger.population([each | {"from": None, "to": None} for each in self.decided.values()])
        self.succeeds: dict[str, Any] | None = ledger.entries[ledger.id].payload.get("succeeds")
        self.handovers = {item["ref"]: item for item in self.succeeds["decided"]} if self.succeeds else {}
        self.signed = {charter: self.starts_for(charter) for charter in self.charters}

    def precommits(self, proposal: str) -> tuple[Charter, list[Statement]]:
        decision = self.decided[proposal]
        wanted = ("precommit", None, proposal, decision["charter"], decision["round"])
        votes = sorted(self.ledger.votes[self.ledger.proposals[proposal].slot], key=lambda at: at.entry.id, reverse=True)
        by_member = {at.member: at for at in votes if (at.kind, at.code, at.proposal, at.charter.id, at.round) == wanted}
        return self.ledger.charters[decision["charter"]], list(by_member.values())

    def date(self, entry: str) -> int:
        if entry not in self.decided:
            return self.ledger.entries[entry].time
        charter, votes = self.precommits(entry)
        return int(sorted(at.entry.time for at in votes)[charter.q - 1])

    def first_decisions(self, charter: Charter) -> list[Statement]:
        decisions = (self.ledger.proposals[proposal] for proposal in self.decided)
        return [at for at in decisions if at.kind == "propose" and at.slot.base == charter.id]

    def is_timely(self, charter: Charter, comment: Statement) -> bool:
        deadlines = [at.entry.id for at in self.first_decisions(charter)] if charter is self.charters[0] else [charter.id]
        return all(self.came_before(comment, decision) for decision in deadlines)

    def notices(self) -> list[Statement]:
        """Returns the comments on the charters that were in force, and on the genesis."""
        verdicts = {(each.id, None if each.id != self.ledger.id else "UNKNOWN_PROPOSAL") for each in self.charters}
        comments = [at for entry in self.ledger.entries.values() for at in entry.statements if at.kind == "comment"]
        comments.sort(key=lambda at: (at.entry.seq, at.entry.id, at.said["text"]))
        return [at for at in comments if (at.proposal, at.code) in verdicts]

    def came_before(self, comment: Statement, decision: str) -> bool:
        under, votes = self.precommits(decision)
        return sum(vote.knows(comment) or vote.entry is comment.entry for vote in votes) > faulty(under)

    def starts_for(self, charter: Charter) -> dict[str, tuple[dict[str, Any], bool]]:
        """Returns the one start of each member, and whether it is timely."""
        found: dict[str, tuple[dict[str, Any], bool]] = {}
        for at in self.notices():
            start = parse(at.said["text"])
            if start and start["charter"] == charter.id:
                timely = self.is_timely(charter, at)
                if at.member not in found or timely > found[at.member][1]:
                    found[at.member] = start, timely
        return found

    def told(self, charter: Charter, member: str, ref: str) -> Start | None:
        if member not in self.signed[charter] or not (begins(charter, ref) or ends(charter, ref)):
            return None
        start, timely = self.signed[charter][member]
        if ref in start["refs"] or not start["digests"]:
            return Start(start["refs"].get(ref), timely)
        if ends(charter, ref):
            return None
        first = self.present | {at.said["ref"]: at.said["from"] for at in self.first_decisions(charter)}
        unlisted = [name for name in sorted(first) if first[name] and name not in start["refs"]]
        group = [name for name in unlisted if group_of(name) == group_of(ref) and begins(charter, name)]
        for new in [None, *group]:
            lines = "".join(f"{first[name]} {name}\n" for name in group if name != new)
            if hashlib.sha256(lines.encode()).hexdigest()[:32] == start["digests"][group_of(ref)]:
                return Start(None if ref == new else first.get(ref), timely)
        return None

    def seen(self, charter: Charter, ref: str) -> dict[str, str | None]:
        """Returns where each member saw a ref, also if its start only confirms."""
        told = {member: self.told(charter, member, ref) for member in self.signed[charter]}
        return {member: start.value for member, start in told.items() if start}

    def confirm(self, root: Charter, members: set[str]) -> bool:
        later = self.charters[self.charters.index(root) :]
        return any(are_enough_witnesses(charter, members) for charter in later)

    def start(self, charter: Charter, ref: str, is_older: Callable[[str | None, str | None], bool]) -> Start | None:
        proposed = self.told(charter, self.ledger.entries[charter.id].member, ref)
        for base in charter.lineage[1:2]:
            witnesses = sorted(base.voters | holders(base, rule_of(base, "changes")))
            told = {member: self.told(charter, member, ref) for member in witnesses}
            others = {member: it for member, it in told.items() if it and it.timely and (proposed is None or it.value != proposed.value)}
            if are_enough_witnesses(base, set(others)):
                oldest, *rest = others.values()
                for other in rest:
                    if is_older(other.value, oldest.value):
                        oldest = other
                return oldest
        return proposed
