# Steps while a clone, a member or a server is set up.

pin() {
    git config quorum.ledger
}

# Alice creates a ledger with the id LEDGER. Enters a clone of bob, who has not joined it.
invited() {
    clone bob
    key bob
    team alice --member "bob=$W/keys/bob.pub"
    LEDGER=$(pin)
    cd "$W/bob"
}

# Completes the step as bob, and follows it.
bob_joins() {
    fill NAME bob
    fill FILE ../keys/bob
    changes 'git quorum next'
}

# Enters a clone in which `team new` has made the worktrees ../team/alice and ../team/bob.
worktree_team() {
    clone app
    git quorum team new --dir ../team alice bob
}

# approve_charter ID DIR: bob agrees to a new charter, and both vote. DIR has their directories.
approve_charter() {
    ask show -C "$2/bob" "$1"
    NEXT=$(field next)
    (cd "$2/bob" && sh -ec "$NEXT")
    for member in alice bob alice; do git -C "$2/$member" quorum sync; done
}

# remove_bob DIR: decides a charter without bob.
remove_bob() {
    ask charter -C "$1/alice" remove-member bob
    git -C "$1/bob" quorum sync
    approve_charter "$(field data.proposal.id)" "$1"
}

# Bob creates a ledger of his own in a clone, without the remote. The options are those of init.
init_bob() {
    git quorum init --as bob --key ../keys/bob --member bob=../keys/bob.pub --protect main "$@"
}

has_gate() {
    grep -q quorum hooks/pre-receive
}

# hook FILE TEXT: writes a hook of the user's own. The text tells it from others.
hook() {
    printf '#!/bin/sh\n# %s\n' "$2" >"$1"
    chmod +x "$1"
}

JoinGenesis() {
    invited
    git config quorum.ledger "$LEDGER"
    reach status
    changes 'git quorum status'
}

Join() {
    invited
    git quorum join
    reach next
    bob_joins
}

JoinAs() {
    team alice
    git config --unset quorum.key
    reach sync
    fill FILE ../keys/alice
    changes 'git quorum sync'
}

FindKey() {
    team alice
    mv ../keys/alice ../moved
    reach sync
    fill FILE ../moved
    changes 'git quorum sync'
}

Prime() {
    clone app
    reach team new alice
    shows alice
}

FinishRemoval() {
    worktree_team
    reach team remove bob --as alice
    step=$NEXT
    approve_charter "$(field data.proposal.id)" ../team
    NEXT=$step
    changes 'test ! -e ../team/bob'
}

SaveWork() {
    worktree_team
    remove_bob ../team
    echo draft >../team/bob/notes
    reach team remove bob
    shows notes
    says 'commit, move or delete them, and run it again'
    NEXT='mv ../team/bob/notes ..; git quorum team remove bob'
    changes 'test ! -e ../team/bob'
}

JoinOrInit() {
    invited
    reach status
    changes 'git quorum status'
}

TellMembers() {
    clone alice
    key alice
    key bob
    reach init --as alice --key ../keys/alice --protect main \
        --member alice=../keys/alice.pub --member bob=../keys/bob.pub
    clone bob
    bob_joins
}

Succeed() {
    team 'alice bob'
    before=$(pin)
    reach init --succeeds 'Bob has left' --as alice --key ../keys/alice --protect main \
        --member alice=../keys/alice.pub
    shows 'Bob has left'
    reach ${NEXT#git quorum }
    changes '[ "$(pin)" != "$before" ]'
}

AskFounder() {
    invited
    reach join --genesis "$(echo "$LEDGER" | tr 0-9a-f 1-9a-f0)"
    says "ask the ledger's creator for its id"
    NEXT="git quorum join --genesis $(git -C ../alice config quorum.ledger)"
    changes '[ "$(pin)" = "$LEDGER" ]'
}

Unpin() {
    invited
    init_bob --local
    reach join --genesis "$LEDGER"
    changes 'git quorum join --genesis "$LEDGER"'

    git config quorum.ledger junk
    reach status
    changes 'git quorum join --genesis "$LEDGER"'
}

GiveUpOwnLedger() {
    invited
    init_bob --local
    reach init --as bob --key ../keys/bob --member bob=../keys/bob.pub --protect main
    last_resort
    changes '[ "$(pin)" = "$LEDGER" ] && git quorum sync'
}

Found() {
    clone alice
    reach join
    fill NAME... alice
    changes 'git quorum join'
}

Observe() {
    team 'alice bob'
    remove_bob "$W"
    cd ../bob
    reach sync
    changes 'git quorum sync'
}

ObserveHere() {
    worktree_team
    remove_bob ../team
    cd ../team/bob
    reach sync
    changes 'git quorum sync'
}

ChooseLedger() {
    invited
    git init -q --bare ../empty.git
    cd ../empty.git
    reach install --server
    says 'name it: git quorum install --server --genesis ID'
    NEXT="git quorum install --server --genesis $LEDGER"
    changes has_gate
}

InstallServer() {
    team alice
    cd ../server.git
    reach install
    says 'git --git-dir=. quorum install --server'
    NEXT='git --git-dir=. quorum install --server'
    changes has_gate
}

ConfirmUninstallServer() {
    team alice
    cd ../server.git
    git quorum install --server
    reach uninstall --server
    says 'git quorum uninstall --server --yes'
    NEXT='git quorum uninstall --server --yes'
    changes '! has_gate'
}

KeepOneHook() {
    team alice
    cd ../server.git
    hook hooks/pre-receive first
    git quorum install --server
    for way in 'rm [^ ]*' 'mv [^ ]* [^ ]*$'; do
        hook hooks/pre-receive "$way"
        reach install --server
        says 'remove the one that is not needed, and run it again'
        NEXT=$(field hint | grep -o "$way")
        changes 'git quorum install --server'
    done
}

MoveHook() {
    team alice
    git config core.hooksPath "$PWD/hooks"
    mkdir hooks
    git quorum install
    # A hook manager writes to the directory that Git uses now, which is that of git-quorum.
    hook .git/hooks/quorum/hooks/pre-push manager
    reach install
    changes 'git quorum install'
    grep -q manager hooks/pre-push

    # Now the place is taken. Whatever the step is, it must not destroy the hook that is there.
    hook .git/hooks/quorum/hooks/pre-push another
    ask install
    sh -ec "$(field next)"
    grep -rq manager hooks || fail "a hook is lost after: $(field next)"
}

UseExistingKey() {
    clone bob
    key bob
    rm ../keys/bob.pub
    reach keygen bob --dir ../keys
    says '`--key FILE` uses the key that exists; `ssh-keygen -y -f FILE > FILE.pub`'
    NEXT='ssh-keygen -y -f ../keys/bob > ../keys/bob.pub'
    changes init_bob
}

Do() {
    team alice
    reach doctor
    says 'git quorum install'
    NEXT='git quorum install'
    changes 'test -e .git/hooks/reference-transaction || test -e .git/hooks/quorum/hooks.config'
}
