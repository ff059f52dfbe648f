"""Which rules a change of people affects: accounts.md, section 8."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from .holders import holders, rule_of

if TYPE_CHECKING:
    from verify import Charter


def people(charter: Charter) -> set[str]:
    return {name for name, member in charter.members.items() if member["kind"] == "human"}


def rules_of_people(before: Charter, after: Charter) -> list[tuple[set[str], set[str]]]:
    """Returns the holders of each such rule under both charters."""
    later = {rule["name"]: holders(after, rule) for rule in after.body["rules"]["requirements"]}
    pairs = [(holders(before, rule), later.get(rule["name"], set())) for rule in before.body["rules"]["requirements"]]
    for subject in ("changes", "charter"):
        old, new = rule_of(before, subject), rule_of(after, subject)
        if old or new:
            pairs.append((holders(before, old), holders(after, new)))
    if hires_overriders(before, after):
        pairs.append((set(before.overriders), set(after.overriders)))
    return [(old, new) for old, new in pairs if old <= people(before)]


def hires_overriders(before: Charter, after: Charter) -> bool:
    """Checks whether further people hold `override` by an unchanged rule."""
    is_unchanged = before.policy["override"] == after.policy["override"]
    is_hire = any(not has_new_key(before, after, name) for name in after.overriders - before.overriders)
    return is_unchanged and is_hire and after.overriders <= people(after)


def identity(member: dict[str, Any]) -> list[Any]:
    """Returns what a new key leaves as it is: charter.md, section 5."""
    domain = None if member["domain"] == member["name"] else member["domain"]
    return [re.sub(r"-[0-9]+$", "", member["name"]), domain, member["kind"], member["vote"], member["roles"]]


def has_new_key(before: Charter, after: Charter, name: str) -> bool:
    gone = [identity(member) for other, member in before.members.items() if other not in after.members]
    return after.members.keys() - before.members.keys() == {name} and gone == [identity(after.members[name])]


def affected_rules(before: Charter, after: Charter) -> list[set[str]] | None:
    """Returns the earlier holders of each affected rule. None if there is no change of people."""
    if not any(map(people, before.lineage)):
        return [] if people(after) else None
    rules = rules_of_people(before, after)
    affected = []
    for name in after.members:
        if name not in people(after):
            affected += [old for old, new in rules if name in old & new]
        elif gained := [old for old, new in rules if name in new - old]:
            affected += gained
        elif rules and name not in people(before) and not has_new_key(before, after, name):
            affected.append({holder for old, _ in rules for holder in old})
    return affected or None
