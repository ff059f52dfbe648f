//! The checks of the main branch.

use super::*;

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
fn a_failure_on_an_older_base_says_nothing_about_main() {
    let mut world = usual_panel();
    world.machine.programs.suite = Suite::Red;
    world.machine.programs.slowness = minutes(3);
    world.propose("bob", Quality::Good);
    world.run_for(MOMENT);
    world.machine.programs.suite = Suite::Sound;
    world.machine.programs.slowness = Duration::ZERO;
    land_by_hand(&mut world);
    world.run_for(minutes(4));
    assert_eq!(world.runs_on_main().len(), 2);
}

#[test]
fn one_run_of_a_check_on_main_ends_before_the_next_one_starts() {
    let mut world = World::new(Setup::default(), 0);
    world.run_for(MOMENT);
    land_by_hand(&mut world);
    assert_eq!(world.runs_on_main().len(), 1);
    world.run_for(minutes(1));
    assert_eq!(world.runs_on_main().len(), 2);
}

#[test]
fn a_failure_on_main_outweighs_the_pass_before_the_landing_and_later_passes_elsewhere() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::Good);
    world.settle(id);
    world.machine.programs.suite = Suite::Red;
    world.run_for(minutes(10));
    world.machine.programs.suite = Suite::Sound;
    let repair = world.propose("ann", Quality::ForOwner);
    world.settle(repair);
    assert_eq!(world.events(), [EventKind::Red]);
}

#[test]
fn a_report_stands_for_main_only_if_it_is_a_pass_of_this_check_on_this_commit() {
    let mut world = panel(Setup {
        is_confined: false,
        ..Setup::default()
    });
    let id = world.propose("ann", Quality::Good);
    world.settle(id);
    world.add_check("lint");
    assert_eq!(world.runs_on_main().len(), 2);
    world.edit_charter(CharterEdit::Drop(name("lint")));

    world.machine.disk.forced_main = Some(commit("forced"));
    world.process.wake_at(world.machine.now);
    world.run_for(minutes(1));
    assert_eq!(world.runs_on_main().len(), 3);
    world.machine.disk.forced_main = None;

    let waived = world.propose("ann", Quality::FailsTests);
    world.settle(waived);
    world.waive(waived);
    world.run_for(minutes(1));
    assert_eq!(
        (world.fate(waived), world.runs_on_main().len()),
        (Fate::Landed, 4)
    );
}
