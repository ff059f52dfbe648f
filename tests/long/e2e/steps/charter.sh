# Steps about the charter, and about questions.

# founder MEMBER...: enters alice's clone, which has no ledger. She and these members have keys.
founder() {
    clone alice
    for member in alice "$@"; do key "$member"; done
}

ShowCharter() {
    team 'alice bob'
    reach charter remove-member bobby
    shows bob
}

ApproveCharter() {
    team 'alice bob'
    ask charter protect stable
    ID=$(field data.id)
    cd "$W/bob"
    reach approve "$ID" -m Fine
    changes 'git quorum log | grep -q "bob .*approves"'
}

ProposeCharter() {
    team alice
    echo '{"name": "main", "target": "branch", "enforcement": "active",
        "rules": [{"type": "deletion"}],
        "conditions": {"ref_name": {"include": ["refs/heads/stable"], "exclude": []}}}' >rules.json
    reach charter import --ruleset rules.json -o 'new charter.toml'
    fill TITLE Stable
    changes 'git quorum charter show | grep -q stable'
}

ProposeUpgrade() {
    team alice --format 1
    (cd "$W/server.git" && git quorum install --server)
    propose a
    reach comment "$ID" -m Hello
    changes 'git quorum comment "$ID" -m Hello'
}

Answer() {
    team alice
    reach ask storage -m 'Which one?'
    fill ANSWER Files
    fill WHY Simple
    changes 'git quorum questions storage | grep -q Files'
}

# In a smaller team, one asker is enough to make the answer everybody's task.
ShowQuestion() {
    team 'alice bob carol dave'
    git quorum ask storage -m 'Which one?' --option Files
    cd "$W/bob"
    git quorum sync
    reach next
    shows Files
}

ListQuestions() {
    team alice
    git quorum ask storage -m 'Which one?'
    reach answer store Files -m Simple
    shows storage
}

AddMember() {
    founder bob
    init="--as alice --key ../keys/alice --protect main --member bob=../keys/bob.pub"
    reach init $init
    says 'add it with --member'
    NEXT="git quorum init $init --member alice=../keys/alice.pub"
    changes 'git quorum charter show'
}

SpreadDomains() {
    founder bob carol dave
    init="--as alice --key ../keys/alice --protect main"
    for member in alice bob carol dave; do
        init="$init --member $member=../keys/$member.pub,domain=office"
    done
    reach init $init
    says 'or pass --allow-concentrated-domains'
    NEXT="git quorum init $init --allow-concentrated-domains"
    changes 'git quorum charter show'
}
