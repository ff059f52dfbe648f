"""The status of each commit of the refs in direct mode: accounts.md, sections 1 to 3.

It goes forward through the moves with whole sets of commits, so its time grows with their product.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple

from .change import records_below
from .objects import Missing, NoDigest, Objects
from .starts import Book, Start, protects

if TYPE_CHECKING:
    from verify import Charter, Ledger, Statement

MIRROR_MERGE = "These commits reached the forge without a decision:"
LEDGER_FILE = b".quorum/ledger"
OWN_FILES = {LEDGER_FILE, b"AGENTS.md", b"AGENTS.override.md", b"CLAUDE.md", b".claude/CLAUDE.md", b"GEMINI.md"}


class Span(NamedTuple):
    status: str  # of a commit that came in during it without a decision
    book: Book
    root: Charter
    start: Start | None


class Decision(NamedTuple):
    book: Book
    at: Statement
    old: str | None
    new: str | None


class Move(NamedTuple):
    old: str | None
    new: str
    decision: Decision | None
    before: Decision | None = None
    after: Decision | None = None


class Accounts:
    def __init__(self, ledger: Ledger, older: Callable[[str], Ledger | None], refs: dict[str, str], objects: Objects) -> None:
        self.objects = objects
        self.doubted: set[str] = set()  # A caller that has compared the decisions fills this before the report.
        # For each commit that a ref got as a bypass: the next decision, and whether it inherits its status.
        self.bypasses: dict[str, dict[str, tuple[str | None, bool]]] = {}
        self.books = [Book(ledger, refs)]
        while (succeeds := self.books[0].succeeds) and (earlier := older(succeeds["ledger"])):
            if len(earlier.entries) == 1 and succeeds["decided"]:
                break
            self.books.insert(0, Book(earlier, refs))
        self.charters = [charter for book in self.books for charter in book.charters]
        names = set(refs).union(*(book.chains for book in self.books))
        names.update(name for charter in self.charters for name in charter.body["protect"] if not name.endswith("*"))
        for book in self.books:
            for charter, starts in book.signed.items():
                proposer = book.ledger.entries[charter.id].member
                names.update(starts[proposer][0]["refs"] if proposer in starts else ())
        self.names = [name for name in names if any(protects(charter, name) for charter in self.charters)]
        self.refs = {name: refs[name] for name in self.names if name in refs}

    def peel(self, value: str) -> str:
        return self.objects.peel(value)[0]

    def contents(self, value: str | None) -> set[str]:
        return set(self.objects.history(value))

    def is_missing(self, value: str | None) -> bool:
        return value is not None and self.objects.source(value) is None

    def is_older(self, value: str | None, than: str | None) -> bool:
        return self.is_missing(than) or (not self.is_missing(value) and self.contents(value) <= self.contents(than))

    def spans(self, ref: str) -> list[Span]:
        first = self.books[0]
        is_lost = ref in first.handovers and protects(first.charters[0], ref)
        spans = [Span("unknown" if is_lost else "before-ledger", first, first.charters[0], None)]
        for book in self.books:
            for charter in book.charters:
                if charter.root(ref) == charter.id:
                    spans.append(Span("bypass", book, charter, book.start(charter, ref, self.is_older)))
                elif not protects(charter, ref) and spans[-1].status == "bypass":
                    spans.append(Span("unprotected", book, charter, book.start(charter, ref, self.is_older)))
        return spans

    def decisions(self, ref: str) -> list[Decision]:
        found = []
        for book, successor in zip(self.books, [*self.books[1:], None], strict=True):
            chain = [book.ledger.proposals[each["proposal"]] for each in book.chains.get(ref, [])]
            if successor and ref not in successor.handovers:
                chain = [at for at in chain if at.root != book.charters[-1].root(ref)]
            elif successor and all(at.entry.id != successor.handovers[ref]["decision"] for at in chain):
                last = successor.handovers[ref]["value"]
                held = set() if self.is_missing(last) else self.contents(last)
                readable = [at for at in chain if at.said["to"] and not self.is_missing(at.said["to"])]
                chain = [at for at in readable if self.peel(at.said["to"]) in held]
            for at in chain:
                found.append(Decision(book, at, at.said["from"], at.said["to"]))
                if successor and successor.handovers.get(ref, {}).get("decision") == at.entry.id:
                    break
        return found

    def value(self, ref: str) -> str | None:
        last = self.spans(ref)[-1]
        if last.status == "bypass":
            return self.refs.get(ref)
        if ref not in self.refs and any(not it.new for it in self.decisions(ref)[-1:]):
            return None
        holders = {self.refs[ref]} if ref in self.refs else set(self.refs.values())
        held = holders.union(*map(self.contents, holders))
        landed = [decision.new for decision in self.decisions(ref) if decision.new in held]
        end = last.start.value if last.start else None
        return landed[-1] if landed and (self.is_missing(end) or self.is_older(end, landed[-1])) else end

    def moves(self, ref: str) -> list[Move]:
        """Returns the moves that have led to the value, the earliest first."""
        moves = []
        rest = self.decisions(ref)
        value = self.value(ref)
        after = None
        while value:
            if leading := [it for it in rest if it.new == value]:
                after = leading[-1]
                rest = rest[: rest.index(after)]
                while rest and rest[-1].new == value:
                    after = rest.pop()
                moves.append(Move(after.old, value, after))
            else:
                if leaving := [it for it in rest if it.old == value]:
                    after = leaving[0]
                    rest = rest[: rest.index(after)]
                before = rest[-1] if rest else None
                moves.append(Move(before.new if before else None, value, None, before, after))
            value = moves[-1].old
        return moves[::-1]

    def announces(self, oid: str, ledger: str) -> bool:
        commit = self.objects.commit(oid)
        if len(commit.parents) != 1:
            return False
        with suppress(Missing, NoDigest):
            records = records_below(self.objects, self.objects.commit(commit.parents[0]).tree, commit.tree, b"")
            changed = {path: (old, new) for path, old, new in records}
            named = [it is not None and ledger.encode() in self.objects.blob(it.oid) for it in changed.get(LEDGER_FILE, ())]
            return named == [False, True] and changed.keys() <= OWN_FILES
        return False

    def refuted(self, ref: str, span: Span, commits: set[str]) -> set[str]:
        """Returns the commits that enough witnesses saw the ref without, under a ledger's first charter."""
        if span.root is not span.book.charters[0]:
            return set()
        seen = span.book.seen(span.root, ref).items()
        held = {member: self.contents(value) for member, value in seen if value and not self.is_missing(value)}
        return {it for it in commits if span.book.confirm(span.root, {member for member in held if it not in held[member]})}

    def share(self, ref: str, span: Span, following: Span, commits: set[str]) -> set[str]:
        """Returns the commits that a span has."""
        if span.status == "unknown":
            return commits & self.contents(span.book.handovers[ref]["value"])
        start = following.start
        if start:
            commits = commits & self.contents(start.value)
        if span.status == "before-ledger":
            commits = commits - self.refuted(ref, following, commits)
        if span.status == "bypass" or (start and start.timely):
            return commits if start else set()
        date = following.book.date(following.root.id)
        too_new = {it for it in commits if (self.objects.commit(it).committer_time() or 0) > date}
        return commits - {it for it in too_new if not self.announces(it, following.book.ledger.id)}

    def undecided(self, ref: str, move: Move, commits: set[str]) -> dict[str, str]:
        spans = self.spans(ref)
        index: dict[str | None, int] = {span.root.id: place for place, span in enumerate(spans) if span.status == "bypass"}
        first = index[move.before.at.root] if move.before else 0
        last = index[move.after.at.root] if move.after else max(index.values())
        statuses: dict[str, str] = {}
        try:
            for span, following in pairwise(spans[first : last + 1]):
                statuses |= dict.fromkeys(self.share(ref, span, following, commits - statuses.keys()), span.status)
        except Missing:
            return dict.fromkeys(commits, "unknown") | statuses
        return dict.fromkeys(commits, "bypass") | statuses

    def decided(self, decision: Decision, commits: set[str]) -> dict[str, str]:
        if decision.at.entry.id in self.doubted:
            return dict.fromkeys(commits, "unknown")
        ledger = decision.book.ledger
        statuses: dict[str, str] = {}
        for part in decision.at.said.get("carries") or [ledger.first(decision.at.entry.id)]:
            at = ledger.proposals[part]
            with suppress(Missing):  # the first version of a cherry-pick
                if at.said["text"].startswith(MIRROR_MERGE) and at.member not in at.charter.voters:
                    for pushed in self.objects.commit(at.said["to"]).parents[1:2]:
                        statuses = dict.fromkeys(commits & self.contents(pushed), "bypass") | statuses
                statuses = dict.fromkeys(commits & self.contents(at.said["to"]), "approved") | statuses
        return dict.fromkeys(commits, "approved") | statuses

    def account(self, ref: str, heritage: dict[str, str]) -> dict[str, str]:
        first = self.spans(ref)[1]
        statuses: dict[str, str] = {}
        bypasses: dict[str, tuple[str | None, bool]] = {}
        had: set[str] = set()
        is_known = True
        for move in self.moves(ref):
            if self.is_missing(move.new):
                is_known = is_known and move.decision is not None
                continue
            has = self.contents(move.new)
            if not is_known:
                brought = dict.fromkeys(has - had, "unknown")
            else:
                brought = self.decided(move.decision, has - had) if move.decision else self.undecided(ref, move, has - had)
            inherits = {
                "approved": move.old is None,
                "unknown": move.old is None and move.decision is not None and move.decision.at.entry.id in self.doubted,
                "before-ledger": first.root is not self.charters[0],
                "bypass": not (move.decision or move.old) and bool(move.before or not (first.start and first.start.value)),
            }
            statuses |= {it: heritage.get(it, status) if inherits.get(status) else status for it, status in brought.items()}
            after = move.after.at.entry.id if move.after else None
            bypasses = {it: known for it, known in bypasses.items() if it not in brought}
            bypasses |= {it: (after, inherits["bypass"] and it in heritage) for it in brought if brought[it] == "bypass" and not move.decision}
            had = has
            is_known = True
        self.bypasses[ref] = {it: known for it, known in bypasses.items() if it in had}
        return {commit: statuses[commit] for commit in had}

    def rank(self, ref: str) -> tuple[bool, int, bool, float, str]:
        first = self.spans(ref)[1]
        date = next((it.book.date(it.at.entry.id) for it in self.decisions(ref)), math.inf)
        is_new = not first.start.value if first.start else any(not it.old for it in self.decisions(ref)[:1])
        return not ref.startswith("refs/heads/"), self.charters.index(first.root), is_new, date, ref

    def report(self) -> dict[str, dict[str, str]] | None:
        """Returns the accounts that have commits. Returns None if a forge has ever merged a branch."""
        if any(charter.starts for charter in self.charters):
            return None
        accounts = {}
        heritage: dict[str, str] = {}
        for ref in sorted(self.names, key=self.rank):
            if account := self.account(ref, heritage):
                accounts[ref] = account
                heritage = account | heritage
        return accounts
