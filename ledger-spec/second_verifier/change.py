"""The change between two commits, and what a proposal must say about it: change.md."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from .objects import DIRECTORY, GITLINK, LARGEST_OBJECT, Commit, Item, NoDigest, Objects
from .patterns import any_covers, covers_ref

if TYPE_CHECKING:
    from verify import Charter, Statement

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


def file_at(objects: Objects, commit: Commit | None, path: bytes) -> Item | None:
    *folders, name = path.split(b"/")
    items = objects.tree(commit.tree) if commit else {}
    for each in folders:
        folder = folder_of(items.get(each))
        items = objects.tree(folder) if folder else {}
    return file_of(items.get(name))


def commit_of(objects: Objects, value: str | None) -> Commit | None:
    """Returns the commit that the value of a ref stands for."""
    if value is None:
        return None
    oid, tags = objects.peel(value)
    if len(tags) > 7 or any(len(tag) > LARGEST_OBJECT for tag in tags):
        raise NoDigest
    return objects.commit(oid)


def records_between(objects: Objects, old: Commit | None, new: Commit | None) -> list[Record]:
    """Lists a change without reading its blobs. None stands for an absent commit."""
    if not all(commit.has_author() for commit in (old, new) if commit):
        raise NoDigest
    if any(commit and len(commit.raw) > LARGEST_OBJECT for commit in (old, new)):
        raise NoDigest
    old_tree, new_tree = (commit.tree if commit else objects.empty_tree for commit in (old, new))
    if old_tree == new_tree:
        return []
    measure(objects, old_tree, new_tree)
    return sorted(records_below(objects, old_tree, new_tree, b""), key=lambda record: record.path)


class Change:
    """The change from one commit to another. Either may be absent. Raises NoDigest if it has no digest."""

    def __init__(self, objects: Objects, old: Commit | None, new: Commit | None) -> None:
        self.records = records_between(objects, old, new)
        self.paths = [record.path for record in self.records]
        digest = hashlib.sha256()
        for path, *files in self.records:
            modes = [file.mode if file else b"000000" for file in files]
            contents = [content_digest(objects, file).encode() for file in files]
            digest.update(path + b"\0" + b" ".join(modes + contents) + b"\n")
        self.digest = digest.hexdigest()


def touches(charter: Charter, ref: str, paths: list[bytes] | None) -> list[str]:
    """Returns the names of the requirements and checks that a change touches: charter.md, section 4.

    None stands for all paths.
    """
    rules = charter.body["rules"]
    names = []
    for step in rules["requirements"] + rules["checks"]:
        if step["charter"] or (step["refs"] and not covers_ref(step["refs"], ref)):
            continue
        if paths is None or not step["paths"] or any(any_covers(step["paths"], it, charter.version >= 2) for it in paths):
            names.append(step["name"])
    return sorted(names)


def binds(proposal: Statement, change: Change, previous: str, raw: bytes) -> bool:
    """Checks both digests of a proposal. `previous` and `raw` are those of "State digest"."""
    said = proposal.said
    state = hashlib.sha256(f"git-quorum state v1\n{previous}\n{change.digest}\n".encode() + raw)
    is_renewal = said["renews"] is not None  # which repeats the digest of its first version
    return bool((is_renewal or said["change"] == change.digest) and said["state"] == state.hexdigest())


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
    return (
        binds(proposal, change, ZEROS, new.raw)
        and said["touches"] == touches(proposal.charter, said["ref"], change.paths)
        and (proposal.request is None or is_synthetic(new, old, said["title"]))
    )
