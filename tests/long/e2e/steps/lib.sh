# What the cases share. A case runs with `set -eu` in an empty directory, and KIND is its name. Its
# hint contains WORDS. PYTHON is the path of an interpreter.

W=$PWD

fail() {
    echo "$KIND: $*" >&2
    exit 1
}

# field PATH: prints a field of the last response, such as data.id. Prints nothing for null.
field() {
    "$PYTHON" -I -S -c '
import json, sys
value = json.load(open(sys.argv[1]))
for name in sys.argv[2].split("."):
    value = value[int(name)] if isinstance(value, list) else value.get(name)
print("" if value is None else value)' "$W/response" "$1"
}

# ask ARGUMENT...: runs git quorum, and keeps the response, whatever the exit status is.
ask() {
    subcommand=$1
    shift
    git quorum "$subcommand" --json "$@" >"$W/response" 2>"$W/log" || :
}

# has_words TEXT: the text has the words of this case's hint.
has_words() {
    case $1 in
    *"$WORDS"*) ;;
    *) fail "not reached: $(cat "$W/response" "$W/log")" ;;
    esac
}

# reach ARGUMENT...: like ask, and the response must have the hint of this case. NEXT is its command,
# which needs a warning if it deletes or drops something.
reach() {
    ask "$@"
    NEXT=$(field next)
    has_words "$NEXT $(field hint) $(field notes)"
    case $NEXT in
    *--rewrite* | *--delete* | *--force* | *"update-ref -d"*)
        grep -q "DROPS\|DELETES" "$W/response" || fail "no warning: $NEXT"
        ;;
    esac
}

# last_resort: the step has no command. NEXT becomes the one that its words name after the loss.
last_resort() {
    [ -z "$NEXT" ] || fail "has a command: $NEXT"
    NEXT=$(field hint | sed -n 's/.*, which D[A-Z]* [^:]*: //p')
}

# fill WORD VALUE: replaces a word in capitals, as the user would.
fill() {
    case $NEXT in
    *"$1"*) NEXT=${NEXT%%"$1"*}$2${NEXT#*"$1"} ;;
    *) fail "no $1 in: $NEXT" ;;
    esac
}

# changes CONDITION: the command of the step succeeds, and makes a false condition true.
changes() {
    [ -n "$NEXT" ] || fail "no command: $(cat "$W/response")"
    if (eval "$1") >/dev/null 2>&1; then fail "true before the step: $1"; fi
    sh -ec "$NEXT" || fail "failed: $NEXT"
    (eval "$1") || fail "false after $NEXT: $1"
    touch "$W/followed"
}

# shows TEXT [STATUS]: the command of the step only shows something, and that includes the text.
shows() {
    [ -n "$NEXT" ] || fail "no command: $(cat "$W/response")"
    status=0
    sh -ec "$NEXT" >"$W/shown" 2>&1 || status=$?
    [ "$status" = "${2:-0}" ] || fail "status $status of $NEXT: $(cat "$W/shown")"
    grep -qF -- "$1" "$W/shown" || fail "no '$1' in: $(cat "$W/shown")"
    touch "$W/followed"
}

# says TEXT: the words of the step include the text. If the user can act on them, the case then sets
# NEXT to what they describe, and calls `changes`.
says() {
    grep -qF -- "$1" "$W/response" || fail "no '$1' in: $(cat "$W/response")"
}

# warns TEXT: the step is for people outside of this program, and has nothing to run.
warns() {
    says "$1"
    [ -z "$NEXT" ] || fail "has a command: $NEXT"
    touch "$W/followed"
}

# commit FILE [TEXT]
commit() {
    echo "${2:-$1}" >"$1"
    git add "$1"
    git commit -qm "Write $1"
}

key() {
    [ -e "$W/keys/$1" ] || ssh-keygen -q -t ed25519 -N '' -f "$W/keys/$1"
}

# clone NAME: enters a new clone of server.git, which is created with one commit if it is missing.
clone() {
    mkdir -p "$W/keys"
    [ -e "$W/server.git" ] || git init -q --bare "$W/server.git"
    git clone -q "$W/server.git" "$W/$1" 2>/dev/null
    cd "$W/$1"
    git rev-parse -q --verify HEAD >/dev/null || { commit readme && git push -q -u origin main; }
}

# team 'NAME...' [OPTION...]: a ledger that protects main, and a clone for each member. Enters the
# first. The options are those of init.
team() {
    MEMBERS=$1
    first=${1%% *}
    shift
    clone "$first"
    for member in $MEMBERS; do
        key "$member"
        set -- "$@" --member "$member=$W/keys/$member.pub"
    done
    git quorum init --as "$first" --key "$W/keys/$first" --protect main "$@"
    for member in ${MEMBERS#"$first"}; do
        (clone "$member" && git quorum join --as "$member" --key "$W/keys/$member")
    done
}

# as MEMBER ARGUMENT...: runs git quorum in a member's clone.
as() {
    (cd "$W/$1" && shift && git quorum "$@")
}

# propose FILE [TEXT]: proposes a commit on a new branch of origin/main. ID is the proposal.
propose() {
    git switch -q --no-track -c "work-$1" origin/main
    commit "$@"
    ask propose -m "Write $1"
    ID=$(field data.id)
}

# decide ID: the other members approve, and all sync until they have voted.
decide() {
    for member in $MEMBERS; do
        [ "$PWD" = "$W/$member" ] || { as "$member" sync && as "$member" approve "$1" -m Fine; }
    done
    for member in $MEMBERS $MEMBERS; do as "$member" sync; done
}

# solo [OPTION...]: enters the clone app, in which `start` has made a panel with the reviewer a. It
# objects to an added line that begins with `bug`. The tests fail beside a file `broken`.
solo() {
    clone app
    key owner
    start --reviewer=a=../review.sh --check='test ! -e broken' "$@"
}

start() {
    git quorum start --port=0 --owner-key "$W/keys/owner" $START_OPTIONS "$@"
}

# eventually CONDITION: waits a minute at most.
eventually() {
    tries=600
    until (eval "$1") >/dev/null 2>&1; do
        tries=$((tries - 1))
        [ "$tries" -gt 0 ] || fail "never true: $1"
        sleep 0.1
    done
}
