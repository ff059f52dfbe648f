//! The one more run that an author can ask for.

use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::checks::retry::is_check_retried;
use git_quorum_team::changes::checks::test_result::RetryCause;
use git_quorum_team::changes::versions::notices::is_disputed;

use super::*;

/// Returns a good change that has failed twice by chance.
fn failed_by_chance(world: &mut World) -> EntryId {
    let id = world.propose("ann", Quality::FailsTests);
    assert_eq!(world.settle(id), Fate::FailedCheck);
    let digest = world.tally().ref_change(id).unwrap().change;
    world
        .machine
        .programs
        .qualities
        .insert(digest, Quality::Good);
    world.machine.programs.has_failed_wrongly = true;
    id
}

fn propose_same_files(world: &mut World, old: EntryId) -> EntryId {
    let change = world.tally().ref_change(old).unwrap().clone();
    world.submit("ann", change, Some(old))
}

#[test]
fn a_change_that_passes_its_retry_lands_and_the_evidence_shows_the_retry() {
    for has_main_moved in [false, true] {
        let mut world = usual_panel();
        let id = failed_by_chance(&mut world);
        if has_main_moved {
            land_by_hand(&mut world);
        }
        let failure = world.tally().check_results(id)[0].entry;
        world.ask_for_retry("ann", id);
        assert!(!is_disputed(world.tally(), id, failure));
        assert_eq!(world.settle(id), Fate::Landed);
        let tally = world.tally();
        let result = &test_results(tally, id)[0];
        assert_eq!(
            (result.passed, result.retry),
            (true, Some(RetryCause::Author))
        );
        assert!(!is_check_retried(tally, id, &"lint".parse().unwrap()));
        let pass = &tally.check_results(result.version)[0];
        let evidence = &signed_report(tally, result.version, pass).unwrap().evidence;
        assert_eq!(
            *evidence,
            [format!("retried by the author: {}", id.short())]
        );
    }
}

#[test]
fn only_the_first_request_of_the_author_gets_a_run_also_after_a_restart() {
    let mut world = usual_panel();
    let id = world.propose("ann", Quality::FailsTests);
    world.settle(id);
    for (member, jobs) in [("bob", 1), ("ann", 2), ("ann", 2)] {
        world.ask_for_retry(member, id);
        world.restart();
        assert_eq!(world.settle(id), Fate::FailedCheck);
        assert_eq!(world.checks(id).len(), jobs);
    }
}

#[test]
fn the_same_files_in_a_new_proposal_use_the_retry_and_then_get_the_remembered_failure() {
    let mut world = usual_panel();
    let first = world.propose("ann", Quality::FailsTests);
    world.settle(first);
    let second = propose_same_files(&mut world, first);
    world.settle(second);
    world.ask_for_retry("ann", second);
    world.settle(second);
    assert_eq!(world.checks(second).len(), 1);
    let third = propose_same_files(&mut world, second);
    assert_eq!(world.settle(third), Fate::FailedCheck);
    assert!(world.checks(third).is_empty() && world.reviews(third).is_empty());
    assert!(test_results(world.tally(), third)[0].remembered);
    world.waive(third);
    world.run_for(minutes(1));
    assert_eq!(world.fate(third), Fate::Landed);
}

#[test]
fn an_approved_change_that_has_failed_is_not_tested_again_when_main_moves() {
    let mut world = panel(Setup {
        is_confined: false,
        ..Setup::default()
    });
    let id = failed_by_chance(&mut world);
    land_by_hand(&mut world);
    assert_eq!(world.settle(id), Fate::FailedCheck);
    assert_eq!(world.checks(id).len(), 1);
    world.ask_for_retry("ann", id);
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn a_pass_on_the_second_run_says_so() {
    let mut world = usual_panel();
    world.machine.programs.suite = Suite::FailsOnce;
    let id = world.propose("ann", Quality::Good);
    assert_eq!(world.settle(id), Fate::Landed);
    let result = &test_results(world.tally(), id)[0];
    assert_eq!(result.tested, TestedAs::AsProposed);
    assert!(
        result
            .describe()
            .starts_with("passed on a second run for version")
    );
}
