//! One story for each rule of the planner.

use std::time::Duration;

use super::ledger::name;
use super::process::{Ending, Run};
use super::programs::{Habit, Quality, Suite, TIME_LIMIT};
use super::promises::{check_repetitions, check_safety};
use super::world::{Fate, OWNER, Setup, TESTS, World, minutes, review};
use crate::audit::provenance::NOT_READ_BY;
use crate::client::changes::notices::Notice;
use crate::client::charter::edit::CharterEdit;
use crate::client::runtime::events::EventKind;
use crate::id::EntryId;
use crate::ledger::{Statement, Verdict, Withdraw};
use crate::service::panel::planner::{Priority, Work};
use crate::service::state::ReviewerState;

/// Shorter than any job.
const MOMENT: Duration = Duration::from_secs(1);

/// The time of one job at most.
const JOB: Duration = Duration::from_secs(20);

/// Returns a panel that has tested the main branch.
fn panel(setup: Setup) -> World {
    let mut world = World::new(setup, 0);
    world.run_for(minutes(1));
    world
}

fn usual_panel() -> World {
    panel(Setup::default())
}

fn panel_without_tests(reviewers: usize) -> World {
    panel(Setup {
        reviewers,
        has_check: false,
        ..Setup::default()
    })
}

fn owner(why: &str) -> Fate {
    Fate::Owner(why.to_owned())
}

impl World {
    /// Lets five minutes pass, and returns what has become of a change.
    fn settle(&mut self, id: EntryId) -> Fate {
        self.run_for(minutes(5));
        check_safety(self);
        check_repetitions(&self.machine.runs, &self.restarts);
        self.fate(id)
    }

    fn reviews(&self, of: EntryId) -> Vec<&Run> {
        let runs = self.machine.runs.iter();
        runs.filter(|it| matches!(it.work, Work::Review { change, .. } if change == of))
            .collect()
    }

    fn reviews_by(&self, reviewer: &str) -> Vec<&Run> {
        let runs = self.machine.runs.iter();
        runs.filter(
            |it| matches!(&it.work, Work::Review { id, .. } if id.reviewer == name(reviewer)),
        )
        .collect()
    }

    /// Returns the runs of the check on the versions of a change.
    fn checks(&self, of: EntryId) -> Vec<&Run> {
        let (runs, tally) = (self.machine.runs.iter(), self.tally());
        runs.filter(
            |it| matches!(&it.work, Work::Check(id) if tally.first_version(id.proposal) == of),
        )
        .collect()
    }

    fn runs_on_main(&self) -> Vec<&Run> {
        let runs = self.machine.runs.iter();
        runs.filter(|it| matches!(it.work, Work::Main { .. }))
            .collect()
    }

    fn notices(&self, id: EntryId) -> Vec<String> {
        let tally = self.tally();
        let comments = tally.versions(id).flat_map(|it| tally.comments(it));
        comments.map(|(_, it)| it.text.clone()).collect()
    }

    fn events(&self) -> Vec<EventKind> {
        self.machine.events.iter().map(|it| it.kind).collect()
    }

    fn state_of(&self, reviewer: &str) -> ReviewerState {
        self.process.health[&name(reviewer)].state
    }

    fn withdraw(&mut self, proposal: EntryId) {
        self.say("ann", vec![Statement::Withdraw(Withdraw { proposal })]);
    }

    /// Returns the changes whose findings the first reviewer of a change got.
    fn earlier(&self, id: EntryId) -> Vec<EntryId> {
        match &self.reviews(id)[0].work {
            Work::Review { earlier, .. } => earlier.clone(),
            _ => unreachable!(),
        }
    }

    /// Proposes a change with this title and file, and lets it settle.
    fn try_out(&mut self, author: &str, (title, path): (&str, &str), quality: Quality) -> EntryId {
        let change = self.draft(title, path, quality);
        let id = self.submit(author, change, None);
        self.settle(id);
        id
    }
}

/// Returns the pauses between runs, in seconds.
fn pauses(runs: &[&Run]) -> Vec<i64> {
    let pairs = runs.windows(2);
    Vec::from_iter(pairs.map(|it| (it[1].started - it[0].end.unwrap().0) / 1000))
}

fn endings(runs: &[&Run]) -> Vec<Ending> {
    runs.iter().map(|it| it.end.unwrap().1).collect()
}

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
fn an_idle_panel_asks_for_no_wake_up() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(20));
    assert_eq!(world.fate(id), Fate::Landed);
    assert_eq!(world.process.next_wake(), None);
}

#[test]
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
    let charter = world.propose_edit(OWNER, CharterEdit::Drop(name(TESTS)));
    world.approve_with_override(charter);
    world.run_for(MOMENT);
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
fn a_rejection_is_signed_at_once_and_holds_all_approvals() {
    let mut world = usual_panel();
    world.set_habit("r1", Habit::ApprovesAll);
    world.set_habit("r2", Habit::Slow);
    let id = world.propose("ann", Quality::Buggy);
    assert_eq!(world.settle(id), Fate::Rejected);
    world.run_for(minutes(30));
    assert_eq!(world.tally().opinion(&name("r1"), id), None);
    assert_eq!(world.reviews(id).len(), 3);
}

#[test]
fn the_same_change_again_gets_the_same_verdict_also_after_a_restart() {
    let mut world = usual_panel();
    let first = world.propose("ann", Quality::Buggy);
    world.settle(first);
    world.restart();
    world.machine.programs.qualities.clear();
    let same = world.tally().ref_change(first).unwrap().clone();
    let again = world.submit("bob", same, None);
    assert_eq!(world.settle(again), Fate::Rejected);
    assert_eq!(world.reviews(again).len(), 0);
}

#[test]
fn a_revision_is_read_with_the_earlier_findings_and_lands() {
    for is_confined in [true, false] {
        let mut world = panel(Setup {
            is_confined,
            ..Setup::default()
        });
        let first = world.propose("ann", Quality::Buggy);
        world.settle(first);
        let second = world.revise(first, Quality::Good);
        assert_eq!(world.settle(second), Fate::Landed);
        assert_eq!(world.earlier(second), [first]);
    }
}

#[test]
fn after_three_rejected_versions_the_owner_decides_with_and_without_replaces() {
    for replaces in [true, false] {
        let mut world = usual_panel();
        let mut id = world.try_out("ann", ("Work", "f"), Quality::Buggy);
        for version in 2..=4 {
            assert_eq!(world.fate(id) == Fate::Rejected, version < 4);
            let change = world.draft("Work", "f", Quality::Buggy);
            id = world.submit("ann", change, replaces.then_some(id));
            world.settle(id);
        }
        assert_eq!(world.fate(id), owner("r1: 3 versions were rejected"));
        assert_eq!(world.reviews(id).len(), 0);
    }
}

#[test]
fn only_rejected_versions_of_the_same_unfinished_work_count() {
    let mut world = panel_without_tests(3);
    let mut id = world.propose("ann", Quality::Good);
    for _ in 0..3 {
        id = world.revise(id, Quality::Good);
    }
    assert_eq!(world.settle(id), Fate::Landed);
    // The same title twice, with a landing after two rejections each time.
    for quality in [Quality::Buggy, Quality::Buggy, Quality::Good].repeat(2) {
        id = world.try_out("ann", ("Tidy", "f"), quality);
    }
    assert_eq!(world.fate(id), Fate::Landed);
    let other_file = world.try_out("ann", ("Tidy", "g"), Quality::Buggy);
    assert_eq!(world.earlier(other_file), []);
    for title in ["One", "Two", "Three"] {
        world.try_out("bob", (title, "f"), Quality::Buggy);
    }
    let related = world.try_out("bob", ("Four", "f"), Quality::Good);
    assert_eq!(world.earlier(related).len(), 4);
}

#[test]
fn a_dispute_goes_to_the_owner_and_her_rejection_back_to_the_author() {
    let mut world = panel_without_tests(3);
    let id = world.propose("ann", Quality::Buggy);
    assert_eq!(world.settle(id), Fate::Rejected);
    world.comment("ann", id, "That is no bug.");
    let Fate::Owner(why) = world.settle(id) else {
        panic!("the owner is not asked");
    };
    assert!(why.ends_with("the author disputes a finding"));
    world.say(OWNER, vec![review(id, Verdict::Reject)]);
    assert_eq!(world.settle(id), Fate::Rejected);
}

#[test]
fn an_override_lands_a_disputed_change_and_the_owner_is_not_asked_again() {
    let mut world = panel_without_tests(3);
    let id = world.propose("ann", Quality::Buggy);
    world.settle(id);
    world.comment("ann", id, "That is no bug.");
    world.settle(id);
    world.approve_with_override(id);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.notices(id).len(), 2);
}

#[test]
fn a_charter_and_a_huge_change_wait_for_the_owner_and_stop_nothing_else() {
    let mut world = usual_panel();
    let charter = world.propose_charter("ann");
    let [huge, good] = [Quality::Huge, Quality::Good].map(|it| world.propose("ann", it));
    world.run_for(minutes(60));
    assert_eq!(world.fate(good), Fate::Landed);
    assert_eq!(
        world.fate(charter),
        owner("r1: programs never judge a charter")
    );
    let why = "r1: the change is too large for a program: it";
    assert_eq!(world.fate(huge), owner(why));
    assert_eq!(world.reviews(huge).len(), 3);
    let own = world.propose_charter(OWNER);
    world.approve_with_override(own);
    assert_eq!(world.settle(own), Fate::Landed);
    assert_eq!(world.notices(own), [""; 0]);
}

#[test]
fn a_reviewer_without_a_result_is_retried_ever_later_and_left_out_after_the_wait() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::Crashes);
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(10) - MOMENT);
    assert_eq!(world.fate(id), Fate::Open);
    assert_eq!(world.notices(id), ["could not review: it crashed"]);
    assert_eq!(world.state_of("r3"), ReviewerState::Ready);
    world.run_for(MOMENT);
    assert_eq!(world.fate(id), Fate::Landed);
    let runs = world.reviews_by("r3");
    assert_eq!(pauses(&runs), [20, 40, 80, 160]);
    assert_eq!(
        [runs[0].priority, runs[1].priority],
        [Priority::Review, Priority::Early]
    );
    let entries = world.tally().dag().entries();
    assert!(
        format!("{:?}", Vec::from_iter(entries)).contains(&format!("{NOT_READ_BY}r3 (it crashed)"))
    );
}

#[test]
fn approvals_wait_for_a_reviewer_that_still_reads() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::Crashes);
    let id = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.set_habit("r3", Habit::Hangs);
    world.run_for(TIME_LIMIT);
    assert_eq!(world.state_of("r3"), ReviewerState::Reviewing);
    assert_eq!(world.fate(id), Fate::Open);
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn a_reviewer_without_quota_rests_for_all_changes_and_the_owner_is_asked_if_it_is_needed() {
    for (habit, state, pause) in [
        (Habit::NoQuota, ReviewerState::OutOfQuota, 300),
        (Habit::NoLogin, ReviewerState::NeedsLogin, 60),
    ] {
        let mut world = panel_without_tests(2);
        world.set_habit("r2", habit);
        let [first, _] = ["ann", "bob"].map(|author| world.propose(author, Quality::Good));
        world.run_for(JOB);
        let later = world.propose("bob", Quality::Good);
        world.run_for(MOMENT);
        assert_eq!(world.reviews_by("r2").len(), 2);
        assert_eq!(world.state_of("r2"), state);
        world.run_for(minutes(11));
        let runs = world.reviews_by("r2");
        let failed = runs[..2].iter().map(|it| it.end.unwrap().0).min().unwrap();
        assert_eq!(runs[2].started - failed, pause * 1000);
        for id in [first, later] {
            assert!(
                matches!(world.fate(id), Fate::Owner(why) if why.starts_with("r2: no quorum without r2"))
            );
        }
        world.set_habit("r2", Habit::Honest);
        world.run_for(minutes(30));
        assert_eq!(
            [first, later].map(|id| world.fate(id)),
            [Fate::Landed, Fate::Landed]
        );
        assert_eq!(world.state_of("r2"), ReviewerState::Ready);
    }
}

#[test]
fn a_revision_does_not_land_past_an_objector_that_has_no_quota() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::RejectsAll);
    let first = world.propose("ann", Quality::Good);
    world.settle(first);
    world.set_habit("r3", Habit::NoQuota);
    let second = world.revise(first, Quality::Good);
    world.run_for(minutes(11));
    assert_eq!(
        world.fate(second),
        owner("r3: no quorum without r3 (no quota)")
    );
}

#[test]
fn a_pause_ends_the_run_of_its_reviewer_and_a_resumed_one_starts_afresh() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::Hangs);
    let first = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.comment(OWNER, first, &Notice::Pause("r3").text());
    assert_eq!(world.settle(first), Fate::Landed);
    assert_eq!(endings(&world.reviews_by("r3")), [Ending::Ended]);
    assert_eq!(world.state_of("r3"), ReviewerState::Paused);

    world.comment(OWNER, first, &Notice::Resume("r3").text());
    world.set_habit("r3", Habit::NoQuota);
    world.set_habit("r1", Habit::Slow);
    let second = world.propose("ann", Quality::Good);
    world.run_for(JOB);
    world.set_habit("r3", Habit::Honest);
    for notice in [Notice::Pause("r3"), Notice::Resume("r3")] {
        world.comment(OWNER, second, &notice.text());
        world.run_for(MOMENT);
    }
    assert_eq!(world.state_of("r3"), ReviewerState::Reviewing);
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
fn an_author_gets_the_reviews_of_a_day_and_a_begun_review_is_finished_without_retries() {
    let mut world = panel(Setup {
        has_check: false,
        reviews_per_day: 2,
        jobs: 2,
        ..Setup::default()
    });
    world.set_habit("r1", Habit::Crashes);
    let [begun, over] = [(); 2].map(|()| world.propose("ann", Quality::Good));
    world.run_for(MOMENT);
    assert_eq!(
        world.fate(over),
        owner("r1: ann has had the 2 reviews of a day")
    );
    world.run_for(minutes(11));
    assert_eq!(world.fate(begun), Fate::Landed);
    assert_eq!([begun, over].map(|id| world.reviews(id).len()), [3, 0]);
    world.set_habit("r1", Habit::Honest);
    let other = world.propose("bob", Quality::Good);
    assert_eq!(world.settle(other), Fate::Landed);
}

#[test]
fn a_reviewer_does_not_read_its_own_change() {
    let mut world = panel_without_tests(4);
    let id = world.propose("r1", Quality::Good);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.reviews_by("r1").len(), 0);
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
        has_stand_ins: true,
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
fn unconfined_tests_run_after_the_approvals_and_on_one_rival_at_a_time() {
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
    let mut checks = Vec::from_iter(&world.machine.runs);
    checks.retain(|it| matches!(it.work, Work::Check(_)));
    assert!(checks.iter().all(|it| it.priority == Priority::Landing));
    assert!(
        checks
            .windows(2)
            .all(|it| it[0].end.unwrap().0 <= it[1].started)
    );
    assert_eq!(world.runs_on_main().len(), 1);
}

#[test]
fn one_author_cannot_fill_the_panel_with_tests() {
    let mut world = usual_panel();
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
fn a_red_main_is_reported_blames_no_change_and_is_tried_again_ever_later() {
    let mut world = usual_panel();
    world.machine.programs.suite = Suite::Red;
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(6));
    assert_eq!(world.fate(id), Fate::Unchecked);
    assert_eq!((world.notices(id).len(), world.reviews(id).len()), (1, 0));
    assert_eq!(pauses(&world.checks(id)), [30, 60, 120]);
    assert_eq!(world.events(), [EventKind::Red]);
    assert_eq!(world.runs_on_main().len(), 2);
    world.machine.programs.suite = Suite::Sound;
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.events(), [EventKind::Red, EventKind::Green]);
}

#[test]
fn a_pass_on_the_base_puts_a_red_main_in_doubt() {
    let mut world = World::new(Setup::default(), 0);
    world.machine.programs.suite = Suite::Red;
    world.run_for(minutes(1));
    world.machine.programs.suite = Suite::Sound;
    let id = world.propose("ann", Quality::FailsTests);
    world.settle(id);
    assert_eq!(world.events(), [EventKind::Red, EventKind::Green]);
}

#[test]
fn a_command_that_cannot_start_on_main_is_reported_once() {
    let mut world = World::new(Setup::default(), 0);
    world.machine.programs.suite = Suite::CannotStart;
    world.run_for(minutes(60));
    assert_eq!(world.events(), [EventKind::Failed]);
}

#[test]
fn a_landed_commit_counts_as_tested_and_its_cache_is_filled_after_ten_minutes() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::Good);
    world.settle(id);
    let main = world.machine.disk.main().commit;
    assert!(
        world
            .process
            .results_on_main()
            .iter()
            .any(|it| it.commit == main && it.passed)
    );
    world.run_for(minutes(60));
    let runs = world.runs_on_main();
    assert_eq!(
        (runs.len(), runs[1].started - runs[0].started),
        (2, 600_000)
    );
}

#[test]
fn main_is_tested_after_the_owner_has_waived_the_check() {
    let mut world = panel(Setup {
        is_confined: false,
        ..Setup::default()
    });
    let id = world.propose("ann", Quality::Good);
    world.waive(id);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!((world.checks(id).len(), world.runs_on_main().len()), (0, 2));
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
