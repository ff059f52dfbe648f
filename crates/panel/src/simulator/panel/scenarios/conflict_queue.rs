//! The conflict queue in which overlapping changes take turns.

use std::collections::BTreeMap;

use git_quorum_team::changes::refs::conflict_queue::QueuePlace;

use super::super::authors::Author;
use super::super::edits::SHARED;
use super::super::programs::{Dice, files_of};
use super::super::schedules::{schedule_count, variable};
use super::*;

const FOR_GOOD: Duration = Duration::from_secs(1_000_000);

/// Returns a panel whose authors renew nothing.
fn panel_with_queue(has_check: bool) -> World {
    let mut world = panel(Setup {
        reviewers: 1,
        has_check,
        reviews_per_day: 100_000,
        ..Setup::default()
    });
    world.authors_wait = false;
    world
}

fn authors_of(world: &mut World, places: &[&str]) -> Vec<Author> {
    places
        .iter()
        .map(|it| Author::new(world, it, Quality::Good))
        .collect()
}

/// Lets all changes land, and returns the authors in the order of their landings.
fn finish(world: &mut World, authors: &mut [Author]) -> Vec<usize> {
    world.work_until(authors, |world, all| {
        all.iter().all(|it| it.has_landed(world))
    });
    let tally = world.tally();
    let mut order = Vec::from_iter(0..authors.len());
    order.sort_by_key(|it| files_of(tally, tally.current_version(authors[*it].change)).len());
    order
}

fn resolutions(authors: &[Author]) -> Vec<usize> {
    authors.iter().map(|it| it.resolutions).collect()
}

/// Returns the seconds until an author begins her next resolution.
fn until_turn(world: &mut World, authors: &mut [Author], index: usize) -> i64 {
    let before = authors[index].resolutions;
    world.work_until(authors, |_, all| all[index].resolutions > before)
}

fn place(world: &World, author: &Author) -> Option<QueuePlace> {
    world.process.conflict_queue.place_of(author.change)
}

#[test]
fn changes_of_one_second_keep_the_order_in_which_they_arrived() {
    let mut world = panel_without_tests(2);
    let arrived = [(); 6].map(|()| world.propose("ann", Quality::Good));
    assert!(!arrived.is_sorted(), "the ids must suggest another order");
    let roster = world.setup.roster();
    let situation = world
        .machine
        .disk
        .situation(&roster, &BTreeMap::new(), 0, Duration::ZERO);
    assert_eq!(
        Vec::from_iter(situation.changes.iter().map(|it| it.id)),
        arrived
    );
}

#[test]
fn twenty_authors_of_one_place_need_nineteen_resolutions_and_twenty_reviews() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["a"; 20]);
    assert_eq!(finish(&mut world, &mut authors), Vec::from_iter(0..20));
    assert_eq!(resolutions(&authors).iter().sum::<usize>(), 19);
    assert_eq!(world.reviews_by("r1").len(), 20);
}

#[test]
fn turns_at_different_places_run_at_once_and_nobody_overtakes_a_waiter() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["abc", "a", "b", "bc", "c"]);
    until_turn(&mut world, &mut authors, 1);
    assert_eq!(resolutions(&authors), [0, 1, 1, 0, 0]);
    assert_eq!(
        place(&world, &authors[4]),
        Some(QueuePlace::Behind(authors[3].change))
    );
    finish(&mut world, &mut authors);
    assert_eq!(resolutions(&authors), [0, 1, 1, 1, 1]);
}

#[test]
fn a_stale_branch_queues_behind_changes_that_arrived_before_it() {
    let mut world = panel_with_queue(false);
    let stale = world.draft("stale", &format!("{SHARED}a"), Quality::Good);
    let mut authors = authors_of(&mut world, &["a"]);
    finish(&mut world, &mut authors);
    authors.extend(authors_of(&mut world, &["a", "a"]));
    authors.push(Author::proposing(&mut world, stale, Quality::Good));
    assert_eq!(finish(&mut world, &mut authors), [0, 1, 2, 3]);
}

#[test]
fn an_author_who_merges_early_keeps_her_place_and_costs_the_others_nothing() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["a"; 4]);
    authors[2].is_impatient = true;
    authors[2].needs = MOMENT;
    assert_eq!(finish(&mut world, &mut authors), [0, 1, 2, 3]);
    assert_eq!(resolutions(&authors), [0, 1, 2, 1]);
}

#[test]
fn a_silent_holder_keeps_her_turn_and_slow_reviews_do_not_count() {
    let mut world = panel_with_queue(false);
    world.set_habit("r1", Habit::Slow);
    let mut authors = authors_of(&mut world, &["a"; 3]);
    authors[1].needs = minutes(4);
    assert_eq!(finish(&mut world, &mut authors), [0, 1, 2]);
    assert_eq!(resolutions(&authors), [0, 1, 1]);
}

#[test]
fn two_changes_form_a_queue_with_a_holder_so_that_no_test_delays_their_reviews() {
    let mut world = panel_with_queue(true);
    let mut authors = authors_of(&mut world, &["a"; 2]);
    authors[1].needs = minutes(4);
    until_turn(&mut world, &mut authors, 1);
    world.machine.programs.slowness = minutes(1);
    let first = world.propose("ann", Quality::Good);
    world.run_for(MOMENT);
    assert_eq!(world.reviews(first).len(), 0);
    let second = world.propose("bob", Quality::Good);
    world.run_for(MOMENT);
    assert_eq!([first, second].map(|it| world.reviews(it).len()), [1, 1]);
}

#[test]
fn only_a_resolution_is_reviewed_while_its_tests_run() {
    let mut world = panel_with_queue(true);
    let mut authors = authors_of(&mut world, &["a"; 2]);
    finish(&mut world, &mut authors);
    let began_together = [0, 1].map(|index| {
        let id = authors[index].change;
        world.reviews(id)[0].started == world.checks(id)[0].started
    });
    assert_eq!(began_together, [false, true]);
}

#[test]
fn an_expiry_loses_the_place_and_doubles_the_time() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["a"; 4]);
    authors[1].needs = minutes(8);
    authors[2].needs = minutes(4);
    until_turn(&mut world, &mut authors, 1);
    assert_eq!(until_turn(&mut world, &mut authors, 2), 300);
    until_turn(&mut world, &mut authors, 1);
    authors.extend(authors_of(&mut world, &["a"]));
    assert_eq!(finish(&mut world, &mut authors), [0, 2, 3, 1, 4]);
    assert_eq!(resolutions(&authors), [0, 2, 1, 1, 1]);
}

#[test]
fn the_time_of_a_turn_begins_when_the_author_hears_of_it() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["a"; 3]);
    authors[1].gap = 110 * MOMENT;
    authors[1].needs = 290 * MOMENT;
    assert_eq!(finish(&mut world, &mut authors), [0, 1, 2]);
}

#[test]
fn an_author_who_has_left_holds_nobody_after_two_minutes_and_keeps_her_place() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["a"; 4]);
    world.beat(&mut authors);
    authors[1].crash(&world, 140 * MOMENT);
    assert_eq!(until_turn(&mut world, &mut authors, 2), 120);
    assert_eq!(finish(&mut world, &mut authors), [0, 2, 1, 3]);
}

#[test]
fn a_change_that_merges_cleanly_waits_through_one_expiry_at_most() {
    // The second change waits for the holder only through a waiter.
    for clean in ["a", "b"] {
        let mut world = panel_with_queue(false);
        let mut authors = authors_of(&mut world, &["a", "a", "ab", "ab"]);
        for author in &mut authors {
            author.needs = FOR_GOOD;
        }
        until_turn(&mut world, &mut authors, 1);
        authors.extend(authors_of(&mut world, &[clean]));
        let seconds = world.work_until(&mut authors, |world, all| all[4].has_landed(world));
        assert!((300..=320).contains(&seconds), "{clean}: {seconds}");
    }
}

#[test]
fn a_refusal_ends_the_turn_and_the_second_one_loses_the_place() {
    for quality in [Quality::Buggy, Quality::FailsTests] {
        for (fixes, order) in [(1, [1, 0, 2, 3]), (2, [1, 2, 3, 0])] {
            let mut world = panel_with_queue(true);
            let mut authors = vec![Author::new(&mut world, "a", quality)];
            authors[0].fixes_needed = fixes;
            authors[0].needs = MOMENT;
            authors.extend(authors_of(&mut world, &["a"; 3]));
            assert_eq!(finish(&mut world, &mut authors), order, "{quality:?}");
        }
    }
}

#[test]
fn a_change_that_needs_a_person_or_has_no_test_result_is_skipped() {
    for quality in [Quality::ForOwner, Quality::Huge, Quality::BreaksSetup] {
        let mut world = panel_with_queue(true);
        let first = Author::new(&mut world, "a", quality);
        let second = Author::new(&mut world, "a", Quality::Good);
        world.run_for(MOMENT);
        assert_eq!(
            place(&world, &second),
            Some(QueuePlace::Behind(first.change))
        );
        assert_eq!(world.settle(second.change), Fate::Landed, "{quality:?}");
    }
}

#[test]
fn an_author_who_revises_before_each_verdict_loses_her_place() {
    let mut world = panel_with_queue(false);
    let mut authors = authors_of(&mut world, &["a"; 2]);
    for _ in 0..2 {
        world.run_for(MOMENT);
        assert!(world.reviews(authors[1].change).is_empty());
        authors[0].change = world.revise(authors[0].change, Quality::Good);
    }
    assert_eq!(finish(&mut world, &mut authors), [1, 0]);
}

#[test]
fn overrides_and_the_mirror_never_wait() {
    for proposer in ["ann", "bob"] {
        let mut world = panel_with_queue(false);
        world.setup.mirror = Some("bob");
        world.restart();
        let mut authors = authors_of(&mut world, &["a"; 2]);
        until_turn(&mut world, &mut authors, 1);
        let draft = world.draft("urgent", &format!("{SHARED}a"), Quality::Good);
        let urgent = world.submit(proposer, draft, None);
        if proposer == "ann" {
            world.approve_with_override(urgent);
        }
        world.run_for(JOB + MOMENT);
        assert_eq!(world.fate(urgent), Fate::Landed);
        finish(&mut world, &mut authors);
        assert_eq!(resolutions(&authors), [0, 2]);
    }
}

#[test]
fn a_reading_goes_on_when_its_change_conflicts() {
    let mut world = panel_with_queue(false);
    let authors = authors_of(&mut world, &["a"; 2]);
    world.run_for(MOMENT);
    world.approve_with_override(authors[1].change);
    assert_eq!(world.settle(authors[0].change), Fate::Open);
    assert_eq!(endings(&world.reviews(authors[0].change)), [Ending::Result]);
}

/// The process checks at each step that nobody waits for a change that it does not overlap.
#[test]
fn every_good_change_of_a_persistent_author_lands_whatever_the_others_do() {
    let first = variable("PANEL_SEED").unwrap_or(0);
    for seed in first..first + schedule_count(2, 4) {
        eprintln!("seed {seed}");
        let mut dice = Dice::new(seed);
        let mut world = panel_with_queue(true);
        let mut authors = Vec::new();
        let mut persistent = Vec::new();
        for index in 0..7 {
            let author = random_author(&mut world, &mut dice);
            if author.fixes_needed < usize::MAX && author.needs < FOR_GOOD {
                persistent.push(index);
            }
            authors.push(author);
            for _ in 0..dice.pick(&[0, 0, 5, 30]) {
                world.beat(&mut authors);
            }
        }
        for _ in 0..200 {
            match dice.below(100) {
                0 => world.restart(),
                1 => world.machine.power.fail_after(Some(dice.below(6) as usize)),
                2..=4 => authors[dice.below(7) as usize].crash(&world, minutes(dice.below(20))),
                _ => {}
            }
            world.beat(&mut authors);
        }
        world.work_until(&mut authors, |world, all| {
            persistent.iter().all(|it| all[*it].has_landed(world))
        });
    }
}

fn random_author(world: &mut World, dice: &mut Dice) -> Author {
    let places = dice.pick(&["a", "a", "b", "ab", "bc", "c"]);
    let quality = dice.pick(&[
        Quality::Good,
        Quality::Good,
        Quality::Buggy,
        Quality::FailsTests,
    ]);
    let mut author = Author::new(world, places, quality);
    author.needs = dice.pick(&[JOB, JOB, minutes(3), minutes(7), minutes(12), FOR_GOOD]);
    author.gap = dice.pick(&[Duration::ZERO, Duration::ZERO, minutes(1), minutes(4)]);
    author.is_impatient = dice.chance(25);
    if quality != Quality::Good {
        author.fixes_needed = dice.pick(&[1, 2, usize::MAX]);
    }
    author
}
