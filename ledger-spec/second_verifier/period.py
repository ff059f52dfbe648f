"""What the entries say about a forge branch in its present period: pull-requests.md, sections 5, 7 and 8."""

from __future__ import annotations

import hashlib
from collections import defaultdict
from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from verify import Charter, Ledger, Statement

EMPTY_CHANGE = hashlib.sha256(b"").hexdigest()


class Receipt(NamedTuple):
    proposal: str
    before: str
    after: str


def signers(statements: Iterable[Statement]) -> dict[Charter, set[str]]:
    members: dict[Charter, set[str]] = defaultdict(set)
    for statement in statements:
        members[statement.charter].add(statement.member)
    return members


def from_quorum(statements: Iterable[Statement]) -> bool:
    return any(len(members) >= charter.q for charter, members in signers(statements).items())


def from_least_quorum(statements: Iterable[Statement]) -> bool:
    return any(len(members) >= charter.least_quorum for charter, members in signers(statements).items())


def same_change(one: Statement, other: Statement) -> bool:
    """Compares two forge proposals of one ref: duties.md, "Objections"."""
    return bool(one.said["change"] == other.said["change"] != EMPTY_CHANGE)


def same_request(one: Statement, other: Statement) -> bool:
    if one.request is None or other.request is None:
        return False
    return bool(one.request["number"] == other.request["number"])


class Period:
    """The statements that a walk reads. All of them count."""

    def __init__(self, ledger: Ledger, ref: str) -> None:
        self.ledger = ledger
        self.ref = ref
        self.lineage = ledger.in_force().lineage
        self.root = self.lineage[0].root(ref)
        self.charters = [charter for charter in self.lineage if charter.root(ref) == self.root]
        self.valid = [said for entry in ledger.entries.values() for said in entry.statements if said.code is None]
        self.tips = self.read("tip")
        self.revocations = [said for said in self.read("revoke") if not said.said["veto"]]
        self.vetoes = [said for said in self.read("revoke") if said.said["veto"] and self.has_authority(said)]

    def proposal_of(self, statement: Statement) -> Statement:
        return self.ledger.proposals[statement.said["proposal"]]

    def read(self, kind: str) -> list[Statement]:
        return [said for said in self.valid if said.kind == kind and self.is_read(said)]

    def is_read(self, statement: Statement) -> bool:
        if statement.charter not in self.charters:
            return False
        if statement.proposal is None:
            return bool(statement.said["ref"] == self.ref)
        return self.is_of_period(self.proposal_of(statement))

    def is_of_period(self, proposal: Statement) -> bool:
        return (proposal.slot.subject, proposal.root) == (self.ref, self.root)

    def is_cleared(self, proposal: Statement) -> bool:
        return proposal.for_forge and self.ledger.is_decided(proposal.entry.id, None)

    def removal(self, statement: Statement) -> Charter | None:
        """Returns the first charter after that of a statement under which its member is no owner."""
        later = self.lineage[: self.lineage.index(statement.charter)]
        return next((charter for charter in reversed(later) if statement.member not in charter.overriders), None)

    def has_authority(self, statement: Statement) -> bool:
        """Checks whether a statement has an owner's authority: section 5, "Former owners"."""
        if statement.charter not in self.lineage or statement.member not in statement.charter.overriders:
            return False
        removal = self.removal(statement)
        return removal is None or self.ledger.proposals[removal.id].knows(statement)

    def reviews_after(self, veto: Statement, proposal: Statement) -> list[Statement]:
        """Returns the approvals and abstentions of a proposal that know a veto and have an owner's authority."""
        reviews = [said for said in self.valid if said.said.get("verdict") in ("approve", "abstain")]
        later = [review for review in reviews if review.proposal == proposal.entry.id and review.knows(veto)]
        return [review for review in later if self.has_authority(review)]

    def receipts(self) -> dict[Receipt, list[Statement]]:
        """Returns the receipts that the walk reads, each with the clearances in whose entries it stands."""
        signed = [(said, Receipt(*(said.said[field] for field in Receipt._fields))) for said in self.read("receipt")]
        ranges: dict[tuple[str, str], set[Receipt]] = defaultdict(set)
        for said, receipt in signed:
            ranges[said.member, receipt.proposal].add(receipt)
        receipts: dict[Receipt, list[Statement]] = {}
        for said, receipt in signed:
            first = said.entry.statements[0]
            if self.is_cleared(first):
                receipts.setdefault(receipt, []).append(first)
            elif len(ranges[said.member, receipt.proposal]) <= 4:
                receipts.setdefault(receipt, [])
        return receipts

    def acknowledgements(self) -> list[Statement]:
        """Returns the acknowledgements that have an owner's authority and have not ended: section 8."""
        given = [said for said in self.read("acknowledge") if self.has_authority(said)]
        return [said for said in given if said.said["to"] is not None or not self.has_ended(said, given)]

    def has_ended(self, rule: Statement, given: list[Statement]) -> bool:
        ranges = [said for said in given if said.said["to"] is not None and said.knows(rule)]
        if any(all(said.said[field] == rule.said[field] for field in ("from", "paths")) for said in ranges):
            return True
        return self.removal(rule) is not None
