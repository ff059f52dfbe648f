//! The checks of proposals.

use super::*;

#[test]
fn a_change_lands_after_one_test_run_and_then_one_run_of_each_reviewer() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::Good);
    assert_eq!(world.settle(id), Fate::Landed);
    let (checks, reviews) = (world.checks(id), world.reviews(id));
    assert_eq!((checks.len(), reviews.len()), (1, 3));
    assert!(
        reviews
            .iter()
            .all(|it| it.started == checks[0].end.unwrap().0)
    );
    assert_eq!(world.events(), []);
}

#[test]
fn a_withdrawal_ends_the_jobs_of_its_change() {
    let mut world = usual_panel();
    let tested = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.withdraw(tested);
    world.run_for(MOMENT);
    assert_eq!(endings(&world.checks(tested)), [Ending::Ended]);
    let mut world = panel_without_tests(1);
    let read = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.withdraw(read);
    world.run_for(MOMENT);
    assert_eq!(endings(&world.reviews(read)), [Ending::Ended]);
}

#[test]
fn failed_tests_cost_no_review() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::FailsTests);
    assert_eq!(world.settle(id), Fate::FailedCheck);
    assert_eq!((world.checks(id).len(), world.reviews(id).len()), (1, 0));
}

#[test]
fn a_stand_in_runs_the_check_only_after_the_tester_has_failed() {
    let mut world = panel(Setup {
        reviewers_test: true,
        ..Setup::default()
    });
    let testers = |world: &World, id| {
        let works = world.checks(id).into_iter().map(|it| &it.work);
        Vec::from_iter(works.map(|it| matches!(it, Work::Check(id) if id.member == name(TESTS))))
    };
    for _ in 0..3 {
        let id = world.propose("ann", Quality::FailsTests);
        assert_eq!(world.settle(id), Fate::FailedCheck);
        assert_eq!(testers(&world, id), [true, false]);
    }
}

#[test]
fn unconfined_tests_run_after_the_approvals() {
    let mut world = panel(Setup {
        is_confined: false,
        ..Setup::default()
    });
    let buggy = world.propose("ann", Quality::Buggy);
    let ids = ["ann", "bob", "bob"].map(|author| world.propose(author, Quality::Good));
    assert_eq!(
        ids.map(|id| world.settle(id)),
        [(); 3].map(|()| Fate::Landed)
    );
    assert_eq!(world.checks(buggy).len(), 0);
    assert_eq!(world.notices(ids[0]), [""; 0]);
    let mut checks = Vec::from_iter(&world.machine.runs);
    checks.retain(|it| matches!(it.work, Work::Check(_)));
    assert!(checks.iter().all(|it| it.priority == Priority::Landing));
    assert_eq!(world.runs_on_main().len(), 1);
}

#[test]
fn one_author_cannot_fill_the_panel_with_tests() {
    let mut world = usual_panel();
    world.edit_charter(CharterEdit::ReviewAfter(vec![name(TESTS)]));
    let own = [(); 4].map(|()| world.propose("ann", Quality::Good));
    let other = world.propose("bob", Quality::Good);
    world.run_for(MOMENT);
    let started = own.iter().filter(|id| !world.checks(**id).is_empty());
    assert_eq!((started.count(), world.checks(other).len()), (2, 1));
    assert_eq!(
        own.map(|id| world.settle(id)),
        [(); 4].map(|()| Fate::Landed)
    );
}

#[test]
fn an_early_test_goes_on_when_its_branch_moves() {
    let mut world = usual_panel();
    let first = world.propose("ann", Quality::Good);
    while world.reviews(first).is_empty() {
        world.run_for(MOMENT);
    }
    world.run_for(9 * MOMENT);
    world.machine.programs.slowness = minutes(1);
    let second = world.propose("bob", Quality::Good);
    assert_eq!(world.settle(second), Fate::Landed);
    let checks = world.checks(second);
    assert_eq!(endings(&checks), [Ending::Result; 2]);
    assert_eq!(
        [checks[0].priority, checks[1].priority],
        [Priority::Early, Priority::Landing]
    );
}

#[test]
fn a_pass_on_an_earlier_version_opens_the_reviews() {
    let mut world = usual_panel();
    world.edit_charter(CharterEdit::ReviewAfter(vec![name(TESTS)]));
    let id = overtaken(&mut world);
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn approvals_end_an_early_test_of_a_version_that_has_lost_its_slot() {
    let mut world = usual_panel();
    let id = overtaken(&mut world);
    world.approve_with_override(id);
    world.run_for(MOMENT);
    assert_eq!(endings(&world.checks(id)[..1]), [Ending::Ended]);
}

#[test]
fn approved_rivals_are_tested_one_at_a_time_and_none_beside_a_vote() {
    let mut world = usual_panel();
    let ids = ["ann", "bob"].map(|author| world.propose(author, Quality::Good));
    ids.into_iter()
        .for_each(|id| world.approve_with_override(id));
    world.machine.is_connected = false;
    world.run_for(MOMENT);
    assert_eq!(world.checks(ids[0]).len() + world.checks(ids[1]).len(), 1);
    world.waive(ids[usize::from(world.checks(ids[0]).is_empty())]);
    world.run_for(minutes(1));
    assert_eq!(world.checks(ids[0]).len() + world.checks(ids[1]).len(), 1);
}

#[test]
fn checks_without_a_result_hold_up_no_other_change_and_say_nothing_about_main() {
    for is_confined in [true, false] {
        let mut world = panel(Setup {
            is_confined,
            ..Setup::default()
        });
        let broken = [(); 2].map(|()| world.propose("ann", Quality::BreaksSetup));
        assert_eq!(world.settle(broken[0]), Fate::Unchecked);
        assert_eq!(world.runs_on_main().len(), 1);
        let id = world.propose("ann", Quality::Good);
        assert_eq!(world.settle(id), Fate::Landed);
    }
}

#[test]
fn the_test_of_a_landing_does_not_wait_for_the_authors_other_tests() {
    let mut world = usual_panel();
    world.machine.programs.slowness = minutes(30);
    world.propose("ann", Quality::Good);
    world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.machine.programs.slowness = Duration::ZERO;
    let id = world.propose("ann", Quality::Good);
    world.approve_with_override(id);
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn a_deletion_is_neither_tested_nor_reviewed() {
    let mut world = usual_panel();
    let mut deletion = world.draft("Delete", "", Quality::Good);
    deletion.to = None;
    let id = world.submit("ann", deletion, None);
    assert_eq!(
        world.settle(id),
        owner("r1: programs never judge a deletion")
    );
    assert_eq!((world.checks(id).len(), world.reviews(id).len()), (0, 0));
}

#[test]
fn only_the_testers_own_report_ends_its_run() {
    for (reporter, ending) in [(OWNER, Ending::Result), (TESTS, Ending::Ended)] {
        let mut world = usual_panel();
        let id = world.propose("ann", Quality::ForOwner);
        world.run_for(MOMENT);
        world.report_pass(reporter, TESTS, id);
        world.settle(id);
        assert_eq!(endings(&world.checks(id)), [ending]);
    }
}

#[test]
fn a_report_on_one_check_says_nothing_about_another() {
    let mut world = usual_panel();
    world.add_check("lint");
    let mut change = world.draft("Work", "f", Quality::Good);
    change.touches.insert(0, name("lint"));
    let id = world.submit("ann", change, None);
    world.report_pass(TESTS, TESTS, id);
    assert!(has_reported(world.tally(), id, &name(TESTS), &name(TESTS)));
    world.report_pass(OWNER, "lint", id);
    assert!(!has_reported(
        world.tally(),
        id,
        &name("lint"),
        &name(TESTS)
    ));
}

#[test]
fn a_batch_that_loses_an_approval_gets_no_early_test() {
    let mut world = usual_panel();
    let ids = ["ann", "bob", "ann", "bob"].map(|author| world.propose(author, Quality::Good));
    let batch_of = |world: &World| {
        let tally = world.tally();
        let slots = tally.next_ref_slots();
        let mut open = slots.flat_map(|slot| Vec::from_iter(tally.rivals(&slot).map(|it| it.id)));
        open.find(|id| tally.ref_change(*id).is_some_and(|it| it.is_batch()))
    };
    while batch_of(&world).is_none() {
        assert!(ids.iter().any(|id| world.fate(*id) != Fate::Landed));
        world.run_for(MOMENT);
    }
    let batch = batch_of(&world).unwrap();
    let part = world.tally().parts_or_itself(batch)[0];
    world.say("r1", vec![review(part, Verdict::Reject)]);
    world.say("r2", vec![review(part, Verdict::Reject)]);
    world.restart();
    world.run_for(minutes(5));
    assert!(
        world
            .checks(batch)
            .iter()
            .all(|it| it.priority == Priority::Landing)
    );
}

#[test]
fn a_tester_with_secrets_or_without_confinement_waits_for_the_owner_too() {
    let with_secrets = Setup {
        has_secrets: true,
        ..Setup::default()
    };
    let unconfined = Setup {
        is_confined: false,
        ..Setup::default()
    };
    for setup in [with_secrets, unconfined] {
        let mut world = panel(setup);
        let id = world.propose("ann", Quality::ForOwner);
        assert!(matches!(world.settle(id), Fate::Owner(_)));
        assert_eq!(world.checks(id).len(), 0);
        world.say(OWNER, vec![review(id, Verdict::Approve)]);
        assert_eq!(world.settle(id), Fate::Landed);
    }
}
