"""When people have accepted a first move or a decision: accounts.md, section 7; comparison.md, section 3."""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from .change import touches
from .holders import meet, rule_of
from .starts import Book

if TYPE_CHECKING:
    from verify import Statement


def notices_with(book: Book, label: str, is_wanted: Callable[[dict[str, Any]], bool]) -> list[Statement]:
    """Returns the notices that are a label and a wanted JSON object. A malformed one is an ordinary comment."""
    found = []
    for notice in book.notices():
        text = notice.said["text"]
        with suppress(ValueError, TypeError, KeyError, RecursionError):
            if text.startswith(label) and is_wanted(json.loads(text.removeprefix(label))):
                found.append(notice)
    return found


def is_acknowledged(book: Book, notices: list[Statement], ref: str, paths: Callable[[], list[bytes] | None]) -> bool:
    """Checks whether the signers of these notices are enough for a move. `paths` returns None for all paths."""
    for charter, following in zip(book.charters, [*book.charters[1:], None], strict=True):
        signers = {at.member for at in notices if not following or book.came_before(at, following.id)}
        if not meet(charter, rule_of(charter, "changes"), signers):
            continue
        unmet = {rule["name"] for rule in charter.body["rules"]["requirements"] if not meet(charter, rule, signers)}
        if unmet.isdisjoint(touches(charter, ref, paths())):
            return True
    return False
