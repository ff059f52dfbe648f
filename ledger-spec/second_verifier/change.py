"""The change between two commits, and whether a forge proposal matches it: change.md."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from .objects import DIRECTORY, GITLINK, LARGEST_OBJECT, Commit, Item, NoDigest, Objects
from .patterns import covers, covers_ref

if TYPE_CHECKING:
    from verify import Statement

ZEROS = "0" * 64


class Record(NamedTuple):
    """One path of a change. None stands for an absent file."""

    path: bytes
    old: Item | None
    new: Item | None


@dataclass
class Size:
    """What the limits of a digest count, for one pair of different trees."""

    pairs: int = 1
    paths: int = 0
    path_bytes: int = 0


def file_of(item: Item | None) -> Item | None:
    return item if item and item.mode != DIRECTORY else None


def folder_of(item: Item | None) -> str | None:
    return item.oid if item and item.mode == DIRECTORY else None


def differences(objects: Objects, old: str | None, new: str | None) -> Iterator[Record]:
    """Yields the names under which two trees differ, with both items. None stands for an absent tree."""
    before = objects.tree(old) if old else {}
    after = objects.tree(new) if new else {}
    for name in sorted(before.keys() | after.keys()):
        if before.get(name) != after.get(name):
            yield Record(name, before.get(name), after.get(name))


def measure(objects: Objects, old: str, new: str) -> None:
    """Raises NoDigest if the change between two trees is beyond the limits.

    It counts without listing the paths, because a few trees can contain each other many times.
    """
    sizes: dict[tuple[str | None, str | None, int], Size] = {}

    def size_of(old: str | None, new: str | None, components: int) -> Size:
        if (old, new, components) in sizes:
            return sizes[old, new, components]
        size = Size()
        for name, before, after in differences(objects, old, new):
            if components > 128:
                raise NoDigest
            if file_of(before) != file_of(after):
                size.paths += 1
                size.path_bytes += len(name)
            if folder_of(before) != folder_of(after):
                below = size_of(folder_of(before), folder_of(after), components + 1)
                size.pairs += below.pairs
                size.paths += below.paths
                size.path_bytes += below.path_bytes + below.paths * len(name + b"/")
            if size.pairs > 4_000_000 or size.paths > 4_000_000 or size.path_bytes > 2**30:
                raise NoDigest
        sizes[old, new, components] = size
        return size

    size_of(old, new, 1)


def records_below(objects: Objects, old: str | None, new: str | None, prefix: bytes) -> Iterator[Record]:
    for name, before, after in differences(objects, old, new):
        if file_of(before) != file_of(after):
            yield Record(prefix + name, file_of(before), file_of(after))
        if folder_of(before) != folder_of(after):
            yield from records_below(objects, folder_of(before), folder_of(after), prefix + name + b"/")


def content_digest(objects: Objects, file: Item | None) -> str:
    if file is None:
        return ZEROS
    if file.mode == GITLINK:
        return hashlib.sha256(file.oid.encode()).hexdigest()
    return objects.blob_digest(file.oid)


class Change:
    """The change from one commit, or from none, to another. Raises NoDigest if it has no digest."""

    def __init__(self, objects: Objects, old: Commit | None, new: Commit) -> None:
        if not all(commit.has_author() for commit in (old, new) if commit):
            raise NoDigest
        if any(commit and len(commit.raw) > LARGEST_OBJECT for commit in (old, new)):
            raise NoDigest
        old_tree = old.tree if old else objects.empty_tree
        self.records: list[Record] = []
        if old_tree != new.tree:
            measure(objects, old_tree, new.tree)
            self.records = sorted(records_below(objects, old_tree, new.tree, b""), key=lambda record: record.path)
        self.paths = [record.path for record in self.records]
        digest = hashlib.sha256()
        for path, *files in self.records:
            modes = [file.mode if file else b"000000" for file in files]
            contents = [content_digest(objects, file).encode() for file in files]
            digest.update(path + b"\0" + b" ".join(modes + contents) + b"\n")
        self.digest = digest.hexdigest()


def touches(proposal: Statement, paths: list[bytes]) -> list[str]:
    """Returns the names of the requirements and checks that a change touches: charter.md, section 4."""
    rules = proposal.charter.body["rules"]
    names = []
    for step in rules["requirements"] + rules["checks"]:
        if step["charter"] or (step["refs"] and not covers_ref(step["refs"], proposal.said["ref"])):
            continue
        covered = (covers(pattern.encode(), path, folds=True) for pattern in step["paths"] for path in paths)
        if not step["paths"] or any(covered):
            names.append(step["name"])
    return sorted(names)


def is_synthetic(commit: Commit, parent: Commit, title: str) -> bool:
    """Checks the bytes of a synthetic commit: pull-requests.md, section 6."""
    time = parent.committer_time()
    if time is None:
        return False
    who = f"git-quorum <request@git-quorum.invalid> {time + 1} +0000"
    header = f"tree {commit.tree}\nparent {parent.oid}\nauthor {who}\ncommitter {who}\n"
    return commit.raw == f"{header}\n{title}\n".encode()


def matches(objects: Objects, proposal: Statement) -> bool:
    """Checks whether a forge proposal matches its objects: pull-requests.md, section 6."""
    said = proposal.said
    old = objects.commit(said["from"])
    new = objects.commit(said["to"])
    if new.parents != [old.oid]:
        return False
    try:
        change = Change(objects, old, new)
    except NoDigest:
        return False
    state = hashlib.sha256(f"git-quorum state v1\n{ZEROS}\n{change.digest}\n".encode() + new.raw)
    return (
        said["change"] == change.digest
        and said["state"] == state.hexdigest()
        and said["touches"] == touches(proposal, change.paths)
        and (proposal.request is None or is_synthetic(new, old, said["title"]))
    )
