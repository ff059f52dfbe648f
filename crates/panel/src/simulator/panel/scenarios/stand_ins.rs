//! A program that reads in the place of a reviewer.

use super::*;

fn with_stand_in() -> World {
    panel(Setup {
        reviewers: 2,
        has_stand_in: true,
        ..Setup::default()
    })
}

fn stand_in_runs(world: &World) -> usize {
    let runs = world.machine.runs.iter();
    runs.filter(|it| {
        matches!(
            it.work,
            Work::Review {
                kind: ReviewKind::StandIn,
                ..
            }
        )
    })
    .count()
}

#[test]
fn it_reads_only_while_its_reviewer_cannot_run_or_is_paused() {
    for (habit, is_paused, runs) in [
        (Habit::NoQuota, false, 1),
        (Habit::Honest, true, 1),
        (Habit::Honest, false, 0),
        (Habit::NoLogin, false, 1),
        (Habit::Crashes, false, 0),
    ] {
        let mut world = with_stand_in();
        world.set_habit("r1", habit);
        let id = world.propose("ann", Quality::Good);
        if is_paused {
            world.comment(OWNER, id, &Notice::Pause(name("r1")).text());
        }
        let has_landed = world.settle(id) == Fate::Landed;
        assert_eq!(stand_in_runs(&world), runs, "{habit:?}");
        assert_eq!(has_landed, runs == 1 || habit == Habit::Honest);
        assert_eq!(
            world.state_of("r1") == ReviewerState::OutOfQuota,
            habit == Habit::NoQuota
        );
    }
}

#[test]
fn one_that_fails_runs_once_and_then_the_owner_is_told() {
    let mut world = with_stand_in();
    world.machine.programs.stand_in = Habit::Crashes;
    let id = world.propose("ann", Quality::Good);
    world.comment(OWNER, id, &Notice::Pause(name("r1")).text());
    assert_eq!(
        world.settle(id),
        owner("r1: no quorum without r1 (paused by the owner)")
    );
    assert_eq!(stand_in_runs(&world), 1);
    let cause = world.process.health[&name("r1")].cause.as_ref().unwrap();
    assert!(cause.starts_with("its stand-in: "), "{cause}");
}

#[test]
fn an_author_that_waits_until_the_objector_has_no_quota_gains_nothing() {
    for (title, replaces) in [("Work", true), ("Work", false), ("Other words", false)] {
        let mut world = with_stand_in();
        world.set_habit("r2", Habit::ApprovesAll);
        world.machine.programs.stand_in = Habit::ApprovesAll;
        let first = world.try_out("ann", ("Work", "f"), Quality::Buggy);
        world.set_habit("r1", Habit::NoQuota);
        let change = world.draft(title, "f", Quality::Buggy);
        let second = world.submit("ann", change, replaces.then_some(first));
        world.run_for(minutes(60));
        assert!(matches!(world.fate(second), Fate::Owner(_)), "{title}");
        assert_eq!(stand_in_runs(&world), 0);
    }
}

#[test]
fn its_remembered_approval_does_not_answer_a_later_objection() {
    let mut world = with_stand_in();
    world.set_habit("r2", Habit::Slow);
    world.set_habit("r1", Habit::NoQuota);
    let change = world.draft("Work", "f", Quality::Good);
    let read = world.submit("ann", change.clone(), None);
    world.settle(read);
    world.withdraw(read);
    let other = world.draft("Work", "f", Quality::Good);
    let rejected = world.submit("ann", other, None);
    world.say("r1", vec![review(rejected, Verdict::Reject)]);
    let again = world.submit("ann", change, Some(rejected));
    world.run_for(minutes(60));
    assert_eq!(world.tally().opinion(&name("r1"), again), None);
}
