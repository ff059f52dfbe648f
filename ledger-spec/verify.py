#!/usr/bin/env python3
"""A second verifier of git-quorum ledgers, written from the pages beside this file alone.

    verify.py CLONE [--ledger ID] [--stock]   prints what the ledger in a clone has decided, as one
              [--remote NAME] [--at COMMIT]   JSON object, and walks each forge branch
              [--accounts] [--compare]
    verify.py --vectors FOLDER...             checks the vectors/ folder, or a folder of ledgers

This file shares no line with the program. It needs the directory second_verifier/ beside it, Python
3.11, stock git, and PyNaCl (pip install pynacl==1.6.2). With --stock, git and ssh-keygen check every
entry's signature as well.

For a ref in direct mode, the verifier reads entries only, unless you add --compare or --accounts. With
--compare, it checks whether each decision matches its objects (change.md, comparison.md). For a forge
branch, it always recomputes each merge from the objects (pull-requests.md). It fetches nothing, so
fetch the ledger with its kept/ and proposal/ refs first, and the branches afterwards.

Comments name the page and section that a rule is from. The file is made to be read: its time grows
with the square of the votes in a slot, its memory with the square of the statements.

The printed object has the fields of vectors/README.md, and these:

    ledger      the ledger id
    pinned      whether somebody named this ledger as the right one
    entries     the number of entries
    no_entries  the commits that refs lead to and that are not entries, with the reasons
    population  for each ref in direct mode, its decisions in the order of their chain
    clearances  the ids of the decided forge proposals, which have no chain
    comparisons with --compare: "matches", "mismatch" or "unread" for each decision of `population`
    doubts      with --compare: "open" or "accepted" for each of these decisions that the verifier doubts,
                given the present values of the protected refs
    accounts    with --accounts: the status of each commit of each ref (accounts.md). Null if a forge
                has ever merged a branch. It does not change the exit status. With --compare too, the
                commits of a doubted decision are "unknown", also those of an earlier ledger's mismatch
    first_moves with --accounts: the refs whose first moves are proven and open, so that they fail
    classes     with --accounts: "note" or "exception" for each overridden charter, each charter that
                merges more, each change of people or of a safeguard, each author's pass on a batch, each
                rejection of an equal change, each branch that is named like a tag, and a detached
                HEAD of a bare repository
    branches    for each forge branch: the result of each commit, the code of each receipt, the open
                gaps, whether the branch is rewritten, and whether it passes

Each decision about a ref also has the values `from` and `to`, here and there. If there is no verdict, the object
has a `code` and a `message` instead.

Exit status:

    0  verified
    1  the verifier failed
    2  wrong usage
    3  there is no ledger here
    7  agreement is broken, the clone is shallow or partial, it holds another ledger, the ledger
       asks for a newer verifier (UPGRADE_NEEDED), nobody named the right ledger, a doubt is open,
       or a forge branch does not pass. With --at, that commit must pass on a forge branch instead

Why PyNaCl: entry.md, section 3, asks for S below the group order, for R and a key that are not of
small order, and for [S]B = R + [k]A without the cofactor. libsodium refuses everything else.
OpenSSL, and so `cryptography`, accepts R and keys of small order. A build of libsodium could
multiply by the cofactor. So R must lie in the prime-order subgroup here: every key does
(charter.md, section 2), and then both equations mean the same.
"""

from __future__ import annotations

import argparse
import base64
import hashlib
import json
import math
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import lru_cache
from graphlib import CycleError, TopologicalSorter
from itertools import takewhile
from pathlib import Path
from typing import Any, NamedTuple

from nacl.bindings import crypto_core_ed25519_is_valid_point, crypto_sign_open
from nacl.exceptions import CryptoError

from second_verifier.accounts import Accounts
from second_verifier.classes import classes
from second_verifier.comparison import comparisons
from second_verifier.doubts import doubts, earlier_doubts
from second_verifier.first_moves import failing
from second_verifier.lines import edited_by_both, merge_lines
from second_verifier.objects import Missing, Objects
from second_verifier.patterns import covers, covers_ref
from second_verifier.period import Receipt
from second_verifier.starts import Book
from second_verifier.trust import APPROVAL_NAME, is_trusted_path
from second_verifier.walk import walk

INTEGER, MANY, VERSIONS = range(2**53), 2**53, range(1, 7)

class Refused(Exception):
    """Bytes are not an entry, or a statement does not count: a code of reasons.md and a detail."""

class Stop(Exception):
    """There is no verdict at all: a code and a message."""

def need(holds: bool, code: str, why: str = "", otherwise: type[Exception] = Refused) -> None:
    if not holds:
        raise otherwise(code, why)

def sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()

class Format(NamedTuple):
    """An object format of Git: entry.md, section 2."""

    name: str
    digits: int
    empty_tree: str
    signature: str  # the name of the header that holds it

SHA1 = Format("sha1", 40, "4b825dc642cb6eb9a060e54bf8d69288fbee4904", "gpgsig")
SHA256 = Format(
    "sha256", 64, "6ef19b41225c5369f1c104d45d8d85efa9b057b53b14b4b9b939dd74decc5321", "gpgsig-sha256"
)

def commit_id(raw: bytes, form: Format) -> str:
    return hashlib.new(form.name, b"commit %d\0" % len(raw) + raw).hexdigest()

def canonical(value: Any) -> bytes:
    """Encodes a value as RFC 8785. Its keys must be ASCII and its numbers integers."""
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()


# ---- Signatures: entry.md, section 3

in_prime_order_subgroup = lru_cache(crypto_core_ed25519_is_valid_point)  # also canonical, and not of small order

def verifies(key: bytes, signature: bytes, message: bytes) -> bool:
    try:
        return in_prime_order_subgroup(signature[:32]) and crypto_sign_open(signature + message, key) == message
    except CryptoError:
        return False

def ssh_strings(*parts: bytes) -> bytes:
    return b"".join(len(part).to_bytes(4, "big") + part for part in parts)

def key_text(key: bytes) -> str:
    return "ssh-ed25519 " + base64.b64encode(ssh_strings(b"ssh-ed25519", key)).decode()

def armour(key: bytes, signature: bytes) -> list[str]:
    public, signed = ssh_strings(b"ssh-ed25519", key), ssh_strings(b"ssh-ed25519", signature)
    blob = b"SSHSIG" + (1).to_bytes(4, "big") + ssh_strings(public, b"git", b"", b"sha512", signed)
    lines = re.findall(".{1,70}", base64.b64encode(blob).decode())
    return ["-----BEGIN SSH SIGNATURE-----", *lines, "-----END SSH SIGNATURE-----"]

def read_armour(lines: list[str]) -> tuple[bytes, bytes]:
    try:
        blob = base64.b64decode("".join(lines[1:-1]), validate=True)
    except ValueError:
        raise Refused("BAD_ARMOUR", "not base64") from None
    key, signature = blob[33:65], blob[-64:]
    need(len(key) == 32 and armour(key, signature) == lines, "BAD_ARMOUR")
    need(in_prime_order_subgroup(key), "BAD_ARMOUR", "no charter admits this key")
    return key, signature

def signed_data(signed: bytes) -> bytes:
    return b"SSHSIG" + ssh_strings(b"git", b"", b"sha512", hashlib.sha512(signed).digest())


# ---- Shapes: charter.md; deciding.md, section 1; entry.md, section 4. Another shape is BAD_JSON

def fits(value: Any, form: Any) -> bool:
    """Checks a value against a form.

    A form is one of these:

    - None, or a type
    - a range of integers
    - a regular expression for a text
    - a tuple of forms, of which one must fit
    - a list [form of the items, greatest number of items]
    - a dict of the forms of exactly these fields
    - a function that returns a bool
    """
    match form:
        case None: return value is None
        case type(): return isinstance(value, form)
        case range(): return type(value) is int and value in form
        case str(): return isinstance(value, str) and re.fullmatch(form, value) is not None
        case tuple(): return any(fits(value, one) for one in form)
        case [item, most]: return isinstance(value, list) and len(value) <= most and all(fits(v, item) for v in value)
        case dict():
            same_fields = isinstance(value, dict) and value.keys() == form.keys()
            return same_fields and all(fits(value[field], form[field]) for field in form)
    return form(value)

def key(value: Any) -> bool:
    """Checks a key: charter.md, section 2."""
    point = base64.b64decode(value[-68:])[-32:] if fits(value, "ssh-ed25519 [A-Za-z0-9+/]{68}") else b""
    return key_text(point) == value and in_prime_order_subgroup(point)

def ref_name(value: Any) -> bool:
    """Checks a ref name: charter.md, section 1, "Protected refs"."""
    if not fits(value, r"refs(/(?!\.)[^/\x00-\x20\x7f~^:?*\[\\]+(?<!\.lock)){2,}") or len(value.encode()) > 255:
        return False
    return not re.search(r"\.\.|@\{|\.\Z", value) and not re.match("(?ai)refs/(quorum|replace|namespaces)/", value)

def ref_pattern(value: Any) -> bool:
    """Checks a name or a pattern `P*`. If P and some character are a name, so are P and an x."""
    if fits(value, r"(?s).*/.*/.*\*"):
        value = value[:-1] + "x"
    return ref_name(value)

def path_pattern(value: Any) -> bool:
    """Checks a pattern of paths: patterns.md, "Form"."""
    if not fits(value, r"(?s)(?![!#])[^\x00-\x1f\x7f-\x9f\\\[]+(?<! )") or len(value.encode()) > 255:
        return False
    names = value.removeprefix("/").removesuffix("/").split("/")
    return all(name not in ("", ".", "..") and (name == "**" or "**" not in name) for name in names)

ID, OID, NONCE, ROUND = "[0-9a-f]{64}", "[0-9a-f]{40}|[0-9a-f]{64}", "[0-9a-f]{32}", range(2**32)
NAME = r"(?!(con|prn|aux|nul|com[0-9]|lpt[0-9])(/|\Z))[a-z0-9][a-z0-9-]{0,31}"
KIND = "agent|ci|human"
HOLDERS = ({"kind": KIND}, {"member": NAME}, {"role": NAME})
CONDITION = {
    "by": HOLDERS, "charter": bool, "count": range(1, 2**53), "name": NAME,
    "not_author": bool, "paths": [path_pattern, 64], "refs": [ref_pattern, 64],
}
CHARTER = {
    "members": [{"domain": NAME, "key": key, "kind": KIND, "name": NAME, "roles": [NAME, 16], "vote": bool}, 128],
    "protect": [ref_pattern, 64],
    "removed": [{"key": key, "last": (None, ID), "name": NAME}, 512],
    "rules": {
        "allow_concentrated_domains": bool, "carry_over": bool, "checks": [CONDITION, 64], "own_approval_counts": bool,
        "patience_seconds": range(1, 601), "quorum": INTEGER, "requirements": [CONDITION, 64],
    },
    "v": range(1, 2),
}
STEP = {"after": [NAME, MANY], "answer": bool, "name": NAME, "run": (None, r"[^\x00-\x1f\x7f-\x9f]+")}
WORKFLOW = {"lines": [path_pattern, 64], "review_after": [NAME, MANY], "steps": [STEP, MANY]}
EMPTY_WORKFLOW: dict[str, list] = {"lines": [], "review_after": [], "steps": []}
POLICY = {
    "history": "merges|linear", "lines_except": [path_pattern, 64], "lists": [path_pattern, 64], "objections": bool,
    "override": (None, HOLDERS),
}
FIRST_POLICY: dict[str, Any] = {"history": "merges", "lines_except": [], "lists": [], "objections": False, "override": None}
ACCOUNT = "[A-Za-z0-9._-]{1,64}"
FORGE = {"accounts": [{"account": ACCOUNT, "member": NAME}, 256], "branches": [{"ref": ref_name, "start": OID}, 64]}
FIRST_FORGE: dict[str, list[dict[str, str]]] = {"accounts": [], "branches": []}
RULE = (None, {"by": (None, HOLDERS), "count": range(1, 2**53), "not_author": bool})
APPROVAL = {"changes": RULE, "charter": RULE}
FIRST_APPROVAL: dict[str, Any] = {"changes": None, "charter": None}
TRUST = {"except": [path_pattern, 64], "trusted": [path_pattern, 64]}
FIRST_TRUST: dict[str, list[str]] = {"except": [], "trusted": []}
CHARTERS = (
    CHARTER,
    CHARTER | {"v": range(2, 3), "workflow": WORKFLOW},
    CHARTER | {"v": range(3, 4), "workflow": WORKFLOW, "policy": POLICY},
    CHARTER | {"v": range(4, 5), "workflow": WORKFLOW, "policy": POLICY, "forge": FORGE},
    CHARTER | {"v": range(5, 6), "workflow": WORKFLOW, "policy": POLICY, "forge": FORGE, "approval": APPROVAL},
    CHARTER | {"v": range(6, 7), "workflow": WORKFLOW, "policy": POLICY, "forge": FORGE, "approval": APPROVAL, "trust": TRUST},
)
UPGRADES = {  # by the version of the base
    1: {"v": 2, "workflow": EMPTY_WORKFLOW},
    2: {"v": 3, "policy": FIRST_POLICY},
    3: {"v": 4, "forge": FIRST_FORGE},
    4: {"v": 5, "approval": FIRST_APPROVAL},
    5: {"v": 6, "trust": FIRST_TRUST},
}

def is_zero(oid: str) -> bool:
    return set(oid) == {"0"}

def holds(member: dict, condition: dict, author: str | None) -> bool:
    """Checks whether a member can satisfy a condition for a change by an author of this fault domain: charter.md, section 4."""
    [(word, wanted)] = condition["by"].items()
    named = wanted in member["roles"] if word == "role" else member["name" if word == "member" else word] == wanted
    return named and not (condition["not_author"] and member["domain"] == author)

def holds_override(member: dict[str, Any], policy: dict[str, Any]) -> bool:
    """Checks whether a member holds `override`: charter.md, section 7."""
    return policy["override"] is not None and holds(member, {"by": policy["override"], "not_author": False}, None)

def sound(condition: dict, members: list[dict], f: int, policy: dict[str, Any]) -> bool:
    """Checks that a requirement or check can be satisfied: charter.md, section 4."""
    domains = {m["domain"] for m in members if holds(m, condition | {"not_author": False}, None)}
    left = len(domains) - (condition["not_author"] and domains != set())
    scope = condition["paths"] + condition["refs"]
    spare = max(f, 1) if condition["charter"] and condition["by"] != policy["override"] else 0
    return left >= condition["count"] + spare and not (condition["charter"] and scope)

def holds_rule(member: dict[str, Any], rule: dict[str, Any] | None) -> bool:
    """Checks whether a member is a holder of an approval rule. None is the quorum: approvals.md, section 1."""
    return bool(member["vote"]) if rule is None or rule["by"] is None else holds(member, rule, None)

def sound_approval(approval: dict[str, Any], members: list[dict[str, Any]], forge: dict[str, Any]) -> bool:
    """Checks the field `approval`: approvals.md, section 1."""
    rules = [rule for rule in approval.values() if rule is not None]
    for rule in rules:
        if len({m["domain"] for m in members if holds_rule(m, rule)}) < rule["count"] + rule["not_author"]:
            return False
    leaves_out_author = approval["charter"] is not None and approval["charter"]["not_author"]
    return not leaves_out_author and not (rules and forge["branches"])

def is_merge_check(check: dict, members: list[dict], f: int, has_rule: bool) -> bool:
    """Checks whether a check can look at merged lines: charter.md, section 6; approvals.md, section 2."""
    everywhere = check["refs"] == [] and (check["paths"] == [] or "**" in check["paths"])
    a_holder_votes = any(m["vote"] and holds(m, check, None) for m in members)
    return (check["not_author"] or has_rule) and everywhere and (check["count"] > f or not a_holder_votes)

def sound_workflow(workflow: dict, rules: dict, members: list[dict], f: int, has_rule: bool) -> bool:
    """Checks a workflow: charter.md, section 6."""
    steps, checks = workflow["steps"], {c["name"] for c in rules["checks"]}
    names = checks | {c["name"] for c in rules["requirements"]}
    of_refs = {c["name"] for c in rules["requirements"] if not c["charter"]}
    lists = [workflow["review_after"], [step["name"] for step in steps], *(step["after"] for step in steps)]
    try:
        TopologicalSorter({step["name"]: step["after"] for step in steps}).prepare()
    except CycleError:
        return False
    may_merge = rules["carry_over"] and any(is_merge_check(c, members, f, has_rule) for c in rules["checks"])
    return (
        all(each == sorted(set(each)) for each in [workflow["lines"], *lists])
        and all(set(each) <= names for each in lists)
        and all(step["after"] or step["answer"] or step["run"] for step in steps)
        and all(step["name"] in of_refs for step in steps if step["answer"])
        and all(step["name"] in checks and len(step["run"].encode()) <= 1000 for step in steps if step["run"])
        and (workflow["lines"] == [] or may_merge)
    )

def sound_forge(forge: dict[str, Any], members: list[str], protect: list[str]) -> bool:
    """Checks the field `forge`: pull-requests.md, section 2."""
    accounts = [item["account"] for item in forge["accounts"]]
    refs = [item["ref"] for item in forge["branches"]]
    return (
        accounts == sorted(set(accounts))
        and all(item["member"] in members for item in forge["accounts"])
        and refs == sorted(set(refs))
        and all(ref.startswith("refs/heads/") for ref in refs)
        and all(covers_ref(protect, ref) for ref in refs)
        and not any(is_zero(item["start"]) for item in forge["branches"])
    )

def may_have_trust(rules: dict[str, Any], members: list[dict[str, Any]], f: int, has_rule: bool) -> bool:
    """Checks what a charter needs if it trusts a path: trust.md, section 1."""
    names = [condition["name"] for condition in rules["requirements"] + rules["checks"]]
    has_merge_check = any(is_merge_check(check, members, f, has_rule) for check in rules["checks"])
    return has_rule and has_merge_check and len(names) <= 63 and APPROVAL_NAME not in names

def charter(value: Any) -> bool:
    """Checks a charter: charter.md, sections 1 to 4."""
    if not fits(value, CHARTERS):
        return False
    members, removed, rules = value["members"], value["removed"], value["rules"]
    policy = value.get("policy", FIRST_POLICY)
    approval = value.get("approval", FIRST_APPROVAL)
    trust = value.get("trust", FIRST_TRUST)
    names, keys = ([m[word] for m in members + removed] for word in ("name", "key"))
    lists = [names[: len(members)], names[len(members) :], value["protect"], *(m["roles"] for m in members)]
    votes = Counter(m["domain"] for m in members if m["vote"])
    n = votes.total()
    f = (n - 1) // 3
    conditions = rules["requirements"] + rules["checks"]
    lists += [[c["name"] for c in rules[word]] for word in ("requirements", "checks")]
    lists += [c[word] for c in conditions for word in ("paths", "refs")]
    lists += [policy["lines_except"], policy["lists"], trust["except"], trust["trusted"]]
    return (
        len(names) == len(set(names)) == len(set(keys))
        and all(each == sorted(set(each)) for each in lists)  # Python compares texts as their UTF-8 bytes compare
        and value["protect"] != []
        and len({c["name"] for c in conditions}) == len(conditions) <= 64
        and all(sound(c, members, f, policy) for c in conditions) and not any(c["charter"] for c in rules["checks"])
        and max(1, (n + f) // 2 + 1) <= rules["quorum"] <= n
        and (rules["allow_concentrated_domains"] or max(votes.values()) <= max(f, 1))
        and sound_workflow(value.get("workflow", EMPTY_WORKFLOW), rules, members, f, approval["changes"] is not None)
        and sound_approval(approval, members, value.get("forge", FIRST_FORGE))
        and (trust["trusted"] == [] or may_have_trust(rules, members, f, approval["changes"] is not None))
        and (policy["override"] is None or any(holds_override(m, policy) for m in members))
        and sound_forge(value.get("forge", FIRST_FORGE), names[: len(members)], value["protect"])
    )

def newer_charter(value: dict, than: int) -> bool:
    """Recognises a charter of a higher version than its entry: versions.md."""
    return fits(value.get("v"), range(than + 1, 2**53))

def may_follow(new: dict, old: dict) -> bool:
    """Checks whether a charter may follow another: charter.md, section 5; versions.md."""
    if new["v"] != old["v"]:  # compares bytes, because Python takes 1 for True
        return old["v"] in UPGRADES and canonical(new) == canonical(old | UPGRADES[old["v"]])
    members = {m["name"]: m["key"] for m in new["members"]}
    removed = {m["name"]: m for m in new["removed"]}
    gone = [m for m in old["members"] if members.get(m["name"]) != m["key"]]
    listed = all(m["name"] in removed and removed[m["name"]]["key"] == m["key"] for m in gone)
    unchanged = all(removed.get(m["name"]) == m for m in old["removed"])
    return listed and unchanged and len(removed) == len(gone) + len(old["removed"])

MOVE = {"from": (None, OID), "to": (None, OID), "change": ID, "state": ID, "rewrite": bool, "touches": [NAME, MANY]}
MOVE |= {"renews": (None, ID), "because": [ID, MANY]}
MOVE |= {"kind": "propose", "base": ID, "ref": ref_name, "title": str, "text": str}
HEAD = {"authors": [ID, MANY], "commit": OID, "tree": OID}
STATEMENT = (
    MOVE,
    MOVE | {"carries": [ID, MANY]},
    {"kind": "propose-charter", "base": ID, "charter": dict, "title": str, "text": str},
    {"kind": "ask", "slug": NAME, "title": str, "text": str, "options": [str, MANY], "reading": (None, str)},
    {"kind": "propose-answer", "base": ID, "question": ID, "title": str, "text": str},
    {"kind": "review", "proposal": ID, "verdict": "approve|reject|abstain", "text": str, "evidence": [str, MANY]},
    {"kind": "check", "proposal": ID, "name": NAME, "passed": bool, "text": str, "evidence": [str, MANY], "log": (None, ID)},
    {"kind": "withdraw", "proposal": ID},
    {"kind": "comment", "proposal": ID, "text": str},
    {"kind": "override", "proposal": ID},
    {"kind": "overrule", "member": NAME, "proposal": ID},
    {"kind": "prevote", "proposal": ID, "round": ROUND},
    {"kind": "precommit", "proposal": ID, "round": ROUND, "signature": "[0-9a-f]{128}"},
    {"kind": "request", "proposal": (None, ID), "account": ACCOUNT, "login": str, "number": INTEGER, "url": str},
    {"kind": "tip", "proposal": (None, ID), "ref": ref_name, "commit": OID, "head": (None, HEAD)},
    {"kind": "revoke", "proposal": ID, "commit": OID, "text": str, "veto": bool},
    {"kind": "receipt", "proposal": ID, "before": OID, "after": OID},
    {"kind": "acknowledge", "ref": ref_name, "from": (None, OID), "to": (None, OID), "paths": [path_pattern, MANY], "text": str},
)
FORGE_KINDS = ("request", "tip", "revoke", "receipt", "acknowledge")
AMENDMENTS = ("override", "overrule")
PLACE = {"charter": ID, "ledger": ID, "parents": [ID, MANY], "seq": INTEGER}
GENESIS = {"type": "genesis", "charter": charter, "member": NAME, "nonce": NONCE, "v": VERSIONS}
SUCCESSION = {"decided": [{"decision": ID, "ref": ref_name, "value": (None, OID)}, MANY], "ledger": ID, "text": str}
PAYLOAD = (
    GENESIS,
    GENESIS | {"succeeds": SUCCESSION},
    {"type": "entry", "statements": [STATEMENT, MANY], "member": NAME, "v": VERSIONS} | PLACE,
)


# ---- From bytes to an entry: entry.md, sections 2 to 4. Steps and their order: reasons.md

@dataclass(eq=False)
class Entry:
    oid: str
    format: Format
    payload: dict
    parents: list[str]  # Git's ids, from the header
    time: int
    key: bytes
    signature: bytes
    signed: bytes

    def __post_init__(self) -> None:
        self.id, self.member, self.seq = sha256(self.signed), self.payload["member"], self.payload.get("seq", 0)
        self.is_genesis = self.payload["type"] == "genesis"
        self.charter: str = self.id if self.is_genesis else self.payload["charter"]
        # Ledger.add fills these: the statements, and the set of known statements. The set has a
        # bit for each statement up to the entry's last one, and for the genesis.
        self.statements: list[Statement] = []
        self.known = int(self.is_genesis)

def number(token: str) -> int | float:
    need(math.isfinite(float(token)), "BAD_JSON", "beyond binary64, or NaN or Infinity, which Python would take")
    return int(token) if token != "-0" and re.fullmatch("-?[0-9]+", token) else float(token)

def is_plain(value: Any, depth: int = 1) -> bool:
    """Checks that all keys are ASCII, and all numbers integers from 0 to 2^53 - 1.

    Raises BAD_JSON at too great a depth. That check comes first, so it must reach every value.
    """
    if isinstance(value, (dict, list)):
        need(depth <= 127, "BAD_JSON", "more than 127 levels")
        inner = [is_plain(item, depth + 1) for item in (value.values() if isinstance(value, dict) else value)]
        return all(inner) and all(word.isascii() for word in value if isinstance(value, dict))
    return type(value) not in (int, float) or fits(value, INTEGER)

def parse_payload(line: str) -> dict:
    """Parses the payload: step 5."""
    try:
        payload = json.loads(line, parse_int=number, parse_float=number, parse_constant=number)
        plain = is_plain(payload)
        written = canonical(payload)  # fails for half a surrogate pair
    except (ValueError, RecursionError):
        raise Refused("BAD_JSON", "no JSON") from None
    need(isinstance(payload, dict) and fits(payload.get("v"), range(2**64)), "BAD_JSON", "no version")
    need(payload["v"] in VERSIONS, "UNKNOWN_VERSION", str(payload["v"]))
    need(plain and written == line.encode(), "NOT_CANONICAL")
    return payload

def check_text(value: str, least: int, most: int, allowed: str = "") -> None:
    controls = set(re.findall(r"[\x00-\x1f\x7f-\x9f]", value))
    need(least <= len(value.encode()) <= most and controls <= set(allowed), "BAD_TEXT", ascii(value[:40]))

def check_version(payload: dict) -> None:
    """Checks that a payload has only what its version has: entry.md, section 4."""
    version = payload["v"]
    need(payload["type"] != "genesis" or payload["charter"]["v"] == version, "BAD_JSON", "two versions")
    for said in payload.get("statements", []):
        need(said["kind"] != "comment" or version >= 2, "BAD_JSON", "comment")
        need(said["kind"] not in AMENDMENTS or version >= 3, "BAD_JSON", said["kind"])
        need(said["kind"] not in FORGE_KINDS or version >= 4, "BAD_JSON", said["kind"])
        if said["kind"] == "propose-charter":
            need(newer_charter(said["charter"], version) or charter(said["charter"]), "BAD_JSON", "charter")

def object_ids(said: dict[str, Any]) -> list[str]:
    """Returns the ids of Git objects that a statement names."""
    head = said.get("head") or {}
    named = [said.get(word) for word in ("from", "to", "commit", "before", "after")]
    return [oid for oid in [*named, head.get("commit"), head.get("tree")] if oid]

def names_request(said: dict[str, Any]) -> bool:
    return said["kind"] == "request" and said["proposal"] is None

def check_forge_statement(said: dict[str, Any]) -> None:
    """Checks the first three rows of the table of codes in pull-requests.md, section 3."""
    authors = (said.get("head") or {}).get("authors", [])
    paths = said.get("paths", [])
    need(said.get("number") != 0, "LIMIT_EXCEEDED", "number")
    need(len(authors) <= 256, "LIMIT_EXCEEDED", "authors")
    need(len(paths) <= 64, "LIMIT_EXCEEDED", "paths")
    if said["kind"] == "request":
        check_text(said["login"], 1, 200)
        check_text(said["url"], 1, 1024)
    check_text(said.get("text", ""), 0, 16384, "\n\t")
    need(not any(map(is_zero, object_ids(said))), "BAD_STATEMENT", "an id of zeros")
    need(authors == sorted(authors), "BAD_STATEMENT", "authors")
    need(paths == sorted(set(paths)), "BAD_STATEMENT", "paths")
    if said["kind"] == "receipt":
        need(said["before"] != said["after"], "BAD_STATEMENT", "an empty range")
    if said["kind"] == "tip":
        need((said["proposal"] is None) == (said["head"] is None), "BAD_STATEMENT", "proposal and head")
    if said["kind"] == "acknowledge":
        need(said["from"] is not None or said["to"] is not None, "BAD_STATEMENT", "neither from nor to")
        need(said["to"] is not None or paths != [], "BAD_STATEMENT", "a standing rule without paths")
        need(said["from"] is not None or paths == [], "BAD_STATEMENT", "a starting point with paths")

def check_payload(payload: dict, form: Format, parents: list[str], time: int) -> None:
    """Checks shape and content: steps 6 and 7, with the limits of entry.md, section 6."""
    need(fits(payload, PAYLOAD), "BAD_JSON", "shape")
    check_version(payload)
    need(all(said.get("carries") != [] for said in payload.get("statements", [])), "BAD_JSON", "a batch of nothing")
    need(time <= 253370764799, "LIMIT_EXCEEDED", "time")
    if payload["type"] == "genesis":
        founder = any(m["name"] == payload["member"] for m in payload["charter"]["members"])
        need(founder and not parents and not payload["charter"]["removed"], "BAD_GENESIS")
        before = payload.get("succeeds", {"decided": [], "text": ""})
        names = [last["ref"] for last in before["decided"]]
        need(names == sorted(set(names)), "BAD_GENESIS", "decided")
        check_text(before["text"], 0, 16384, "\n\t")
        values = [last["value"] for last in before["decided"] if last["value"]]
        need(all(len(value) == form.digits for value in values), "WRONG_OBJECT_FORMAT", "decided")
        return
    statements = payload["statements"]
    need(1 <= len(parents) == len(payload["parents"]), "LIMIT_EXCEEDED", "parents")
    need(len(statements) <= 64 and payload["seq"] >= 1, "LIMIT_EXCEEDED", "statements or seq")
    for said in statements:
        if said["kind"] in FORGE_KINDS:
            check_forge_statement(said)
            continue
        need(len(said.get("evidence", [])) <= 16, "LIMIT_EXCEEDED", "evidence")
        for item in said.get("evidence", []):
            check_text(item, 1, 1024)
        check_text(said.get("title", "none"), 1, 200)
        need(len(said.get("options", [])) <= 16, "LIMIT_EXCEEDED", "options")
        for line in [*said.get("options", []), said.get("reading") or "none"]:
            check_text(line, 1, 200)
        need(said.get("reading") != "", "BAD_TEXT", "reading")
        check_text(said.get("text", ""), int(said["kind"] == "comment"), 16384, "\n\t")
        if said["kind"] == "propose":
            need(len(said["because"]) <= 16, "LIMIT_EXCEEDED", "because")
            need(said["because"] == sorted(set(said["because"])), "BAD_STATEMENT", "because")
            parts = said.get("carries", [])
            need(len(parts) <= 64, "LIMIT_EXCEEDED", "carries")
            silent = (said["renews"], said["because"], said["text"], said["title"]) == (None, [], "", f"{len(parts)} changes")
            batch = len(parts) > 1 and parts == sorted(set(parts)) and silent
            need(not parts or batch, "BAD_STATEMENT", "carries")
            need(len(said["touches"]) <= 64, "LIMIT_EXCEEDED", "touches")
            need(said["touches"] == sorted(set(said["touches"])), "BAD_STATEMENT", "touches")
            ends = (said["from"], said["to"])
            zero = any(end and set(end) == {"0"} for end in ends)
            need(ends[0] != ends[1] and not zero, "BAD_STATEMENT", "from and to")
            need(None not in ends or not said["rewrite"], "BAD_STATEMENT", "a creation or deletion is no rewrite")
    values = [oid for said in statements for oid in object_ids(said)]
    need(all(len(value) == form.digits for value in values), "WRONG_OBJECT_FORMAT", "an object id")
    need(not any("title" in said for said in statements[1:]), "BAD_STATEMENT", "a proposal or question is not first")
    for place, said in enumerate(statements):
        follows_proposal = place == 1 and statements[0]["kind"] == "propose"
        need(follows_proposal or not names_request(said), "BAD_STATEMENT", "a request without its proposal")
    bases = [said["base"] for said in statements if said["kind"] == "propose-charter"]
    need(set(bases) <= {payload["charter"]}, "BAD_STATEMENT", "a charter's base is not the entry's charter")

def subject_line(payload: dict) -> str:
    if payload["type"] == "genesis":
        return f"quorum genesis by {payload['member']}"
    words = []
    for said in payload["statements"]:
        target = f" {said['proposal'][:12]}" if said.get("proposal") else ""
        vote = f" round {said['round']}" if "round" in said else ""
        verb = said.get("verdict", said["kind"].replace("-", " "))
        if said["kind"] == "check":
            verb = f"{'pass' if said['passed'] else 'fail'} {said['name']}"
        if said["kind"] == "overrule":
            verb = f"overrule {said['member']}"
        if said["kind"] == "request":
            target = f" {said['number']}"
        if said.get("veto"):
            verb = "veto"
        words.append(verb + target + vote)
    return f"quorum {payload['member']} {payload['seq']}: {', '.join(words) or 'join'}"

def build(payload: dict, form: Format, parents: list[str], time: int, signature: list[str]) -> bytes:
    """Builds an entry (entry.md, section 2). Without an armour, builds its signed bytes."""
    who = f"{payload['member']} <{payload['member']}@git-quorum.invalid> {time} +0000"
    header = [f"tree {form.empty_tree}", *(f"parent {oid}" for oid in parents), f"author {who}", f"committer {who}"]
    header += [f"{form.signature} " + "\n ".join(signature)] if signature else []
    return "\n".join([*header, "", subject_line(payload), "", ""]).encode() + canonical(payload) + b"\n"

def read_header(header: str) -> tuple[Format, list[str], int, list[str]]:
    """Reads the header: steps 2 and 3. Returns the format, parents, time, and the lines of the armour."""
    form = SHA256 if re.match(r"tree [0-9a-f]{64}(\n|\Z)", header) else SHA1
    parents: list[str] = []
    signature: list[str] = []
    author = ""
    for line in header.split("\n"):
        if line.startswith((" ", f"{form.signature} ")):
            need(line.startswith(" ") == bool(signature), "BAD_TEMPLATE", "gpgsig")
            signature.append(line.partition(" ")[2])
        elif line.startswith("parent "):
            parents.append(line.removeprefix("parent "))
            need(fits(parents[-1], OID), "BAD_TEMPLATE", "parent")
            need(len(parents) <= 256, "LIMIT_EXCEEDED", "parents")
        elif line.startswith("author "):
            author = line
    time = re.search(r" \+?0*([0-9]{1,20}) \+0000\Z", author)
    seconds = int(time[1]) if time else 2**64
    need(seconds < 2**64, "BAD_TEMPLATE", "author")
    need(all(len(parent) == form.digits for parent in parents), "WRONG_OBJECT_FORMAT", "parent")
    need(signature != [], "NO_SIGNATURE")
    return form, parents, seconds, signature

def parse(raw: bytes, kind: str = "commit") -> Entry:
    """Parses an entry: steps 1 to 8."""
    need(kind == "commit", "NOT_A_COMMIT", kind)
    need(len(raw) <= 262144, "TOO_LARGE")
    try:
        header, end, message = raw.decode().partition("\n\n")
    except UnicodeDecodeError:
        raise Refused("BAD_TEMPLATE", "not UTF-8") from None
    need(end != "", "BAD_TEMPLATE", "no message")
    form, parents, time, lines = read_header(header)
    public, signature = read_armour(lines)
    subject, end, line = message.partition("\n\n")
    need(end != "" and line.endswith("\n"), "BAD_TEMPLATE", "no payload")
    payload = parse_payload(line[:-1])
    check_payload(payload, form, parents, time)
    need(subject == subject_line(payload), "BAD_SUBJECT_LINE")
    need(build(payload, form, parents, time, lines) == raw, "BAD_TEMPLATE", "other bytes")
    signed = build(payload, form, parents, time, [])
    return Entry(commit_id(raw, form), form, payload, parents, time, public, signature, signed)


# ---- The places of entries, and which statements count: entry.md, section 5, and deciding.md

class Charter:
    def __init__(self, charter_id: str, bit: int, base: Charter | None, body: dict) -> None:
        self.id, self.bit, self.body, self.q = charter_id, bit, body, body["rules"]["quorum"]
        self.version, workflow = body["v"], body.get("workflow", EMPTY_WORKFLOW)
        self.lines, self.asking = workflow["lines"], {step["name"] for step in workflow["steps"] if step["answer"]}
        self.policy: dict[str, Any] = body.get("policy", FIRST_POLICY)
        self.approval: dict[str, Any] = body.get("approval", FIRST_APPROVAL)
        self.trust: dict[str, list[str]] = body.get("trust", FIRST_TRUST)
        self.has_trust: bool = self.trust["trusted"] != []
        self.overriders = {m["name"] for m in body["members"] if holds_override(m, self.policy)}
        self.lineage: list[Charter] = [self, *(base.lineage if base else [])]
        self.keys = {m["name"]: m["key"] for m in body["members"]}
        self.members = {m["name"]: m for m in body["members"]}
        self.voters = {m["name"] for m in body["members"] if m["vote"]}
        self.least_quorum = (len(self.voters) + (len(self.voters) - 1) // 3) // 2 + 1
        forge = body.get("forge", FIRST_FORGE)
        self.accounts: dict[str, str] = {item["account"]: item["member"] for item in forge["accounts"]}
        self.starts: dict[str, str] = {item["ref"]: item["start"] for item in forge["branches"]}  # the forge branches

    def root(self, ref: str) -> str | None:
        """Returns the root of a ref, or None: deciding.md, section 2; pull-requests.md, section 2."""
        same_mode = takewhile(lambda earlier: earlier.starts.get(ref) == self.starts.get(ref), self.lineage)
        protecting = list(takewhile(lambda earlier: covers_ref(earlier.body["protect"], ref), same_mode))
        return protecting[-1].id if protecting else None

def scopes(charter: Charter) -> list:
    """Returns what each requirement and check is about: deciding.md, section 2, "Acceptance"."""
    rules = charter.body["rules"]
    about = [[[c[word] for word in ("name", "charter", "paths", "refs")] for c in rules[k]] for k in ("requirements", "checks")]
    folds = charter.version >= 2 and any(c["paths"] for c in rules["requirements"] + rules["checks"])
    merging = [charter.policy["lines_except"], charter.policy["lists"]]
    return [about, charter.lines, merging, charter.asking, folds, charter.trust]

class Slot(NamedTuple):
    """A subject (a ref, or "charter") with a base: deciding.md, section 2."""

    subject: str
    base: str

    @property
    def id(self) -> str:
        return sha256(f"git-quorum slot v1\n{self.subject}\n{self.base}\n".encode())

class Statement:
    """A statement in its place (deciding.md, section 1; entry.md, section 5)."""

    def __init__(self, entry: Entry, charter: Charter, said: dict, bit: int) -> None:
        self.entry, self.charter, self.said, self.member = entry, charter, said, entry.member
        self.kind, self.proposal, self.round = said["kind"], said.get("proposal"), said.get("round")
        self.bit, self.known = bit, entry.known  # its own bit, and the bits of the statements that it knows
        self.code: str | None = None  # why it does not count
        if "question" in said:
            self.slot, self.root = Slot(f"question/{said['question']}", said["base"]), said["question"]
        elif "base" in said:
            self.slot = Slot(said.get("ref", "charter"), said["base"])
            self.root = charter.root(self.slot.subject)
        self.ground: Slot | None = None  # of a stacked proposal: stacks.md, section 1
        # pull-requests.md, sections 3 and 4
        self.for_forge = self.kind == "propose" and said["ref"] in charter.starts
        self.request: dict[str, Any] | None = None  # the request that the entry of a forge proposal names
        if self.for_forge:
            self.slot = Slot(said["ref"], entry.id)
            self.request = next(filter(names_request, entry.payload["statements"]), None)
        if names_request(said):
            self.proposal = entry.id

    def knows(self, other: Statement) -> bool:
        return self.known & other.bit != 0

def is_own_move(said: dict[str, Any]) -> bool:
    """Checks that a proposal moves a branch forward, and is no renewal or batch: stacks.md, section 1."""
    if said["kind"] != "propose" or not said["ref"].startswith("refs/heads/"):
        return False
    return bool(said["from"] and said["to"]) and not (said["rewrite"] or said["renews"] or "carries" in said)

class Ledger:
    """A ledger. Parents must be added first; any such order gives the same result."""

    def __init__(self, genesis: Entry) -> None:
        need(genesis.is_genesis, "BAD_GENESIS")
        self.id, self.format = genesis.id, genesis.format
        self.entries, self.commits = {genesis.id: genesis}, {genesis.oid: genesis.id}
        self.next_bit = 2  # the genesis has 1, and every entry knows it
        self.proposals: dict[str, Statement] = {}
        self.questions: dict[str, Statement] = {}
        # The first charter, and all proposed charters that follow one another down to it.
        self.charters = {genesis.id: Charter(genesis.id, genesis.known, None, genesis.payload["charter"])}
        # Votes for proposals that are valid and known to them, whether or not they count.
        self.votes: dict[Slot, list[Statement]] = defaultdict(list)
        self.approvals: dict[str, list[Statement]] = defaultdict(list)  # those that count, by proposal
        self.passes: dict[str, list[Statement]] = defaultdict(list)  # reports that count, by proposal
        self.overrides: dict[str, list[Statement]] = defaultdict(list)  # those that count, by proposal
        self.check_place(genesis)

    # -- entry.md, section 5, in the order of reasons.md, step 9

    def add(self, entry: Entry) -> None:
        self.check_place(entry)
        self.commits[entry.oid] = entry.id
        if entry.id not in self.entries:  # two commits with the same signed bytes are one entry
            self.entries[entry.id] = entry
            self.judge_all(entry)

    def inherited(self, last: str) -> Ledger:
        """Returns an entry and its ancestors as a ledger of their own: pull-requests.md, section 9."""
        wanted = {last}
        for entry in reversed(self.entries.values()):
            if entry.id in wanted:
                wanted.update(entry.payload.get("parents", []))
        genesis, *others = (replace(entry) for entry in self.entries.values() if entry.id in wanted)
        ledger = Ledger(genesis)
        ledger.commits |= {oid: entry for oid, entry in self.commits.items() if entry in wanted}
        for entry in others:
            ledger.add(entry)
        return ledger

    def check_place(self, entry: Entry) -> None:
        need(entry.format is self.format, "WRONG_OBJECT_FORMAT")
        if entry.is_genesis:
            need(entry.id == self.id, "WRONG_LEDGER")
        else:
            self.check_parents(entry)
        keys = self.charters[entry.charter].keys
        need(entry.member in keys, "NOT_A_MEMBER")
        need(keys[entry.member] == key_text(entry.key), "BAD_GENESIS" if entry.is_genesis else "BAD_SIGNATURE")
        need(verifies(entry.key, entry.signature, signed_data(entry.signed)), "BAD_SIGNATURE")

    def check_parents(self, entry: Entry) -> None:
        need(entry.payload["ledger"] == self.id, "WRONG_LEDGER")
        parents: list[Entry] = []
        for oid, named in zip(entry.parents, entry.payload["parents"], strict=True):
            need(oid in self.commits, "BAD_PARENT")
            need(self.entries[self.commits[oid]].payload["v"] <= entry.payload["v"], "BAD_PARENT")
            need(self.commits[oid] == named, "PARENT_MISMATCH")
            need(self.entries[named] not in parents, "BAD_PARENT")
            parents.append(self.entries[named])
            entry.known |= parents[-1].known
        own = [parent for parent in parents if parent.member == entry.member and not parent.is_genesis]
        need(parents[0] in own if own else parents[0].is_genesis, "BAD_LANE")
        need(entry.seq == 1 + max((parent.seq for parent in own), default=0), "BAD_SEQUENCE")
        known = entry.charter in self.charters and entry.known & self.charters[entry.charter].bit != 0
        need(known and self.charters[entry.charter].version == entry.payload["v"], "UNKNOWN_CHARTER")
        lineage = [earlier.id for earlier in self.charters[entry.charter].lineage]
        need(all(parent.charter in lineage for parent in own), "CHARTER_WENT_BACK")

    # -- deciding.md, section 2. If `at` is None, the whole ledger is known

    def is_valid(self, proposal: str, at: Statement) -> bool:
        """Checks that a proposal is valid and known to a statement."""
        found = self.proposals.get(proposal)
        return found is not None and at.knows(found) and found.code is None

    def alike(self, slot: Slot, at: Statement) -> list[Statement]:
        """Returns the same member's votes in a slot under the same charter."""
        return [vote for vote in self.votes[slot] if vote.charter is at.charter and vote.member == at.member]

    def quorums(self, slot: Slot, phase: str, at: Statement | None) -> list[tuple[int, str, int, str]]:
        """Returns each (depth of a charter, its id, round, proposal) that has a quorum, sorted."""
        voters: dict[tuple[int, str, int, str], set[str]] = defaultdict(set)
        for vote in self.votes[slot]:
            if vote.kind == phase and vote.code is None and (at is None or at.knows(vote)):
                by = vote.charter
                voters[len(by.lineage), by.id, vote.round, vote.proposal].add(vote.member)
        return sorted(choice for choice, who in voters.items() if len(who) >= self.charters[choice[1]].q)

    def rounds(self, slot: Slot, at: Statement) -> list[int]:
        """Returns the rounds of the known prevote quorums for a vote's proposal."""
        return [r for _, by, r, p in self.quorums(slot, "prevote", at) if by == at.charter.id and p == at.proposal]

    def is_decided(self, proposal: str, at: Statement | None) -> bool:
        """Checks rule 3, under whatever charter."""
        return any(proposal == p for *_, p in self.quorums(self.proposals[proposal].slot, "precommit", at))

    # -- deciding.md, section 3; the order is that of reasons.md

    def judge_all(self, entry: Entry) -> None:
        charter = self.charters[entry.charter]
        for said in entry.payload["statements"]:
            at = Statement(entry, charter, said, self.next_bit)
            if "base" in said:
                self.proposals[entry.id] = at
            if at.kind == "ask":
                self.questions[entry.id] = at
            if "charter" in said and may_follow(said["charter"], charter.body):
                self.charters[entry.id] = Charter(entry.id, at.bit, charter, said["charter"])
            try:
                self.judge(at)
            except Refused as why:
                at.code = why.args[0]
            if at.round is not None and self.is_valid(at.proposal, at):
                self.votes[self.proposals[at.proposal].slot].append(at)
            if at.said.get("verdict") == "approve" and at.code is None:
                self.approvals[at.proposal].append(at)
            if at.said.get("passed") and at.code is None:
                self.passes[at.proposal].append(at)
            if at.kind == "override" and at.code is None:
                self.overrides[said["proposal"]].append(at)
            entry.statements.append(at)
            entry.known |= at.bit
            self.next_bit <<= 1

    def judge(self, at: Statement) -> None:
        charter, member = at.charter, at.member
        need(charter.id == self.id or self.is_decided(charter.id, at), "CHARTER_NOT_DECIDED")
        if at.kind == "propose-charter":
            need(newer_charter(at.said["charter"], charter.version) or at.entry.id in self.charters, "NOT_A_SUCCESSOR")
        elif at.kind in ("propose", "propose-answer"):
            if at.kind == "propose-answer":
                asked = self.questions.get(at.root)
                need(asked is not None and at.knows(asked) and asked.code is None, "UNKNOWN_QUESTION")
            need(at.root is not None, "NOT_PROTECTED")
            if at.for_forge:  # pull-requests.md, section 4
                need(at.said["base"] == at.root, "WRONG_BASE")
                need(None not in (at.said["from"], at.said["to"]), "WRONG_BASE")
                need(not at.said["rewrite"], "WRONG_BASE")
            elif at.slot.base != at.root:
                base = self.proposals.get(at.slot.base)
                same_chain = base and (base.slot.subject, base.root) == (at.slot.subject, at.root)
                need(same_chain and self.is_valid(at.slot.base, at), "WRONG_BASE")
                if not self.is_decided(at.slot.base, at):  # stacks.md, sections 1 and 2
                    at.ground = self.ground_of(at)
                    at.slot = Slot(at.slot.subject, at.entry.id)
            need(all(self.is_answer(answer, at) for answer in at.said.get("because", [])), "ANSWER_NOT_DECIDED")
            must_cite = "carries" not in at.said and charter.asking & set(at.said.get("touches", []))
            need(not must_cite or at.said["because"] != [], "NO_ANSWER_CITED")  # deciding.md, "Cited answers"
            need(at.said.get("renews") is None or not at.for_forge and self.is_renewal(at), "NOT_A_RENEWAL")
            need("carries" not in at.said or not at.for_forge and self.is_batch(at), "NOT_A_BATCH")
        elif at.kind in FORGE_KINDS:
            self.judge_forge_statement(at)
        elif at.kind != "ask":
            need(self.is_valid(at.proposal, at), "UNKNOWN_PROPOSAL")
            if at.round is not None:
                self.judge_vote(at, self.proposals[at.proposal])
            if at.kind == "withdraw":  # before version 3 the proposer is always the author
                named: str = at.said["proposal"]
                need(any(member == self.proposals[p].member for p in (named, self.first(named))), "NOT_THE_PROPOSER")
            if at.kind in AMENDMENTS:
                approved = [before.proposal for before in at.entry.statements if before.said.get("verdict") == "approve"]
                need(at.proposal in approved, "NO_APPROVAL")
                need(at.kind != "override" or member in charter.overriders, "NOT_AN_OVERRIDER")
            author, who = self.author(at.proposal), charter.members[member]
            if at.said.get("verdict") == "approve":
                required = [c for c in self.touched(charter, at.proposal) if c in charter.body["rules"]["requirements"]]
                counts = self.elects(charter, member, at.proposal) or any(holds(who, c, author) for c in required)
                is_holder = holds_rule(who, self.rule(charter, at.proposal))
                need(counts or member in charter.overriders, "OWN_APPROVAL" if is_holder else "NOT_A_VOTER")
            if at.kind == "check":
                checks = [c for c in charter.body["rules"]["checks"] if c["name"] == at.said["name"]]
                need(any(holds(who, c, author) for c in checks), "NOT_A_REPORTER")

    def judge_forge_statement(self, at: Statement) -> None:
        """Checks pull-requests.md, section 5."""
        charter = at.charter
        if at.proposal is not None:
            need(self.is_valid(at.proposal, at), "UNKNOWN_PROPOSAL")
            need(self.proposals[at.proposal].for_forge, "NOT_PROTECTED")
        if at.kind == "tip" and at.proposal is None:
            need(at.said["ref"] in charter.starts, "NOT_PROTECTED")
            need(at.member in charter.voters, "NOT_A_VOTER", "a tip without a proposal")
        elif at.kind == "tip":
            proposed = self.proposals[at.proposal]
            need(at.said["ref"] == proposed.said["ref"], "NOT_PROTECTED")
            need(charter.root(proposed.said["ref"]) == proposed.root, "NOT_PROTECTED")
            need(at.member in charter.voters, "NOT_A_VOTER", "a tip with a proposal")
            need(self.accepted(at, at.proposal), "NOT_APPROVED")
        elif at.kind == "revoke" and not at.said["veto"]:
            need(at.member in charter.voters, "NOT_A_VOTER", "a revocation")
        elif at.kind in ("revoke", "acknowledge"):
            need(at.member in charter.overriders, "NOT_AN_OVERRIDER")

    def is_answer(self, answer: str, at: Statement) -> bool:
        """Checks that a cited answer is decided: section 2, "Valid proposals"."""
        found = self.proposals.get(answer)
        return found is not None and found.kind == "propose-answer" and self.is_decided(answer, at)

    def first(self, proposal: str) -> str:
        """Returns the first version of a proposal: section 2, "Renewals"."""
        return self.proposals[proposal].said.get("renews") or proposal

    def versions(self, first: str) -> list[Statement]:
        return [p for proposal, p in self.proposals.items() if self.first(proposal) == first]

    def brings(self, decision: str, first: str) -> bool:
        """Checks whether a proposal is a first version, renews it or carries it: stacks.md, section 1."""
        return self.first(decision) == first or first in self.proposals[decision].said.get("carries", [])

    def ground_of(self, at: Statement) -> Slot:
        """Checks a proposal whose base is not decided, and returns its ground: stacks.md, section 1."""
        base, lower = at.said["base"], self.proposals[at.said["base"]].said
        need(at.charter.version >= 5 and at.charter.body["rules"]["carry_over"], "BASE_NOT_DECIDED")
        need(is_own_move(at.said) and is_own_move(lower) and at.said["from"] == lower["to"], "BASE_NOT_DECIDED")
        for _ in range(16 + 1):
            if base == at.root or self.is_decided(base, at):
                return Slot(at.slot.subject, base)
            if bringing := [p for p in self.proposals if self.brings(p, base) and self.is_decided(p, at)]:
                return Slot(at.slot.subject, min(bringing))
            base = self.proposals[base].said["base"]
        raise Refused("BASE_NOT_DECIDED", "more than 16 proposals are below it")

    def is_renewal(self, at: Statement) -> bool:
        """Checks section 2, "Renewals"."""
        said, first = at.said, at.said["renews"]
        if not at.charter.body["rules"]["carry_over"] or not self.is_valid(first, at):
            return False
        old, base = self.proposals[first], self.proposals.get(at.slot.base)
        if old.kind != "propose" or old.said["renews"] or "carries" in old.said:
            return False
        if base is None or base.said.get("to") != said["from"]:
            return False
        if at.charter.version < 3 and old.member != at.member:
            return False
        same = (old.slot.subject, old.root) == (at.slot.subject, at.root)
        same = same and all(old.said[word] == said[word] for word in ("change", "title", "text", "because"))
        moves = all(p["from"] and p["to"] and not p["rewrite"] for p in (said, old.said))
        if not same or not moves or not said["ref"].startswith("refs/heads/"):
            return False
        twins = [p for p in self.versions(first) if p.slot == at.slot and scopes(p.charter) == scopes(at.charter)]
        if any(p.code is None and at.knows(p) and p.member in (at.member, old.member) for p in twins):
            return False
        return not self.rests_on_old_answers(old, at) and self.comes_after(old, at)

    def rests_on_old_answers(self, old: Statement, at: Statement) -> bool:
        """Checks whether a known decision supersedes an answer that a proposal cites."""
        return any(p.slot.base in old.said["because"] and self.is_decided(new, at) for new, p in self.proposals.items())

    def comes_after(self, old: Statement, at: Statement) -> bool:
        """Goes back from a renewal or batch to the slot of a first version: section 2, "Renewals"."""
        if old.ground is not None:
            return self.comes_after_lower(old, old.ground, at)
        first, base = old.entry.id, self.proposals.get(at.slot.base)
        if at.slot == old.slot:
            return "carries" not in at.said
        for _ in range(256):
            if base is None or base.slot.subject != at.slot.subject:
                return False
            if self.brings(base.entry.id, first):
                return False
            if base.slot == old.slot:
                return True
            base = self.proposals.get(base.slot.base)
        return False

    def comes_after_lower(self, old: Statement, ground: Slot, at: Statement) -> bool:
        """Goes back from a renewal or batch to the ground of a stacked proposal: stacks.md, section 2."""
        passed: list[str] = []
        slot = at.slot
        while slot != ground:
            base = self.proposals.get(slot.base)
            if base is None or base.slot.subject != at.slot.subject or len(passed) == 256:
                return False
            passed.append(slot.base)
            slot = base.slot
        if any(self.brings(decision, old.entry.id) for decision in passed):
            return False
        return any(p in self.proposals and self.brings(p, old.said["base"]) for p in [*passed, ground.base])

    def is_batch(self, at: Statement) -> bool:
        """Checks section 2, "Batches"."""
        said, rules, base = at.said, at.charter.body["rules"], self.proposals.get(at.slot.base)
        if not rules["carry_over"] or base is None or base.said.get("to") != said["from"]:
            return False
        others = [p for p in self.proposals.values() if p.slot == at.slot and "carries" in p.said and p.member == at.member]
        if any(p.code is None and at.knows(p) for p in others):
            return False
        parts = [self.proposals[part] for part in said["carries"] if self.is_valid(part, at)]
        moves = all(p["from"] and p["to"] and not p["rewrite"] for p in [said, *(part.said for part in parts if "to" in part.said)])
        if len(parts) < len(said["carries"]) or not moves or not said["ref"].startswith("refs/heads/"):
            return False
        checks = {check["name"] for check in rules["checks"] if at.charter.version == 1}  # deciding.md, section 2
        for part in parts:
            if part.kind != "propose" or part.said["renews"] or "carries" in part.said or checks & set(part.said["touches"]):
                return False
            if (part.slot.subject, part.root) != (at.slot.subject, at.root):
                return False
            if self.rests_on_old_answers(part, at) or not self.comes_after(part, at):
                return False
        return True

    def author(self, proposal: str) -> str:
        """Returns the author's fault domain under the proposal's charter, or else under that of its first version."""
        proposed, first = self.proposals[proposal], self.proposals[self.first(proposal)]
        if proposed.request and proposed.request["account"] in proposed.charter.accounts:  # pull-requests.md, section 4
            return proposed.charter.members[proposed.charter.accounts[proposed.request["account"]]]["domain"]
        return (first.charter.members | proposed.charter.members)[first.member]["domain"]

    def rule(self, charter: Charter, proposal: str) -> dict[str, Any] | None:
        """Returns a charter's approval rule for a proposal, or None for the quorum: approvals.md, section 1."""
        return charter.approval["charter" if "charter" in self.proposals[proposal].said else "changes"]

    def elects(self, charter: Charter, member: str, proposal: str) -> bool:
        """Checks whether an approval counts for the quorum or the rule: approvals.md, section 2."""
        who, rule = charter.members[member], self.rule(charter, proposal)
        not_author = not charter.body["rules"]["own_approval_counts"] if rule is None else rule["not_author"]
        return holds_rule(who, rule) and not (not_author and who["domain"] == self.author(proposal))

    def approved(self, at: Statement, proposal: str) -> bool:
        """Checks the approvals of condition 1 of acceptance: approvals.md, section 2."""
        charter, rule = at.charter, self.rule(at.charter, proposal)
        given = [
            said for said in self.carried(self.approvals, at, proposal)
            if holds_rule(said.charter.members[said.member], self.rule(said.charter, proposal))
            and self.elects(charter, said.member, proposal)
        ]
        if rule is None:
            return len({said.member for said in given}) >= charter.q
        if rule["not_author"]:
            given = [said for said in given if not self.is_earlier_author(said, charter, proposal)]
        return len({charter.members[said.member]["domain"] for said in given}) >= rule["count"]

    def touched(self, charter: Charter, proposal: str) -> list[dict | None]:
        """Returns the requirements and checks that a proposal touches, and None for an unknown name."""
        rules, said = charter.body["rules"], self.proposals[proposal].said
        if "charter" in said:
            return [c for c in rules["requirements"] if c["charter"]]
        if "question" in said:
            return []
        by_name = {c["name"]: c for c in rules["requirements"] + rules["checks"]}
        # Under a charter with trust, `approval` asks only for condition 1: trust.md, section 4.
        return [by_name.get(name) for name in said["touches"] if not (charter.has_trust and name == APPROVAL_NAME)]

    def is_exempt(self, charter: Charter, proposal: str) -> bool:
        """Checks whether a proposal that is no batch meets condition 1 without approvals: trust.md, section 4."""
        proposed = self.proposals[proposal]
        if proposed.kind != "propose" or not charter.has_trust or scopes(charter) != scopes(proposed.charter):
            return False
        said = proposed.said
        moves_a_branch = said["ref"].startswith("refs/heads/") and None not in (said["from"], said["to"])
        return moves_a_branch and not said["rewrite"] and APPROVAL_NAME not in said["touches"]

    def carried(self, given: dict[str, list[Statement]], at: Statement, proposal: str) -> list[Statement]:
        """Returns the approvals or overrides that section 2, "Acceptance", means, by members of a vote's charter."""
        charter, first = at.charter, self.first(proposal)
        carries, oldest = charter.body["rules"]["carry_over"], len(self.proposals[first].charter.lineage)
        versions = [p for p in given if p == proposal or carries and self.first(p) == first]
        charters = [charter, *(earlier for earlier in charter.lineage if carries and len(earlier.lineage) >= oldest)]
        known = [said for version in versions for said in given[version] if at.knows(said)]
        return [said for said in known if said.charter in charters and said.member in charter.members]

    def earlier_proposals(self, proposal: str) -> Iterator[Statement]:
        """Yields the earlier proposals of the same change: deciding.md, "Earlier authors"."""
        first = self.proposals[self.first(proposal)]
        if first.kind != "propose" or "carries" in first.said or first.said["change"] == sha256(b""):
            return
        for other in self.proposals.values():
            said = other.said
            if other.code is None and other.request is None and said.get("change") == first.said["change"]:
                moves = said["ref"].startswith("refs/heads/") and said["from"] and said["to"] and not said["rewrite"]
                if moves and not said["renews"] and "carries" not in said and other is not first and not other.knows(first):
                    yield other

    def is_earlier_author(self, said: Statement, charter: Charter, proposal: str) -> bool:
        """Checks whether a statement knows an earlier proposal of the same change by its member's fault domain."""
        domain = charter.members[said.member]["domain"]
        return any(said.knows(other) and self.author(other.entry.id) == domain for other in self.earlier_proposals(proposal))

    def satisfied(self, at: Statement, proposal: str, condition: dict | None) -> bool:
        """Checks one requirement or check: conditions 2 and 3 of section 2, "Acceptance"."""
        charter = at.charter
        if condition is None:
            return False
        if condition in charter.body["rules"]["checks"]:
            reports = [said for said in self.passes[proposal] if said.said["name"] == condition["name"]]
            given = [said for said in reports if said.charter is charter and at.knows(said)]
        else:
            given = self.carried(self.approvals, at, proposal)
        domains = set()
        for said in given:
            then, now = said.charter.members[said.member], charter.members[said.member]
            proposed_it = charter.version >= 2 and condition["not_author"] and self.is_earlier_author(said, charter, proposal)
            if holds(then, condition, None) and holds(now, condition, self.author(proposal)) and not proposed_it:
                domains.add(now["domain"])
        return len(domains) >= condition["count"]

    def accepted(self, at: Statement, proposal: str, with_checks: bool = True) -> bool:
        """Checks section 2, "Acceptance", of a proposal at a vote."""
        charter, proposed, checks = at.charter, self.proposals[proposal], at.charter.body["rules"]["checks"]
        same = scopes(charter) == scopes(proposed.charter)
        if parts := proposed.said.get("carries"):
            on_parts = charter.version == 1  # deciding.md, section 2
            due = [c for each in [proposal, *parts] for c in self.touched(charter, each) if c in checks]
            checked = on_parts or same and all(self.satisfied(at, proposal, check) for check in due)
            return charter.body["rules"]["carry_over"] and checked and all(self.accepted(at, part, on_parts) for part in parts)
        asked = [c for c in self.touched(charter, proposal) if with_checks or c not in checks]
        overridden = any(said.member in charter.overriders for said in self.carried(self.overrides, at, proposal))
        meets_rule = self.approved(at, proposal) or overridden or self.is_exempt(charter, proposal)
        return same and meets_rule and all(self.satisfied(at, proposal, c) for c in asked)

    def judge_vote(self, at: Statement, proposal: Statement) -> None:
        charter, slot, r, change = at.charter, proposal.slot, at.round, Slot("charter", at.charter.id)
        if slot.subject == "charter":
            need(slot == change, "WRONG_BASE")
        else:
            root = proposal.root if proposal.kind == "propose-answer" else charter.root(slot.subject)
            need(root is not None and root == proposal.root, "NOT_PROTECTED")
            need(proposal.for_forge or slot.base == root or self.is_decided(slot.base, at), "BASE_NOT_DECIDED")
        need(at.member in charter.voters, "NOT_A_VOTER")
        # Rule 6, freeze: any precommit of a charter change by the member, whether or not it counts.
        froze = any(vote.kind == "precommit" and at.knows(vote) for vote in self.alike(change, at))
        need(slot == change or not froze, "FROZEN")
        decided, handed_down = self.handed_over(slot, at)
        need(decided in (None, at.proposal), "SLOT_DECIDED")
        votes = [v for v in self.votes[slot] if v.charter is charter and v.code is None and at.knows(v)]
        own = [vote for vote in votes if vote.member == at.member]
        need(not any(vote.round > r for vote in own), "ROUND_WENT_BACK")  # rule 4
        twice = any((vote.round, vote.kind) == (r, at.kind) and vote.proposal != at.proposal for vote in own)
        need(not twice, "SECOND_VOTE")  # rule 4
        before = {vote.member for vote in votes if vote.round == r - 1}
        need(r == 0 or len(before) >= charter.q, "ROUND_NOT_ENTERED")  # rule 5a
        quorums = self.rounds(slot, at)
        if at.kind == "precommit":  # rule 2
            need(r in quorums, "NO_PREVOTE_QUORUM")
            signature = bytes.fromhex(at.said["signature"])
            need(verifies(at.entry.key, signature, self.agreement(at)), "BAD_AGREEMENT_SIGNATURE")
            return
        # Rule 4, lock: the precommit of the highest round, or several on separate branches.
        lock_round = max((vote.round for vote in own if vote.kind == "precommit"), default=-1)
        locks = {vote.proposal for vote in own if vote.kind == "precommit" and vote.round == lock_round}
        supported = at.proposal in locks | {decided, handed_down} or any(s < r for s in quorums)
        need(supported or self.accepted(at, at.proposal), "NOT_APPROVED")  # rule 1
        need(locks <= {at.proposal} or any(lock_round < s < r for s in quorums), "LOCKED")  # rule 4
        need(handed_down in (None, at.proposal) or any(s < r for s in quorums), "HANDED_DOWN")  # rule 6

    def handed_over(self, slot: Slot, at: Statement) -> tuple[str | None, str | None]:
        """Rule 6, hand-over. Returns the decision that stands, or else what is handed down."""
        earlier = [charter.id for charter in at.charter.lineage[1:]]
        decided = [(-depth, r, p) for depth, by, r, p in self.quorums(slot, "precommit", at) if by in earlier]
        if decided:
            return min(decided)[2], None
        prevoted = [(-depth, -r, p) for depth, by, r, p in self.quorums(slot, "prevote", at) if by in earlier]
        return None, min(prevoted)[2] if prevoted else None

    def agreement(self, vote: Statement) -> bytes:
        """Builds the bytes that a precommit signs: deciding.md, section 6."""
        proposed, charter = self.proposals[vote.proposal], vote.charter
        said, slot = proposed.said, proposed.slot
        predicate = {"base": slot.base, "charter": charter.id, "charterDigest": sha256(canonical(charter.body))}
        predicate |= {"ledger": self.id, "proposal": vote.proposal, "round": vote.round, "slot": slot.id}
        subject = [{"digest": {"sha256": vote.proposal}, "name": f"proposal/{vote.proposal}"}]
        if slot.subject == "charter":
            predicate["nextCharterDigest"] = sha256(canonical(said["charter"]))
        elif "question" in said:
            predicate |= {"answer": said["title"], "question": said["question"]}
        else:
            predicate |= {word: said[word] for word in ("change", "from", "ref", "state", "to")}
            if said["to"] is not None and not proposed.for_forge:
                may_be_tag = charter.version >= 2 and not said["ref"].startswith("refs/heads/")  # deciding.md, section 6
                kinds = ["gitCommit", "gitTag"] if may_be_tag else ["gitCommit"]
                subject.append({"digest": dict.fromkeys(kinds, said["to"]), "name": said["ref"]})
        statement = {"_type": "https://in-toto.io/Statement/v1", "predicate": predicate, "subject": subject}
        kind = "clearance" if proposed.for_forge else "agreement"  # pull-requests.md, section 12
        body = canonical(statement | {"predicateType": f"urn:git-quorum:{kind}:v1"})
        return b"DSSEv1 28 application/vnd.in-toto+json %d %s" % (len(body), body)

    # -- deciding.md, section 4, and rule 7: the report, in the form of vectors/README.md

    def evidence(self) -> Iterator[tuple[str, str, str, str, str, str]]:
        """Yields every pair of rule 7: member, rule, charter, slot, and both votes' entries."""
        for slot, b in [(slot, vote) for slot in list(self.votes) for vote in self.votes[slot]]:
            change, quorums = Slot("charter", b.charter.id), self.rounds(slot, b)
            rivals = [a for a in self.alike(slot, b) if a.proposal != b.proposal]
            pairs = [("equivocation", a) for a in rivals if (a.round, a.kind) == (b.round, b.kind)]
            for a in rivals if b.kind == "prevote" else []:
                if a.kind == "precommit" and a.round < b.round and not any(a.round < s < b.round for s in quorums):
                    pairs.append(("lock-violation", a))
            for a in self.alike(change, b) if slot != change else []:
                if a.kind == "precommit" and not a.knows(b):
                    pairs.append(("freeze-violation", a))
            for rule, a in pairs:
                if "CHARTER_NOT_DECIDED" not in (a.code, b.code):
                    yield b.member, rule, b.charter.id, slot.id, a.entry.id, b.entry.id

    def in_force(self) -> Charter:
        """Returns the last charter of the charter's chain."""
        last = self.id
        while len(successors := {p for *_, p in self.quorums(Slot("charter", last), "precommit", None)}) == 1:
            [last] = successors
            need(last in self.charters, "UPGRADE_NEEDED", f"charter {last} is decided, and of a newer version", Stop)
        return self.charters[last]

    def report(self) -> dict:
        decided: dict[str, tuple[str, int]] = {}
        for slot in list(self.votes):
            for _, by, r, proposal in self.quorums(slot, "precommit", None):
                decided.setdefault(proposal, (by, r))
        newer = [p for p in sorted(decided) if "charter" in self.proposals[p].said and p not in self.charters]
        if newer:  # README.md, "Versions"
            return {"upgrade": newer[0]}
        slots = {p: self.proposals[p].slot for p in sorted(decided)}
        return {
            "broken": sorted(slot.id for slot, count in Counter(slots.values()).items() if count > 1),
            "charter": self.in_force().id,
            "decisions": [
                {"charter": by, "proposal": p, "round": r, "slot": slots[p].id, "subject": slots[p].subject}
                for p, (by, r) in sorted(decided.items())
            ],
            "discounted": [
                {"entry": entry, "reason": said.code, "statement": place} for entry in sorted(self.entries)
                for place, said in enumerate(self.entries[entry].statements) if said.code
            ],
            "evidence": [
                {"charter": charter, "entries": list(pair), "member": member, "rule": rule, "slot": slot}
                for (member, rule, charter, slot), pair in sorted({e[:4]: e[4:] for e in self.evidence()}.items())
            ],
        }

    def population(self, decisions: list[dict]) -> dict[str, list[dict]]:
        """Orders the decisions about refs: each follows its base (deciding.md, section 2)."""
        following: dict[Slot, list[dict]] = defaultdict(list)
        for decision in decisions:
            following[self.proposals[decision["proposal"]].slot].append(decision)
        starts = [slot for slot in following if slot.base in self.charters and slot.subject.startswith("refs/")]
        population: dict[str, list[dict]] = defaultdict(list)
        for start in sorted(starts, key=lambda slot: (slot.subject, len(self.charters[slot.base].lineage), slot.base)):
            chain = [start]
            for slot in chain:  # which grows meanwhile
                population[slot.subject] += [{word: each[word] for word in ("proposal", "from", "to")} for each in following[slot]]
                chain += [Slot(slot.subject, each["proposal"]) for each in following[slot]]
        return population


# ---- A clone, read by stock git: entry.md, section 1

KEPT = ("GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM", "GIT_CONFIG_NOSYSTEM")
ENVIRONMENT = {word: value for word, value in os.environ.items() if not word.startswith("GIT_") or word in KEPT}
# No replace refs, no lazy fetch. Objects are read raw, so grafts and commit-graphs do not matter.
ENVIRONMENT |= {"GIT_NO_REPLACE_OBJECTS": "1", "GIT_NO_LAZY_FETCH": "1", "LC_ALL": "C"}

class Clone:
    """A repository that is not trusted: every object is read raw, and judged by its own bytes."""

    def __init__(self, path: str) -> None:
        is_bare = os.path.isfile(f"{path}/HEAD") and not os.path.exists(f"{path}/.git")
        self.git = ["git", "--git-dir" if is_bare else "-C", path]
        partial = self.run("config", "--get-regexp", r"^(extensions\.partialclone|remote\..*\.promisor)$")
        whole = self.run("rev-parse", "--is-shallow-repository") == "false" and not partial
        need(whole, "INCOMPLETE_CLONE", "this clone is shallow or partial: nothing is certified from it", Stop)
        lines = self.run("for-each-ref", "--format=%(refname) %(objectname)", "refs/quorum/").split("\n")
        self.refs = dict(line.split(" ") for line in lines if line)
        self.start_reader()

    def start_reader(self) -> None:
        """Starts the process that reads objects. It exits at an object that it cannot unpack."""
        command = [*self.git, "cat-file", "--batch-command"]
        self.objects = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=ENVIRONMENT)

    def run(self, *args: str, fine: tuple[int, ...] = (0, 1), otherwise: str = "NO_REPOSITORY") -> str:
        """Runs git and returns its output. `git config` exits with 1 where nothing is set."""
        done = subprocess.run([*self.git, *args], env=ENVIRONMENT, capture_output=True, check=False)
        need(done.returncode in fine, otherwise, done.stderr.decode(errors="replace").strip(), Stop)
        return done.stdout.decode(errors="surrogateescape").strip("\n")

    def ask(self, command: str, oid: str) -> list[str]:
        self.objects.stdin.write(f"{command} {oid}\n".encode())
        self.objects.stdin.flush()
        answer = self.objects.stdout.readline().decode(errors="replace").split()
        need(len(answer) > 1, "DAMAGED", f"git cat-file says nothing about {oid}", Stop)
        return answer

    def object(self, oid: str) -> tuple[str, bytes] | None:
        """Returns the type and the bytes of an object, or None if Git cannot read it."""
        try:
            _, kind, *size = self.ask("contents", oid)
        except Stop:
            self.start_reader()
            return None
        if not size:
            return None
        raw = self.objects.stdout.read(int(size[0]) + 1)
        if len(raw) <= int(size[0]):
            self.start_reader()
            return None
        return kind, raw[:-1]

    def value(self, ref: str) -> str | None:
        """Returns the value of the ref with exactly this name, or None. `git rev-parse` would also try other names."""
        lines = self.run("for-each-ref", "--format=%(refname) %(objectname)", ref, fine=(0,), otherwise="INCOMPLETE_CLONE")
        return dict(line.split(" ") for line in lines.split("\n") if line).get(ref)

    def parse(self, oid: str) -> Entry:
        """Parses a commit. Does not read objects that are not commits, or are too large."""
        _, kind, *size = self.ask("info", oid)
        missing = f"{oid} is missing: nothing is certified from here"  # deciding.md, section 4
        need(kind != "missing", "INCOMPLETE_CLONE", missing, Stop)
        need(kind == "commit", "NOT_A_COMMIT", f"{oid}: {kind}")
        need(int(size[0]) <= 262144, "TOO_LARGE", oid)
        self.ask("contents", oid)
        raw = self.objects.stdout.read(int(size[0]) + 1)[:-1]
        # git cat-file does not check this; without it a commit could be its own ancestor
        form = SHA1 if len(oid) == SHA1.digits else SHA256
        need(commit_id(raw, form) == oid, "DAMAGED", f"the bytes of {oid} are not those of its name", Stop)
        entry = parse(raw)
        need(entry.format is form, "WRONG_OBJECT_FORMAT")  # before its parents are looked for
        return entry

    def find(self, wanted: str | None) -> Ledger:
        ledgers = {}
        for ref, oid in self.refs.items():
            with suppress(Refused):
                if re.fullmatch("refs/quorum/[0-9a-f]{16}/genesis", ref):
                    ledger = Ledger(self.parse(oid))
                    need(ledger.id.startswith(ref.split("/")[2]), "WRONG_LEDGER")
                    ledgers[ledger.id] = ledger
        here = ", ".join(ledgers)
        need(len(ledgers) > 0, "NO_LEDGER", "no ledger here", Stop)
        need(len(ledgers) == 1 or bool(wanted), "SEVERAL_LEDGERS", f"name one with --ledger: {here}", Stop)
        need(not wanted or wanted in ledgers, "OTHER_LEDGER", f"here is {here}", Stop)
        return ledgers[wanted or next(iter(ledgers))]

    def read(self, ledger: Ledger, whole: bool = True) -> dict[str, str]:
        """Adds all entries to the ledger. Returns the commits that are not entries, with reasons.

        Does not go on to the parents of bytes that fail steps 1 to 8. Unless `whole` is true, an
        object that is missing or damaged only leaves out the entries that build on it.
        """
        form = f"refs/quorum/{ledger.id[:16]}/(lane[2-6]?/{NAME}|remote[2-6]?/[^/]+/{NAME}|fork/{NAME}/{ID})"
        ahead = [oid for ref, oid in self.refs.items() if re.fullmatch(form, ref)]
        entries: dict[str, Entry] = {}
        refused: dict[str, str] = {}
        while ahead:
            oid = ahead.pop()
            try:
                if oid not in entries and oid not in refused:
                    entries[oid] = self.parse(oid)
                    ahead += entries[oid].parents
            except Refused as why:
                refused[oid] = why.args[0]
            except Stop as why:
                if whole:
                    raise
                refused[oid] = why.args[0]
        for oid in TopologicalSorter({oid: entry.parents for oid, entry in entries.items()}).static_order():
            try:
                if oid in entries:
                    ledger.add(entries[oid])
            except Refused as why:
                refused[oid] = why.args[0]
        return refused

    def older(self, ledger_id: str) -> Ledger | None:
        """Reads the ledger that a successor continues. Returns None if it is not here."""
        try:
            ledger = self.find(ledger_id)
        except Stop:
            return None
        self.read(ledger, whole=False)
        return ledger

def walk_branches(clone: Clone, ledger: Ledger, remote: str | None, at: str | None) -> dict[str, dict[str, Any]]:
    """Walks each forge branch of the charter in force: pull-requests.md, section 7."""
    objects = Objects(ledger.format.name, clone.object)
    branches = {}
    for ref in ledger.in_force().starts:
        name = ref.replace("refs/heads/", f"refs/remotes/{remote}/", 1) if remote else ref
        try:
            result = walk(ledger, ref, clone.value(name), objects, clone.older)
        except Missing as lost:
            raise Stop("INCOMPLETE_CLONE", f"{lost.oid} is missing or damaged, so {ref} has no result") from None
        branches[ref] = result.report()
        if at is not None:
            branches[ref]["passes_at"] = result.passes_at(at)
    return branches

def present_values(clone: Clone, remote: str | None) -> dict[str, str]:
    refs = dict(line.split(" ") for line in clone.run("for-each-ref", "--format=%(refname) %(objectname)").split("\n"))
    if remote:
        refs = {name.replace(f"refs/remotes/{remote}/", "refs/heads/", 1): oid for name, oid in refs.items() if not name.startswith("refs/heads/")}
    return refs

def comparisons_of(clone: Clone, ledger: Ledger, remote: str | None) -> dict[str, Any]:
    objects, book = Objects(ledger.format.name, clone.object), Book(ledger, present_values(clone, remote))
    results = comparisons(objects, book)
    return {"comparisons": results, "doubts": doubts(objects, book, results)}

def accounts_of(clone: Clone, ledger: Ledger, remote: str | None, doubted: dict[str, str] | None) -> dict[str, Any]:
    """Computes the accounts. `doubted` is None if nothing was compared."""
    refs = present_values(clone, remote)
    try:
        accounts = Accounts(ledger, clone.older, refs, Objects(ledger.format.name, clone.object))
        if doubted is not None:
            accounts.doubted = {*doubted, *earlier_doubts(accounts.objects, accounts.books)}
        statuses = accounts.report()
        if statuses is None:
            return dict.fromkeys(["accounts", "first_moves", "classes"])
        is_detached = clone.run("rev-parse", "--is-bare-repository") == "true" and not clone.run("symbolic-ref", "-q", "HEAD")
        head = clone.run("rev-parse", "HEAD") if is_detached else None
        return {"accounts": statuses, "first_moves": failing(accounts), "classes": classes(accounts, refs, head)}
    except Missing as lost:
        raise Stop("INCOMPLETE_CLONE", f"{lost.oid} is missing or damaged, so there are no accounts") from None

def judge_clone(path: str, told: str | None, stock: bool, remote: str | None, at: str | None, accounts: bool, compare: bool) -> int:
    clone = Clone(path)
    wanted = told or clone.run("config", "quorum.ledger") or None
    ledger = clone.find(wanted)
    refused, report = clone.read(ledger), ledger.report()
    newer = f"charter {report.get('upgrade')} is decided, and of a newer version"
    need("upgrade" not in report, "UPGRADE_NEEDED", newer, Stop)
    if stock:  # entry.md, section 3: stock tools accept every signature that this file accepts
        with tempfile.NamedTemporaryFile("w") as signers:
            keys = [each for charter in ledger.charters.values() for each in charter.keys.items()]
            signers.writelines(f"{member}@git-quorum.invalid {key}\n" for member, key in keys)
            signers.flush()
            settings = ["-c", "gpg.ssh.program=ssh-keygen", "-c", f"gpg.ssh.allowedSignersFile={signers.name}"]
            clone.run(*settings, "verify-commit", *ledger.commits, fine=(0,), otherwise="STOCK_DISAGREES")
    for decision in report["decisions"]:
        said = ledger.proposals[decision["proposal"]].said
        decision |= {word: said[word] for word in ("from", "to") if word in said}
    report["population"] = ledger.population(report["decisions"])
    report["clearances"] = [each["proposal"] for each in report["decisions"] if ledger.proposals[each["proposal"]].for_forge]
    report |= {"ledger": ledger.id, "pinned": wanted is not None, "entries": len(ledger.entries)}
    report["branches"] = walk_branches(clone, ledger, remote, at)
    if compare:
        report |= comparisons_of(clone, ledger, remote)
    if accounts:
        report |= accounts_of(clone, ledger, remote, report.get("doubts"))
    print(json.dumps(report | {"no_entries": refused}, sort_keys=True, indent=1))
    branches = report["branches"].values()
    passes = any(branch["passes_at"] for branch in branches) if at else all(branch["passes"] for branch in branches)
    has_doubts = "open" in report.get("doubts", {}).values()
    return 0 if wanted and passes and not report["broken"] and not has_doubts else 7


# ---- Vectors: vectors/README.md. Each check returns the differences

def ledger_of(raws: list[bytes]) -> Ledger:
    ledger = Ledger(parse(raws[0]))
    for raw in raws[1:]:
        ledger.add(parse(raw))
    return ledger

def check_entry(vector: dict, context: list[bytes], raw: bytes) -> Any:
    try:
        entry = parse(raw, vector.get("object", "commit"))
        ledger = ledger_of([*context, raw])
    except Refused as why:
        return None if why.args[0] == vector.get("code") else why
    statements = ledger.entries[entry.id].statements
    agreements = [ledger.agreement(said).hex() for said in statements if said.kind == "precommit"]
    found = {"id": entry.id, "oid": entry.oid, "member": entry.member, "seq": entry.seq, "time": entry.time}
    found |= {"key": key_text(entry.key), "signature": entry.signature.hex(), "agreements": agreements}
    found |= {"signed_data": signed_data(entry.signed).hex(), "verdicts": [said.code for said in statements]}
    vector["agreements"] = [a["pre_authentication_encoding"] for a in vector.get("agreements", [])]
    return [word for word, value in found.items() if value != vector.get(word, "nothing")]

def check_ledger(vector: dict) -> Any:
    """Checks a ledger. A verifier may name other pairs; each named pair must convict here too."""
    try:
        ledger = ledger_of([raw.encode() for raw in vector["entries"]])
    except Refused as why:
        return why
    expected, report, pairs = vector["expected"], ledger.report(), set(ledger.evidence())
    named = {(e["member"], e["rule"], e["charter"], e["slot"], *e["entries"]) for e in expected.get("evidence", [])}
    differ = [word for word in report | expected if word != "evidence" and report.get(word) != expected.get(word)]
    same_members = "upgrade" in report or {e[:4] for e in named} == {e[:4] for e in pairs}
    return differ + ([] if same_members and named <= pairs else ["evidence"])

def repository_of(vector: dict[str, Any]) -> tuple[Ledger, dict[str, Ledger], Objects]:
    """Returns the ledger of a vector, the one that it continues, and the objects."""
    ledger = ledger_of([raw.encode() for raw in vector["entries"]])
    old = [ledger_of([raw.encode() for raw in vector["old_entries"]])] if vector["old_entries"] else []
    stored = {}
    for oid, written in vector["objects"].items():
        [(kind, text)] = written.items()
        stored[oid] = kind, bytes.fromhex(text) if kind == "tree" else text.encode()
    return ledger, {each.id: each for each in old}, Objects(ledger.format.name, stored.get)

def check_accounts(vector: dict[str, Any]) -> Any:
    ledger, old, objects = repository_of(vector)
    accounts = Accounts(ledger, old.get, vector["refs"], objects)
    found = accounts.report() or {}
    if "first_moves" in vector and failing(accounts) != vector["first_moves"]:
        return {"first_moves": failing(accounts)}
    if "classes" in vector and (judged := classes(accounts, vector["refs"], vector["head"])) != vector["classes"]:
        return {"classes": judged}
    return [ref for ref in found | vector["accounts"] if found.get(ref) != vector["accounts"].get(ref)]

def walked(vector: dict[str, Any]) -> dict[str, Any] | None:
    """Walks the branch of a vector. Returns what it finds in the form of `expected`."""
    ledger, old, objects = repository_of(vector)
    try:
        result = walk(ledger, vector["ref"], vector["value"], objects, old.get)
    except Missing:
        return None
    report = result.report()
    signed = [at.said for entry in ledger.entries.values() for at in entry.statements if at.kind == "receipt"]
    receipts = []
    for proposal, after, before in sorted({(said["proposal"], said["after"], said["before"]) for said in signed}):
        code = result.codes.get(Receipt(proposal, before, after))
        word = "IGNORED" if code is None else "FITS" if code.fits else code
        receipts.append({"proposal": proposal, "after": after, "before": before, "code": word})
    asked = vector["expected"]["at"] if vector["expected"] else {}
    return {
        "at": {commit: result.passes_at(commit) for commit in asked},
        "commits": [{word: each[word] for word in ("commit", "result", "checked_tree")} for each in report["commits"]],
        "open_gaps": report["open_gaps"],
        "receipts": receipts,
        "rewritten": report["rewritten"],
    }

def check_walk(vector: dict[str, Any]) -> Any:
    try:
        found = walked(vector)
    except Refused as why:
        return why
    expected = vector["expected"]
    if found is None or expected is None:
        return [] if found == expected else ["whether there is a result"]
    return [word for word in found | expected if found.get(word) != expected.get(word)]

def is_merged(case: dict) -> bool:
    old, new, *since = (file.encode() for file in [case["old"], case["new"], *case["since"]])
    merged = merge_lines(old, new, since, case.get("version", 2), case.get("list", False))
    return case["result"] == (None if merged is None else merged.decode())

def is_compared(case: dict[str, Any]) -> bool:
    files = [case[word].encode() for word in ("old", "new", "before", "after")]
    return bool(case["conflict"] == edited_by_both(files, case["list"]))

def is_covered(case: dict) -> bool:
    return case["versions"] == [v for v in (1, 2) if covers(case["pattern"].encode(), case["path"].encode(), folds=v >= 2)]

def is_trusted_as_expected(case: dict[str, Any]) -> bool:
    return bool(case["is_trusted"] == is_trusted_path(case["trusted"], case["except"], case["path"].encode()))

def check_vectors(folders: list[str]) -> int:
    checked, differ = Counter(), 0
    for path in sorted(path for named in map(Path, folders) for path in ([named] if named.is_file() else named.rglob("*.json"))):
        vector, kind = json.loads(path.read_bytes()), path.parent.name
        if "accounts" in vector:
            kind, difference = "accounts", check_accounts(vector)
        elif "objects" in vector:
            kind, difference = "walks", check_walk(vector)
        elif "entries" in vector:
            kind, difference = "ledgers", check_ledger(vector)
        elif "context" in vector:
            context = [(path.parent.parent / f"valid/{name}.entry").read_bytes() for name in vector["context"]]
            difference = check_entry(vector, context, path.with_suffix(".entry").read_bytes())
        elif "merges" in vector:
            kind, difference = "tables", [case for case in vector["merges"] if not is_merged(case)]
        elif "moves" in vector:
            kind, difference = "tables", [case for case in vector["moves"] if not is_compared(case)]
        elif "paths" in vector:
            kind, difference = "tables", [case for case in vector["paths"] if not is_covered(case)]
        elif "trusted_paths" in vector:
            kind, difference = "tables", [case for case in vector["trusted_paths"] if not is_trusted_as_expected(case)]
        else:
            continue
        checked[kind] += 1
        if difference:
            differ += 1
            print(f"{path}: {difference}")
    print(", ".join(f"{count} {kind}" for kind, count in sorted(checked.items())) + f": {differ} differ")
    return 1 if differ or not checked else 0

def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clone", nargs="?", help="any repository with refs/quorum/")
    parser.add_argument("--ledger", metavar="ID", help="the ledger id that you were told")
    parser.add_argument("--stock", action="store_true", help="git and ssh-keygen check every entry too")
    parser.add_argument("--remote", metavar="NAME", help="take branches from refs/remotes/NAME/, not from refs/heads/")
    parser.add_argument("--at", metavar="COMMIT", help="verify this earlier commit of a forge branch, given by its full id")
    parser.add_argument("--accounts", action="store_true", help="give each commit of the refs in direct mode its status")
    parser.add_argument("--compare", action="store_true", help="compare each decision in direct mode with its objects")
    parser.add_argument("--vectors", metavar="FOLDER", nargs="+", help="check these vectors, or those below these folders, instead")
    args = parser.parse_args()
    if (args.clone is None) == (args.vectors is None) or not fits(args.ledger, (None, ID)):
        parser.error("either a clone or --vectors; a ledger id is 64 hexadecimal digits")
    if not fits(args.at, (None, OID)):
        parser.error("--at takes the full id of a commit; `git rev-parse` prints it")
    try:
        if args.vectors:
            return check_vectors(args.vectors)
        return judge_clone(args.clone, args.ledger, args.stock, args.remote, args.at, args.accounts, args.compare)
    except Stop as why:
        code, message = why.args
    except OSError as why:
        code, message = "FAILED", str(why)
    print(json.dumps({"code": code, "message": message}))
    return {"NO_REPOSITORY": 3, "NO_LEDGER": 3, "DAMAGED": 1, "FAILED": 1}.get(code, 7)

if __name__ == "__main__":
    sys.exit(main())
