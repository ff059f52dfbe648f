# The steps about evidence. Most cases need only one member, whose proposal is decided at once.

# decided: a has a ledger, LEDGER, in which the proposal ID has landed.
decided() {
    team a
    LEDGER=$(git config quorum.ledger)
    propose one
    git quorum land
}

# twin COMMAND...: runs a command as a, on a second machine with its own copy of the server.
twin() (
    git clone -q --mirror "$W/server.git" "$W/copy.git"
    git clone -q "$W/copy.git" "$W/twin"
    cd "$W/twin"
    export GIT_QUORUM_STATE="$W/other-state"
    git quorum join --as a --key "$W/keys/a"
    "$@"
)

# voted_twice: the key of a decides two changes for one slot. FAULT is the first fault.
voted_twice() {
    team a
    twin propose two
    propose one
    find_fault
}

find_fault() {
    LEDGER=$(git config quorum.ledger)
    ask faults --remote "$W/copy.git"
    FAULT=$(field data.faults.shown.0.id | cut -c1-12)
}

# proved: the file `proof` convicts a.
proved() {
    voted_twice
    git quorum faults --prove "$FAULT" -o proof
}

Verify() {
    voted_twice
    reach audit
    shows 'convicted by their own votes: a' 7
}

VerifyGenesis() {
    decided
    clone reader
    git fetch -q origin 'refs/quorum/*:refs/quorum/*'
    reach verify
    shows 'Verified: a quorum approved'
}

FetchAndVerify() {
    decided
    (clone reader && git quorum join --genesis "$LEDGER")
    propose two
    git quorum land
    cd ../reader
    git fetch -q origin main
    reach verify --offline
    changes 'git quorum verify --offline'
}

Convicted() {
    voted_twice
    reach verify
    shows "fault $FAULT" 7
}

ListFaults() {
    voted_twice
    reach land
    shows "fault $FAULT" 7
}

Prove() {
    voted_twice
    reach faults
    fill FILE proof
    changes 'git quorum check-proof proof --ledger $LEDGER'
}

CheckProof() {
    proved
    reach faults --prove "$FAULT" -o 'second proof'
    shows convict
    reach check-proof proof
    fill ID "$LEDGER"
    shows convict
}

# Only entries that join lanes cost memory, so this needs two members.
costly_proof() {
    team 'a b'
    cd ../b
    propose one
    rival=$ID
    propose two
    cd ../a
    twin git quorum approve "$rival" -m Fine
    git quorum approve "$ID" -m Fine
    find_fault
    git quorum faults --prove "$FAULT" -o proof
}

AllowMoreMemory() {
    costly_proof
    reach check-proof proof --memory 0
    fill BYTES 1000000
    shows convict 7
}

AllowMoreMemoryFor() {
    costly_proof
    reach check-proof proof --ledger "$LEDGER" --memory 0
    fill BYTES 1000000
    shows convict
}

CheckCertificate() {
    decided
    ask certificate "$ID" -o certificate
    digest=$(field data.charter)
    reach check-certificate certificate
    fill DIGEST "$digest"
    shows "$digest"
}

CompareWith() {
    team a
    reach checkpoint -o checkpoint
    shows 'both copies have the same entries'
}

CheckEvidence() {
    decided
    reach export "$W/the evidence"
    shows "VERIFIED: members of ledger $LEDGER"
}

AskForProof() {
    proved
    head -c 100 proof >received
    reach check-proof received --ledger "$LEDGER"
    says 'as `git quorum faults --prove ID -o FILE` writes it'
    NEXT="rm received && git quorum faults --prove $FAULT -o received"
    changes 'git quorum check-proof received --ledger $LEDGER'
}

DistrustFile() {
    echo '{}' >certificate
    reach check-certificate certificate
    warns 'do not trust any claim about this file'
}

DistrustLedger() {
    proved
    reach check-proof proof --ledger "$(echo "$LEDGER" | tr 0-9a-f 1-9a-f0)"
    warns 'it says nothing about members of your ledger'
}

WhyOnRef() {
    team a --protect release
    git switch -qc work
    commit one
    git quorum propose --onto release -m 'For the release'
    git quorum land
    reach why "$(git rev-parse HEAD)" --ref main
    shows 'For the release'
}

MakeAuditorKey() {
    decided
    reach attest main --key "$W/keys/a" -o attestation
    changes 'git quorum attest main --key ~/.local/state/git-quorum/keys/auditor -o attestation'
}

SetSpotChecks() {
    team a
    git config quorum.spotChecks 10
    reach spot-checks
    changes 'git quorum spot-checks'
    git config quorum.spotChecks many
    reach spot-checks
    changes 'git quorum spot-checks'
}
