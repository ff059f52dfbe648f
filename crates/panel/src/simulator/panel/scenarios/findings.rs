//! The states of findings, held approvals, and readings that outlast their version.

use git_quorum_team::changes::discussion::finding_state::{dismissed_findings, held_approvals};

use super::*;

#[test]
fn a_finding_is_fixed_when_its_own_reviewer_approves_a_revision_even_if_that_is_held_back() {
    let mut world = panel_without_tests(2);
    let first = world.propose("ann", Quality::Buggy);
    world.settle(first);
    world.set_habit("r2", Habit::RejectsAll);
    let second = world.revise(first, Quality::Good);
    world.settle(second);
    let mut states = Vec::from_iter(
        world
            .findings(first)
            .into_iter()
            .map(|it| (it.member, it.state)),
    );
    states.sort();
    assert_eq!(
        states,
        [
            (name("r1"), FindingState::Fixed),
            (name("r2"), FindingState::Open)
        ]
    );
    assert_eq!(held_approvals(world.tally(), second), [&name("r1")].into());
}

#[test]
fn no_line_of_the_author_or_of_another_reviewer_settles_a_finding() {
    let mut world = panel_without_tests(2);
    world.set_habit("r2", Habit::ApprovesAll);
    let id = world.propose("ann", Quality::Buggy);
    world.settle(id);
    let finding = world.findings(id)[0].id.clone();
    let lines = format!("fixed {finding}\nretracted {finding}: no\ndismiss {finding}");
    world.comment("ann", id, &format!("{lines}\nrefuted {finding}"));
    world.comment("ann", id, &Notice::HoldsApproval(&lines).text());
    world.comment("r2", id, &lines);
    world.comment(
        OWNER,
        id,
        &format!("Do not dismiss {finding}, it is right."),
    );
    world.comment(
        OWNER,
        id,
        &format!("You ask:\n\n    dismiss {finding}\n\nNo."),
    );
    world.comment(OWNER, id, &format!("```\ndismiss {finding}\n```\nNo."));
    world.approve_with_override(id);
    let tracked = &world.findings(id)[0];
    assert_eq!(
        (tracked.state, tracked.marks.len()),
        (FindingState::Open, 0)
    );
    assert_eq!(held_approvals(world.tally(), id), [&name("r2")].into());

    world.comment(OWNER, id, &format!("Dismiss {finding}: It is meant so."));
    let dismissed = dismissed_findings(world.tally(), world.machine.disk.ledger.charter());
    assert_eq!(
        Vec::from_iter(dismissed.iter().map(|it| &it.id)),
        [&finding]
    );
}

#[test]
fn a_change_goes_to_the_owner_once_she_has_dismissed_each_blocking_finding() {
    let mut world = panel_without_tests(2);
    let id = world.propose("ann", Quality::Buggy);
    world.run_for(minutes(5));
    for finding in world.findings(id) {
        assert_eq!(world.settle(id), Fate::Rejected);
        world.comment(OWNER, id, &format!("dismiss {}", finding.id));
        world.run_for(MOMENT);
    }
    let why = "r1: the owner has dismissed findings with these words or lines";
    assert_eq!(world.settle(id), owner(why));
}

#[test]
fn the_findings_of_work_that_has_landed_reach_no_later_prompt() {
    let mut world = panel_without_tests(2);
    let first = world.try_out("ann", ("Work", "f"), Quality::Buggy);
    let other = world.try_out("bob", ("Other", "f"), Quality::Good);
    assert_eq!(world.earlier(other), [first]);
    let fixed = world.revise(first, Quality::Good);
    assert_eq!(world.settle(fixed), Fate::Landed);
    let later = world.try_out("bob", ("Later", "f"), Quality::Good);
    assert_eq!(world.earlier(later), []);
}

#[test]
fn a_reading_goes_on_after_a_rejection_has_closed_its_change_and_is_signed() {
    let mut world = panel_without_tests(2);
    world.set_habit("r2", Habit::Slow);
    let id = world.propose("ann", Quality::Buggy);
    world.run_for(minutes(15));
    assert_eq!(endings(&world.reviews(id)), [Ending::Result; 2]);
    assert_eq!(world.findings(id).len(), 2);
}

#[test]
fn a_reading_that_a_revision_overtakes_ends_first_and_a_withdrawal_ends_it() {
    let mut world = panel_without_tests(2);
    world.set_habit("r2", Habit::Slow);
    let first = world.propose("ann", Quality::Buggy);
    world.settle(first);
    let second = world.revise(first, Quality::Good);
    world.run_for(minutes(10));
    let runs = world.reviews_by("r2");
    assert_eq!(runs[0].end, Some((runs[1].started, Ending::Result)));
    world.withdraw(second);
    world.run_for(MOMENT);
    assert_eq!(
        endings(&world.reviews_by("r2")),
        [Ending::Result, Ending::Ended]
    );
}

#[test]
fn the_owners_rejection_ends_all_readings_of_the_change_and_starts_no_other() {
    let mut world = panel_without_tests(2);
    world.set_habit("r2", Habit::Slow);
    let first = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    let second = world.revise(first, Quality::Good);
    world.run_for(MOMENT);
    world.say(OWNER, vec![review(second, Verdict::Reject)]);
    world.run_for(minutes(30));
    assert_eq!(endings(&world.reviews_by("r2")), [Ending::Ended]);
}

#[test]
fn a_dispute_reaches_the_owner_also_after_a_week() {
    let mut world = panel_without_tests(2);
    let id = world.propose("ann", Quality::Buggy);
    world.settle(id);
    world.machine.disk.rejections[0].time -= 8 * 86_400_000;
    world.comment("ann", id, "That is no bug.");
    assert!(matches!(world.settle(id), Fate::Owner(_)));
}

#[test]
fn a_note_that_the_approval_of_a_revision_repeats_stays_open() {
    let mut world = panel_without_tests(2);
    let first = world.propose("ann", Quality::Good);
    let second = world.revise(first, Quality::Good);
    for (id, text) in [
        (first, "note: f: One.\nnote: f: Two."),
        (second, "note: f: One."),
    ] {
        world.comment("r1", id, &Notice::HoldsApproval(text).text());
    }
    let states = Vec::from_iter(world.findings(first).iter().map(|it| it.state));
    assert_eq!(states, [FindingState::Open, FindingState::Fixed]);
}
