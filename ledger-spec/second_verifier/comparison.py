"""Whether a decision in direct mode matches its objects: change.md; comparison.md, section 1."""

from __future__ import annotations

from enum import StrEnum
from typing import TYPE_CHECKING

from .change import Change, binds, commit_of, touches
from .merging import Conflict
from .objects import Malformed, Missing, NoDigest, Objects
from .renewals import Renewal, commits_of
from .starts import Book
from .trust import APPROVAL_NAME, hides_untrusted_path, must_list_approval

if TYPE_CHECKING:
    from verify import Ledger, Statement


class Comparison(StrEnum):
    MATCHES = "matches"
    MISMATCH = "mismatch"
    UNREAD = "unread"


def has_its_fields(objects: Objects, ledger: Ledger, decision: Statement) -> bool:
    """Checks `rewrite`, `touches` and both digests."""
    if hides_untrusted_path(objects, decision):
        return False
    said = decision.said
    old = commit_of(objects, said["from"])
    new = commit_of(objects, said["to"])
    if old and new and said["rewrite"] == (old.oid in objects.history(new.oid)):
        return False
    change = Change(objects, old, new)
    base = None if said["base"] == decision.root else ledger.proposals[said["base"]].said
    continues = base is not None and base["to"] == said["from"]
    follows_gap = base is not None and not continues
    names = touches(decision.charter, said["ref"], None if follows_gap else change.paths)
    if must_list_approval(objects, ledger, decision, continues):
        names.append(APPROVAL_NAME)
    if said["touches"] != sorted(names):
        return False
    previous = base["state"] if base and continues else Change(objects, None, old).digest
    return binds(decision, change, previous, objects.read(said["to"])[1] if new else b"")


def has_its_commits(objects: Objects, ledger: Ledger, decision: Statement) -> bool:
    """Checks the commit of a renewal, or those of a batch. The rules determine no other commit."""
    if not decision.said["renews"] and "carries" not in decision.said:
        return True
    earlier = [objects.commit(decision.said["from"])]
    cost = 0
    for first, commit in commits_of(objects, ledger, decision):
        renewal = Renewal(objects, ledger, decision, ledger.proposals[first], earlier, cost)
        if not renewal.determines(commit):
            return False
        earlier = [*earlier, commit]
        cost = renewal.merge.cost
    return True


def compare(objects: Objects, ledger: Ledger, decision: Statement) -> Comparison:
    """Runs both checks, so that an object which only one of them needs hides no difference from the other."""
    result = Comparison.MATCHES
    for check in (has_its_commits, has_its_fields):
        try:
            if not check(objects, ledger, decision):
                return Comparison.MISMATCH
        except (Conflict, Malformed, NoDigest):
            return Comparison.MISMATCH
        except Missing:
            result = Comparison.UNREAD
    return result


def comparisons(objects: Objects, book: Book) -> dict[str, Comparison]:
    """Compares each decision about a ref in direct mode."""
    decided = [each["proposal"] for chain in book.chains.values() for each in chain]
    return {it: compare(objects, book.ledger, book.ledger.proposals[it]) for it in decided}
