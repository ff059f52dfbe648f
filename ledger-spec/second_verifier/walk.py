"""Gives each commit of a forge branch its result: pull-requests.md, sections 7 to 9."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from typing import TYPE_CHECKING, Any

from .change import Change
from .objects import NoDigest, Objects
from .patterns import covers
from .period import Period, Receipt, from_least_quorum, from_quorum
from .receipts import Branch, Fit, Receipts

if TYPE_CHECKING:
    from verify import Ledger, Statement

    OlderLedgers = Callable[[str], Ledger | None]


class Result(StrEnum):
    BACKED = "backed"
    MERGED_DIFFERENTLY = "merged-differently"
    INTERMEDIATE = "intermediate"
    GAP = "gap"


@dataclass
class Finding:
    """What the walk says about one commit."""

    result: Result = Result.GAP
    proposal: str | None = None
    on_checked_tree: bool = False
    is_covered: bool = False

    @property
    def is_open(self) -> bool:
        return self.result is Result.GAP and not self.is_covered


class Walk:
    """The walk of one ledger. Receipts that end after position `last` get NOT_ON_BRANCH."""

    def __init__(self, ledger: Ledger, ref: str, branch: Branch, older: OlderLedgers, last: int) -> None:
        self.branch = branch
        self.period = Period(ledger, ref)
        self.receipts = Receipts(self.period, branch)
        self.acknowledgements = [said for said in self.period.acknowledgements() if self.has_positions(said)]
        self.starting_points = [said for said in self.acknowledgements if said.said["from"] is None]
        self.findings = {position: Finding() for position in branch.commits}
        self.old_codes: dict[Receipt, Fit] = {}  # those of the inherited entries
        self.rewritten = self.is_rewritten()
        item = self.inherited_item()
        h = branch.positions.get(item["value"], 0) if item else 0
        self.codes = self.check_receipts(h, last)
        self.choose_receipts()
        if item:
            self.inherit(item, older, min(h, last))
        for position, finding in self.findings.items():
            if finding.is_open and position <= last:
                finding.is_covered = any(self.covers(said, position) for said in self.acknowledgements)

    def check_receipts(self, first: int, last: int) -> dict[Receipt, Fit]:
        """Step 2, for the receipts between two positions."""
        codes = {}
        for receipt, clearances in sorted(self.period.receipts().items()):
            if self.branch.is_at_least(receipt.before, first) and self.branch.is_at_most(receipt.after, last):
                codes[receipt] = self.receipts.check(receipt, clearances)
            else:
                codes[receipt] = Fit.NOT_ON_BRANCH
        return codes

    def choose_receipts(self) -> None:
        """Step 3."""
        positions = self.branch.positions
        ending_at: dict[int, list[Receipt]] = defaultdict(list)
        for receipt, code in self.codes.items():
            if code.fits:
                ending_at[positions[receipt.after]].append(receipt)
        gaps = [0]
        for i in self.branch.commits:
            gaps.append(min([gaps[i - 1] + 1, *(gaps[positions[receipt.before]] for receipt in ending_at[i])]))
        i = len(self.branch.commits)
        while i > 0:
            best = [receipt for receipt in ending_at[i] if gaps[positions[receipt.before]] == gaps[i]]
            if not best:
                i -= 1
                continue
            chosen = min(best, key=self.preference)
            for inside in range(positions[chosen.before] + 1, i):
                self.findings[inside] = Finding(Result.INTERMEDIATE, chosen.proposal)
            self.findings[i] = self.end_of_range(chosen)
            i = positions[chosen.before]

    def preference(self, receipt: Receipt) -> tuple[int, bool, str]:
        return -self.branch.positions[receipt.before], self.codes[receipt] is not Fit.EXACT, receipt.proposal

    def end_of_range(self, receipt: Receipt) -> Finding:
        if self.codes[receipt] is not Fit.EXACT:
            return Finding(Result.MERGED_DIFFERENTLY, receipt.proposal)
        tree = self.branch.commits[self.branch.positions[receipt.after]].tree
        checked = from_quorum(tip for tip in self.receipts.early_tips(receipt) if tip.said["head"]["tree"] == tree)
        return Finding(Result.BACKED, receipt.proposal, checked)

    def is_rewritten(self) -> bool:
        """Step 4."""
        gone = [tip for tip in self.period.tips if tip.said["commit"] not in self.branch.positions]
        lost = [tip for tip in gone if not any(point.knows(tip) for point in self.starting_points)]
        if from_least_quorum(lost):
            return True
        return self.branch.start not in self.branch.positions and not self.starting_points

    # -- section 8

    def has_positions(self, acknowledgement: Statement) -> bool:
        ends = (acknowledgement.said["from"], acknowledgement.said["to"])
        return all(end is None or end in self.branch.positions for end in ends)

    def covers(self, acknowledgement: Statement, position: int) -> bool:
        said = acknowledgement.said
        if said["from"] is not None and not self.branch.is_at_most(said["from"], position - 1):
            return False
        if said["to"] is not None and not self.branch.is_at_least(said["to"], position):
            return False
        if not said["paths"]:
            return True
        objects = self.branch.objects
        commit = self.branch.commits[position]
        parent = objects.commit(commit.parents[0]) if commit.parents else None
        try:
            paths = Change(objects, parent, commit).paths
        except NoDigest:
            return False
        return all(any(covers(pattern.encode(), path, folds=False) for pattern in said["paths"]) for path in paths)

    # -- section 9

    def succession(self) -> Any:
        ledger = self.period.ledger
        return ledger.entries[ledger.id].payload.get("succeeds")

    def inherited_item(self) -> dict[str, Any] | None:
        """Returns the branch's item in `decided`, if the branch's root is the genesis of a successor."""
        if self.succession() is None or self.period.root != self.period.ledger.id:
            return None
        return next((item for item in self.succession()["decided"] if item["ref"] == self.period.ref), None)

    def walk_inherited(self, last_entry: str, older: OlderLedgers, h: int) -> Walk | None:
        """Walks the inherited entries. Returns None if that walk fails."""
        old = older(self.succession()["ledger"])
        if old is None or last_entry not in old.entries:
            return None
        inherited = old.inherited(last_entry)
        if inherited.in_force().starts.get(self.period.ref) != self.branch.start:
            return None
        return Walk(inherited, self.period.ref, self.branch, older, h)

    def inherit(self, item: dict[str, Any], older: OlderLedgers, h: int) -> None:
        old = self.walk_inherited(item["decision"], older, h)
        if old is not None:
            self.findings |= {position: old.findings[position] for position in range(1, h + 1)}
            self.old_codes = old.old_codes | old.codes
        is_broken = old is None or old.rewritten or item["value"] not in self.branch.positions
        if is_broken and not self.starting_points:
            self.rewritten = True

    # -- section 7, "The result"

    def open_gaps(self) -> list[int]:
        return [position for position, finding in self.findings.items() if finding.is_open]

    def passes(self) -> bool:
        return not self.open_gaps() and not self.rewritten

    def passes_at(self, oid: str) -> bool:
        position = self.branch.positions.get(oid)
        if position is None or self.rewritten:
            return False
        if position > 0 and self.findings[position].result is Result.INTERMEDIATE:
            return False
        return all(gap > position for gap in self.open_gaps())

    def report(self) -> dict[str, Any]:
        commits = [
            {
                "commit": self.branch.commits[position].oid,
                "result": finding.result,
                "proposal": finding.proposal,
                "checked_tree": finding.on_checked_tree,
            }
            for position, finding in self.findings.items()
        ]
        codes = sorted((self.old_codes | self.codes).items())
        return {
            "value": self.branch.value,
            "commits": commits,
            "receipts": [receipt._asdict() | {"code": None if code.fits else code} for receipt, code in codes],
            "open_gaps": [self.branch.commits[position].oid for position in self.open_gaps()],
            "rewritten": self.rewritten,
            "passes": self.passes(),
        }


def walk(ledger: Ledger, ref: str, value: str | None, objects: Objects, older: OlderLedgers) -> Walk:
    """Walks a forge branch of the charter in force. Raises Missing if there is no result.

    `older` returns the ledger with an id, or None if it is not here.
    """
    branch = Branch(objects, value, ledger.in_force().starts[ref])
    return Walk(ledger, ref, branch, older, len(branch.commits))
