//! The authority of owners, and the rejections and vetoes that an owner must answer.

use git_quorum_core::charter::Charter;
use git_quorum_core::ledger::{Place, Verdict};

use super::*;
use crate::scenes::{changed_by, decide, propose_charter};

fn first_statement(lab: &Lab, entry: EntryId) -> Place {
    Place {
        entry: lab.tally.dag().find(entry).unwrap(),
        statement: 0,
    }
}

fn has_authority(lab: &Lab, entry: EntryId) -> bool {
    lab.tally.has_owners_authority(first_statement(lab, entry))
}

fn owned_by(member: &str) -> Charter {
    edited(&forge_team(), "/policy/override", json!({"member": member}))
}

fn starting_point() -> Vec<Statement> {
    vec![acknowledge(None, Some(0xab), &[])]
}

/// Erin signs under the first charter, whichever is in force.
fn sign_late(lab: &mut Lab, said: Vec<Statement>) -> EntryId {
    let parents = lab.above_all("erin");
    let entry = lab.entry("erin", lab.ledger, &parents, said);
    assert_eq!(lab.verdicts(entry), [None]);
    entry
}

#[test]
fn an_owner_who_stays_keeps_her_authority_under_an_earlier_charter() {
    let mut lab = team();
    changed_by(&mut lab, &THREE, owned_by("erin"));
    let late = sign_late(&mut lab, starting_point());
    assert!(has_authority(&lab, late));
}

#[test]
fn a_former_owners_statement_has_authority_only_if_the_proposal_of_her_removal_knows_it() {
    let mut lab = team();
    let before = lab.say("erin", starting_point());
    let removal = lab.say("alice", vec![propose_charter(lab.ledger, owned_by("bob"))]);
    let meanwhile = lab.say("erin", starting_point());
    assert!(has_authority(&lab, meanwhile));
    decide(&mut lab, &THREE, removal);
    let after = sign_late(&mut lab, starting_point());
    let found = [before, meanwhile, after].map(|entry| has_authority(&lab, entry));
    assert_eq!(found, [true, false, false]);
}

#[test]
fn a_later_charter_does_not_revive_a_statement_that_has_lapsed() {
    let mut lab = team();
    changed_by(&mut lab, &THREE, owned_by("bob"));
    let late = sign_late(&mut lab, starting_point());
    for owner in ["carol", "erin"] {
        changed_by(&mut lab, &THREE, owned_by(owner));
        assert!(!has_authority(&lab, late), "{owner}");
    }
    let fresh = lab.say("erin", starting_point());
    assert!(has_authority(&lab, fresh));
}

#[test]
fn a_member_has_no_authority_for_what_it_signed_before_it_was_an_owner() {
    let mut lab = team();
    let p = propose_for(&mut lab, "alice", 17, 1);
    let rejection = lab.say("bob", vec![review(p, Verdict::Reject)]);
    changed_by(&mut lab, &THREE, owned_by("bob"));
    assert!(!has_authority(&lab, rejection));
    assert_eq!(lab.tally.owners_objections(p), []);
}

#[test]
fn an_owners_objection_concerns_its_request_and_the_same_change() {
    for objection in [|p| veto(p, START), |p| review(p, Verdict::Reject)] {
        let mut lab = team();
        let p = propose_for(&mut lab, "alice", 17, 1);
        let entry = lab.say("erin", vec![objection(p)]);
        let expected = [first_statement(&lab, entry)];
        let revision = propose_for(&mut lab, "bob", 17, 2);
        let copy = propose_for(&mut lab, "bob", 18, 1);
        for id in [p, revision, copy] {
            assert_eq!(lab.tally.owners_objections(id), expected);
        }
        let unrelated = propose_for(&mut lab, "alice", 19, 3);
        assert_eq!(lab.tally.owners_objections(unrelated), []);
    }
}

#[test]
fn a_revocation_by_an_owner_who_votes_is_no_objection() {
    let mut lab = Lab::found("alice", owned_by("bob"));
    let p = propose_for(&mut lab, "alice", 17, 1);
    each_says(&mut lab, &["bob"], &revoke(p, START));
    assert_eq!(lab.tally.owners_objections(p), []);
}

#[test]
fn only_an_owners_later_review_of_the_proposal_answers_a_veto() {
    let mut lab = team();
    let p = propose_for(&mut lab, "alice", 17, 1);
    let revision = propose_for(&mut lab, "alice", 17, 2);
    lab.approvals(&["erin"], revision);
    let entry = lab.say("erin", vec![veto(p, START)]);
    let veto = first_statement(&lab, entry);
    lab.approvals(&THREE, revision);
    lab.say("erin", vec![approve(p), review(revision, Verdict::Reject)]);
    assert_eq!(lab.tally.owners_answers(revision, veto), []);
    let early = lab.say("alice", vec![tip_for(revision, START)]);
    lab.say("erin", vec![review(revision, Verdict::Abstain)]);
    let late = lab.say("alice", vec![tip_for(revision, START)]);
    let answers = |tip| {
        lab.tally
            .knows_answer(first_statement(&lab, tip), revision, veto)
    };
    assert_eq!([early, late].map(answers), [false, true]);
}
