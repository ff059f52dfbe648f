"""Events that are a note or an exception, depending on their circumstances.

The rules are in accounts.md, sections 4 and 8, and in records.md, section 5.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from typing import TYPE_CHECKING

from .accounts import Accounts
from .holders import faulty, holders, meet, rule_of
from .people import affected_rules
from .safeguards import changes_a_safeguard, lacks_second_person
from .starts import protects

if TYPE_CHECKING:
    from verify import Charter, Statement

BY_HAND = "by hand: the command of the charter did not run"
SHOWN = "rejections shown: "
NOTE = "note"
EXCEPTION = "exception"

Event = tuple[str, str]


def has_all(wider: list[str], patterns: list[str]) -> bool:
    return "**" in wider or set(patterns) <= set(wider)


def class_of_merges(before: Charter, after: Charter) -> str | None:
    """Returns None unless more approvals carry over to a merge."""
    if after.body["rules"]["carry_over"] and not before.body["rules"]["carry_over"]:
        return EXCEPTION
    if not after.lines:
        return None
    if not before.lines:
        return NOTE
    old, new = before.policy, after.policy
    is_no_wider = has_all(before.lines, after.lines) and has_all(old["lists"], new["lists"])
    return None if is_no_wider and has_all(new["lines_except"], old["lines_except"]) else EXCEPTION


def has_run(report: Statement) -> bool:
    """Checks that a pass comes from the charter's command: steps.md, "Passes by hand"."""
    said = report.said
    steps = report.charter.body.get("workflow", {}).get("steps", [])
    has_command = any(step["name"] == said["name"] and step["run"] for step in steps)
    is_marked = BY_HAND in said["evidence"] or said["text"].endswith(BY_HAND)
    return has_command and said["log"] is not None and not is_marked


class Classes:
    def __init__(self, accounts: Accounts) -> None:
        self.accounts = accounts
        self.book = accounts.books[-1]
        self.ledger = self.book.ledger

    def is_in_time(self, statement: Statement, decision: str) -> bool:
        """Checks that a deciding vote knows a statement: records.md, "Late reviews"."""
        _, votes = self.book.precommits(decision)
        return any(vote.knows(statement) and not self.ledger.is_decided(decision, vote) for vote in votes)

    def consenting(self, charter: str) -> set[str]:
        """Returns the members that consent to a charter: accounts.md, "Changes of people"."""
        consents = {self.ledger.entries[charter].member: True}
        for entry in sorted(self.ledger.entries.values(), key=lambda entry: (entry.seq, entry.id)):
            removals = [new.id for old, new in pairwise(self.book.charters) if entry.member in old.members.keys() - new.members.keys()]
            for at in entry.statements:
                if at.kind == "review" and at.proposal == charter and all(self.is_in_time(at, removal) for removal in removals):
                    consents[at.member] = at.said["verdict"] == "approve"
        return {member for member, does in consents.items() if does}

    def of_charters(self) -> Iterator[Event]:
        for before, after in pairwise(self.book.charters):
            overriders = {at.member for at in self.ledger.overrides[after.id] if self.is_in_time(at, after.id)}
            if overriders:
                deciders = before.voters | holders(before, rule_of(before, "charter"))
                yield f"override {after.id}", EXCEPTION if overriders & deciders else NOTE
            if (affected := affected_rules(before, after)) is not None:
                consenting = self.consenting(after.id)
                yield f"people {after.id}", NOTE if all(earlier & consenting for earlier in affected) else EXCEPTION
            if changes_a_safeguard(before, after):
                is_alone = lacks_second_person(before, self.consenting(after.id), self.book.charters[-1])
                yield f"safeguards {after.id}", EXCEPTION if is_alone else NOTE
            if merges := class_of_merges(before, after):
                yield f"merges {after.id}", merges

    def of_testers(self, batch: str, part: str) -> Iterator[Event]:
        charter, _ = self.book.precommits(batch)
        routine = []
        for check in charter.body["rules"]["checks"]:
            reports = [at for at in self.ledger.passes[batch] if at.said["name"] == check["name"] and at.charter is charter]
            last = {at.member: at for at in sorted(reports, key=lambda at: at.entry.seq)}
            for member, report in last.items():
                if check["not_author"] and charter.members[member]["domain"] == self.ledger.author(part):
                    routine.append(has_run(report) and len(last) > faulty(charter))
        if routine:
            yield f"authors-pass {part}", NOTE if all(routine) else EXCEPTION

    def last_reviews(self, first: str) -> dict[str, Statement]:
        """Returns each member's last review of any version of a change."""
        versions = {at.entry.id for at in self.ledger.versions(first)}
        entries = sorted(self.ledger.entries.values(), key=lambda entry: (entry.seq, entry.id))
        return {at.member: at for entry in entries for at in entry.statements if at.kind == "review" and at.proposal in versions}

    def is_named_by_approvals(self, rejection: Statement, change: Statement, decision: str) -> bool:
        charter, _ = self.book.precommits(decision)
        rule = rule_of(charter, "changes")
        counts_own = charter.body["rules"]["own_approval_counts"] if rule is None else not rule["not_author"]
        knowing = {change.member} if counts_own else set()
        for member, at in self.last_reviews(change.entry.id).items():
            named = [word for line in at.said["evidence"] if line.startswith(SHOWN) for word in line.split()]
            if at.said["verdict"] == "approve" and rejection.entry.id in named:
                knowing.add(member)
        return meet(charter, rule, knowing)

    def of_equal_changes(self, decision: str, change: Statement, landed: set[str]) -> Iterator[Event]:
        """Judges the rejections whose link is the same change, unless their members have answered them."""
        answered = {member for member, at in self.last_reviews(change.entry.id).items() if at.said["verdict"] != "abstain"}
        for proposal, other in self.ledger.proposals.items():
            is_equal = all(other.said.get(word) == change.said[word] for word in ("ref", "change"))
            if not is_equal or other.code or proposal in landed or self.ledger.first(proposal) != proposal:
                continue
            for member, at in self.last_reviews(proposal).items():
                if at.said["verdict"] != "reject" or member in answered or not self.is_in_time(at, decision):
                    continue
                if other.member != change.member and other.knows(change):
                    yield f"rejection {proposal}", NOTE
                elif not self.is_named_by_approvals(at, change, decision):
                    yield f"rejection {proposal}", EXCEPTION

    def of_changes(self) -> Iterator[Event]:
        decisions: dict[str, str] = {}
        for decision in self.book.decided:
            at = self.ledger.proposals[decision]
            if at.kind == "propose":
                decisions |= dict.fromkeys(at.said.get("carries") or [self.ledger.first(decision)], decision)
        for first, decision in decisions.items():
            if "carries" in self.ledger.proposals[decision].said:
                yield from self.of_testers(decision, first)
            yield from self.of_equal_changes(decision, self.ledger.proposals[first], set(decisions))

    def of_names(self, refs: dict[str, str], head: str | None) -> Iterator[Event]:
        charter = self.book.charters[-1]
        protected = {name: value for name, value in refs.items() if protects(charter, name)}
        held = set().union(*map(self.accounts.contents, protected.values()))
        for tag in protected:
            branch = tag.replace("refs/tags/", "refs/heads/", 1)
            if branch in refs and branch not in protected and refs[branch] not in held:
                yield f"shadow {tag}", EXCEPTION
        if head and head not in held:
            yield f"head {head}", EXCEPTION


def classes(accounts: Accounts, refs: dict[str, str], head: str | None) -> dict[str, str]:
    """Returns the class of each such event in the latest ledger. `head` is the server's detached HEAD."""
    judge = Classes(accounts)
    events = [*judge.of_charters(), *judge.of_changes(), *judge.of_names(refs, head)]
    # One rejection can be judged beside several changes. The exception comes last, and so it stays.
    return dict(sorted(events, key=lambda event: event[1] == EXCEPTION))
