"""Whether the first move of a ref is proven and open: accounts.md, section 7."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .accounts import Accounts
from .acknowledgements import is_acknowledged, notices_with
from .change import records_below

LABEL = "accepts an undecided move: "


class FirstMove:
    def __init__(self, accounts: Accounts, ref: str) -> None:
        self.accounts = accounts
        self.ref = ref
        self.book = accounts.books[-1]
        self.span = accounts.spans(ref)[-1]
        self.root = self.span.root
        self.start = self.span.start.value if self.span.start else None
        self.has_start = self.span.start is not None
        if self.start and accounts.refuted(ref, self.span, {self.start}):
            self.start, self.has_start = None, False
        self.first = next((at for at in self.book.first_decisions(self.root) if at.said["ref"] == ref), None)
        self.found = self.first.said["from"] if self.first else accounts.refs.get(ref)
        self.handover = self.book.handovers.get(ref) if self.root is self.book.charters[0] else None
        self.seen = self.book.seen(self.root, ref)

    def lacks(self, value: str | None, commit: str) -> bool:
        return not self.accounts.is_missing(value) and commit not in self.accounts.contents(value)

    def is_confirmed(self, shows: Callable[[str | None], bool]) -> bool:
        return self.book.confirm(self.root, {member for member, value in self.seen.items() if shows(value)})

    def proves(self, commit: str) -> bool:
        if self.handover:
            return self.lacks(self.handover["value"], commit)
        return self.is_confirmed(lambda value: self.lacks(value, commit))

    def contradicts_handover(self) -> bool:
        if not self.handover or self.first or len(self.accounts.books) == 1:
            return False
        return self.found not in [self.handover["value"], *(it.old for it in self.accounts.decisions(self.ref))]

    def has_left_start(self) -> bool:
        is_first_branch = self.root is self.book.charters[0] and self.ref.startswith("refs/heads/")
        is_unpushed = is_first_branch and not self.found and sum(map(bool, self.seen.values())) < 2
        return self.has_start and self.found != self.start and not is_unpushed

    def is_acknowledged(self) -> bool:
        return is_acknowledged(self.book, notices_with(self.book, LABEL, self.is_named_by), self.ref, self.paths)

    def is_named_by(self, notice: dict[str, Any]) -> bool:
        names = (notice["after"], notice["ref"], notice["to"]) == (self.root.id, self.ref, self.found)
        return names and notice["from"] in (None, self.start)

    def paths(self) -> list[bytes]:
        objects = self.accounts.objects
        trees = [objects.commit(self.accounts.peel(it)).tree if it else None for it in (self.start, self.found)]
        return [record.path for record in records_below(objects, trees[0], trees[1], b"")]

    def fails(self) -> bool:
        """Call this after the report of the accounts."""
        if self.span.status != "bypass" or (self.handover and self.first) or self.is_acknowledged():
            return False
        bypasses = self.accounts.bypasses[self.ref].items()
        before = self.first.entry.id if self.first else None
        own = {commit: is_inherited for commit, (after, is_inherited) in bypasses if after == before}
        if commits := [commit for commit, is_inherited in own.items() if not is_inherited]:
            return any(map(self.proves, commits))
        if self.first and self.has_start and self.first.said["to"] == self.start:
            return False
        if self.contradicts_handover():
            return True
        if not self.has_left_start():
            return bool(own) and self.proves(self.accounts.peel(self.accounts.refs[self.ref]))
        if self.first and not own and self.found and not (self.start and self.accounts.is_older(self.found, self.start)):
            return False
        is_handed_over = self.handover and self.handover["value"] == self.found
        return not is_handed_over and self.is_confirmed(lambda value: value == self.start)


def failing(accounts: Accounts) -> list[str]:
    """Returns the refs whose first moves are proven and open."""
    return sorted(ref for ref in accounts.names if FirstMove(accounts, ref).fails())
