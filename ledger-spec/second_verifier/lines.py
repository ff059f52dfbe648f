"""Merges the contents of one file: merging.md, "The merge"."""

import re
from collections import Counter

LARGEST_FILE = 2**22
EMPTY_LINES = {b"\n", b"\r\n"}


def split_lines(content: bytes) -> list[bytes]:
    return re.findall(rb"[^\n]*\n|[^\n]+", content)


def is_text(content: bytes) -> bool:
    """Checks the part of step 1 that is about contents."""
    return b"\0" not in content and len(content) <= LARGEST_FILE


def find_anchors(files: list[list[bytes]]) -> list[bytes]:
    """Returns the anchors in their order: step 4."""
    counts = [Counter(file) for file in files]
    common = [line for line in files[0] if all(count[line] == 1 for count in counts)]
    ranks = {line: rank for rank, line in enumerate(common)}
    anchors = set(common)
    for file in files:
        highest = -1
        for index, line in enumerate(line for line in file if line in ranks):
            highest = max(highest, ranks[line])
            # The lines before it are those of the first file exactly if they have all lower ranks.
            if not index == ranks[line] == highest:
                anchors.discard(line)
    return [line for line in common if line in anchors]


def cut(file: list[bytes], anchors: set[bytes]) -> list[list[bytes]]:
    """Returns the pieces of a file, which are one more than the anchors."""
    pieces: list[list[bytes]] = [[]]
    for line in file:
        if line in anchors:
            pieces.append([])
        else:
            pieces[-1].append(line)
    return pieces


def common_start(one: list[bytes], other: list[bytes]) -> int:
    """Returns the number of lines with which two sequences both begin."""
    length = 0
    while length < min(len(one), len(other)) and one[length] == other[length]:
        length += 1
    return length


def shares_a_line(x: list[bytes], ys: list[list[bytes]]) -> bool:
    """Checks whether an insertion shares a line that is not empty with one of the others."""
    lines = set(x) - EMPTY_LINES
    return any(not lines.isdisjoint(y) for y in ys)


def share_heading(x: list[bytes], ys: list[list[bytes]]) -> list[bytes] | None:
    """Returns P X' Y' Q, or None if X cannot share a heading with Yk: merging.md, "Lists"."""
    y = ys[-1]
    start = common_start(x, y)
    end = common_start(x[start:][::-1], y[start:][::-1])
    own_x = x[start : len(x) - end]
    own_y = y[start : len(y) - end]
    if set(own_x) <= EMPTY_LINES or set(own_y) <= EMPTY_LINES or shares_a_line(own_x, ys):
        return None
    return x[:start] + own_x + own_y + x[len(x) - end :]


def merge_list(was: list[bytes], wanted: list[bytes], later: list[list[bytes]], version: int) -> list[bytes] | None:
    """Keeps two insertions at one place: merging.md, "Lists". Returns None if it does not apply."""
    pieces = [wanted, *later]
    length = max(n for n in range(len(was) + 1) if all(piece[:n] == was[:n] for piece in pieces))
    a, b = was[:length], was[length:]
    x, *ys = insertions = [piece[length : length + max(len(piece) - len(was), 0)] for piece in pieces]
    if [a + inserted + b for inserted in insertions] != pieces or not b"".join(x).endswith(b"\n"):
        return None
    if not shares_a_line(x, ys):
        return a + x + ys[-1] + b
    joined = share_heading(x, ys) if version >= 6 else None
    return None if joined is None else a + joined + b


def merge_piece(pieces: list[list[bytes]], version: int, is_list: bool) -> list[bytes] | None:
    """Merges what lies between two anchors: step 5. Returns None for a conflict."""
    was, wanted, *later = pieces
    if wanted == was or version >= 3 and wanted == later[-1]:
        return later[-1]
    if all(piece == was for piece in later):
        return wanted
    return merge_list(was, wanted, later, version) if is_list else None


def merge_lines(old: bytes, new: bytes, since: list[bytes], version: int, is_list: bool) -> bytes | None:
    """Merges the contents of a file: steps 1 and 3 to 7. Returns None for a conflict."""
    contents = [old, new, *since]
    if not all(map(is_text, contents)):
        return None
    files = [split_lines(content) for content in contents]
    anchors = find_anchors(files)
    merged: list[bytes] = []
    for anchor, *pieces in zip([*anchors, b""], *(cut(file, set(anchors)) for file in files), strict=True):
        taken = merge_piece(pieces, version, is_list)
        if taken is None:
            return None
        merged += [*taken, anchor]
    in_old, in_new, *_, in_latest, in_merged = map(Counter, [*files, merged])
    kept = [line for line in files[0] if in_old[line] == in_new[line] == 1]
    if version >= 3 and any(in_merged[line] != in_latest[line] for line in kept):
        return None
    return b"".join(merged)


def only_inserts(before: list[bytes], after: list[bytes]) -> bool:
    """Checks whether a piece is another one with one run of whole lines added."""
    added = len(after) - len(before)
    return added >= 0 and any(after[:n] + after[n + added :] == before for n in range(len(before) + 1))


def edited_by_both(contents: list[bytes], is_list: bool) -> bool:
    """Checks whether O, N, X and Y conflict in a piece: stacks.md, section 4, condition 4."""
    files = [split_lines(content) for content in contents]
    anchors = set(find_anchors(files))
    for old, new, before, after in zip(*(cut(file, anchors) for file in files), strict=True):
        both_insert = is_list and only_inserts(old, new) and only_inserts(before, after)
        shared = (Counter(new) - Counter(old)) & (Counter(after) - Counter(before))
        are_apart = both_insert and set(shared) <= EMPTY_LINES
        if new != old and after not in (before, new) and not are_apart:
            return True
    return False
