//! Reviewers that fail, rest or are paused, and the limit of a day.

use git_quorum_core::charter::MemberKind;

use super::*;
use crate::simulator::panel::member;

#[test]
fn a_change_waits_for_a_reviewer_that_the_charter_has_before_the_settings() {
    let mut world = panel_without_tests(3);
    world.machine.new_keys.push(name("r4"));
    world.edit_charter(CharterEdit::AddMember(member(
        "r4",
        MemberKind::Agent,
        true,
        false,
    )));
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(60));
    assert_eq!(world.fate(id), Fate::Open);
    world.setup.reviewers = 4;
    world.restart();
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.reviews(id).len(), 4);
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
    assert!(format!("{:?}", Vec::from_iter(entries)).contains("not read by: r3 (it crashed)"));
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
        (Habit::NotInstalled, ReviewerState::CannotStart, 60),
    ] {
        let mut world = panel_without_tests(2);
        world.set_habit("r2", habit);
        let [first, _] = ["ann", "bob"].map(|author| world.propose(author, Quality::Good));
        world.run_for(JOB);
        let later = world.propose("bob", Quality::Good);
        world.run_for(MOMENT);
        assert_eq!(world.reviews_by("r2").len(), 2);
        assert_eq!(world.state_of("r2"), state);
        assert!(world.process.health[&name("r2")].cause.is_some());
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
        assert_eq!(world.process.health[&name("r2")].cause, None);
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
    world.approve_with_override(second);
    assert_eq!(world.settle(second), Fate::Landed);
}

#[test]
fn the_daily_limit_holds_while_a_reviewer_lacks_quota() {
    let mut world = panel(Setup {
        has_check: false,
        reviews_per_day: 3,
        ..Setup::default()
    });
    world.set_habit("r3", Habit::NoQuota);
    let first = world.propose("ann", Quality::Good);
    world.run_for(minutes(1));
    let second = world.propose("ann", Quality::Good);
    world.run_for(minutes(1));
    assert_eq!(
        world.fate(second),
        owner("r1: ann has had the 3 reviews of a day")
    );
    assert_eq!([first, second].map(|id| world.reviews(id).len()), [3, 0]);
}

#[test]
fn a_reviewer_is_tried_again_after_the_wait_while_others_could_approve() {
    let mut world = panel_without_tests(3);
    world.setup.reviewers = 1;
    world.restart();
    world.set_habit("r1", Habit::Crashes);
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(15));
    assert_eq!(world.tally().opinion(&name("r1"), id), None);
    world.set_habit("r1", Habit::Honest);
    world.run_for(minutes(30));
    assert_eq!(
        world.tally().opinion(&name("r1"), id),
        Some(Verdict::Approve)
    );
}

#[test]
fn a_pause_ends_the_run_of_its_reviewer_and_a_resumed_one_starts_afresh() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::Hangs);
    let first = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    world.comment(OWNER, first, &Notice::Pause(name("r3")).text());
    assert_eq!(world.settle(first), Fate::Landed);
    assert_eq!(endings(&world.reviews_by("r3")), [Ending::Ended]);
    assert_eq!(world.state_of("r3"), ReviewerState::Paused);

    world.comment(OWNER, first, &Notice::Resume(name("r3")).text());
    world.set_habit("r3", Habit::NoQuota);
    world.set_habit("r1", Habit::Slow);
    let second = world.propose("ann", Quality::Good);
    world.run_for(JOB);
    world.set_habit("r3", Habit::Honest);
    for notice in [Notice::Pause(name("r3")), Notice::Resume(name("r3"))] {
        world.comment(OWNER, second, &notice.text());
        world.run_for(MOMENT);
    }
    assert_eq!(world.state_of("r3"), ReviewerState::Reviewing);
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
fn a_raised_limit_ends_the_call_for_the_owner_before_any_verdict_as_far_as_it_reaches() {
    let mut world = panel(Setup {
        has_check: false,
        reviews_per_day: 0,
        ..Setup::default()
    });
    let ids = [(); 2].map(|()| world.propose("ann", Quality::Good));
    let held = |world: &World| {
        ids.iter()
            .filter(|id| matches!(world.fate(**id), Fate::Owner(_)))
            .count()
    };
    world.run_for(minutes(1));
    assert_eq!(held(&world), 2);
    world.set_habit("r1", Habit::Hangs);
    world.setup.reviews_per_day = 3;
    world.restart();
    world.run_for(minutes(1));
    assert_eq!(held(&world), 1);
    assert!(
        ids.iter()
            .all(|id| world.tally().opinion(&name("r2"), *id).is_none())
    );
}

#[test]
fn a_reviewer_does_not_read_its_own_change() {
    let mut world = panel_without_tests(4);
    let id = world.propose("r1", Quality::Good);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.reviews_by("r1").len(), 0);
}

#[test]
fn the_runs_that_one_plan_starts_count_for_the_limit_of_a_day() {
    let mut world = panel(Setup {
        has_check: false,
        reviews_per_day: 3,
        ..Setup::default()
    });
    let ids = [(); 2].map(|()| world.propose("ann", Quality::Good));
    world.run_for(MOMENT);
    assert_eq!(world.reviews(ids[0]).len() + world.reviews(ids[1]).len(), 3);
}

#[test]
fn the_settings_may_name_more_or_fewer_reviewers_than_the_charter() {
    for (reviewers, fate) in [(4, Fate::Landed), (1, Fate::Open)] {
        let mut world = panel_without_tests(3);
        world.setup.reviewers = reviewers;
        world.restart();
        let id = world.propose("ann", Quality::Good);
        assert_eq!(world.settle(id), fate);
        assert_eq!(world.reviews(id).len(), reviewers.min(3));
    }
}

#[test]
fn a_change_that_one_reviewer_cannot_read_does_not_land_after_the_wait() {
    let mut world = panel_without_tests(3);
    world.set_habit("r3", Habit::SmallContext);
    let id = world.propose("ann", Quality::Good);
    world.run_for(minutes(60));
    assert!(matches!(world.fate(id), Fate::Owner(_)));
}

#[test]
fn a_review_has_begun_while_its_first_reviewer_reads() {
    let mut world = panel(Setup {
        has_check: false,
        reviews_per_day: 1,
        jobs: 1,
        ..Setup::default()
    });
    let id = world.propose("ann", Quality::Good);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.notices(id), [""; 0]);
}

#[test]
#[ignore = "takes long"]
fn runs_that_hang_on_old_changes_keep_no_new_change_from_its_tests() {
    let mut world = panel(Setup {
        reviewers: 1,
        jobs: 2,
        ..Setup::default()
    });
    world.set_habit("r1", Habit::Hangs);
    for _ in 0..2 {
        world.propose("ann", Quality::Good);
    }
    world.run_for(minutes(29));
    let new = world.propose("bob", Quality::Good);
    world.run_for(minutes(3));
    assert_eq!(endings(&world.checks(new)), [Ending::Result]);
}
