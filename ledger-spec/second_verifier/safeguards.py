"""Which charters need the consent of two people: accounts.md, section 8, "Safeguards"."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from .holders import holders, rule_of
from .people import people

if TYPE_CHECKING:
    from verify import Charter


def second_people(charter: Charter) -> set[str]:
    rules = [rule for rule in charter.body["rules"]["requirements"] if not rule["charter"] and not rule["paths"]]
    if rule := rule_of(charter, "changes"):
        rules.append(rule)
    asking = [holders(charter, rule) for rule in rules if rule["not_author"] or rule["count"] > 1]
    return {name for names in asking if names <= people(charter) for name in names}


def safeguards(charter: Charter) -> list[Any]:
    commands = {step["name"]: step["run"] for step in charter.body.get("workflow", {}).get("steps", [])}
    checks = [(check, holders(charter, check), commands.get(check["name"])) for check in charter.body["rules"]["checks"]]
    return [checks, second_people(charter), charter.overriders]


def trusts_more(before: Charter, after: Charter) -> bool:
    gains = set(after.trust["trusted"]) - set(before.trust["trusted"])
    loses = set(before.trust["except"]) - set(after.trust["except"])
    return bool(after.has_trust and (gains or loses))


def changes_a_safeguard(before: Charter, after: Charter) -> bool:
    return bool(second_people(before)) and (safeguards(before) != safeguards(after) or trusts_more(before, after))


def lacks_second_person(before: Charter, consenting: set[str], in_force: Charter) -> bool:
    domain_of = {name: before.members[name]["domain"] for name in second_people(before)}
    agreeing = {domain for name, domain in domain_of.items() if name in consenting}
    listed = {domain for name, domain in domain_of.items() if name in in_force.members}
    return len(agreeing) < 2 and bool(listed - agreeing)
