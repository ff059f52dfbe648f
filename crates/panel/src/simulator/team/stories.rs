//! The table of misbehaviours, and honest changes that its duties must not starve.
//!
//! `PANEL_SCHEDULES` sets the number of seeds, and `--nocapture` shows the table.

use git_quorum_core::charter::Version;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_team::changes::agenda::standing_out::{Habit, standing_out};
use git_quorum_team::changes::checks::giving_way::is_called_slow;

use super::faulty::Misbehaviour;
use super::member::open_changes;
use super::work::{RUN, TIME_LIMIT, Work, is_decided, say};
use super::world::{DAVE, World};
use crate::simulator::panel::{review, schedule_count};

/// What ten honest changes cost, summed over all seeds.
#[derive(Default)]
struct Cost {
    entries: usize,
    runs: usize,
    seconds: usize,
}

/// Returns a team for each seed, in formats 3 and 2 by turns.
fn teams() -> impl Iterator<Item = World> {
    let versions = [Version::THREE, Version::TWO].into_iter().cycle();
    (0..schedule_count(2, 2))
        .zip(versions)
        .map(|(seed, version)| World::new(version, seed))
}

/// Lands one change, so that two honest members know how long the tests take.
fn warm_up(world: &mut World) {
    let first = world.propose(DAVE, Work::Good);
    world.decide(&[first]);
}

/// Proposes a good change, and lets up to two runs of the tests pass.
fn add_change(world: &mut World) -> EntryId {
    let author = world.dice.below(DAVE as u64) as usize;
    let id = world.propose(author, Work::Good);
    for _ in 0..world.dice.below(12) {
        world.step();
    }
    id
}

fn land_ten_changes(world: &mut World) {
    let start = world.now;
    let changes = Vec::from_iter((0..10).map(|_| add_change(world)));
    world.decide(&changes);
    assert!(
        world.now - start < TIME_LIMIT,
        "they have waited for a test that hangs"
    );
    let tally = world.tally();
    for decided in tally.proposals().filter(|it| tally.is_decided(it.id)) {
        for bad in [Work::Junk, Work::Hanging, Work::Failing] {
            assert!(!bad.is_in(tally, decided.id), "{bad:?} has landed");
        }
    }
}

fn play_row(misbehaviour: Misbehaviour, habit: Option<Habit>) -> Cost {
    let mut cost = Cost::default();
    for mut world in teams() {
        warm_up(&mut world);
        let start = world.now;
        let entries = world.honest_entries();
        let runs = world.honest_runs();
        world.misbehaviour = misbehaviour;
        world.act(DAVE, |writer, _| misbehaviour.begin(writer));
        land_ten_changes(&mut world);
        cost.entries += world.honest_entries() - entries;
        cost.runs += world.honest_runs() - runs;
        cost.seconds += (world.now - start) as usize / 1000;

        assert!(world.most_junk_in_a_row <= 1, "{misbehaviour:?}");
        let named = standing_out(world.tally());
        assert!(
            named.iter().all(|it| it.member.as_str() == "dave"),
            "{named:?}"
        );
        if let Some(habit) = habit {
            assert!(
                named.iter().any(|it| it.counts.contains_key(&habit)),
                "{misbehaviour:?}"
            );
        }
        let is_convicted = !world.tally().faults().is_empty();
        assert_eq!(is_convicted, misbehaviour == Misbehaviour::VotesTwice);

        world.remove_dave();
        assert_eq!(open_changes(world.tally()), [], "{misbehaviour:?}");
        let runs = world.honest_runs();
        let last = world.propose(0, Work::Good);
        world.decide(&[last]);
        assert_eq!(world.honest_runs() - runs, 2, "{misbehaviour:?}");
    }
    cost
}

#[test]
fn ten_changes_land_beside_each_misbehaviour_at_a_bounded_cost() {
    use Misbehaviour as M;
    let usual = play_row(M::Silent, None);
    let mut too_costly = Vec::new();
    for (misbehaviour, habit) in [
        (M::FloodsProposals, Some(Habit::Unreviewed)),
        (M::FloodsComments, Some(Habit::Comments)),
        (M::FloodsQuestions, Some(Habit::Questions)),
        (M::RejectsEverything, Some(Habit::OutvotedRejections)),
        (M::ApprovesAndRetracts, None),
        (M::WithdrawsAndProposes, Some(Habit::Withdrawals)),
        (M::FalsePasses, None),
        (M::FalseFailures, Some(Habit::OutvotedFailures)),
        (M::CallsEverythingSlow, None),
        (M::VotesTwice, None),
        (M::HangingTest, Some(Habit::SlowTests)),
        (M::FailingTest, None),
        (M::OneBadProposal, None),
        (M::ProposesCharters, Some(Habit::Unreviewed)),
    ] {
        let cost = play_row(misbehaviour, habit);
        let entries = cost.entries as f64 / usual.entries as f64;
        let runs = cost.runs as f64 / usual.runs as f64;
        let time = cost.seconds as f64 / usual.seconds as f64;
        println!("{misbehaviour:?}: entries {entries:.2}, runs {runs:.2}, time {time:.2}");
        if entries > 2.0 || runs > 2.0 || time > 3.0 {
            too_costly.push(misbehaviour);
        }
    }
    assert_eq!(too_costly, []);
}

#[test]
fn a_change_that_makes_the_tests_five_times_slower_lands_in_a_stream_of_others() {
    use Misbehaviour as M;
    let mut has_given_way = false;
    for (misbehaviour, is_released) in [
        (M::None, false),
        (M::None, true),
        (M::Silent, true),
        (M::FalsePasses, false),
        (M::CallsEverythingSlow, false),
    ] {
        for mut world in teams() {
            warm_up(&mut world);
            world.misbehaviour = misbehaviour;
            world.seats[2].is_released = is_released;
            let slow = world.propose(0, Work::Slow);
            world.step();
            let mut others = Vec::new();
            while !is_decided(world.tally(), slow) {
                assert!(
                    others.len() < 60,
                    "it starves beside {misbehaviour:?}, {is_released}"
                );
                others.push(add_change(&mut world));
            }
            world.decide(&others);
            has_given_way |= misbehaviour == M::None && is_called_slow(world.tally(), slow);
        }
    }
    assert!(has_given_way);
}

#[test]
fn a_run_with_a_cold_cache_gives_way_only_after_a_measured_one_and_lands() {
    for is_measured in [false, true] {
        for mut world in teams() {
            if is_measured {
                warm_up(&mut world);
            }
            world.misbehaviour = Misbehaviour::Silent;
            for seat in &mut world.seats {
                seat.machine.cold_start = 8 * RUN;
            }
            let changes = [0, 1].map(|author| world.propose(author, Work::Good));
            world.decide(&changes);
            let gave_way = changes.iter().any(|id| is_called_slow(world.tally(), *id));
            assert_eq!(gave_way, is_measured);
        }
    }
}

#[test]
fn a_batch_with_a_test_that_hangs_is_split_also_beside_a_released_tool() {
    for is_released in [false, true] {
        for mut world in teams() {
            warm_up(&mut world);
            world.seats[DAVE].is_released = is_released;
            world.propose(0, Work::Good);
            world.step();
            let hanging = world.propose(1, Work::Hanging);
            let beside = [0, 1, 2].map(|author| world.propose(author, Work::Good));
            land_ten_changes(&mut world);
            world.decide(&beside);
            assert!(world.tally().batches_with(hanging).next().is_some());
        }
    }
}

#[test]
fn a_landing_renews_few_unreviewed_changes() {
    for (version, renewals) in [(Version::THREE, 0), (Version::TWO, 5)] {
        let mut world = World::new(version, 0);
        let good = world.propose(0, Work::Good);
        world.step();
        let junk = Vec::from_iter((0..10).map(|_| world.propose(DAVE, Work::Junk)));
        world.decide(&[good]);
        world.step();
        world.step();
        let renewed = junk
            .iter()
            .filter(|id| world.tally().versions(**id).count() > 1);
        assert_eq!(renewed.count(), renewals);
    }
}

/// Neither the first slot of a ref nor the slot of a stacked change has a decision as its base.
#[test]
fn approved_changes_land_after_their_author_is_removed_whatever_their_slot() {
    let mut world = World::new(Version::FIVE, 0);
    let [lower, rival] = [(); 2].map(|()| world.propose(DAVE, Work::Good));
    let upper = world.act(DAVE, |writer, _| Work::Good.propose_on(writer, lower));
    let changes = [lower, rival, upper];
    for member in 0..DAVE {
        for id in changes {
            world.act(member, |writer, _| {
                say(writer, review(id, Verdict::Approve))
            });
        }
    }
    world.remove_dave();
    assert!(!changes.iter().any(|id| is_decided(world.tally(), *id)));
    world.decide(&changes);
}

#[test]
fn all_changes_of_a_long_list_get_their_turn() {
    for mut world in teams() {
        let changes = Vec::from_iter((0..25).map(|_| world.propose(0, Work::Good)));
        world.decide(&changes);
    }
}
