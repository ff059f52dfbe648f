"""Which decisions a reader doubts, and whether people have accepted them: comparison.md, sections 2 to 4."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from .acknowledgements import is_acknowledged, notices_with
from .change import commit_of, records_between
from .comparison import Comparison, comparisons
from .objects import Missing, NoDigest, Objects
from .starts import Book, protects

if TYPE_CHECKING:
    from verify import Statement

LABEL = "accepts a decision: "


def contains(objects: Objects, value: str, other: str | None) -> bool:
    """Checks whether a value contains another. One whose history cannot be read counts as containing it."""
    if other is None:
        return False
    with suppress(Missing):  # A commit that is not here can still be a parent.
        other, _ = objects.peel(other)
    try:
        return value == other or other in objects.history(value)
    except Missing:
        return True


def has_landed(objects: Objects, chain: list[Statement], value: str) -> bool:
    """Checks whether the rewrite or deletion with which a part of a chain begins has landed in a value.

    The value that a rewrite replaces often contains its `to`, so that alone shows nothing.
    """
    ends = [at.said["to"] for at in chain]
    if value in ends:
        return True
    return any(contains(objects, value, end) for end in ends) and not contains(objects, value, chain[0].said["from"])


def is_excused(objects: Objects, book: Book, decision: Statement, values: dict[str, str]) -> bool:
    ref = decision.said["ref"]
    decided = [book.ledger.proposals[each["proposal"]] for each in book.chains[ref]]
    chain = [at for at in decided[decided.index(decision) :] if at.root == decision.root]
    removals = [index for index, at in enumerate(chain) if at.said["rewrite"] or at.said["to"] is None]
    return any(ref not in values or has_landed(objects, chain[index:], values[ref]) for index in removals)


def is_accepted(objects: Objects, book: Book, decision: Statement) -> bool:
    said = decision.said

    def paths() -> list[bytes] | None:
        try:
            records = records_between(objects, commit_of(objects, said["from"]), commit_of(objects, said["to"]))
        except (Missing, NoDigest):
            return None
        return [record.path for record in records]

    def names_it(notice: dict[str, Any]) -> bool:
        return isinstance(notice["reason"], str) and notice["decision"] == decision.entry.id

    return is_acknowledged(book, notices_with(book, LABEL, names_it), said["ref"], paths)


def doubts(objects: Objects, book: Book, results: dict[str, Comparison]) -> dict[str, str]:
    """Returns "open" or "accepted" for each doubt. The checked values are those of the protected refs."""
    values = {ref: value for ref, value in book.present.items() if protects(book.charters[-1], ref)}
    return doubts_at(objects, book, results, values)


def doubts_at(objects: Objects, book: Book, results: dict[str, Comparison], values: dict[str, str]) -> dict[str, str]:
    found = {}
    for proposal, result in results.items():
        decision = book.ledger.proposals[proposal]
        if result is Comparison.MATCHES:
            continue
        if result is Comparison.UNREAD:
            is_contained = any(contains(objects, value, decision.said["to"]) for value in values.values())
            if not is_contained or is_excused(objects, book, decision, values):
                continue
        found[proposal] = "accepted" if is_accepted(objects, book, decision) else "open"
    return found


def earlier_doubts(objects: Objects, books: list[Book]) -> Iterator[str]:
    """Yields the doubts about all ledgers but the last one. The checked values are those of their handovers."""
    for book, successor in pairwise(books):
        values = {ref: last["value"] for ref, last in successor.handovers.items() if last["value"]}
        yield from doubts_at(objects, book, comparisons(objects, book), values)
