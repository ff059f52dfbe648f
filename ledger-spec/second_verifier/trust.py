"""Which changes need no approvals of the approval rule: trust.md, sections 2 and 3."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from .change import commit_of, records_between
from .objects import Objects
from .patterns import any_covers, covers_strictly

if TYPE_CHECKING:
    from verify import Charter, Ledger, Statement

APPROVAL_NAME = "approval"


def is_trusted_path(trusted: list[str], excepted: list[str], path: bytes) -> bool:
    is_covered = any(covers_strictly(pattern.encode(), path) for pattern in trusted)
    return is_covered and not any_covers(excepted, path, folds=True)


def is_trusted_change(objects: Objects, charter: Charter, move: dict[str, Any]) -> bool:
    """Checks the move of a `propose` under a charter, which need not be its own."""
    if not move["ref"].startswith("refs/heads/"):
        return False
    old = commit_of(objects, move["from"])
    new = commit_of(objects, move["to"])
    if old is None or new is None:
        return False
    is_tag = new.oid != move["to"]
    if is_tag or new.parents != [move["from"]]:
        return False
    paths = [record.path for record in records_between(objects, old, new)]
    trust = charter.trust
    return bool(paths) and all(is_trusted_path(trust["trusted"], trust["except"], path) for path in paths)


def must_list_approval(objects: Objects, ledger: Ledger, proposal: Statement, continues: bool) -> bool:
    """Checks whether trust adds the name `approval` to the `touches` of a proposal.

    `continues` says that its base is a proposal of the ref whose `to` is its `from`.
    """
    if not proposal.charter.has_trust:
        return False
    if not continues:
        return True
    firsts = proposal.said.get("carries") or [ledger.first(proposal.entry.id)]
    return not all(is_trusted_change(objects, proposal.charter, ledger.proposals[first].said) for first in firsts)


def hides_untrusted_path(objects: Objects, proposal: Statement) -> bool:
    """Checks whether a proposal leaves out `approval` although its own commits differ in an untrusted path."""
    said = proposal.said
    if not proposal.charter.has_trust or APPROVAL_NAME in said["touches"]:
        return False
    trust = proposal.charter.trust
    records = records_between(objects, commit_of(objects, said["from"]), commit_of(objects, said["to"]))
    return not all(is_trusted_path(trust["trusted"], trust["except"], record.path) for record in records)


def hides_approval(objects: Objects, first: Statement) -> bool:
    """Checks whether a first version leaves out `approval` although its own charter does not trust its change."""
    if not first.charter.has_trust or APPROVAL_NAME in first.said["touches"]:
        return False
    return not is_trusted_change(objects, first.charter, first.said)
