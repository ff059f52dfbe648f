"""The tree that a change gives when it is merged onto a commit: merging.md, and stacks.md, section 4."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from .change import Change, Record, file_at, records_between
from .lines import LARGEST_FILE, edited_by_both, is_text, merge_lines, split_lines
from .objects import DIRECTORY, REGULAR, Commit, Item, NoDigest, Objects
from .patterns import any_covers, fold

BLANKS = b"\t\n\x0c\r "


class Conflict(Exception):
    """The change cannot be merged."""


class Rules(NamedTuple):
    """What a charter says about merges."""

    version: int
    lines: list[str]
    lines_except: list[str]
    lists: list[str]

    def merges(self, path: bytes) -> bool:
        return any_covers(self.lines, path, False) and not any_covers(self.lines_except, path, True)

    def is_list(self, path: bytes) -> bool:
        return any_covers(self.lists, path, False)


def folded(path: bytes) -> tuple[bytes, ...]:
    return tuple(map(fold, path.split(b"/")))


class ChangedSince:
    """The paths that changed since, arranged to find those that meet a path."""

    def __init__(self, paths: Iterable[bytes]) -> None:
        self.exactly: dict[tuple[bytes, ...], set[bytes]] = defaultdict(set)
        self.below: dict[tuple[bytes, ...], set[bytes]] = defaultdict(set)
        for path in paths:
            names = folded(path)
            self.exactly[names].add(path)
            for length in range(1, len(names)):
                self.below[names[:length]].add(path)

    def meeting(self, path: bytes) -> set[bytes]:
        names = folded(path)
        at_or_above = (self.exactly[names[: length + 1]] for length in range(len(names)))
        return self.below[names].union(*at_or_above)


class Merge:
    """One merge. `cost` is what the earlier parts of its batch have cost."""

    def __init__(self, objects: Objects, rules: Rules, cost: int = 0) -> None:
        self.objects = objects
        self.rules = rules
        self.cost = cost
        self.edited: list[Record] = []  # the paths that get another file than they have now
        self.taken: list[Record] = []  # the paths that did not change since
        self.left_out: list[Record] = []
        self.merged: dict[bytes, Item] = {}
        self.dropped: set[bytes] = set()
        self.added: set[bytes] = set()

    def pay(self, size: int) -> None:
        self.cost += size
        if self.cost > 2**26:
            raise Conflict

    def tree(self, old: Commit, new: Commit, since: ChangedSince, states: list[Commit | None], onto: Commit) -> str:
        """Merges the change from `old` to `new` onto a commit, which has Sk. `states` have the other Si."""
        records = records_between(self.objects, old, new)
        changed = [record.path for record in records if since.meeting(record.path) == {record.path}]
        present = {path: [file_at(self.objects, state, path) for state in [*states, onto]] for path in changed}
        for record in records:
            self.add_path(record, since, present)
        if self.rules.version >= 3:
            self.check_deletions()
        root = self.item(b"", *(Item(DIRECTORY, commit.tree) for commit in (old, new, onto)))
        return root.oid if root else self.objects.empty_tree

    def add_path(self, record: Record, since: ChangedSince, present: dict[bytes, list[Item | None]]) -> None:
        """Takes one path of the change: "Paths"."""
        meeting = since.meeting(record.path)
        if not meeting:
            self.taken.append(record)
            self.edited.append(record)
        elif meeting != {record.path}:
            raise Conflict
        elif self.rules.version >= 3 and present[record.path][-1] == record.new:
            self.left_out.append(record)
        else:
            self.merge_file(record, present[record.path])

    def read_to_merge(self, path: bytes, files: list[Item | None]) -> tuple[list[bytes], list[bytes]]:
        """Checks `lines` and step 1, and pays for the files. Returns their modes and their contents."""
        regular = [file for file in files if file and file.mode in REGULAR]
        if not self.rules.merges(path) or len(regular) < len(files):
            raise Conflict
        contents = {oid: self.objects.blob(oid) for oid in {file.oid for file in regular}}
        self.pay(sum(map(len, contents.values())))
        if not all(map(is_text, contents.values())):
            raise Conflict
        return [file.mode for file in regular], [contents[file.oid] for file in regular]

    def merge_file(self, record: Record, later: list[Item | None]) -> None:
        """Merges the modes and the lines of one path: "The merge"."""
        path = record.path
        modes, contents = self.read_to_merge(path, [record.old, record.new, *later])
        old_mode, new_mode, *later_modes = modes
        if new_mode != old_mode and set(later_modes) != {old_mode}:
            raise Conflict
        was, wanted, *since = contents
        result = merge_lines(was, wanted, since, self.rules.version, self.rules.is_list(path))
        if result is None:
            raise Conflict
        mode = later_modes[-1] if new_mode == old_mode else new_mode
        self.merged[path] = Item(mode, self.objects.name("blob", result))
        if self.merged[path] != later[-1]:
            self.edited.append(record)
        self.note_lines(was, wanted, since[-1], result)

    def check_move(self, move: list[Record]) -> None:
        """Compares a stacked change, once it is merged, with an earlier move: stacks.md, section 4."""
        theirs = {record.path: record for record in move}
        moved = ChangedSince(theirs)
        for path, old, new in self.edited:
            meeting = moved.meeting(path)
            if not meeting:
                continue
            if meeting != {path}:
                raise Conflict
            modes, contents = self.read_to_merge(path, [old, new, theirs[path].old, theirs[path].new])
            both_change_modes = modes[0] != modes[1] and modes[2] != modes[3]
            if both_change_modes or edited_by_both(contents, self.rules.is_list(path)):
                raise Conflict

    def note_lines(self, *contents: bytes) -> None:
        """Notes the dropped and the added lines of one path, from O, N, S and the result."""
        old, new, now, result = (Counter(split_lines(content)) for content in contents)
        for line in old:
            is_gone = line not in now and old[line] + result[line] > new[line]
            if is_gone and re.search(rb"[A-Za-z0-9\x80-\xff]", line):
                self.dropped.add(line.strip(BLANKS))
        self.added.update(line.strip(BLANKS) for line in result - now)

    def paid_text(self, file: Item | None) -> bytes:
        """Reads a file for the rule about dropped lines. Returns no bytes if step 1 refuses it."""
        if file is None or file.mode not in REGULAR:
            return b""
        content = self.objects.blob(file.oid)
        if len(content) <= LARGEST_FILE:
            self.pay(len(content))
        return content if is_text(content) else b""

    def check_deletions(self) -> None:
        """Checks "Nothing deleted comes back"."""
        if not self.taken and not self.merged:
            return
        if any(record.new is None for record in self.left_out) and any(record.old is None for record in self.taken):
            raise Conflict
        for record in self.left_out:
            new = self.paid_text(record.new)
            self.note_lines(self.paid_text(record.old), new, new, new)
        if not self.dropped:
            return
        for record in self.taken:
            old = Counter(split_lines(self.paid_text(record.old)))
            more = Counter(split_lines(self.paid_text(record.new))) - old
            self.added.update(line.strip(BLANKS) for line in more)
        if self.dropped & self.added:
            raise Conflict

    def item(self, path: bytes, old: Item | None, new: Item | None, now: Item | None) -> Item | None:
        """Returns what the merged tree has at a path: "The tree"."""
        if new in (old, now):
            return now
        if now == old:
            return new
        if any(item and item.mode != DIRECTORY for item in (old, new, now)):
            if path not in self.merged:
                raise Conflict
            return self.merged[path]
        trees = [self.objects.tree(item.oid) if item else {} for item in (old, new, now)]
        items = {}
        for name in {name for tree in trees for name in tree}:
            item = self.item(path + b"/" + name if path else name, *(tree.get(name) for tree in trees))
            if item is not None:
                items[name] = item
        return Item(DIRECTORY, self.objects.tree_name(items)) if items else None


def merged_tree(objects: Objects, old: Commit, new: Commit, onto: Commit) -> str | None:
    """Merges a forge proposal onto a commit, or returns None for a conflict: pull-requests.md, section 6."""
    merge = Merge(objects, Rules(version=4, lines=["**"], lines_except=[], lists=[]))
    try:
        return merge.tree(old, new, ChangedSince(Change(objects, old, onto).paths), [old], onto)
    except (Conflict, NoDigest):
        return None
