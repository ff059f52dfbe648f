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
import re
import subprocess
import sys
import tempfile
from subprocess import PIPE

AGREEMENT = "urn:git-quorum:agreement:v1"
CLEARANCE = "urn:git-quorum:clearance:v1"
PAYLOAD_TYPE = "application/vnd.in-toto+json"
# What comes before an ed25519 key in the form that OpenSSL reads (RFC 8410).
KEY_HEADER = bytes.fromhex("302a300506032b6570032100")
# How many commits and files a finding names.
NAMED = 10
# The modes of a tree's items, and the mode and id of an absent file.
DIRECTORY = "40000"
SUBMODULE = "160000"
NO_FILE = ("000000", "")


class Failed(Exception):
    """A check failed."""


class Differs(Exception):
    """A decided commit is not what was approved."""


class Missing(Exception):
    """The bundle lacks an object."""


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


def environment():
    """The environment without the user's settings for Git."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    env.update(GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1", LC_ALL="C")
    # A forged bundle could otherwise put another object in the place of a decided one.
    env.update(GIT_NO_REPLACE_OBJECTS="1")
    return env


def run(*command):
    """Runs a program. Returns its output, or None if it failed."""
    done = subprocess.run(command, env=environment(), stdin=subprocess.DEVNULL, capture_output=True)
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


def read_entry(raw):
    """Returns the id of an entry, which is the SHA-256 of its signed bytes, and its JSON."""
    head, _, message = raw.partition(b"\n\n")
    kept, in_signature = [], False
    for line in head.split(b"\n"):
        in_signature = line.startswith(b"gpgsig") or (in_signature and line.startswith(b" "))
        if not in_signature:
            kept.append(line)
    signed = b"\n".join(kept) + b"\n\n" + message
    return hashlib.sha256(signed).hexdigest(), message.partition(b"\n\n")[2]


def first_charter(git, ledger):
    """Reads the genesis, whose id is the ledger id. Returns the digest of its charter."""
    raw = run(*git, "cat-file", "commit", f"refs/quorum/{ledger[:16]}/genesis")
    need(raw is not None, f"the bundle has no ledger {ledger}")
    genesis, text = read_entry(raw)
    need(genesis == ledger, f"the genesis is not that of {ledger}")
    return digest_of_json(json.loads(text)["charter"])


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


def some(paths):
    more = f" and {len(paths) - NAMED} more" if len(paths) > NAMED else ""
    return ", ".join(paths[:NAMED]) + more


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
        say(f"    differs from the decided value in {some(paths)}")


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


class Bundle:
    """Reads the entries and objects of the imported bundle."""

    def __init__(self, git, reader):
        self.git = git
        self.reader = reader
        commits = run(*git, "rev-list", "--glob=refs/quorum/*").decode().split()
        self.entries = dict(read_entry(self.read(commit, "commit")) for commit in commits)

    def proposal(self, entry):
        if entry not in self.entries:
            raise Missing(entry)
        return json.loads(self.entries[entry])["statements"][0]

    def read(self, oid, kind):
        need(re.fullmatch("[0-9a-f]{40}|[0-9a-f]{64}", oid), f"{oid} is not an object id")
        self.reader.stdin.write(oid.encode() + b"\n")
        self.reader.stdin.flush()
        _, found, *size = self.reader.stdout.readline().decode().split()
        if not size:
            raise Missing(oid)
        raw = self.reader.stdout.read(int(size[0]) + 1)[:-1]
        if found != kind:
            raise Differs(f"{oid[:12]} is not a {kind}")
        return raw

    def commit(self, oid):
        """Returns the tree and the parents of a commit."""
        head = re.match(rb"tree (\w+)\n((?:parent \w+\n)*)", self.read(oid, "commit"))
        return head[1].decode(), head[2].decode().split()[1::2]

    def tree(self, oid):
        """Returns the mode and the id for each name. Git's own commands would hide some modes."""
        form = rb"(?s)([0-7]+) ([^\0]*)\0(.{%d})" % (len(oid) // 2)
        items = re.findall(form, self.read(oid, "tree"))
        by_name = {name: (mode.decode(), raw.hex()) for mode, name, raw in items}
        if len(by_name) < len(items):
            raise Differs(f"tree {oid[:12]} has a name twice")
        return by_name

    def change(self, old, new):
        """Returns the path, the old file and the new file wherever two commits differ."""
        found = []
        ahead = [(b"", self.commit(old)[0], self.commit(new)[0])]
        while ahead:
            prefix, *trees = ahead.pop()
            before, after = (self.tree(tree) if tree else {} for tree in trees)
            for name in {name for name, _ in before.items() ^ after.items()}:
                items = [side.get(name, NO_FILE) for side in (before, after)]
                files = [NO_FILE if item[0] == DIRECTORY else item for item in items]
                subtrees = [oid if mode == DIRECTORY else None for mode, oid in items]
                if files[0] != files[1]:
                    found.append((prefix + name, *files))
                if any(subtrees):
                    ahead.append((prefix + name + b"/", *subtrees))
        return sorted(found)

    def content_digest(self, mode, oid):
        if not oid:
            return "0" * 64
        content = oid.encode() if mode == SUBMODULE else self.read(oid, "blob")
        return hashlib.sha256(content).hexdigest()

    def change_digest(self, change):
        """The digest by which a proposal names its change."""
        digest = hashlib.sha256()
        for path, old, new in change:
            words = [old[0], new[0], self.content_digest(*old), self.content_digest(*new)]
            digest.update(path + b"\0" + " ".join(words).encode() + b"\n")
        return digest.hexdigest()

    def lines(self, file):
        return set(re.findall(rb"[^\n]*\n|[^\n]+", self.read(file[1], "blob")))


def is_made_of(bundle, file, approved, before):
    """Whether a file is the approved one, or has only lines of that and of the file before."""
    if file == approved:
        return True
    are_regular = all(mode.startswith("100") for mode, _ in (file, approved, before))
    if not are_regular or file[0] not in (approved[0], before[0]):
        return False
    return bundle.lines(file) <= bundle.lines(approved) | bundle.lines(before)


def compare_part(bundle, part, commit):
    """Returns the paths at which a commit has something that its part does not give it."""
    parent, *others = bundle.commit(commit)[1]
    if others not in ([], [part["to"]]):
        raise Differs(f"commit {commit[:12]} has a parent that was not approved")
    change = bundle.change(part["from"], part["to"])
    if bundle.change_digest(change) != part["change"]:
        raise Differs(f"commit {part['to'][:12]} is not the change that was approved")
    if others and run(*bundle.git, "merge-base", "--is-ancestor", part["from"], parent) is None:
        raise Differs(f"commit {commit[:12]} also brings the commits below its change")
    approved = {path: new for path, _, new in change}
    return [
        path.decode(errors="replace")
        for path, before, file in bundle.change(parent, commit)
        if path not in approved or not is_made_of(bundle, file, approved[path], before)
    ]


def compare_merge(bundle, move, parts):
    """Compares a renewal or batch, which nobody has reviewed, with the approved changes in it."""
    commits = [move["to"]]
    for _ in parts:
        parents = bundle.commit(commits[0])[1]
        commits = parents[:1] + commits
    if commits[0] != move["from"] or len(commits) <= len(parts):
        raise Differs("it does not have one commit for each approved change")
    paths, missing = set(), None
    for part, commit in zip(parts, commits[1:]):
        try:
            paths.update(compare_part(bundle, bundle.proposal(part), commit))
        except Missing as error:
            missing = error  # A later part can still differ.
    if paths:
        raise Differs(f"nobody approved its changes to {some(sorted(paths))}")
    if missing:
        raise missing


def is_replaced(bundle, move, moves, value):
    """Whether a rewrite or deletion follows a decision, and has landed if the ref has a value."""
    following = {later["base"]: later for later in moves}
    is_removed = False
    while move := following.pop(move["proposal"], None):
        entry = move["proposal"]
        is_rewrite = entry in bundle.entries and bundle.proposal(entry)["rewrite"]
        is_removed = is_removed or is_rewrite or move["to"] is None
        if is_removed and value in (None, move["to"]):
            return True
    return False


def compare_merges(bundle, agreed, manifest):
    """Compares each renewal and batch. Returns the refs with an exception, and the failures."""
    findings = manifest["findings"]
    accepted = {found["proposal"] for found in findings if found["kind"] == "accepted-decision"}
    certified = {manifest["ledger"]} | {move["proposal"] for move in agreed}
    moves = [move for move in agreed if "ref" in move]
    compared, names, failures = 0, set(), []
    for move in moves:
        ref = move["ref"]
        decision = f"decision {move['proposal'][:12]} about {ref}"
        need(move["base"] in certified, f"{decision} follows one that has no certificate")
        try:
            proposal = bundle.proposal(move["proposal"])
            if proposal["renews"] or "carries" in proposal:
                compare_merge(bundle, move, proposal.get("carries") or [proposal["renews"]])
                compared += 1
        except Differs as why:
            say(f"DIFFERS {decision}: {why}")
            names.add(ref)
            if move["proposal"] not in accepted:
                failures.append(f"{decision} differs from what was approved: {why}")
        except Missing as lost:
            say(f"NOT COMPARED {decision}: the bundle lacks {str(lost)[:12]}")
            if is_replaced(bundle, move, moves, manifest["refs"].get(ref)):
                say("    a later decision has rewritten or deleted the ref")
            else:
                names.add(ref)
    if compared:
        say(f"merges:       {compared}, each with only the files and lines of approved changes")
    return names, failures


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
        command = (*git, "cat-file", "--batch")
        with subprocess.Popen(command, env=environment(), stdin=PIPE, stdout=PIPE) as reader:
            undecided, failures = compare_merges(Bundle(git, reader), agreed, manifest)
        undecided |= report_moves(git, agreed)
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
    need(not failures, "; ".join(failures))
    if manifest["verdict"] == "nothing-verified":
        undecided |= uncertified
    return ledger, sorted(undecided)


def verdict(asked):
    """Returns the exit status and the verdict."""
    try:
        ledger, undecided = check(asked)
    except Failed as failed:
        return 7, f"FAILED: {failed}."
    except (AttributeError, LookupError, OSError, TypeError, ValueError) as error:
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
