#!/bin/sh
# Checks this directory without git-quorum. Needs git, OpenSSL 3 and Python 3.
#
#     sh verify.sh LEDGER-ID
#
# Ask somebody you trust for the ledger id. Do not take it from this directory: anybody can make such a
# directory with members of their own.
#
# The last line is the verdict. Exit status 0: VERIFIED. 7: FAILED or UNPINNED. 1: a program is
# missing. VERIFIED is followed by "except" if lines above it name something that a person should
# look at. Where certificates cannot tell, the script repeats the report, and says so.
for program in git openssl python3; do
    if ! command -v "$program" >/dev/null; then
        echo "This check needs the program $program." >&2
        exit 1
    fi
done
if ! openssl pkeyutl -help 2>&1 | grep -q rawin; then
    echo "This check needs OpenSSL 3, because older versions cannot check ed25519 signatures." >&2
    exit 1
fi
cd "$(dirname "$0")" || exit 1
# With -I, Python loads no module from this directory.
exec python3 -I - "$@" <<'PYTHON'
import base64
import hashlib
import json
import os
import subprocess
import sys
import tempfile

AGREEMENT = "urn:git-quorum:agreement:v1"
CLEARANCE = "urn:git-quorum:clearance:v1"
PAYLOAD_TYPE = "application/vnd.in-toto+json"
# What comes before an ed25519 key in the form that OpenSSL reads (RFC 8410).
KEY_HEADER = bytes.fromhex("302a300506032b6570032100")
# How many commits and files a finding names.
NAMED = 10


class Failed(Exception):
    """A check failed."""


def say(text):
    """Prints a line. Names in a forged directory cannot control the terminal."""
    print("".join(letter if letter.isprintable() else "?" for letter in text))


def need(condition, why):
    if not condition:
        raise Failed(why)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def digest_of_file(path):
    digest = hashlib.sha256()
    with open(path, "rb") as file:
        while piece := file.read(1 << 20):
            digest.update(piece)
    return digest.hexdigest()


def digest_of_json(value):
    """The SHA-256 of the canonical form (RFC 8785). Its numbers are integers."""
    text = json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    return hashlib.sha256(text.encode()).hexdigest()


def run(*command):
    """Runs a program without settings of the user. Returns its output, or None if it failed."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    env.update(GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1", LC_ALL="C")
    done = subprocess.run(command, env=env, stdin=subprocess.DEVNULL, capture_output=True)
    return done.stdout if done.returncode == 0 else None


def check_files(files):
    """The directory has exactly the files of the manifest, with these contents."""
    found = set()
    for directory, _, names in os.walk("."):
        found.update(os.path.relpath(os.path.join(directory, name), ".") for name in names)
    found.discard("manifest.json")
    for path in sorted(found - set(files)):
        raise Failed(f"{path} is not in the manifest")
    for path in sorted(set(files) - found):
        raise Failed(f"{path} is missing")
    for path, file in files.items():
        need(digest_of_file(path) == file["sha256"], f"{path} was changed")


def import_bundle(refs, scratch):
    """Imports the bundle into an empty repository. Git checks every object there."""
    repository = os.path.join(scratch, "repository")
    is_sha256 = any(len(value) == 64 for value in refs.values())
    form = "--object-format=" + ("sha256" if is_sha256 else "sha1")
    init = ("git", "init", "-q", "--bare", "--template=", form, repository)
    need(run(*init) is not None, "git init failed")
    git = ("git", "--git-dir", repository)
    fetched = run(*git, "fetch", "-q", os.path.abspath("ledger.bundle"), "refs/*:refs/*")
    need(fetched is not None, "git cannot read ledger.bundle: it is cut off or damaged")
    listed = run(*git, "for-each-ref", "--format=%(refname) %(objectname)").decode()
    found = dict(line.split(" ") for line in listed.splitlines())
    need(found == refs, "ledger.bundle has other refs than the manifest")
    return git


def first_charter(git, ledger):
    """Reads the genesis, whose id is the ledger id. Returns the digest of its charter."""
    raw = run(*git, "cat-file", "commit", f"refs/quorum/{ledger[:16]}/genesis")
    need(raw is not None, f"the bundle has no ledger {ledger}")
    head, message = raw.split(b"\n\n", 1)
    kept, in_signature = [], False
    for line in head.split(b"\n"):
        in_signature = line.startswith(b"gpgsig") or (in_signature and line.startswith(b" "))
        if not in_signature:
            kept.append(line)
    signed = b"\n".join(kept) + b"\n\n" + message
    need(hashlib.sha256(signed).hexdigest() == ledger, f"the genesis is not that of {ledger}")
    return digest_of_json(json.loads(message.split(b"\n\n", 1)[1])["charter"])


def has_signed(key, message, signature, scratch):
    """Asks OpenSSL whether the signature is valid."""
    body = base64.b64encode(KEY_HEADER + key).decode()
    pem = f"-----BEGIN PUBLIC KEY-----\n{body}\n-----END PUBLIC KEY-----\n".encode()
    paths = [os.path.join(scratch, name) for name in ("key", "message", "signature")]
    for path, content in zip(paths, (pem, message, signature)):
        with open(path, "wb") as file:
            file.write(content)
    check = ["openssl", "pkeyutl", "-verify", "-pubin", "-rawin"]
    return run(*check, "-inkey", paths[0], "-in", paths[1], "-sigfile", paths[2]) is not None


def check_certificate(path, ledger, scratch):
    """Checks that a quorum of the charter in the file signed it. Returns what they agreed on."""
    envelope = json.loads(read(path))
    charter, body = envelope["charter"], base64.b64decode(envelope["payload"])
    statement = json.loads(body)
    agreed = statement["predicate"]
    agreed["is_clearance"] = statement["predicateType"] == CLEARANCE
    is_agreement = statement["predicateType"] in (AGREEMENT, CLEARANCE) and agreed["ledger"] == ledger
    is_agreement = is_agreement and envelope["payloadType"] == PAYLOAD_TYPE
    need(is_agreement, f"{path} is about something else")
    need(digest_of_json(charter) == agreed["charterDigest"], f"{path} has another charter")
    voters = [member["key"] for member in charter["members"] if member["vote"]]
    voters = {base64.b64decode(key.split(" ")[1])[-32:] for key in voters}
    message = f"DSSEv1 {len(PAYLOAD_TYPE)} {PAYLOAD_TYPE} {len(body)} ".encode() + body
    # A set of keys: whoever signs twice counts once.
    signers = set()
    for signature in envelope["signatures"]:
        key, signed = bytes.fromhex(signature["keyid"]), base64.b64decode(signature["sig"])
        if key in voters - signers and has_signed(key, message, signed, scratch):
            signers.add(key)
    needed = charter["rules"]["quorum"]
    need(len(signers) >= needed, f"{path}: {len(signers)} members signed it, and {needed} must")
    return agreed


def check_certificates(files, ledger, first, scratch):
    """Checks all certificates. Each charter but the first must have a certificate itself."""
    paths = [path for path in files if path.startswith("certificates/")]
    found = [check_certificate(path, ledger, scratch) for path in paths]
    changes = [agreed for agreed in found if "nextCharterDigest" in agreed]
    trusted = {first}
    for _ in changes:
        follows = [change for change in changes if change["charterDigest"] in trusted]
        trusted.update(change["nextCharterDigest"] for change in follows)
    for path, agreed in zip(paths, found):
        need(agreed["charterDigest"] in trusted, f"{path}: nobody decided the charter in it")
    return found


def forge_branches(first, agreed):
    """Returns the branches that a decided charter lets a forge merge."""
    decided = {first} | {change.get("nextCharterDigest") for change in agreed}
    charters = [record["text"] for record in json.loads(read("charters.json"))]
    charters = [charter for charter in charters if digest_of_json(charter) in decided]
    forges = [charter["forge"] for charter in charters if "forge" in charter]
    return {branch["ref"] for forge in forges for branch in forge["branches"]}


def check_ref(name, value, agreed):
    """Returns whether a decision names the value of a protected ref, and the finding in words."""
    moves = [move for move in agreed if move.get("ref") == name]
    for move in moves:
        if move["to"] == value:
            is_old = any(later["from"] == value for later in moves)
            more = ", and a later decision has not landed" if is_old else ""
            return True, f"decided as {move['proposal'][:12]}{more}"
    if not moves:
        return False, "nothing was decided about it yet"
    is_start = any(move["from"] == value for move in moves)
    need(is_start, f"{name} is {value}, which no decision names")
    return False, "none of its decisions has landed"


def absent_refs(refs, agreed):
    """Returns the refs that the bundle lacks, although their last decision gives them a value."""
    bases = {move["base"] for move in agreed}
    last = [move for move in agreed if move.get("to") and move["proposal"] not in bases]
    return sorted({move["ref"] for move in last} - set(refs))


def describe_move(git, decided, found):
    """Prints the commits and files of an undecided value, as far as the bundle has them."""
    if not found:
        return
    values = [found, f"^{decided}"] if decided else [found]
    form = "--format=commit %h by %an <%ae>, %cI: %s"
    log = run(*git, "log", "--abbrev=12", f"-{NAMED}", form, "--end-of-options", *values)
    for line in (log or b"its commits are not in the bundle").splitlines():
        say("    " + line.decode(errors="replace"))
    compare = ("diff-tree", "-r", "--name-only", "--end-of-options", decided, found)
    paths = (run(*git, *compare) or b"").decode().splitlines() if decided else []
    if paths:
        more = f" and {len(paths) - NAMED} more" if len(paths) > NAMED else ""
        say(f"    differs from the decided value in {', '.join(paths[:NAMED])}{more}")


def report_moves(git, agreed):
    """Prints each decision that does not start where the one before it ended. Returns their refs."""
    moves = {move["proposal"]: move for move in agreed if "ref" in move}
    names = set()
    for move in moves.values():
        before = moves.get(move["base"])
        if before is None or before["to"] == move["from"]:
            continue
        verb = "undid" if move["to"] == before["to"] else "ratified"
        was = f"{move['ref']} was {(move['from'] or 'absent')[:12]}"
        say(f"MOVED WITHOUT A DECISION {was}, and decision {move['proposal'][:12]} {verb} that")
        describe_move(git, before["to"], move["from"])
        names.add(move["ref"])
    return names


def repeat_report(manifest):
    """Prints the findings of the report, and fails if the report does. Returns their refs."""
    findings = manifest["findings"]
    for finding in findings:
        say(f"according to the report: {finding['label']}: {finding['text']}")
    for finding in findings:
        why = f"according to the report, {finding['label']}: {finding['text'].rstrip('.')}"
        need(not finding["fails"], why)
    return {finding["ref"] or "the ledger" for finding in findings}


def check(asked):
    manifest = json.loads(read("manifest.json"))
    ledger, files, refs = manifest["ledger"], manifest["files"], manifest["refs"]
    need(asked in (None, ledger), f"this directory is about ledger {ledger}, not {asked}")
    check_files(files)
    say(f"files:        {len(files)}, as in the manifest, whose SHA-256 is")
    say(f"              {digest_of_file('manifest.json')}")
    with tempfile.TemporaryDirectory() as scratch:
        git = import_bundle(refs, scratch)
        first = first_charter(git, ledger)
        certified = check_certificates(files, ledger, first, scratch)
        say(f"certificates: {len(certified)}, each signed by a quorum")
        # A clearance says nothing about the value of its branch.
        agreed = [move for move in certified if not move["is_clearance"]]
        undecided = report_moves(git, agreed)
    merged = forge_branches(first, agreed)
    uncertified = set()
    for name in sorted(merged):
        say(f"{name} is {refs.get(name, 'absent')[:12]}: NOT CHECKED, because a forge has merged it")
        say("    certificates do not show which clearances were merged: see README.txt")
        undecided.add(name)
    for name, value in refs.items():
        if not name.startswith("refs/quorum/") and name not in merged:
            is_decided, finding = check_ref(name, value, agreed)
            say(f"{name} is {value[:12]}: {finding}")
            if not is_decided:
                uncertified.add(name)
    for name in absent_refs(refs, agreed):
        say(f"{name} is absent: it was deleted, has not landed, or is no longer protected")
        uncertified.add(name)
    say("NOT JUDGED HERE: reviews, charters, what refs held before their first decisions, and refs")
    say("    without a certificate. For these, this script repeats the report: see README.txt")
    undecided |= repeat_report(manifest)
    if manifest["verdict"] == "nothing-verified":
        undecided |= uncertified
    return ledger, sorted(undecided)


def verdict(asked):
    """Returns the exit status and the verdict."""
    try:
        ledger, undecided = check(asked)
    except Failed as failed:
        return 7, f"FAILED: {failed}."
    except (AttributeError, KeyError, OSError, TypeError, ValueError) as error:
        return 7, f"FAILED: a file does not have the expected form ({error!r})."
    if asked is None:
        ask = "Ask somebody you trust for its id, and run: sh verify.sh LEDGER-ID"
        return 7, f"UNPINNED: nothing says that ledger {ledger} is the right one. {ask}"
    but = f", except what is said above about {', '.join(undecided)}" if undecided else ""
    return 0, f"VERIFIED: members of ledger {ledger} decided this{but}."


status, text = verdict(sys.argv[1] if len(sys.argv) > 1 else None)
say(text)
sys.exit(status)
PYTHON
