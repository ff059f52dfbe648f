"""A forge proposal merged onto a commit: merging.md, as pull-requests.md, section 6, applies it."""

import re
from collections import Counter, defaultdict

from .change import Change, Record
from .lines import LARGEST_FILE, is_text, merge_lines, split_lines
from .objects import DIRECTORY, REGULAR, Commit, Item, NoDigest, Objects
from .patterns import fold

BLANKS = b"\t\n\x0c\r "


class Conflict(Exception):
    """The change cannot be merged."""


def folded(path: bytes) -> tuple[bytes, ...]:
    return tuple(map(fold, path.split(b"/")))


class ChangedSince:
    """The paths that changed since, arranged to find those that meet a path."""

    def __init__(self, paths: list[bytes]) -> None:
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
    """One merge. O, N and S are the files at a path in `from`, in `to`, and in the commit to merge onto."""

    def __init__(self, objects: Objects) -> None:
        self.objects = objects
        self.cost = 0
        self.taken: list[Record] = []  # the paths that did not change since
        self.left_out: list[Record] = []
        self.merged: dict[bytes, Item] = {}
        self.dropped: set[bytes] = set()
        self.added: set[bytes] = set()

    def pay(self, size: int) -> None:
        self.cost += size
        if self.cost > 2**26:
            raise Conflict

    def add_path(self, record: Record, since: ChangedSince, present: dict[bytes, Item | None]) -> None:
        """Takes one path of the change: "Paths"."""
        meeting = since.meeting(record.path)
        if not meeting:
            self.taken.append(record)
        elif meeting != {record.path}:
            raise Conflict
        elif present[record.path] == record.new:
            self.left_out.append(record)
        else:
            self.merge_file(record, present[record.path])

    def merge_file(self, record: Record, now: Item | None) -> None:
        """Merges the modes and the lines of one path: "The merge"."""
        path, old, new = record
        if old is None or new is None or now is None:
            raise Conflict
        if any(file.mode not in REGULAR for file in (old, new, now)):
            raise Conflict
        if new.mode != old.mode and now.mode != old.mode:
            raise Conflict
        was, wanted, present = (self.objects.blob(file.oid) for file in (old, new, now))
        self.pay(sum(map(len, {was, wanted, present})))
        result = merge_lines(was, wanted, [was, present], version=4, is_list=False)
        if result is None:
            raise Conflict
        mode = now.mode if new.mode == old.mode else new.mode
        self.merged[path] = Item(mode, self.objects.name("blob", result))
        self.note_lines(was, wanted, present, result)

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
    """Returns the id of the tree of `onto` with the change from `old` to `new`, or None for a conflict."""
    merge = Merge(objects)
    try:
        meanwhile = Change(objects, old, onto)
        since = ChangedSince(meanwhile.paths)
        present = {record.path: record.new for record in meanwhile.records}
        for record in Change(objects, old, new).records:
            merge.add_path(record, since, present)
        merge.check_deletions()
        root = merge.item(b"", *(Item(DIRECTORY, commit.tree) for commit in (old, new, onto)))
    except (Conflict, NoDigest):
        return None
    return root.oid if root else objects.empty_tree
