//! Changes that share their test runs.

use git_quorum_team::changes::standing::rules::status_in_ledger;
use git_quorum_team::changes::standing::status::ProposalState;

use super::*;
use crate::simulator::panel::programs::Dice;
use crate::simulator::panel::variable;
use crate::simulator::panel::world::AUTHORS;

/// Longer than the reviews of eight changes, and than the time for which a batch holds its slot.
/// With much slower tests, the pass of the base expires during a search, which costs one more run.
const SLOW_RUN: Duration = Duration::from_secs(110);

/// Returns a panel with the settings of `start`, whose tests take this long.
fn panel_of_start(reviewers: usize, run_time: Duration) -> World {
    let mut world = panel(Setup {
        reviewers,
        parallel: 1,
        reviews_per_day: 100_000,
        ..Setup::default()
    });
    world.machine.programs.run_time = Some(run_time);
    world.machine.programs.command_runs = 0;
    world
}

/// Proposes changes a second apart. The one at the index `broken` fails the tests.
fn propose_many(world: &mut World, count: usize, broken: Option<usize>) -> Vec<EntryId> {
    let mut ids = Vec::new();
    for index in 0..count {
        let quality = if broken == Some(index) {
            Quality::FailsTests
        } else {
            Quality::Good
        };
        ids.push(world.propose(AUTHORS[index % 2], quality));
        world.run_for(MOMENT);
    }
    ids
}

/// Lets time pass until no change is open, and returns their fates.
fn drain(world: &mut World, ids: &[EntryId]) -> Vec<Fate> {
    let start = world.elapsed();
    while ids
        .iter()
        .any(|id| matches!(world.fate(*id), Fate::Open | Fate::Unchecked))
    {
        assert!(world.elapsed() - start < 7_200_000, "the queue is stuck");
        world.run_for(10 * MOMENT);
    }
    check_safety(world);
    check_repetitions(world);
    ids.iter().map(|id| world.fate(*id)).collect()
}

fn all_land_but(count: usize, index: usize, fate: Fate) -> Vec<Fate> {
    let mut fates = vec![Fate::Landed; count];
    fates[index] = fate;
    fates
}

/// Lets time pass until a batch is being tested, and returns it.
fn running_batch(world: &mut World) -> EntryId {
    for _ in 0..1000 {
        for run in world.machine.runs.iter().filter(|it| it.end.is_none()) {
            if let Work::Check(id) = &run.work
                && !world.tally().parts(id.proposal).is_empty()
            {
                return id.proposal;
            }
        }
        world.run_for(MOMENT);
    }
    panic!("no batch is tested");
}

fn batches(world: &World) -> Vec<EntryId> {
    let ids = world.tally().proposals().map(|it| it.id);
    ids.filter(|id| !world.tally().parts(*id).is_empty())
        .collect()
}

#[test]
#[ignore = "takes long"]
fn eight_changes_at_once_take_three_runs_at_most() {
    for authors_wait in [true, false] {
        let mut world = panel_of_start(3, SLOW_RUN);
        world.authors_wait = authors_wait;
        let ids = propose_many(&mut world, 8, None);
        assert_eq!(drain(&mut world, &ids), vec![Fate::Landed; 8]);
        let runs = world.machine.programs.command_runs;
        eprintln!("eight good changes: {runs} runs");
        assert!(runs <= 3);
        assert_eq!(batches(&world).len(), 1, "a slow run gets no second batch");
    }
}

#[test]
#[ignore = "takes long"]
fn one_broken_change_of_eight_takes_eight_runs_at_most_and_no_other_is_blamed() {
    for reviewers in [2, 3] {
        for broken in 0..8 {
            let mut world = panel_of_start(reviewers, SLOW_RUN);
            let ids = propose_many(&mut world, 8, Some(broken));
            assert_eq!(
                drain(&mut world, &ids),
                all_land_but(8, broken, Fate::FailedCheck)
            );
            let runs = world.machine.programs.command_runs;
            eprintln!("{reviewers} reviewers, change {broken} is broken: {runs} runs");
            assert!(runs <= 8);
        }
    }
}

#[test]
fn renewals_find_the_broken_change_when_the_only_voter_has_made_its_batch() {
    for authors_wait in [true, false] {
        let mut world = panel_of_start(1, minutes(1));
        world.authors_wait = authors_wait;
        let ids = propose_many(&mut world, 8, Some(3));
        assert_eq!(
            drain(&mut world, &ids),
            all_land_but(8, 3, Fate::FailedCheck)
        );
    }
}

#[test]
#[ignore = "takes long"]
fn no_tester_idles_while_an_approved_change_waits() {
    for reviewers in [1, 3] {
        let mut world = panel_of_start(reviewers, SLOW_RUN);
        world.authors_wait = false;
        let before = world.machine.runs.len();
        let mut ids = propose_many(&mut world, 5, Some(2));
        ids.extend(propose_many(&mut world, 4, Some(1)));
        let fates = drain(&mut world, &ids);
        assert_eq!(fates.iter().filter(|it| **it == Fate::Landed).count(), 7);
        let mut tests = Vec::from_iter(&world.machine.runs[before..]);
        tests.retain(|it| matches!(it.work, Work::Check(_)));
        assert_eq!(
            pauses(&tests),
            vec![0; tests.len() - 1],
            "{reviewers} reviewers"
        );
    }
}

#[test]
fn of_two_changes_that_fail_only_together_the_later_one_is_blamed() {
    let mut world = panel_of_start(3, SLOW_RUN);
    let mut ids = propose_many(&mut world, 3, None);
    for author in AUTHORS {
        ids.push(world.propose(author, Quality::Clashes));
        world.run_for(MOMENT);
    }
    assert_eq!(
        drain(&mut world, &ids),
        all_land_but(5, 4, Fate::FailedCheck)
    );
    let result = &test_results(world.tally(), ids[4])[0];
    assert_eq!((result.passed, result.tested), (false, TestedAs::Merged));
    assert_eq!(result.base, Some(world.machine.disk.main().commit));
    let result = &test_results(world.tally(), ids[1])[0];
    assert_eq!((result.passed, result.tested), (true, TestedAs::InBatch));
    assert_eq!(result.together_with, [ids[2]]);
}

#[test]
fn a_test_run_does_not_wait_for_the_owner_who_could_waive_it() {
    let mut world = panel_of_start(1, SLOW_RUN);
    propose_many(&mut world, 3, None);
    let batch = running_batch(&mut world);
    let tally = world.tally();
    let report = tally.report(batch).unwrap();
    let proposal = tally.proposal(batch).unwrap();
    let status = status_in_ledger(tally, proposal, &report, ProposalState::Open);
    let left_out = &report.missing - status.awaited_members();
    assert_eq!(Vec::from_iter(left_out), [name("owner")]);
}

#[test]
fn a_batch_that_fails_by_chance_blames_nobody() {
    let mut world = panel_of_start(3, SLOW_RUN);
    let ids = propose_many(&mut world, 8, None);
    world.machine.programs.suite = Suite::FailsOnce;
    assert_eq!(drain(&mut world, &ids), vec![Fate::Landed; 8]);
    assert!(
        batches(&world)
            .iter()
            .any(|it| world.tally().has_failed(*it))
    );
}

#[test]
fn the_run_of_a_batch_ends_when_a_part_is_withdrawn_revised_or_rejected() {
    for (event, fate) in [Fate::Withdrawn, Fate::Withdrawn, Fate::Rejected]
        .into_iter()
        .enumerate()
    {
        let mut world = panel_of_start(3, SLOW_RUN);
        let mut ids = propose_many(&mut world, 6, None);
        let batch = running_batch(&mut world);
        match event {
            0 => world.withdraw(ids[2]),
            1 => ids.push(world.revise(ids[2], Quality::Good)),
            _ => drop(world.say(OWNER, vec![review(ids[2], Verdict::Reject)])),
        }
        assert_eq!(drain(&mut world, &ids), all_land_but(ids.len(), 2, fate));
        assert_eq!(endings(&world.checks(batch)), [Ending::Ended]);
    }
}

#[test]
fn a_batch_is_made_again_when_main_moves_during_its_run() {
    let mut world = panel_of_start(3, SLOW_RUN);
    let ids = propose_many(&mut world, 6, None);
    let batch = running_batch(&mut world);
    land_by_hand(&mut world);
    assert_eq!(drain(&mut world, &ids), vec![Fate::Landed; 6]);
    assert_eq!(endings(&world.checks(batch)), [Ending::Ended]);
    assert_eq!(batches(&world).len(), 2);
}

#[test]
#[ignore = "takes long"]
fn a_crash_at_any_write_while_a_batch_is_split_blames_only_the_broken_change() {
    for writes in 0..13 {
        let mut world = panel_of_start(2, minutes(1));
        let ids = propose_many(&mut world, 5, Some(2));
        running_batch(&mut world);
        world.machine.power.fail_after(Some(writes));
        assert_eq!(
            drain(&mut world, &ids),
            all_land_but(5, 2, Fate::FailedCheck)
        );
        assert_eq!(world.restarts.len(), 1, "after {writes} writes");
    }
}

#[test]
#[ignore = "takes long"]
fn a_part_without_a_result_holds_up_no_other_part() {
    let mut world = panel_of_start(3, SLOW_RUN);
    let mut ids = propose_many(&mut world, 2, None);
    let broken = world.propose("ann", Quality::BreaksSetup);
    ids.extend(propose_many(&mut world, 4, None));
    assert_eq!(drain(&mut world, &ids), vec![Fate::Landed; 6]);
    assert_eq!(world.settle(broken), Fate::Unchecked);
}

#[test]
#[ignore = "takes long"]
fn new_changes_do_not_overtake_the_parts_of_a_failed_batch() {
    let mut world = panel_of_start(3, minutes(1));
    world.authors_wait = false;
    let ids = propose_many(&mut world, 6, Some(2));
    running_batch(&mut world);
    let mut newer = Vec::new();
    while ids.iter().any(|id| world.fate(*id) == Fate::Open) {
        assert!(newer.len() < 30, "the old changes starve");
        assert!(newer.iter().all(|id| world.fate(*id) != Fate::Landed));
        newer.push(world.propose("ann", Quality::Good));
        world.run_for(30 * MOMENT);
    }
}

#[test]
fn a_charter_that_asks_for_tests_before_reviews_keeps_its_early_tests() {
    let mut world = panel_of_start(3, JOB);
    world.edit_charter(CharterEdit::ReviewAfter(vec![name(TESTS)]));
    let ids = propose_many(&mut world, 4, Some(3));
    assert_eq!(
        drain(&mut world, &ids),
        all_land_but(4, 3, Fate::FailedCheck)
    );
    assert!(world.reviews(ids[3]).is_empty());
}

mod on_demand {
    use super::*;

    /// Each of 100 agents proposes its next change when the last one has landed or failed.
    /// `FLEET_AGENTS`, `FLEET_REVIEWERS`, `FLEET_MINUTES` and `PANEL_SEED` change the run.
    #[test]
    #[ignore = "a measurement of several minutes"]
    fn a_fleet_keeps_landing_changes_with_one_test_at_a_time() {
        let reviewers = variable("FLEET_REVIEWERS").unwrap_or(3) as usize;
        let agents = variable("FLEET_AGENTS").unwrap_or(100) as usize;
        let length = variable("FLEET_MINUTES").unwrap_or(60);
        let mut dice = Dice::new(variable("PANEL_SEED").unwrap_or(0));
        let mut world = panel_of_start(reviewers, 30 * MOMENT);
        let end = world.elapsed() + length as i64 * 60_000;
        let mut open = Vec::new();
        let mut broken = 0;
        let mut landed = 0;
        let mut failed = 0;
        while world.elapsed() < end {
            while open.len() < agents {
                let number = world.changes.len() as u64;
                if number.is_multiple_of(20) {
                    broken = number + dice.below(20);
                }
                let quality = if number == broken {
                    Quality::FailsTests
                } else {
                    Quality::Good
                };
                open.push(world.propose("ann", quality));
            }
            world.run_for(30 * MOMENT);
            for id in std::mem::take(&mut open) {
                match world.fate(id) {
                    Fate::Landed => landed += 1,
                    Fate::FailedCheck => {
                        failed += 1;
                        world.withdraw(id);
                    }
                    _ => open.push(id),
                }
            }
        }
        check_safety(&world);
        let runs = world.machine.programs.command_runs;
        eprintln!("{length} simulated minutes: {landed} landed, {failed} failed, {runs} runs");
        assert!(landed * 60 / length >= 270);
    }
}
