//! Crashes, backups, outages and new charters, and a panel that rests.

use super::*;

#[test]
fn an_idle_panel_asks_for_no_wake_up() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(20));
    assert_eq!(world.fate(id), Fate::Landed);
    assert_eq!(world.process.next_wake(), None);
}

#[test]
#[ignore = "takes long"]
fn a_crash_before_any_write_loses_no_change_and_no_rejection() {
    let play = |writes| {
        let mut world = usual_panel();
        world.machine.power.fail_after(writes);
        let qualities = [
            Quality::Good,
            Quality::Buggy,
            Quality::FailsTests,
            Quality::Good,
        ];
        let ids = qualities.map(|it| world.propose("ann", it));
        let fates = ids.map(|id| world.settle(id));
        let expected = [
            Fate::Landed,
            Fate::Rejected,
            Fate::FailedCheck,
            Fate::Landed,
        ];
        assert_eq!(fates, expected, "after {writes:?} writes");
        assert_eq!(world.machine.disk.rejections.len(), 1);
        assert_eq!(world.restarts.len(), usize::from(writes.is_some()));
        world.machine.power.writes()
    };
    let all = play(None);
    assert!(all > 30);
    for writes in 0..all {
        play(Some(writes));
    }
}

#[test]
fn an_open_change_is_tested_once_more_after_a_new_charter() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::ForOwner);
    assert_eq!(world.settle(id), owner("r1: owner must approve it"));
    world.add_author();
    world.settle(id);
    world.say(OWNER, vec![review(id, Verdict::Approve)]);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!((world.checks(id).len(), world.reviews(id).len()), (2, 3));
}

#[test]
fn a_new_charter_ends_a_running_check_and_one_without_the_check_also_that_on_main() {
    let mut world = World::new(Setup::default(), 0);
    let id = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.add_author();
    world.run_for(MOMENT);
    assert_eq!(world.checks(id).len(), 2);
    assert_eq!(endings(&world.checks(id)[..1]), [Ending::Ended]);
    world.edit_charter(CharterEdit::Drop(name(TESTS)));
    assert_eq!(endings(&world.runs_on_main()), [Ending::Ended]);
}

#[test]
fn a_restored_backup_convicts_nobody_only_because_the_panel_takes_in_the_clone() {
    for takes_in in [true, false] {
        let mut world = usual_panel();
        let backup = world.machine.disk.clone();
        let first = world.propose("ann", Quality::Good);
        world.settle(first);
        let evidence = world.clone.clone();
        let copies = (backup.ledger.tally.dag(), evidence.tally.dag());
        assert_eq!(gap(&[name("r1")], copies.0, copies.1), Some(Gap::Behind));
        if !takes_in {
            world.clone = backup.ledger.clone();
        }
        world.restore(backup);
        let second = world.propose("bob", Quality::Good);
        world.run_for(minutes(5));
        assert_eq!(world.fate(second), Fate::Landed);
        world.clone.take_in(&evidence);
        assert_eq!(world.clone.tally.faults().is_empty(), takes_in);
    }
}

#[test]
fn results_wait_while_the_remote_is_away() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::Good);
    world.machine.is_connected = false;
    assert_eq!(world.settle(id), Fate::Open);
    world.machine.is_connected = true;
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.checks(id).len(), 1);
}

#[test]
fn a_panel_that_has_said_everything_does_not_sync() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::RejectsAll);
    let id = world.propose("ann", Quality::Good);
    world.settle(id);
    world.comment("ann", id, "That is no bug.");
    world.settle(id);
    let syncs = [(); 2].map(|()| {
        world.process.wake_at(world.machine.now);
        world.settle(id);
        world.machine.syncs
    });
    assert_eq!(syncs[0], syncs[1]);
    assert_eq!(world.machine.disk.rejections.len(), 1);
    let rejections = Vec::from_iter(&world.machine.disk.rejections);
    let history = History::of(
        world.tally(),
        id,
        (&rejections[0].paths, None),
        (&rejections, world.machine.now),
    );
    assert_eq!(history.earlier(), []);
}

#[test]
fn a_statement_is_due_once_from_each_member_and_never_against_its_review() {
    let mut world = panel_without_tests(3);
    let id = world.propose("ann", Quality::Good);
    let notice = Notice::CouldNotReview("it crashed").on(id);
    let [approval, rejection] = [Verdict::Approve, Verdict::Reject].map(|it| review(id, it));
    world.say("r1", vec![notice.clone(), approval.clone()]);
    world.say("r2", vec![rejection.clone()]);
    let other = Notice::CouldNotReview("no quota").on(id);
    for (member, statement, expected) in [
        ("r1", &notice, false),
        ("r2", &notice, true),
        ("r1", &other, true),
        ("r1", &rejection, false),
        ("r2", &rejection, false),
        ("r2", &approval, false),
    ] {
        assert_eq!(is_due(world.tally(), &name(member), statement), expected);
    }
    world.withdraw(id);
    assert!(!is_due(world.tally(), &name("r2"), &notice));
}

#[test]
fn a_verdict_that_a_full_disk_loses_is_still_signed_also_after_a_pause() {
    let mut world = panel_without_tests(2);
    world.machine.is_full = true;
    world.set_habit("r2", Habit::Slow);
    let id = world.propose("ann", Quality::Good);
    world.run_for(JOB);
    world.comment(OWNER, id, &Notice::Pause(name("r1")).text());
    world.run_for(minutes(11));
    assert_eq!((world.fate(id), world.reviews(id).len()), (Fate::Landed, 2));
}

#[test]
fn a_job_starts_when_another_panel_has_made_room() {
    let mut world = usual_panel();
    (0..8).for_each(|_| world.process.load.add(Priority::Landing));
    let id = world.propose("ann", Quality::Good);
    assert_eq!(world.settle(id), Fate::Open);
    (0..8).for_each(|_| world.process.load.remove(Priority::Landing));
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn approvals_that_a_new_charter_ends_are_signed_again_without_a_run() {
    let mut world = panel_without_tests(3);
    let id = world.propose("ann", Quality::ForOwner);
    world.settle(id);
    world.edit_charter(CharterEdit::Set {
        own_approval_counts: None,
        carry_over: Some(false),
        allow_concentrated_domains: None,
        patience_seconds: None,
    });
    world.say(OWNER, vec![review(id, Verdict::Approve)]);
    assert_eq!(
        (world.settle(id), world.reviews(id).len()),
        (Fate::Landed, 3)
    );
}
