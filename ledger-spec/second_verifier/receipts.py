"""Numbers the commits of a branch, and checks each receipt: pull-requests.md, section 7, steps 1 and 2."""

from __future__ import annotations

from collections import Counter
from enum import StrEnum
from typing import TYPE_CHECKING

from .change import matches
from .merging import merged_tree
from .objects import Commit, Missing, Objects
from .period import Period, Receipt, from_least_quorum, from_quorum, same_change, same_request

if TYPE_CHECKING:
    from verify import Statement


class Fit(StrEnum):
    """How a receipt fits, or the code of the first condition that fails."""

    EXACT = "exact"
    FOLLOW_UP = "follow-up"
    NOT_ON_BRANCH = "NOT_ON_BRANCH"
    NOT_CLEARED = "NOT_CLEARED"
    CLEARED_LATE = "CLEARED_LATE"
    OTHER_COMMITS = "OTHER_COMMITS"
    REVOKED = "REVOKED"
    WRONG_FROM = "WRONG_FROM"
    PROPOSAL_DIFFERS = "PROPOSAL_DIFFERS"
    TREE_DIFFERS = "TREE_DIFFERS"

    @property
    def fits(self) -> bool:
        return self in (Fit.EXACT, Fit.FOLLOW_UP)


class Branch:
    """The first-parent line of a value, which is None for a deleted branch: step 1."""

    def __init__(self, objects: Objects, value: str | None, start: str) -> None:
        self.objects = objects
        self.value = value
        self.start = start
        line: list[Commit] = []
        oid = value
        while oid is not None and oid != start:
            line.append(objects.commit(oid))
            oid = line[-1].parents[0] if line[-1].parents else None
        self.commits = dict(enumerate(reversed(line), start=1))  # c1 to cn
        self.positions = {commit.oid: position for position, commit in self.commits.items()}
        if oid == start:
            self.positions[start] = 0

    def is_at_most(self, oid: str, position: int) -> bool:
        return oid in self.positions and self.positions[oid] <= position

    def is_at_least(self, oid: str, position: int) -> bool:
        return oid in self.positions and self.positions[oid] >= position


class Receipts:
    """Checks the receipts of one ledger against one branch: step 2."""

    def __init__(self, period: Period, branch: Branch) -> None:
        self.period = period
        self.branch = branch

    def is_seen(self, commit: Commit) -> bool:
        return from_least_quorum(tip for tip in self.period.tips if tip.said["commit"] == commit.oid)

    def early_tips(self, receipt: Receipt) -> list[Statement]:
        b = self.branch.positions[receipt.before]
        tips = [tip for tip in self.period.tips if tip.proposal == receipt.proposal]
        return [tip for tip in tips if self.branch.is_at_most(tip.said["commit"], b)]

    def is_too_late(self, revoke: Statement, receipt: Receipt) -> bool:
        return self.branch.is_at_least(revoke.said["commit"], self.branch.positions[receipt.after])

    def check(self, receipt: Receipt, clearances: list[Statement]) -> Fit:
        """Checks the eight conditions. `clearances` are those in whose entries the receipt stands."""
        proposal = self.period.ledger.proposals[receipt.proposal]
        b = self.branch.positions.get(receipt.before)
        a = self.branch.positions.get(receipt.after)
        if b is None or a is None or b >= a:
            return Fit.NOT_ON_BRANCH
        if not self.period.is_cleared(proposal):
            return Fit.NOT_CLEARED
        early = self.early_tips(receipt)
        if not from_quorum(early):
            return Fit.CLEARED_LATE
        commits = [self.branch.commits[position] for position in range(b + 1, a + 1)]
        listing = [tip for tip in early if lists(tip, commits)]
        if not from_quorum(listing) or any(map(self.is_seen, commits[:-1])):
            return Fit.OTHER_COMMITS
        if self.is_vetoed(receipt, proposal, listing) or self.is_revoked(receipt):
            return Fit.REVOKED
        if not self.branch.is_at_most(proposal.said["from"], b):
            return Fit.WRONG_FROM
        if not self.matches(proposal):
            return Fit.PROPOSAL_DIFFERS
        if self.merged_onto(proposal, receipt.before) == commits[-1].tree:
            return Fit.EXACT
        if any(self.is_follow_up(clearance, receipt) for clearance in clearances):
            return Fit.FOLLOW_UP
        return Fit.TREE_DIFFERS

    def is_revoked(self, receipt: Receipt) -> bool:
        revocations = [said for said in self.period.revocations if said.proposal == receipt.proposal]
        return from_least_quorum(said for said in revocations if not self.is_too_late(said, receipt))

    def is_vetoed(self, receipt: Receipt, proposal: Statement, tips: list[Statement]) -> bool:
        """Checks whether fewer of these tips than a quorum answer every veto that applies."""
        answering = tips
        for veto in self.period.vetoes:
            vetoed = self.period.proposal_of(veto)
            is_about = vetoed is proposal or same_change(vetoed, proposal) or same_request(vetoed, proposal)
            if is_about and not self.is_too_late(veto, receipt):
                reviews = self.period.reviews_after(veto, proposal)
                answering = [tip for tip in answering if any(map(tip.knows, reviews))]
        return not from_quorum(answering)

    def matches(self, proposal: Statement) -> bool:
        """Checks condition 7. Raises Missing for a missing object that the value reaches."""
        try:
            return matches(self.branch.objects, proposal)
        except Missing as lost:
            if self.branch.value and self.branch.objects.reaches(self.branch.value, lost.oid):
                raise
            return False

    def merged_onto(self, proposal: Statement, onto: str) -> str | None:
        objects = self.branch.objects
        return merged_tree(objects, *map(objects.commit, (proposal.said["from"], proposal.said["to"], onto)))

    def is_follow_up(self, clearance: Statement, receipt: Receipt) -> bool:
        """Checks whether a clearance in whose entry the receipt stands is its cleared follow-up."""
        if not self.period.is_of_period(clearance) or clearance.said["from"] != receipt.before:
            return False
        if not self.matches(clearance):
            return False
        objects = self.branch.objects
        if objects.commit(clearance.said["to"]).tree != objects.commit(receipt.after).tree:
            return False
        stopping = [veto for veto in self.period.vetoes if self.stops(veto, clearance, receipt)]
        return all(self.period.reviews_after(veto, clearance) for veto in stopping)

    def stops(self, veto: Statement, follow_up: Statement, receipt: Receipt) -> bool:
        vetoed = self.period.proposal_of(veto)
        if all(vetoed.said[field] == follow_up.said[field] for field in ("from", "change")):
            return True
        return same_change(vetoed, follow_up) and not self.is_too_late(veto, receipt)


def lists(tip: Statement, commits: list[Commit]) -> bool:
    """Checks whether a tip lists a range. None, for a commit without an author digest, is in no list."""
    if len(commits) == 1:
        return True
    return Counter(commit.author_digest() for commit in commits) <= Counter(tip.said["head"]["authors"])
