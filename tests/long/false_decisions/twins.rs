//! Tests that two ledgers with the same charter, creator and time share nothing, because their
//! nonces differ. Also tests that two different proposals of one member never have the same id.

use ed25519_dalek::Signer as _;
use git_quorum_core::id::LedgerNonce;
use git_quorum_core::ledger::{
    Precommit, RejectReason, Round, Statement, encode, parse, signed_data,
};
use testutils::fixtures::false_decisions::FOUR;
use testutils::lab::*;
use testutils::world::{Seat, World};

fn twins() -> [Lab; 2] {
    [1, 2].map(|n| Lab::found_with(LedgerNonce::new([n; 16]), "a", charter(&FOUR)))
}

/// A ledger in which the members decide one proposal, and the twin of this ledger.
fn decided_and_twin() -> (Lab, Lab) {
    let [mut lab, twin] = twins();
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    lab.support(&FOUR[..3], p);
    for member in &FOUR[..3] {
        let vote = lab.precommit(member, lab.ledger, p, 0);
        lab.say(member, vec![vote]);
    }
    assert!(lab.tally.is_decided(p));
    (lab, twin)
}

#[test]
fn no_entry_of_a_ledger_enters_its_twin() {
    let (lab, twin) = decided_and_twin();
    assert_ne!(lab.ledger, twin.ledger);
    for made in &lab.made {
        let mut tally = twin.tally.clone();
        let refused = tally.insert(parse(&made.raw).unwrap(), made.oid);
        assert_eq!(refused.unwrap_err().reason, RejectReason::WrongLedger);
        assert_eq!(tally.dag().entries().len(), 1);
    }
}

/// An entry names its ledger in the signed bytes, so another name needs another signature.
#[test]
fn a_signature_of_a_ledger_is_invalid_under_the_name_of_its_twin() {
    let [lab, twin] = twins();
    let entry_of = |lab: &Lab| {
        let said = vec![propose(lab.ledger, 1)];
        let payload = lab.payload("a", lab.ledger, &[lab.ledger], said);
        encode(&payload, &[lab.made[0].oid], 1_700_000_001).unwrap()
    };
    let data = signed_data(&entry_of(&lab).signed_bytes);
    let signature = signing_key("a").sign(&data).to_bytes();
    let own = entry_of(&lab).with_signature(&public_key("a"), &signature);
    let own = own.unwrap();
    let mut tally = lab.tally.clone();
    tally.insert(parse(&own).unwrap(), oid_of(&own)).unwrap();

    let moved = entry_of(&twin).with_signature(&public_key("a"), &signature);
    let moved = moved.unwrap();
    let mut tally = twin.tally.clone();
    let refused = tally.insert(parse(&moved).unwrap(), oid_of(&moved));
    assert_eq!(refused.unwrap_err().reason, RejectReason::BadSignature);
}

#[test]
fn an_agreement_signature_of_a_ledger_does_not_count_in_its_twin() {
    let prepared = |mut lab: Lab| {
        let p = lab.say("a", vec![propose(lab.ledger, 1)]);
        lab.support(&FOUR[..3], p);
        (lab, p)
    };
    let [(lab, p), (mut twin, same)] = twins().map(prepared);
    assert_ne!(p, same, "the proposals are equal but for their ledger");
    let signature = agree(&lab.tally, "a", lab.ledger, (p, Round::FIRST));
    let vote = |signature| {
        Statement::Precommit(Precommit {
            proposal: same,
            round: Round::FIRST,
            signature,
        })
    };
    let copied = twin.say("a", vec![vote(signature)]);
    assert_eq!(twin.verdicts(copied), [Some("BAD_AGREEMENT_SIGNATURE")]);
    let own = agree(&twin.tally, "b", twin.ledger, (same, Round::FIRST));
    let counted = twin.say("b", vec![vote(own)]);
    assert_eq!(twin.verdicts(counted), [None]);
}

#[test]
fn a_member_that_proposes_twice_in_one_second_makes_two_proposals() {
    let [mut lab, _] = twins();
    let said = || vec![propose(lab.ledger, 1)];
    let (first_said, second_said) = (said(), said());
    lab.time(1_700_000_100);
    let first = lab.say("a", first_said);
    lab.time(1_700_000_100);
    let second = lab.say("a", second_said);
    assert_ne!(first, second);
    assert!(lab.tally.proposal(first).is_some() && lab.tally.proposal(second).is_some());
}

/// Two copies of a member's program can do the same in the same second. That is one entry.
#[test]
fn the_same_proposal_at_the_same_place_in_the_same_second_is_one_entry() {
    let [mut lab, _] = twins();
    let mut propose_at_genesis = || {
        lab.time(1_700_000_100);
        lab.entry("a", lab.ledger, &[lab.ledger], vec![propose(lab.ledger, 1)])
    };
    let (first, second) = (propose_at_genesis(), propose_at_genesis());
    assert_eq!(first, second);
    assert_eq!(lab.tally.dag().entries().len(), 2);
    assert_eq!(lab.tally.dag().tips(&name("a")).len(), 1);
}

/// A server with a gate, and a ledger on it that alice creates.
fn project(world: &std::sync::Arc<World>, name: &str, first: Option<&Seat>) -> Seat {
    let server = world.server(&format!("{name}.git"));
    let seat = world.seat(name, server.to_str().unwrap());
    let seat = seat.with("GIT_QUORUM_TIME", "1700000000");
    match first {
        // Both refs begin at one commit, so that a decision fits either of them.
        Some(other) => {
            seat.git(&["fetch", "-q", other.dir.to_str().unwrap(), "HEAD"]);
            seat.git(&["checkout", "-q", "FETCH_HEAD"]);
        }
        None => drop(seat.commit("readme", "readme")),
    }
    seat.git(&["push", "-q", "origin", "HEAD:refs/heads/main"]);
    let key = world.key("alice");
    let member = format!("alice={}.pub", key.display());
    let args = ["--as", "alice", "--protect", "main", "--member", &member];
    let key = ["--key", key.to_str().unwrap()];
    seat.ok(&[&["init"], &args[..], &key].concat());
    seat.at(server).ok(&["install", "--server"]);
    seat
}

#[test]
fn a_decision_of_one_of_two_ledgers_founded_in_one_second_lands_in_no_other() {
    let world = World::new();
    let web = project(&world, "web", None);
    let pay = project(&world, "pay", Some(&web));
    let ledger = |seat: &Seat| seat.git(&["config", "quorum.ledger"]);
    assert_ne!(ledger(&web), ledger(&pay));

    let proposal = web.propose("change");
    web.ok(&["land"]);
    let server = world.path("pay.git");
    let before = world.git(&server, &["for-each-ref"]);
    let directory = |seat: &Seat| format!("refs/quorum/{}", &ledger(seat)[..16]);
    let (from, to) = (directory(&web), directory(&pay));
    let lane = format!("{from}/lane/alice");
    let commit = format!("HEAD:{to}/proposal/{proposal}");
    for refs in [
        vec![format!("{lane}:{lane}")],
        vec![format!("{lane}:{to}/lane/alice")],
        vec![format!("{lane}:{to}/lane/alice"), commit],
        vec!["HEAD:refs/heads/main".to_owned()],
    ] {
        let mut push = world.command("git", &web.dir);
        let done = push.args(["push", "-q"]).arg(&server).args(&refs);
        assert!(!done.output().unwrap().status.success(), "{refs:?}");
    }
    assert_eq!(world.git(&server, &["for-each-ref"]), before);
}
