//! Checks that have a fixed number of directories.

use super::*;

fn panel_with(parallel: u8) -> World {
    panel(Setup {
        parallel,
        ..Setup::default()
    })
}

#[test]
fn as_many_jobs_of_a_check_run_as_it_has_directories() {
    for (parallel, started) in [(1, 0), (2, 1)] {
        let mut world = panel_with(parallel);
        let first = world.propose("ann", Quality::Good);
        world.run_for(MOMENT);
        let second = world.propose("bob", Quality::Good);
        world.run_for(MOMENT);
        assert_eq!(world.checks(second).len(), started);
        assert_eq!(
            (world.settle(first), world.fate(second)),
            (Fate::Landed, Fate::Landed)
        );
    }
}

#[test]
fn a_change_waits_for_the_run_on_main() {
    let setup = Setup {
        parallel: 1,
        ..Setup::default()
    };
    let mut world = World::new(setup, 0);
    world.run_for(MOMENT);
    let id = world.propose("ann", Quality::Good);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(
        world.checks(id)[0].started,
        world.runs_on_main()[0].end.unwrap().0
    );
}

#[test]
fn a_slow_early_test_keeps_its_directory_while_nothing_waits() {
    let mut world = panel_with(1);
    let id = world.propose("ann", Quality::SlowTests);
    world.run_for(minutes(10));
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(endings(&world.checks(id)), [Ending::Result]);
}

#[test]
fn a_slow_early_test_gives_way_and_runs_again() {
    let mut world = panel_with(1);
    let slow = world.propose("ann", Quality::SlowTests);
    world.run_for(MOMENT);
    let quick = world.propose("bob", Quality::Good);
    world.run_for(minutes(1));
    assert!(world.checks(quick).is_empty());
    assert_eq!(world.settle(quick), Fate::Landed);
    world.run_for(minutes(30));
    assert_eq!(world.settle(slow), Fate::Landed);
    assert_eq!(
        endings(&world.checks(slow))[..2],
        [Ending::Ended, Ending::Result]
    );
    assert!(world.notices(slow).is_empty());
}

#[test]
fn two_slow_changes_do_not_end_each_other_for_ever() {
    let mut world = panel_with(1);
    let ids = ["ann", "bob"].map(|author| world.propose(author, Quality::SlowTests));
    world.run_for(minutes(90));
    assert_eq!(
        ids.map(|id| endings(&world.checks(id))[0]),
        [Ending::Ended; 2]
    );
    assert_eq!(ids.map(|id| world.settle(id)), [Fate::Landed, Fate::Landed]);
}

#[test]
fn the_test_of_a_landing_goes_first_and_never_gives_way() {
    let mut world = panel_with(1);
    world.propose("ann", Quality::FailsTests);
    world.run_for(MOMENT);
    let early = world.propose("ann", Quality::Good);
    let landing = world.propose("bob", Quality::SlowTests);
    world.approve_with_override(landing);
    world.run_for(minutes(9));
    assert!(world.checks(early).is_empty());
    assert_eq!(world.settle(landing), Fate::Landed);
    assert_eq!(endings(&world.checks(landing)), [Ending::Result]);
}
