"""Who holds an approval rule or a requirement, and when they are enough: approvals.md; accounts.md."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from verify import Charter


def faulty(charter: Charter) -> int:
    return (len(charter.voters) - 1) // 3


def rule_of(charter: Charter, subject: str) -> dict[str, Any] | None:
    """Returns the approval rule for "changes" or for the "charter". None is the quorum."""
    rule: dict[str, Any] | None = charter.body.get("approval", {}).get(subject)
    return rule


def holders(charter: Charter, rule: dict[str, Any] | None) -> set[str]:
    if rule is None or rule["by"] is None:
        return set(charter.voters)
    [(word, wanted)] = rule["by"].items()
    return {name for name, it in charter.members.items() if wanted in {"role": it["roles"], "member": [name], "kind": [it["kind"]]}[word]}


def meet(charter: Charter, rule: dict[str, Any] | None, members: set[str]) -> bool:
    """Checks whether these members are enough for an approval rule or a requirement, without an author."""
    counted = members & holders(charter, rule)
    if rule is None:
        return bool(len(counted) >= charter.q)
    return bool(len({charter.members[name]["domain"] for name in counted}) >= rule["count"])


def are_enough_witnesses(charter: Charter, members: set[str]) -> bool:
    rule = rule_of(charter, "changes")
    return len(members & charter.voters) > faulty(charter) or (rule is not None and meet(charter, rule, members))
