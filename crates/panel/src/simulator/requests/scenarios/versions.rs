//! Several proposals of one change, and the rule after three rejected versions.

use git_quorum_audit::evidence_line::{EvidenceLine, MaintainerAct, Source};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Review, Verdict};
use git_quorum_forge::CheckState::Failure;
use git_quorum_team::changes::discussion::finding_state::{
    FindingState, Mark, TrackedFinding, findings_of, findings_without_maintainers,
};
use git_quorum_team::changes::versions::notices::needs_person;
use git_quorum_team::changes::versions::request_versions::{equal_proposals, rejected_versions};

use super::super::panel::BUG;
use super::super::world::{PROPOSER, Setup, World};
use super::world_with;
use crate::service::panel::planner::History;
use crate::simulator::panel::{Habit, OWNER, name};

/// Returns a panel in which only `r1` finds bugs, and has rejected the first request.
fn rejected() -> World {
    let mut world = world_with(Setup {
        has_objections: true,
        ..Setup::default()
    });
    set_habit(&mut world, "r2", Habit::ApprovesAll);
    set_habit(&mut world, "r3", Habit::ApprovesAll);
    world.site.open("a:1", BUG);
    world.expect(1, Failure, "r1");
    world
}

fn rejected_three_times() -> World {
    let mut world = rejected();
    push(&mut world, "b:1", "second");
    assert_eq!(needs_person(world.tally(), present(&world)), None);
    push(&mut world, "b:1", "third");
    world.assert_needs_owner(1, "3 versions");
    world
}

fn set_habit(world: &mut World, reviewer: &str, habit: Habit) {
    let habits = &mut world.panels[0].machine.programs.habits;
    habits.insert(name(reviewer), habit);
}

fn present(world: &World) -> EntryId {
    world.proposals(1).pop().unwrap()
}

fn push(world: &mut World, line: &str, text: &str) {
    world.site.push(1, line, text);
    world.wait();
}

fn propose_again(world: &mut World) {
    let old = present(world);
    world.change_charter();
    world.wait();
    assert_ne!(present(world), old);
}

fn comment(world: &mut World, member: &str, text: &str) {
    let comment = Comment {
        proposal: present(world),
        text: text.to_owned(),
    };
    world.say(member, vec![comment.into()]).unwrap();
}

#[track_caller]
fn finding(world: &World, id: EntryId) -> TrackedFinding {
    let mut findings = findings_of(world.tally(), world.ledger().charter(), id);
    assert_eq!(findings.len(), 1, "{findings:?}");
    findings.remove(0)
}

/// Signs the approval that follows a maintainer's `accept`.
fn sign_acceptance(world: &mut World, member: &str) {
    let proposal = present(world);
    let act = MaintainerAct {
        login: "bea".to_owned(),
        account: "12".to_owned(),
        source: Source::Comment(345),
    };
    let review = Review {
        evidence: vec![EvidenceLine::Maintainer(act.clone()).text()],
        proposal,
        text: Mark::Accepted.line(&finding(world, proposal).id, &format!("by {act}")),
        verdict: Verdict::Approve,
    };
    world.say(member, vec![review.into()]).unwrap();
}

#[test]
#[ignore = "takes long"]
fn new_charters_repeat_no_rejection_and_keep_the_finding_and_its_dispute() {
    let mut world = rejected();
    let id = finding(&world, present(&world)).id;
    comment(&mut world, PROPOSER, "It is intended.");
    world.wait();
    for _ in 0..3 {
        propose_again(&mut world);
        assert_eq!(world.tally().opinions(present(&world)), []);
        assert_eq!(finding(&world, present(&world)).id, id);
        world.assert_needs_owner(1, "disputes");
    }
    assert_eq!(
        equal_proposals(world.tally(), present(&world)),
        world.proposals(1)
    );
    push(&mut world, "b:1", "second");
    assert_eq!(rejected_versions(world.tally(), present(&world)), 2);
    assert_eq!(needs_person(world.tally(), present(&world)), None);
    world.check();
}

#[test]
fn a_hearing_retracts_the_rejection_of_an_equal_proposal() {
    let mut world = rejected();
    set_habit(&mut world, "r1", Habit::Mistaken);
    world.panels[0].roster.hears_disputes = true;
    world.restart();
    push(&mut world, "a:1", "good");
    comment(&mut world, PROPOSER, "It is fine.");
    for _ in 0..2 {
        propose_again(&mut world);
        world.expect_green(1);
        assert_eq!(
            finding(&world, present(&world)).state,
            FindingState::Retracted
        );
    }
}

#[test]
fn a_rejected_version_that_returns_after_an_approved_one_is_still_rejected() {
    let mut world = rejected();
    let first = present(&world);
    let head = world.site.head(1);
    push(&mut world, "a:1", "good");
    assert_eq!(finding(&world, first).state, FindingState::Fixed);
    world.site.force_push(1, head);
    world.expect(1, Failure, "r1");
    for id in [first, present(&world)] {
        assert_eq!(finding(&world, id).state, FindingState::Open);
    }
    assert_eq!(rejected_versions(world.tally(), present(&world)), 1);
    world.check();
}

#[test]
fn an_acceptance_counts_only_from_the_objector_and_on_its_own_proposal() {
    let mut world = rejected();
    let first = present(&world);
    push(&mut world, "b:1", "second");
    let second = present(&world);
    let mark = Mark::Accepted.line(&finding(&world, second).id, "by bea");
    comment(&mut world, "r1", &mark);
    sign_acceptance(&mut world, "r2");
    assert_eq!(finding(&world, second).state, FindingState::Open);

    sign_acceptance(&mut world, "r1");
    assert_eq!(finding(&world, second).state, FindingState::Accepted);
    assert_eq!(finding(&world, first).state, FindingState::Open);
    let for_prompt = findings_without_maintainers(world.tally(), world.ledger().charter(), second);
    assert_eq!(for_prompt[0].state, FindingState::Open);

    propose_again(&mut world);
    assert_eq!(finding(&world, present(&world)).state, FindingState::Open);
    assert_eq!(world.tally().opinion(&name("r3"), present(&world)), None);
    world.expect(1, Failure, "r1");
}

#[test]
#[ignore = "takes long"]
fn after_three_rejections_a_fix_is_cleared_and_an_overlooked_finding_is_not() {
    let mut world = rejected_three_times();
    let id = finding(&world, present(&world)).id;
    set_habit(&mut world, "r1", Habit::ApprovesAll);
    for round in ["fourth", "fifth"] {
        world.site.push(1, "a:1", BUG);
        push(&mut world, "b:1", round);
        assert_eq!(finding(&world, present(&world)).id, id);
        world.assert_needs_owner(1, "3 versions");
        push(&mut world, "a:1", "good");
        world.expect_green(1);
    }
    world.check();
}

#[test]
fn a_finding_that_the_owner_has_dismissed_is_not_kept() {
    let mut world = rejected_three_times();
    let mark = Mark::Dismiss.line(&finding(&world, present(&world)).id, "It is intended.");
    comment(&mut world, OWNER, &mark);
    set_habit(&mut world, "r1", Habit::ApprovesAll);
    // Without CI the head stays pending, and so keeps the promise that no bug is green.
    world.site.first_run = None;
    push(&mut world, "b:1", "fourth");
    assert!(world.tally().is_reviewed(present(&world)));
}

#[test]
fn a_remembered_approval_ends_with_the_exemption_of_a_file_that_it_skipped() {
    let mut world = world_with(Setup::default());
    world.cleared("a:1");
    for (skipped, runs) in [
        ("exempt (generated)", 3),
        ("a.png (asset)", 3),
        ("code (generated)", 6),
    ] {
        for reading in world.panels[0].machine.disk.verdicts.values_mut() {
            reading.not_read = vec![skipped.to_owned()];
        }
        world.restart();
        propose_again(&mut world);
        world.expect_green(1);
        assert_eq!(world.panel().machine.runs.len(), runs, "{skipped}");
    }
}

#[test]
fn a_second_request_with_the_same_change_inherits_the_rejected_versions() {
    let mut world = super::team();
    let first = world.with_bug("a:1");
    world.site.push(first, "b:1", "more");
    world.wait();
    let second = world.site.open_with(world.site.head(first));
    world.wait();
    let rejections = Vec::from_iter(&world.panel().machine.disk.rejections);
    let paths = Default::default();
    let history = History::of(
        world.tally(),
        world.only_proposal(second),
        (&paths, None),
        (&rejections, world.now),
    );
    assert_eq!(history.earlier(), world.proposals(first)[..1]);
}
