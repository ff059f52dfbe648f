//! What one faulty voter of four can do.

use std::time::Duration;

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::{Failure, Pending};
use git_quorum_forge::{MergeMethod, RequestState};

use super::super::panel::BUG;
use super::super::world::{LIAR, Setup, VOTERS};
use super::{world_with, world_with_liar};
use crate::service::forge::requests::marker::Purpose;
use crate::simulator::panel::{commit, name};

#[test]
fn a_merged_request_in_a_proposal_with_the_change_of_an_open_one_ends_nothing() {
    let mut world = world_with_liar();
    let number = world.cleared("a:1");
    let merged = world.cleared("b:1");
    world.site.merge(merged);
    let copy = world.copy_of(number);
    world.liar_proposes(merged, copy, None);
    world.expect_green(number);
    world.assert_undisturbed(number);
    world.check();
}

#[test]
fn its_tip_for_a_proposal_that_waits_for_the_owner_causes_no_revocation() {
    let mut world = world_with_liar();
    let number = world.site.open("a:1", BUG);
    world.wait();
    world.owner_reviews(number, Verdict::Reject);
    world.site.push(number, "a:1", "good");
    world.expect(number, Pending, "The owner must act");
    let id = world.proposals(number)[1];
    assert!(world.liar_tips(id, world.site.head(number)));
    world.wait();
    world.owner_reviews(number, Verdict::Approve);
    world.expect_green(number);
    assert_eq!(world.tally().revocations(id).len(), 0);
    world.check();
}

#[test]
fn honest_voters_sign_the_whole_range_after_its_receipt_for_the_end_of_a_rebase() {
    let mut world = world_with_liar();
    world.site.method = MergeMethod::Rebase;
    let number = world.site.open("a:1", "good");
    world.site.push(number, "a:2", "good");
    world.expect_green(number);
    world.site.merge(number);
    let receipt = world.false_receipt(world.only_proposal(number)).unwrap();
    world.say(LIAR, vec![receipt.into()]).unwrap();
    world.check();
    assert_eq!(world.gaps(), 0);
}

#[test]
#[ignore = "takes long"]
fn only_the_last_of_its_many_proposals_is_examined() {
    let mut world = world_with_liar();
    let number = world.site.open("a:1", "good");
    let copy = world.copy_of(number);
    let mut copies = Vec::new();
    for _ in 0..200 {
        copies.push(world.liar_proposes(number, copy.clone(), None));
    }
    world.expect_green(number);
    let last = copies.pop().unwrap();
    assert!(!world.tally().opinions(last).is_empty());
    let tally = world.tally();
    assert!(copies.iter().all(|id| tally.opinions(*id).is_empty()));
    world.check();
}

#[test]
fn its_proposals_for_requests_that_do_not_exist_cost_no_calls() {
    let mut world = world_with_liar();
    let number = world.cleared("a:1");
    let copy = world.copy_of(number);
    for unknown in 100..200 {
        world.liar_proposes(unknown, copy.clone(), None);
    }
    let calls = world.site.calls;
    world.expect_green(number);
    assert!(world.site.calls - calls < 100);
}

#[test]
fn its_proposal_without_objects_holds_no_request_up() {
    let mut world = world_with_liar();
    let number = world.site.open("a:1", "good");
    let mut copy = world.copy_of(number);
    copy.to = Some(commit("missing"));
    world.liar_proposes(number, copy, None);
    world.expect_green(number);
    world.check();
}

#[test]
fn a_proposal_with_a_receipt_for_an_open_request_gets_no_review_and_no_prevote() {
    let mut world = world_with_liar();
    world.site.push_directly("b:1", "pushed");
    let number = world.cleared("a:1");
    let receipt = world.false_receipt(world.only_proposal(number));
    let copy = world.copy_of(number);
    let id = world.liar_proposes(number, copy, receipt);
    world.check();
    let report = world.tally().report(id).unwrap();
    assert!(report.opinions.is_empty() && report.rounds.is_empty());
}

#[test]
fn its_tip_with_a_false_head_does_not_complete_a_quorum() {
    let mut world = world_with_liar();
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.site.push_directly("b:1", "pushed");
    world.wait();
    world.panels[0]
        .settings
        .members
        .retain(|it| *it != name("r3"));
    world.set_reviewers(&["r1", "r2"]);
    world.site.update(number);
    assert!(world.liar_tips(id, world.site.head(number)));
    world.expect(number, Pending, "Waiting for the quorum");
    assert_eq!(world.tally().tips_for(id).len(), 6);
}

#[test]
fn its_tips_turn_no_other_commit_red() {
    let mut world = world_with_liar();
    let number = world.cleared("a:1");
    // The panel of another branch has cleared this commit.
    let head = world.site.git.edit(world.site.main, "b:1", "good");
    let green = world.site.statuses[&world.site.head(number)].clone();
    world.site.statuses.insert(head, green);
    assert!(world.liar_tips(world.only_proposal(number), head));
    world.site.set_state(number, RequestState::Closed);
    world.check();
    assert!(world.site.is_green(head));
}

#[test]
fn its_rejection_that_one_voter_answers_with_a_revocation_leaves_the_merge_backed() {
    let mut world = world_with(Setup {
        has_liar: true,
        has_objections: true,
        ..Setup::default()
    });
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.liar_reviews(id, Verdict::Reject);
    world.power().fail_after(Some(1));
    world.time_until(|world| !world.tally().revocations(id).is_empty());
    world.liar_reviews(id, Verdict::Approve);
    world.expect_green(number);
    assert_eq!(world.tally().revocations(id).len(), 1);
    world.site.merge(number);
    world.liar_revokes(id);
    world.check();
    assert_eq!(world.gaps(), 0);
}

#[test]
fn a_clearance_that_loses_its_approval_before_the_tips_is_replaced() {
    let mut world = world_with_liar();
    world.set_reviewers(&["r1", "r2"]);
    let number = world.site.open("a:1", "good");
    world.wait();
    let id = world.only_proposal(number);
    world.liar_reviews(id, Verdict::Approve);
    world.run_for(Duration::from_millis(1));
    assert!(world.tally().is_decided(id) && world.tally().tips_for(id).is_empty());
    world.liar_reviews(id, Verdict::Abstain);
    world.set_reviewers(&VOTERS);
    world.expect_green(number);
    world.check();
}

#[test]
fn its_early_rejection_does_not_use_up_the_review_on_the_forge() {
    let mut world = world_with_liar();
    world.set_reviewers(&[]);
    let number = world.site.open("a:1", BUG);
    world.wait();
    world.liar_reviews(world.only_proposal(number), Verdict::Reject);
    world.wait();
    world.set_reviewers(&VOTERS);
    world.expect(number, Failure, "objections");
    let review = world.page(number).marked(Purpose::Wake)[0];
    assert!(review.body.contains("is wrong"), "{review:?}");
    world.check();
}

#[test]
fn no_objection_passes_on_from_a_rejected_change_that_it_attaches_to_a_request() {
    let mut world = world_with(Setup {
        has_liar: true,
        has_objections: true,
        ..Setup::default()
    });
    let rejected = world.cleared("b:1");
    world.owner_reviews(rejected, Verdict::Reject);
    let number = world.cleared("a:1");
    let copy = world.copy_of(rejected);
    world.liar_proposes(number, copy, None);
    world.expect_green(number);
    world.assert_undisturbed(number);
    world.check();
}

#[test]
fn its_changing_reviews_do_not_use_up_the_statuses_of_a_green_head() {
    let mut world = world_with_liar();
    let number = world.cleared("a:1");
    let statuses = world.site.statuses.clone();
    for verdict in [Verdict::Approve, Verdict::Abstain, Verdict::Approve] {
        world.liar_reviews(world.only_proposal(number), verdict);
        world.expect_green(number);
    }
    assert_eq!(world.site.statuses, statuses);
}

#[test]
fn its_false_receipt_costs_no_second_review() {
    let mut world = world_with_liar();
    world.site.push_directly("b:1", "pushed");
    let number = world.cleared("a:1");
    let receipt = world.false_receipt(world.only_proposal(number)).unwrap();
    world.say(LIAR, vec![receipt.into()]).unwrap();
    world.change_charter();
    world.expect_green(number);
    world.check();
}
