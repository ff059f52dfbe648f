//! `git quorum attest`: what an auditor can sign, and with which key.

use git_quorum_audit::attestation::{highest_level, unbroken};
use git_quorum_audit::dsse::Envelope;
use git_quorum_core::charter::{Charter, MemberKind};
use git_quorum_core::consensus::{PAYLOAD_TYPE, dsse_encoding};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::Value;
use testutils::fixtures::evidence::files;
use testutils::lab::{Lab, charter, propose, public_key};
use testutils::world::Team;

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// A ledger in which these members are persons.
fn ledger_with(persons: &[&str]) -> Lab {
    let plain = charter(&MEMBERS);
    let mut members = plain.members().to_vec();
    for member in &mut members {
        if persons.contains(&member.name.as_str()) {
            member.kind = MemberKind::Human;
        }
    }
    let rules = plain.rules().clone();
    let charter = Charter::new(members, plain.protected().to_vec(), vec![], rules);
    Lab::found("alice", charter.unwrap())
}

/// Lets alice, bob and carol decide a proposal of alice.
fn decide(lab: &mut Lab, proposal: RefProposal) -> EntryId {
    let three = &MEMBERS[..3];
    let proposal = lab.say("alice", vec![Statement::Propose(proposal)]);
    lab.support(three, proposal);
    for member in three {
        let vote = lab.precommit(member, lab.ledger, proposal, 0);
        lab.say(member, vec![vote]);
    }
    assert!(lab.tally.is_decided(proposal));
    proposal
}

/// The change that `propose` makes.
fn change(base: EntryId, n: u8) -> RefProposal {
    match propose(base, n) {
        Statement::Propose(change) => change,
        other => panic!("{other:?}"),
    }
}

#[test]
fn level_4_needs_two_persons_for_each_decision() {
    for (persons, level) in [
        (&[][..], 3),
        (&["alice"], 3),
        (&["alice", "carol"], 4),
        // Dave has not approved it.
        (&["alice", "dave"], 3),
    ] {
        let mut lab = ledger_with(persons);
        let ledger = lab.ledger;
        let decision = decide(&mut lab, change(ledger, 1));
        assert_eq!(highest_level(&lab.tally, &[decision]), level, "{persons:?}");
    }
}

#[test]
fn level_2_needs_a_continuous_history() {
    let mut lab = ledger_with(&MEMBERS);
    let ledger = lab.ledger;
    let first = change(ledger, 1);
    let value = first.to;
    let first = decide(&mut lab, first);
    let next = RefProposal {
        from: value,
        ..change(first, 2)
    };
    let rewrite = RefProposal {
        rewrite: true,
        ..next.clone()
    };
    // Somebody moved main without a decision before this one.
    let gap = change(first, 2);
    for (second, level) in [(next, 4), (rewrite, 1), (gap, 1)] {
        let mut lab = lab.clone();
        let second = decide(&mut lab, second);
        assert_eq!(highest_level(&lab.tally, &[first, second]), level);
    }
}

/// SLSA claims nothing about revisions before a lapse, and tracks each control anew after it.
#[test]
fn what_happened_long_ago_rules_out_no_level() {
    let mut lab = ledger_with(&MEMBERS);
    let ledger = lab.ledger;
    let first = change(ledger, 1);
    let start = first.to;
    let first = decide(&mut lab, first);
    let rewrite = RefProposal {
        from: start,
        rewrite: true,
        ..change(first, 2)
    };
    let deletion = RefProposal {
        rewrite: false,
        to: None,
        ..rewrite.clone()
    };
    // Somebody moved main without a decision before this one.
    let gap = change(first, 2);
    for lapse in [rewrite, deletion, gap] {
        let mut lab = lab.clone();
        let after = lapse.to;
        let lapse = decide(&mut lab, lapse);
        let next = RefProposal {
            from: after,
            ..change(lapse, 3)
        };
        let next = decide(&mut lab, next);
        let all = [first, lapse, next];
        assert_eq!(highest_level(&lab.tally, &all[..2]), 1);
        assert_eq!(highest_level(&lab.tally, &all), 4);
        assert_eq!(unbroken(&lab.tally, &all, 4), [next]);
        assert_eq!(unbroken(&lab.tally, &all, 1), all);
    }
}

#[test]
fn an_auditor_signs_decided_values_only_and_never_with_the_key_of_a_member() {
    let team = Team::with_seats(&MEMBERS, 3);
    let alice = &team.seats[0];
    let key = |name: &str| team.world.key(name).to_str().unwrap().to_owned();
    let (auditor, bob) = (key("auditor"), key("bob"));
    let attest = ["attest", "main", "--key", &auditor, "-o", "../main.json"];
    alice.no(7, "VERIFICATION_FAILED", &attest);
    let proposal = team.decide("one");
    alice.sync();

    let signed_before = files(&alice.state);
    let mut with_member = attest;
    with_member[3] = &bob;
    let refused = alice.no(1, "KEY", &with_member);
    assert!(
        refused["message"]
            .as_str()
            .unwrap()
            .contains("belongs to bob")
    );
    let claim = [&attest[..], &["--level", "4"]].concat();
    alice.no(6, "LEVEL_NOT_MET", &claim);
    let attested = alice.ok(&attest);
    assert_eq!(attested["decision"], proposal);
    assert!(
        files(&alice.state) == signed_before,
        "the sign state knows of it"
    );
    alice.no(4, "FILE_EXISTS", &attest);

    let text = std::fs::read(team.world.path("main.json")).unwrap();
    let envelope: Envelope = serde_json::from_slice(&text).unwrap();
    let statement = envelope.text().unwrap();
    let data = dsse_encoding(PAYLOAD_TYPE, &statement);
    let [signature] = envelope.signatures.as_slice() else {
        panic!("{envelope:?}")
    };
    assert!(signature.is_by(&public_key("auditor"), &data));
    let statement: Value = serde_json::from_str(&statement).unwrap();
    let main = alice.git(&["rev-parse", "origin/main"]);
    assert_eq!(statement["subject"][0]["digest"]["gitCommit"], main);

    // Nobody vouches for the ledger id, or somebody goes around the gate.
    let unpinned = team.world.seat("new", team.server.to_str().unwrap());
    unpinned.git(&["fetch", "-q", "origin", "refs/quorum/*:refs/quorum/*"]);
    unpinned.no(7, "UNPINNED", &attest);
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("forced", "forced");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    alice.no(7, "VERIFICATION_FAILED", &attest);
}
