//! Objections that pass on among the proposals of a request.

use git_quorum_core::ledger::Verdict;

use super::*;

/// Returns a ledger in which Dave has rejected change 1, which Alice proposed for request 17.
fn rejected() -> (Lab, EntryId) {
    let mut lab = team();
    let p = propose_for(&mut lab, "alice", 17, 1);
    lab.say("dave", vec![review(p, Verdict::Reject)]);
    (lab, p)
}

fn has_objection(lab: &Lab, id: EntryId) -> bool {
    !lab.tally.objections(id).is_empty()
}

#[test]
fn an_objection_passes_on_to_each_revision_until_its_member_reviews_it() {
    for proposer in ["alice", "bob"] {
        let (mut lab, _) = rejected();
        let revision = propose_for(&mut lab, proposer, 17, 2);
        let unrelated = propose_for(&mut lab, proposer, 18, 3);
        assert!(has_objection(&lab, revision), "{proposer}");
        assert!(!has_objection(&lab, unrelated), "{proposer}");
        lab.approvals(&["dave"], revision);
        assert!(!has_objection(&lab, revision), "{proposer}");
    }
}

#[test]
fn an_answer_holds_for_later_revisions_by_the_same_proposer() {
    let (mut lab, _) = rejected();
    let second = propose_for(&mut lab, "alice", 17, 2);
    lab.approvals(&["dave"], second);
    let third = propose_for(&mut lab, "alice", 17, 3);
    assert!(!has_objection(&lab, third));
}

#[test]
fn an_approved_change_that_a_liar_binds_to_the_request_answers_nothing() {
    let (mut lab, _) = rejected();
    let harmless = lab.say("bob", vec![propose(lab.ledger, 2)]);
    lab.approvals(&["dave"], harmless);
    each_says(
        &mut lab,
        &["bob"],
        &late_request(harmless, 17, OTHER_ACCOUNT),
    );
    let revision = propose_for(&mut lab, "alice", 17, 3);
    assert!(has_objection(&lab, revision));
}

#[test]
fn a_liar_cannot_attach_the_rejections_of_a_change_to_another_request() {
    let (mut lab, _) = rejected();
    let honest = propose_for(&mut lab, "alice", 18, 2);
    let copy = propose_for(&mut lab, "bob", 18, 1);
    assert!(has_objection(&lab, copy) && !has_objection(&lab, honest));
}

#[test]
fn a_liar_cannot_take_a_local_change_away_from_its_request() {
    let mut lab = team();
    let local = lab.say("bob", vec![propose(lab.ledger, 1)]);
    each_says(
        &mut lab,
        &["alice"],
        &late_request(local, 17, OTHER_ACCOUNT),
    );
    lab.say("dave", vec![review(local, Verdict::Reject)]);
    each_says(&mut lab, &["carol"], &late_request(local, 1, OTHER_ACCOUNT));
    let revision = propose_for(&mut lab, "alice", 17, 2);
    assert!(has_objection(&lab, revision));
}

#[test]
fn a_late_request_does_not_move_a_proposal_whose_entry_names_one() {
    let (mut lab, p) = rejected();
    each_says(&mut lab, &["carol"], &late_request(p, 18, OTHER_ACCOUNT));
    let other = propose_for(&mut lab, "alice", 18, 2);
    assert!(!has_objection(&lab, other));
}

#[test]
fn a_proposal_that_replaces_a_revision_inherits_the_objections_to_its_request() {
    let (mut lab, _) = rejected();
    let revision = propose_for(&mut lab, "alice", 17, 2);
    let said = vec![
        propose(lab.ledger, 3),
        request(18, OTHER_ACCOUNT),
        withdraw(revision),
    ];
    let moved = lab.say("alice", said);
    assert!(has_objection(&lab, moved));
}
