"""The commit that the rules determine for a renewal, or for a part of a batch: change.md; stacks.md."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise
from typing import TYPE_CHECKING

from .change import Change, Record, records_between, touches
from .merging import ChangedSince, Conflict, Merge, Rules
from .objects import Commit, Objects
from .trust import hides_approval

if TYPE_CHECKING:
    from verify import Ledger, Statement

WHO = "git-quorum <renewal@git-quorum.invalid>"
PLAIN = r"[^<>\x00-\x1f\x7f-\x9f\udc80-\udcff]"  # the last range stands for bytes that are not UTF-8
IDENTITY = re.compile(rf"{PLAIN}+ <{PLAIN}*> (0|[1-9][0-9]{{0,11}}) [+-][0-9]{{4}}")


def identity(commit: Commit, word: bytes) -> tuple[str, int] | None:
    """Returns the rest of the only header line with this word, and its time, if it has the form of "Cherry-picks"."""
    rests = [line.removeprefix(word + b" ") for line in commit.header() if line.startswith(word + b" ")]
    if len(rests) != 1 or len(rests[0]) > 1024:
        return None
    found = IDENTITY.fullmatch(rests[0].decode(errors="surrogateescape"))
    return (found[0], int(found[1])) if found and int(found[1]) <= 253370764799 else None


def commits_of(objects: Objects, ledger: Ledger, decision: Statement) -> list[tuple[str, Commit]]:
    """Returns each first version that a renewal or batch brings, with its commit.

    Raises Conflict unless their first parents lead to the decision's `from`.
    """
    found = []
    oid = decision.said["to"]
    for first in reversed(decision.said.get("carries") or [ledger.first(decision.entry.id)]):
        commit = objects.commit(oid)
        if not commit.parents:
            raise Conflict
        found.append((first, commit))
        oid = commit.parents[0]
    if oid != decision.said["from"]:
        raise Conflict
    return found[::-1]


class Renewal:
    """A first version in a later slot.

    `earlier` has the `from` of the decision, and then the commits of the parts before this one.
    """

    def __init__(
        self, objects: Objects, ledger: Ledger, decision: Statement, first: Statement, earlier: list[Commit], cost: int
    ) -> None:
        self.objects = objects
        self.ledger = ledger
        self.first = first
        self.earlier = earlier
        self.onto = earlier[-1]
        self.charter = charter = decision.charter
        rules = Rules(charter.version, charter.lines, charter.policy["lines_except"], charter.policy["lists"])
        self.merge = Merge(objects, rules, cost)
        self.old = objects.commit(first.said["from"])
        self.new = objects.commit(first.said["to"])
        self.slot = first.ground or first.slot
        self.way = self.decisions_up_to(decision)
        self.lower = self.lower_decision()
        # The decisions up to and including D, and those since: stacks.md, sections 3 and 4.
        split = self.way.index(self.lower) + 1 if self.lower in self.way else 0
        self.before = self.way[:split]
        self.since = self.way[split:]

    def decisions_up_to(self, decision: Statement) -> list[Statement]:
        """Returns the decisions from the first version's slot or ground up to the base of this one."""
        way = []
        while decision.slot != self.slot:
            decision = self.ledger.proposals[decision.slot.base]
            way.append(decision)
        return way[::-1]

    def lower_decision(self) -> Statement | None:
        """Returns D, which brings the lower change. Returns None unless the first version is stacked."""
        if self.first.ground is None:
            return None
        bringing = (at for at in self.way if self.ledger.brings(at.entry.id, self.first.said["base"]))
        return next(bringing, None) or self.ledger.proposals[self.slot.base]

    def is_interrupted(self) -> bool:
        """Checks for a rewrite on the way, or for a decision that starts elsewhere than the one before it ended."""
        chain = [self.lower, *self.way] if self.lower and not self.before else self.way
        has_gap = any(before.said["to"] != after.said["from"] for before, after in pairwise(chain))
        return has_gap or any(at.said["rewrite"] for at in self.way)

    def ends(self, decision: Statement) -> tuple[Commit | None, Commit | None]:
        old, new = (self.objects.commit(it) if it else None for it in (decision.said["from"], decision.said["to"]))
        return old, new

    def changed_since(self) -> ChangedSince:
        moves = [(self.old, self.earlier[0]), *map(self.ends, self.since), *pairwise(self.earlier)]
        return ChangedSince(record.path for old, new in moves for record in records_between(self.objects, old, new))

    def below(self) -> Iterator[str]:
        """Yields the proposals below a stacked one: stacks.md, section 1."""
        ground = self.slot.base
        base = self.first.said["base"]
        while base != ground and not (ground != self.first.root and self.ledger.brings(ground, base)):
            yield base
            base = self.ledger.proposals[base].said["base"]

    def moves_of_others(self) -> Iterator[list[Record]]:
        """Yields the moves from the ground up to D that bring no proposal below: stacks.md, section 4."""
        for at in self.before:
            below = set(self.below())
            if "carries" in at.said:
                for part, commit in commits_of(self.objects, self.ledger, at):
                    if part not in below:
                        yield records_between(self.objects, self.objects.commit(commit.parents[0]), commit)
            elif self.ledger.first(at.entry.id) not in below:
                yield records_between(self.objects, *self.ends(at))

    def picked_author(self) -> str | None:
        """Returns the author of the cherry-pick, or None if the commit is a merge."""
        author = identity(self.new, b"author")
        is_picked = self.charter.policy["history"] == "linear" and self.new.parents == [self.old.oid]
        return author[0] if author and is_picked else None

    def raw(self, tree: str) -> bytes | None:
        """Returns the bytes of the commit with this tree, or None if no renewal can start here."""
        parents_time = self.onto.committer_time()
        if parents_time is None:
            return None
        title = self.first.said["title"]
        text = self.first.said["text"]
        if author := self.picked_author():
            committer = identity(self.new, b"committer")
            time = max(parents_time + 1, committer[1] if committer else 0)
            header = f"parent {self.onto.oid}\nauthor {author}"
            message = f"{title}\n\n{text}".removesuffix("\n") if text else title
        else:
            time = parents_time + 1
            header = f"parent {self.onto.oid}\nparent {self.new.oid}\nauthor {WHO} {time} +0000"
            message = f"Merge: {title}\n\nProposal: {self.first.entry.id}"
        return f"tree {tree}\n{header}\ncommitter {WHO} {time} +0000\n\n{message}\n".encode()

    def determines(self, commit: Commit) -> bool:
        """Checks the conditions of "Renewals". Raises Conflict if the change has one."""
        ancestor = self.lower.said["to"] if self.lower and self.picked_author() else self.old.oid
        if commit.raw != self.raw(commit.tree) or ancestor not in self.objects.history(self.onto.oid):
            return False
        if self.charter.version == 1:
            return self.has_the_same_change(commit)
        if self.new.oid in self.objects.history(self.onto.oid):
            return False
        said = self.first.said
        change = Change(self.objects, self.old, self.new)
        hides_steps = not set(touches(self.first.charter, said["ref"], change.paths)) <= set(said["touches"])
        if change.digest != said["change"] or (self.charter.version >= 5 and hides_steps):
            return False
        if hides_approval(self.objects, self.first):
            return False
        return commit.tree == self.tree(change)

    def has_the_same_change(self, commit: Commit) -> bool:
        """Checks the files in version 1, where only their digest is determined and nothing is merged."""
        change = Change(self.objects, self.onto, commit)
        if change.paths and (self.is_interrupted() or any(map(self.changed_since().meeting, change.paths))):
            return False
        return bool(change.digest == self.first.said["change"])

    def tree(self, change: Change) -> str:
        if not change.paths:  # which meet no path, whatever has happened since
            return self.merge.tree(self.old, self.new, ChangedSince([]), [], self.onto)
        if self.is_interrupted():
            raise Conflict
        states = [state for at in self.since for state in self.ends(at)]
        tree = self.merge.tree(self.old, self.new, self.changed_since(), [*states, *self.earlier[:-1]], self.onto)
        if not self.merge.edited:  # the change is contained
            raise Conflict
        for move in self.moves_of_others():
            self.merge.check_move(move)
        return tree
