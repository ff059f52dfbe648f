"""Commits, trees and blobs, read raw and judged by their own bytes: pull-requests.md, section 7."""

import hashlib
import re
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from typing import NamedTuple

LARGEST_OBJECT = 2**26
DIRECTORY = b"40000"
GITLINK = b"160000"
REGULAR = (b"100644", b"100664", b"100755")
MODES = (*REGULAR, b"120000", GITLINK, DIRECTORY)


class Missing(Exception):
    """An object is missing, does not match its name, or counts as a missing commit."""

    def __init__(self, oid: str) -> None:
        super().__init__(oid)
        self.oid = oid


class Malformed(Missing):
    """An object is here, but is not the commit or tag that it should be. Only a comparison tells the two apart."""


class NoDigest(Exception):
    """A change has no digest although its objects are here: change.md, "No digest"."""


class Item(NamedTuple):
    """What a tree has under one name."""

    mode: bytes
    oid: str


@dataclass(frozen=True)
class Commit:
    oid: str
    raw: bytes
    tree: str
    parents: list[str]

    def header(self) -> list[bytes]:
        return self.raw.partition(b"\n\n")[0].split(b"\n")

    def has_author(self) -> bool:
        """Returns whether an author line directly follows the tree and the parents: pull-requests.md, section 7."""
        rest = self.header()[1 + len(self.parents) :]
        return bool(rest) and rest[0].startswith(b"author ")

    def author_digest(self) -> str | None:
        """Returns the author digest, or None if the commit has none: pull-requests.md, section 3."""
        authors = [line for line in self.header() if line.startswith(b"author ")]
        if len(self.parents) != 1 or len(authors) != 1 or len(self.raw) > LARGEST_OBJECT:
            return None
        return hashlib.sha256(authors[0]).hexdigest()

    def committer_time(self) -> int | None:
        """Returns the committer's time, or None if it has another form: change.md, "Merges"."""
        header = self.header()
        after_author = [line for before, line in pairwise(header) if before.startswith(b"author ")]
        if not after_author or not after_author[0].startswith(b"committer "):
            return None
        digits = re.fullmatch(rb"\+?0*([0-9]{1,20})", after_author[0].split(b" ")[-2])
        return int(digits[1]) if digits and int(digits[1]) < 2**64 else None


def sort_key(name: bytes, item: Item) -> bytes:
    """Git sorts a folder as if its name ended with a slash."""
    return name + b"/" if item.mode == DIRECTORY else name


class Objects:
    """The objects of a repository. `source` returns an object's type and bytes, or None."""

    def __init__(self, algorithm: str, source: Callable[[str], tuple[str, bytes] | None]) -> None:
        self.algorithm = algorithm
        self.source = source
        self.id_size = hashlib.new(algorithm).digest_size
        self.empty_tree = self.name("tree", b"")
        self.trees: dict[str, dict[bytes, Item]] = {}
        self.blob_digests: dict[str, str] = {}
        self.parents: dict[str, list[str]] = {}

    def name(self, kind: str, raw: bytes) -> str:
        return hashlib.new(self.algorithm, f"{kind} {len(raw)}\0".encode() + raw).hexdigest()

    def read(self, oid: str) -> tuple[str, bytes]:
        if oid == self.empty_tree:  # Git knows it without storing it
            return "tree", b""
        found = self.source(oid)
        if found is None or self.name(*found) != oid:
            raise Missing(oid)
        return found

    def commit(self, oid: str) -> Commit:
        kind, raw = self.read(oid)
        an_id = b"([0-9a-f]{%d})" % (2 * self.id_size)
        first, *lines = raw.partition(b"\n\n")[0].split(b"\n")
        tree = re.fullmatch(b"tree " + an_id, first)
        if kind != "commit" or tree is None:
            raise Malformed(oid)
        parents = []
        for line in lines:
            if not line.startswith(b"parent "):
                break
            parent = re.fullmatch(b"parent " + an_id, line)
            if parent is None:
                raise Malformed(oid)
            parents.append(parent[1].decode())
        return Commit(oid, raw, tree[1].decode(), parents)

    def peel(self, value: str) -> tuple[str, list[bytes]]:
        """Returns the object that a value stands for, and the bytes of the tags on the way to it."""
        tags = []
        while (found := self.read(value))[0] == "tag":
            tagged = re.match(b"object ([0-9a-f]{%d})\n" % (2 * self.id_size), found[1])
            if tagged is None:
                raise Malformed(value)
            tags.append(found[1])
            value = tagged[1].decode()
        return value, tags

    def history(self, value: str | None) -> Iterator[str]:
        """Yields the commits that a value contains, the nearest first. Raises Missing after the last that it can find."""
        if value is None:
            return
        tip, _ = self.peel(value)
        ahead = deque([tip] if self.read(tip)[0] == "commit" else [])
        seen = {tip}
        lost = None
        while ahead:
            oid = ahead.popleft()
            yield oid
            try:
                if oid not in self.parents:
                    self.parents[oid] = self.commit(oid).parents
            except Missing:
                lost = oid
                continue
            ahead += [parent for parent in self.parents[oid] if parent not in seen]
            seen.update(self.parents[oid])
        if lost:
            raise Missing(lost)

    def blob(self, oid: str) -> bytes:
        kind, raw = self.read(oid)
        if kind != "blob":
            raise NoDigest
        return raw

    def blob_digest(self, oid: str) -> str:
        if oid not in self.blob_digests:
            self.blob_digests[oid] = hashlib.sha256(self.blob(oid)).hexdigest()
        return self.blob_digests[oid]

    def split_tree(self, raw: bytes) -> tuple[list[tuple[bytes, Item]], bytes]:
        """Returns the names and items of a tree, and the bytes after the last whole item."""
        form = re.compile(rb"(?s)([0-7]+) ([^\0]*)\0(.{%d})" % self.id_size)
        items = []
        end = 0
        while found := form.match(raw, end):
            items.append((found[2], Item(found[1], found[3].hex())))
            end = found.end()
        return items, raw[end:]

    def tree(self, oid: str) -> dict[bytes, Item]:
        """Returns the items of a tree by name. Raises NoDigest for one that Git would not write."""
        if oid in self.trees:
            return self.trees[oid]
        kind, raw = self.read(oid)
        if kind != "tree" or len(raw) > LARGEST_OBJECT:
            raise NoDigest
        items, rest = self.split_tree(raw)
        keys = [sort_key(name, item) for name, item in items]
        if rest or keys != sorted(keys) or len(dict(items)) != len(items):
            raise NoDigest
        for name, item in items:
            if name in (b"", b".", b"..", b".git") or b"/" in name or item.mode not in MODES:
                raise NoDigest
        self.trees[oid] = dict(items)
        return self.trees[oid]

    def tree_name(self, items: dict[bytes, Item]) -> str:
        """Returns the id of the tree with these items."""
        ordered = sorted(items.items(), key=lambda pair: sort_key(*pair))
        raw = b"".join(item.mode + b" " + name + b"\0" + bytes.fromhex(item.oid) for name, item in ordered)
        return self.name("tree", raw)

    def reaches(self, value: str, wanted: str) -> bool:
        """Checks whether a commit reaches an object. Raises Missing if a lost commit or tree could hide it."""
        ahead = [(value, "commit")]
        visited = set()
        while ahead:
            oid, kind = ahead.pop()
            if oid == wanted:
                return True
            if oid in visited or kind == "blob":
                continue
            visited.add(oid)
            if kind == "commit":
                commit = self.commit(oid)
                ahead += [(parent, "commit") for parent in commit.parents]
                ahead.append((commit.tree, "tree"))
                continue
            items, _ = self.split_tree(self.read(oid)[1])
            for _, item in items:
                if item.mode != GITLINK:
                    ahead.append((item.oid, "tree" if item.mode.lstrip(b"0") == DIRECTORY else "blob"))
        return False
