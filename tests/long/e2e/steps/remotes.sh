# Steps about remotes, and about clones that lack something.

# Bob joins, and then alice proposes. Enters the clone of bob, which has not seen the proposal ID.
behind() {
    team 'alice bob'
    propose a
    cd "$W/bob"
}

# lane MEMBER: prints the full name of a member's lane.
lane() {
    echo "refs/quorum/$(git config quorum.ledger | cut -c-16)/lane/$1"
}

# Fetches the entries of alice, without the commits that they name.
fetch_lane() {
    git fetch -q origin "$(lane alice):$(lane alice)"
}

Sync() {
    behind
    reach checkout "$ID"
    changes 'git quorum checkout "$ID"'
}

SyncWithAnother() {
    team 'alice bob'
    git clone -q --mirror ../server.git ../backup.git
    propose a
    as bob sync
    as bob approve "$ID" -m Fine
    # The server is restored from a backup, and bob loses his clone. His review builds on an entry
    # that is gone from both.
    mv ../server.git ../complete.git
    mv ../backup.git ../server.git
    clone new
    git remote add complete ../complete.git
    git quorum join --as bob --key ../keys/bob
    reach sync
    fill NAME complete
    changes 'git quorum sync'
}

SyncAndFetch() {
    behind
    fetch_lane
    reach diff "$ID"
    changes 'git quorum diff "$ID"'
}

FetchFrom() {
    behind
    reach compare ../alice
    changes 'git quorum checkout "$ID"'
}

Unshallow() {
    team alice
    git clone -q --depth 1 "file://$W/server.git" ../shallow
    cd ../shallow
    git quorum join
    reach verify
    changes 'git quorum verify'
}

CloneInFormat() {
    export GIT_DEFAULT_HASH=sha256
    team alice
    unset GIT_DEFAULT_HASH
    git init -q --object-format=sha1 ../other
    cd ../other
    git remote add origin ../server.git
    reach join
    fill URL ../server.git
    changes 'git -C server quorum join'
}

CloneAgain() {
    team alice
    git -C ../server.git config uploadpack.allowFilter true
    cd "$W"
    git clone -q --filter=blob:none "file://$W/server.git" partial
    git -C partial quorum join
    reach verify -C partial
    says 'clone it again, without --filter'
    NEXT='rm -rf partial; git clone server.git partial; git -C partial quorum join'
    changes 'git -C partial quorum verify'
}

Fsck() {
    team 'alice bob'
    propose a
    entry=$(git rev-parse "$(lane alice)")
    propose b
    rm -f ".git/objects/$(echo "$entry" | sed 's|..|&/|')"
    reach verify
    shows "missing commit $entry" 2
}

DeleteOnRemote() {
    team alice --protect topic
    git push -q origin main:topic main:refs/heads/refs/heads/topic
    ask propose --delete --onto topic -m 'Delete topic'
    ID=$(field data.id)
    decide "$ID"
    reach land "$ID"
    last_resort
    changes 'git quorum land "$ID"'
}

NameRemote() {
    team alice
    git config quorum.remote origin
    git remote remove origin
    reach sync
    says 'git remote add'
    NEXT='git remote add origin ../server.git'
    changes 'git quorum sync'
}

PushWhereFetched() {
    team 'alice bob'
    git clone -q --mirror ../server.git ../aside.git
    git remote set-url --push origin ../aside.git
    git switch -qc work
    commit a
    reach propose -m 'Write a'
    changes 'git quorum sync'

    # A rule for addresses has the same effect, without a setting of the remote.
    git config --unset remote.origin.pushurl
    git config "url.$W/aside.git.pushInsteadOf" "$W/server.git"
    git switch -qc other main
    commit b
    reach propose -m 'Write b'
    changes 'git quorum sync'
}

ChooseRemote() {
    team alice
    git remote rename origin one
    git remote add two ../server.git
    reach sync
    changes 'git quorum sync'
}

RestoreRemote() {
    team alice
    git quorum sync
    git remote remove origin
    reach sync
    changes 'git quorum sync'
}

ListRemotes() {
    team alice
    reach sync --remote orign
    shows origin
}

AskOperator() {
    behind
    git quorum sync
    git -C ../server.git update-ref -d "$(lane alice)"
    reach faults --remote origin
    warns 'ask whoever runs the remote; this clone keeps what it saw before'
    git quorum show "$ID"
}

SetPatience() {
    team alice
    git config quorum.patience soon
    reach sync
    changes 'git quorum sync'
}
