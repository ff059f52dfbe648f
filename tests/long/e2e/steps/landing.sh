# Steps that move a protected branch to its decision, or deal with a move that nobody decided.

# server_has FILE
server_has() {
    git -C "$W/server.git" cat-file -e "main:$1"
}

# The file a has landed. The branch main of this clone has not followed.
landed() {
    team alice
    propose a
    git quorum land
}

# Pushes the file slip to main without a decision. The server has no gate.
slip() {
    git switch -q --detach origin/main
    commit slip
    git push -q origin HEAD:main
}

Land() {
    team alice
    propose a
    reach status "$ID"
    changes 'server_has a'
}

FastForward() {
    landed
    git switch -q main
    reach verify main
    changes 'test -e a'
}

FastForwardIn() {
    landed
    git worktree add -q "$W/other tree" main
    reach verify main
    changes 'test -e "$W/other tree/a"'
}

MoveBranch() {
    landed
    reach verify main
    changes 'git cat-file -e main:a'
}

RemoveStrayFile() {
    # With reftable, Git reads no file among the refs.
    export GIT_DEFAULT_REF_FORMAT=files
    team 'alice bob'
    propose a
    cd "$W/bob"
    echo '[.ShellClassInfo]' >.git/refs/desktop.ini
    reach sync
    changes 'git quorum sync'
}

ProposeOwnWork() {
    landed
    git switch -q main
    git merge -q --ff-only origin/main
    commit b
    reach verify main
    fill TITLE Mine
    changes 'git quorum land && git quorum verify main'
}

Ratify() {
    landed
    slip
    commit b
    reach propose -m 'Write b'
    shows '+slip'
    says 'to accept it, add --ratify'
    NEXT="git quorum propose -m 'Write b' --ratify"
    changes 'git quorum land && server_has slip && server_has b'
}

ResolveBypass() {
    landed
    propose b
    slip
    reach land "$ID"
    shows 'NOBODY DECIDED' 7
    NEXT=$(field hint | sed -n 's/^To undo it: //p')
    fill TITLE Undo
    changes 'git quorum land && ! server_has slip && server_has b'
}

# A reader without a member, who has only fetched the ledger's refs with Git.
FindWhoMovedIt() {
    landed
    slip
    clone reader
    git fetch -q origin 'refs/quorum/*:refs/quorum/*'
    reach verify --offline
    warns 'find out who moved the ref'
}

ProposeDecidedValue() {
    landed
    slip
    git quorum sync
    reach verify
    last_resort
    fill TITLE Undo
    changes 'git quorum land && server_has a && ! server_has slip'
}
