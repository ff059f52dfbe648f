"""Patterns of paths, and paths that fold: patterns.md."""

import re
import unicodedata
from collections.abc import Callable

IGNORED = (  # Default_Ignorable_Code_Point, which Python has no table of, and U+FFFD
    "[\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164"
    "\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufff8\ufffd\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e0fff]"
)


def fold(name: bytes) -> bytes:
    """Folds one component of a path or pattern."""
    text = re.sub(IGNORED, "", unicodedata.normalize("NFKD", name.decode(errors="replace")))
    for case in (str.lower, str.upper, str.lower):
        text = "".join(map(case, text))
    folded = re.sub(r"\.+(?=/|\Z)", "", text).encode()
    return name if folded == name else fold(folded)


def parts_match(parts: list[bytes], names: list[bytes], spell: Callable[[bytes], bytes], whole: bool) -> bool:
    """Checks whether the components of a pattern match a path. Unless `whole` is true, one of its folders is enough."""
    if not parts:
        return not (whole and names)
    if not names:
        return False
    if parts[0] == b"**":
        return any(parts_match(parts[1:], names[skipped:], spell, whole) for skipped in range(len(names)))
    form = re.escape(spell(parts[0])).replace(rb"\*", b".*").replace(rb"\?", b".")
    if re.fullmatch(b"(?s)" + form, spell(names[0])) is None:
        return False
    return parts_match(parts[1:], names[1:], spell, whole)


def components(pattern: bytes) -> list[bytes]:
    """Returns the components that a path must begin with, if the pattern covers it."""
    parts = pattern.strip(b"/").split(b"/")
    above = [] if b"/" in pattern.removesuffix(b"/") else [b"**"]
    below = [b"*"] * ((parts[-1] == b"**") + pattern.endswith(b"/"))
    return above + parts + below


def covers(pattern: bytes, path: bytes, folds: bool) -> bool:
    """Checks whether a pattern covers a path, also after folding if `folds` is true."""
    spellings: list[Callable[[bytes], bytes]] = [bytes.lower, fold] if folds else [bytes.lower]
    return any(parts_match(components(pattern), path.split(b"/"), spell, whole=False) for spell in spellings)


def covers_strictly(pattern: bytes, path: bytes) -> bool:
    """Checks whether a pattern of `trusted` covers a path: trust.md, section 2."""
    covers_folders = pattern.endswith((b"/", b"**"))
    return parts_match(components(pattern), path.split(b"/"), lambda name: name, whole=not covers_folders)


def any_covers(patterns: list[str], path: bytes, folds: bool) -> bool:
    return any(covers(pattern.encode(), path, folds) for pattern in patterns)


def covers_ref(patterns: list[str], ref: str) -> bool:
    """Checks whether one of these names or patterns covers a ref: charter.md, "Protected refs"."""
    return any(re.fullmatch(re.escape(pattern).replace(r"\*", ".+"), ref) for pattern in patterns)
