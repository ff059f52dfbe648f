# Steps while a change is proposed, read and judged.

# has TEXT ARGUMENT...: git quorum prints the text.
has() {
    text=$1
    shift
    git quorum "$@" | grep -q -- "$text"
}

# is STATE ID: this clone knows the proposal in that state.
is() {
    has "^[0-9a-f]*  $1 " status "$2"
}

# on_server FILE TEXT [BRANCH]: after a landing, the branch has the file with that text.
on_server() {
    git quorum land && [ "$(git -C "$W/server.git" show "${3:-main}:$1")" = "$2" ]
}

# to_bob: enters bob's clone, which then knows what alice has done.
to_bob() {
    cd "$W/bob"
    git quorum sync
}

# for_review [OPTION...]: alice proposes the file a. Enters bob's clone.
for_review() {
    team 'alice bob' "$@"
    propose a
    to_bob
}

# overtaken FILE: main gets the file a, and a branch that began before gets FILE.
overtaken() {
    git switch -q -c late
    commit "$1" late
    propose a
    git quorum land
    git switch -q late
}

# resolve_and_propose [OPTION...]: the step stops at the conflict in a, and its words say the rest.
resolve_and_propose() {
    says 'resolve the conflicts, commit, then: git quorum propose'"${*:+ $*}"
    NEXT="($NEXT) || git status --short | grep '^AA a'
        echo both >a; git commit -qam Merge; git quorum propose -m Both $*"
}

# `wait` has no limit of its own, and a broken case must not hang.
limit_wait() {
    NEXT="$NEXT --timeout 120"
}

Status() {
    team 'alice bob'
    propose a
    reach land "$ID"
    shows 'needs 1 more approval, from bob'
}

Overview() {
    team 'alice bob'
    propose a
    reach show 'Write a'
    shows "$(printf %.12s "$ID")"
}

Show() {
    for_review
    commit b
    reach propose --replaces "$ID"
    shows 'by alice'
}

Why() {
    team alice
    propose a one
    git quorum land
    git switch -q -c more
    printf 'one\ntwo\n' >a
    git commit -qam More
    git quorum propose -m More
    git quorum land
    reach why a
    shows 'approved by alice'
}

Review() {
    for_review
    reach next
    shows 'Write a'
}

# Only a proposal without a patch is shown whole.
Approve() {
    team 'alice bob'
    git quorum ask storage -m 'Which one?'
    ask answer storage Files -m Simple
    ID=$(field data.id)
    to_bob
    reach show "$ID"
    fill TEXT Fine
    changes 'is approved "$ID"'
}

Check() {
    team alice
    git quorum charter require-check lint --member alice
    propose a
    reach next
    fill COMMAND 'test -e a'
    changes 'is decided "$ID"'
}

RunCheck() {
    for_review --check 'test -e a'
    git quorum approve "$ID" -m Fine
    reach next
    changes 'is approved "$ID"'
}

ReadPatch() {
    team 'alice bob carol dave'
    propose a
    MEMBERS='alice bob carol'
    decide "$ID"
    cd "$W/dave"
    git quorum sync
    reach spot-checks 100
    shows '+a'
}

ReadWholePatch() {
    team 'alice bob'
    propose a "$(seq 9000; echo last line)"
    to_bob
    reach diff "$ID"
    shows '+last line'
}

ReviewSince() {
    for_review
    git quorum reject "$ID" -m 'b is missing'
    cd "$W/alice"
    commit b
    git quorum propose --replaces "$ID"
    to_bob
    reach next
    shows '+b'
}

AwaitTasks() {
    for_review
    reach next --wait
    cd "$W/alice"
    propose b
    cd "$W/bob"
    changes 'has "Write b" next'
}

OthersReview() {
    team 'alice bob'
    propose a
    reach status "$ID"
    limit_wait
    { as bob approve "$ID" -m Fine && as bob wait "$ID" --timeout 120; } &
    changes 'is decided "$ID"'
    wait $!
}

OthersCheck() {
    for_review --check 'test -e a'
    git quorum approve "$ID" -m Fine
    cd "$W/alice"
    git quorum sync
    reach status "$ID"
    limit_wait
    { as bob check "$ID" tests && as bob wait "$ID" --timeout 120; } &
    changes 'is decided "$ID"'
    wait $!
}

OthersSync() {
    for_review
    git quorum approve "$ID" -m Fine
    reach status "$ID"
    limit_wait
    as alice wait "$ID" --timeout 120 &
    changes 'is decided "$ID"'
    wait $!
}

AuthorRevises() {
    for_review --check 'test ! -e a || test -e b'
    reach check "$ID" tests
    limit_wait
    (cd "$W/alice" && commit b && git quorum propose --replaces "$ID") &
    # The old proposal is never decided, so the wait ends with that status.
    shows 'replaced by' 6
    wait $!
}

# The program signs nothing false. So alice edits her entry, and signs it with ssh-keygen.
RejectFalse() {
    team 'alice bob'
    git switch -q -c work
    commit a
    git quorum propose -m 'Write a' --no-approve --local
    lane=$(git for-each-ref --format='%(refname)' 'refs/quorum/*/lane/alice')
    header=$(git cat-file commit "$lane" | grep -o '^gpgsig[^ ]*')
    git cat-file commit "$lane" |
        sed '/^gpgsig/,/END SSH SIGNATURE/d; s/"rewrite":false/"rewrite":true/' >"$W/entry"
    ssh-keygen -q -Y sign -n git -f "$W/keys/alice" "$W/entry"
    sed "s/^/ /; 1s/^/$header/" "$W/entry.sig" >"$W/header"
    entry=$(sed "/^committer /r $W/header" "$W/entry" | git hash-object -t commit -w --stdin)
    ID=$(python3 -c 'import hashlib, sys
print(hashlib.sha256(sys.stdin.buffer.read()).hexdigest())' <"$W/entry")
    git push -q origin "$entry:$lane" "HEAD:${lane%/lane/alice}/proposal/$ID"
    to_bob
    reach show "$ID"
    changes 'is rejected "$ID"'
}

Repeat() {
    for_review
    git quorum reject "$ID" -m 'b is missing'
    cd "$W/alice"
    git quorum sync
    reach status "$ID"
    commit b
    changes 'is replaced "$ID" && has " open .*Write a" status'
}

Withdraw() {
    team 'alice bob'
    ask charter protect stable
    ID=$(field data.id)
    as bob reject "$ID" -m 'Not yet'
    git quorum sync
    reach status "$ID"
    changes 'is withdrawn "$ID"'
}

# A ratified move leaves out the decision about b, which had not landed.
ProposeAgain() {
    team alice
    propose a
    git quorum land
    propose b
    git switch -q --detach origin/main
    commit slip
    git push -q origin HEAD:main
    commit c
    git quorum propose --ratify -m 'Keep it'
    git quorum land
    git switch -q work-b
    reach status "$ID"
    fill TITLE Again
    changes 'on_server b b'
}

NameRef() {
    team alice --protect stable
    git push -q origin main:stable
    git switch -q -c work
    commit a
    reach propose -m 'Write a'
    says 'name one: --onto refs/heads/main'
    NEXT="git quorum propose -m 'Write a' --onto refs/heads/main"
    changes 'on_server a a'
}

MergeOrRebase() {
    team alice
    overtaken b
    reach propose -m 'Write b' --keep-commits
    says '--merge builds the merge'
    NEXT="git quorum propose -m 'Write b' --merge"
    changes 'on_server a a && on_server b late'
}

MergeByHand() {
    team alice
    overtaken a
    git switch -q --detach origin/main
    reach propose late -m Late
    resolve_and_propose
    changes 'on_server a both'
}

MergeByHandFor() {
    team alice
    overtaken a
    git quorum charter protect stable
    git push -q origin main:stable
    reach propose -m Late --merge --onto main
    resolve_and_propose --onto refs/heads/main
    changes 'on_server a both'
}

# The change b is stacked on a, which its author gives up.
Rebase() {
    team 'alice bob' --history linear
    propose a
    lower=$ID
    commit b
    ask propose -m 'Write b'
    ID=$(field data.id)
    git quorum withdraw "$lower"
    reach status "$ID"
    changes 'has " open .*Write b" status && test ! -e a'
}

SwitchBack() {
    for_review
    reach checkout "$ID"
    changes '[ "$(git branch --show-current)" = main ]'
}

CheckOutUnmerged() {
    team 'alice bob'
    propose a
    late=$ID
    git switch -q -c other origin/main
    commit a other
    ask propose -m Other
    decide "$(field data.id)"
    git quorum land
    to_bob
    reach try "$late" -- true
    changes 'grep -qx a a'
}

Configure() {
    for_review --check true
    git config quorum.logLines many
    reach check "$ID" tests
    changes 'git quorum check "$ID" tests'
}

MoreDigits() {
    team alice
    propose a
    git quorum land
    git tag "$(printf %.8s "$ID")"
    reach why "$(printf %.8s "$ID")"
    says 'give more digits'
    NEXT="git quorum why $(printf %.12s "$ID")"
    shows 'approved by alice'
}
