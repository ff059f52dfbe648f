//! Changes that wait for each other.

use std::collections::{BTreeMap, BTreeSet};

use super::super::process::CONTESTED;
use super::*;
use crate::service::panel::planner::SentBack;

fn propose_in(world: &mut World, author: &str, path: &str, quality: Quality) -> EntryId {
    let change = world.draft(&format!("change {}", world.changes.len()), path, quality);
    world.submit(author, change, None)
}

/// Returns how many seconds after `since` the first review of a change began.
fn delay(world: &World, id: EntryId, since: i64) -> i64 {
    (world.reviews(id)[0].started - since) / 1000
}

/// Lands another change, and proposes a change again on top of it.
fn send_back(world: &mut World, id: EntryId) -> EntryId {
    land_by_hand(world);
    world.revise(id, Quality::Good)
}

/// Returns the open changes in the panel's order, each with the older ones that it conflicts with.
fn order(world: &World) -> Vec<(EntryId, BTreeSet<EntryId>)> {
    let disk = &world.machine.disk;
    let situation = disk.situation(
        &world.setup.roster(),
        &BTreeMap::new(),
        world.machine.now,
        Duration::ZERO,
    );
    let changes = situation.changes.into_iter();
    changes.map(|it| (it.id, it.conflicts)).collect()
}

#[test]
fn changes_of_one_second_keep_the_order_in_which_they_arrived() {
    let mut world = panel_without_tests(2);
    let arrived = [(); 6].map(|()| propose_in(&mut world, "ann", "f", Quality::Good));
    assert!(!arrived.is_sorted(), "the ids must suggest another order");
    assert_eq!(order(&world), arrived.map(|id| (id, BTreeSet::new())));
}

#[test]
fn a_change_is_compared_with_the_four_nearest_older_changes_of_its_files() {
    let mut world = panel_without_tests(2);
    let older = [(); 5].map(|()| propose_in(&mut world, "ann", CONTESTED, Quality::Good));
    propose_in(&mut world, "ann", "elsewhere", Quality::Good);
    let newest = propose_in(&mut world, "ann", CONTESTED, Quality::Good);
    let nearest = older[1..].iter().copied().collect();
    assert_eq!(order(&world).pop(), Some((newest, nearest)));
}

#[test]
fn a_change_that_would_conflict_is_read_after_the_outcome_of_the_older_one_or_after_five_minutes() {
    for (path, quality, habit, seconds) in [
        (CONTESTED, Quality::Good, Habit::Honest, 10..=20),
        (CONTESTED, Quality::Buggy, Habit::Slow, 10..=20),
        (CONTESTED, Quality::Huge, Habit::Honest, 10..=20),
        (CONTESTED, Quality::Good, Habit::Slow, 300..=300),
        ("merges", Quality::Good, Habit::Slow, 0..=0),
    ] {
        let mut world = panel_without_tests(2);
        world.set_habit("r2", habit);
        let now = world.machine.now;
        let older = propose_in(&mut world, "ann", path, quality);
        let later = propose_in(&mut world, "ann", path, Quality::Good);
        world.run_for(minutes(30));
        assert_eq!(delay(&world, older, now), 0);
        assert!(
            seconds.contains(&delay(&world, later, now)),
            "{quality:?} {habit:?}"
        );
    }
}

#[test]
fn a_change_that_waits_holds_no_other_one_up() {
    let mut world = panel_without_tests(2);
    world.set_habit("r2", Habit::Slow);
    // The last change conflicts only with the four before it, and these wait for the first.
    let ids = [(); 6].map(|()| propose_in(&mut world, "ann", CONTESTED, Quality::Good));
    world.run_for(minutes(1));
    assert_eq!(ids.map(|id| world.reviews(id).len()), [2, 0, 0, 0, 0, 2]);
}

#[test]
fn a_change_that_was_sent_back_twice_keeps_its_turn() {
    for (times, seconds) in [(1, 0), (2, 300)] {
        let mut world = usual_panel();
        world.set_habit("r1", Habit::Slow);
        let mut id = propose_in(&mut world, "ann", "f", Quality::Good);
        for _ in 0..times {
            id = send_back(&mut world, id);
        }
        world.run_for(minutes(1));
        let now = world.machine.now;
        let later = propose_in(&mut world, "bob", "f", Quality::Good);
        let elsewhere = propose_in(&mut world, "bob", "g", Quality::Good);
        world.run_for(minutes(30));
        assert!((seconds..=seconds + 40).contains(&delay(&world, later, now)));
        assert!(delay(&world, elsewhere, now) <= 40);
    }
}

#[test]
fn it_keeps_its_turn_for_five_minutes_while_its_author_resolves_the_second_conflict() {
    let mut world = usual_panel();
    world.set_habit("r1", Habit::Slow);
    let first = propose_in(&mut world, "ann", "f", Quality::Good);
    let id = send_back(&mut world, first);
    world.run_for(minutes(1));
    let since = Duration::from_millis(world.elapsed() as u64);
    let paths = ["f".to_owned()].into();
    world
        .machine
        .disk
        .sent_back
        .push(SentBack { id, paths, since });
    let now = world.machine.now;
    world.run_for(minutes(3));
    let later = propose_in(&mut world, "bob", "f", Quality::Good);
    world.run_for(minutes(30));
    assert_eq!(delay(&world, later, now), 300);
    assert!(!endings(&world.reviews(id)).contains(&Ending::Ended));
}
