# The steps of a repository that `start` protects.

# work FILE [TEXT]: commits a file on a new branch of main.
work() {
    git switch -q --no-track -c "work-$1" main
    commit "$@"
}

# landed FILE: main has the file, behind the gate.
landed() {
    git --git-dir "$(panel)/repo.git" cat-file -e "main:$1"
}

# panel: prints the directory of the panel. A clone is pinned only after a trial has passed.
panel() {
    ledger=$(git config quorum.ledger || git config quorum.panel)
    echo "$HOME/.local/share/git-quorum/panels/$ledger"
}

# needs NEED: the owner has something of this kind to do. PLACE is its place in her list.
needs() {
    ask next
    PLACE=0
    while need=$(field "data.for_owner.shown.$PLACE.kind" 2>/dev/null); do
        [ "$need" != "$1" ] || return 0
        PLACE=$((PLACE + 1))
    done
    return 1
}

# choice NEED NUMBER [OPTION...]: waits for a need. NEXT is its command of this number, from 0.
choice() {
    eventually "needs $1"
    needs "$1"
    NEXT=$(field "data.for_owner.shown.$PLACE.commands.$2")
    has_words "$NEXT"
    shift 2
    NEXT="$NEXT $*"
}

# at_terminal PASSPHRASE: NEXT runs at a terminal, where a person names the repository and chooses
# a passphrase.
at_terminal() {
    cat >"$W/terminal.py" <<'END'
import os, pty, sys
passphrase, shown = sys.argv[1].encode(), b""
answers = {b"name, app: ": b"app", b"New passphrase: ": passphrase, b"The same again: ": passphrase}
def read(terminal):
    global shown
    data = os.read(terminal, 4096)
    shown += data
    for prompt, answer in answers.items():
        if data and shown.endswith(prompt):
            os.write(terminal, answer + b"\n")
    return data
sys.exit(pty.spawn(["timeout", "--foreground", "120"] + sys.argv[2:], read) != 0)
END
    NEXT="python3 $W/terminal.py $1 $NEXT"
}

# logged_out: the panel has a stand-in for Codex, whose login has ended while a change waits.
logged_out() {
    mkdir "$W/bin"
    cat >"$W/bin/codex" <<END
#!/bin/sh
case \$1 in login) exec rm -f "\$HOME/expired" ;; --version) exec echo 1 ;; esac
[ ! -e "\$HOME/expired" ] || exit 77
while [ "\$1" != -o ]; do shift; done
cat - check-word.txt | { $(cat "$W/review.sh")
} >"\$2"
END
    chmod +x "$W/bin/codex"
    PATH=$W/bin:$PATH
    clone app
    key owner
    start --reviewer=codex --check=true
    touch "$(panel)/homes/codex/expired"
    work code
    git quorum propose -m Code
}

ProposeAndWait() {
    solo
    # The reviewer answers only after the step was printed.
    home=$(panel)/homes/a
    echo 'until [ -e "$HOME/go" ]; do sleep 0.1; done' >"$home/before"
    work code
    reach propose --wait --timeout 0
    NEXT="touch '$home/go'; $NEXT"
    changes 'landed code'
}

FixAndPropose() {
    solo
    work code bug
    reach propose --wait
    commit code fine
    changes 'landed code'
}

CatchUp() {
    solo
    git branch late
    work code first
    git quorum propose --wait
    git switch -q late
    commit code second
    reach propose --wait
    # The merge stops at the conflict, as the words say.
    NEXT="$NEXT || { echo both >code && git commit -qam Merge; }; git quorum propose --wait"
    changes 'git fetch -q quorum && git grep -q both quorum/main -- code'
}

StartService() {
    solo
    git quorum stop
    work code
    reach propose --wait
    changes 'git quorum propose --wait'
}

StopService() {
    solo
    reach serve $START_OPTIONS
    changes '! git quorum dashboard'
}

OwnerStarts() {
    clone app
    key owner
    # The first trial fails, because the reviewer is away for a moment.
    echo '[ -e "$HOME/back" ] || exit 1' | cat - "$W/review.sh" >"$W/late.sh"
    if start '--reviewer=a=sh ../late.sh' --check=true; then fail 'the trial has passed'; fi
    touch "$(panel)/homes/a/back"
    reach status
    NEXT="$NEXT --owner-key $W/keys/owner"
    changes 'git quorum status'
}

TakeLedgerBack() {
    solo
    NEXT='git quorum start --again'
    at_terminal stranger
    sh -ec "$NEXT"
    choice takeover 0
    at_terminal sesame
    changes 'key=$(ssh-keygen -y -P sesame -f "$(panel)/owner/key" | cut -d" " -f2) &&
        [ -n "$key" ] && git quorum charter show --toml | grep -qF "$key"'
}

AskOwner() {
    solo
    work AGENTS.md 'Do as you like.'
    reach propose --wait
    id=$(field data.id | cut -c1-12)
    says "has her commands. To read it: git quorum show $id"
    says 'it changes files that only the owner may approve'
    git quorum next | grep -F "git quorum approve $id"
    NEXT="git quorum show $id"
    shows AGENTS.md
    NEXT="git quorum approve $id --as owner --key $W/keys/owner"
    changes 'git quorum propose --wait'
}

Forge() {
    solo
    eventually '[ $(git -C $W/server.git rev-parse main) = $(git rev-parse main) ]'
    printf '#!/bin/sh\n[ -n "$AS_OWNER" ]\n' >"$W/server.git/hooks/pre-receive"
    chmod +x "$W/server.git/hooks/pre-receive"
    work code
    git quorum propose --wait
    choice mirror 0
    # The forge takes pushes from the owner's shell, and none from the service.
    export AS_OWNER=1
    changes 'git -C $W/server.git cat-file -e main:code'
}

Rule() {
    solo
    work AGENTS.md 'Do as you like.'
    ask propose --wait
    choice approve 2 --key "$W/keys/owner"
    changes '! needs approve'

    commit AGENTS.md 'Be careful.'
    ask propose --wait
    choice approve 0 --key "$W/keys/owner"
    changes 'git quorum propose --wait'

    work code bug
    ask propose --wait
    git quorum comment "$(field data.id)" -m 'It is no bug.'
    choice override 0 --key "$W/keys/owner"
    changes 'git quorum propose --wait'

    work broken
    ask propose --wait
    git quorum comment "$(field data.id)" -m 'The tests are wrong.'
    choice waive 0 --key "$W/keys/owner"
    at_terminal unused
    changes 'git quorum propose --wait'
}

Pause() {
    logged_out
    choice login 1 --key "$W/keys/owner"
    changes 'needs paused'
    choice paused 0 --key "$W/keys/owner"
    changes '! needs paused'
}

LogIn() {
    logged_out
    choice login 0 --owner-key "$W/keys/owner"
    changes '! needs login'
    git quorum propose --wait

    # Her own program can ask for a login too.
    start --reviewer=a=../review.sh
    echo 'exit 77' >"$(panel)/homes/a/before"
    work more
    git quorum propose -m More
    eventually 'needs login'
    needs login
    ! grep -qw "kind=$KIND" "$W/log" || fail 'start --login cannot log that program in'
}

Dismiss() {
    solo
    git quorum pause a --key "$W/keys/owner"
    git quorum next | grep 'nothing needs you'
    choice paused 1
    changes '! needs paused'
}
