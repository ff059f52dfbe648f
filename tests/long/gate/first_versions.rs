//! Tests how long the gate holds the refs of first versions and renewals under format version 3.

use git_quorum_core::charter::Policy;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement, Withdraw, limits};
use testutils::lab::charter;
use testutils::server::*;

fn site() -> (Site, Oid) {
    Site::with(charter(&FOUR).with_policy(Policy::default()).unwrap(), &[])
}

/// Pushes a proposal that nobody decides. Returns it with its commit.
fn push_waiting(site: &mut Site, first: Oid) -> (EntryId, Oid) {
    let waits = site.commit(&[first], "waits");
    let waiting = site.propose(site.lab.ledger, first, waits);
    site.accepted(&[&site.lane("a"), &site.proposal_ref(waiting)]);
    (waiting, waits)
}

#[test]
fn a_first_version_has_its_ref_as_long_as_it_can_be_renewed() {
    let (mut site, first) = site();
    let (waiting, _) = push_waiting(&mut site, first);
    let other = site.commit(&[first], "other");
    let (mut base, mut from, mut to) = (site.lab.ledger, first, other);
    for decisions in 1..=limits::RENEWAL_DISTANCE + 1 {
        base = site.propose(base, from, to);
        site.decide(base);
        (from, to) = (to, from);
        if decisions >= limits::RENEWAL_DISTANCE {
            site.accepted(&parts(&site.lanes()));
            let has_ref = site.at(&site.refs.proposal(waiting)).is_some();
            assert_eq!(has_ref, decisions == limits::RENEWAL_DISTANCE);
            assert_eq!(has_ref, site.lab.tally.slot_for_renewal(waiting).is_some());
        }
    }
}

#[test]
fn an_abandoned_renewal_needs_no_ref_and_the_first_version_keeps_its_own() {
    let (mut site, first) = site();
    let (waiting, waits) = push_waiting(&mut site, first);
    let other = site.commit(&[first], "other");
    let base = site.propose(site.lab.ledger, first, other);
    site.decide(base);
    site.accepted(&parts(&site.lanes()));

    let renewal = RefProposal {
        base,
        from: Some(other),
        renews: Some(waiting),
        ..site.lab.tally.ref_change(waiting).unwrap().clone()
    };
    let proposal = site.lab.say("b", vec![Statement::Propose(renewal)]);
    site.refused(&[&site.lane("b")], &["PROPOSAL_MISSING"]);
    site.lab
        .say("b", vec![Statement::Withdraw(Withdraw { proposal })]);
    site.accepted(&[&site.lane("b")]);
    assert_eq!(site.at(&site.refs.proposal(waiting)), Some(waits));
}
