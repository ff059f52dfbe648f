//! Runs thousands of schedules.

use coverage::Coverage;
use testutils::needs::has_time;
use testutils::rng::{cases, with_overlapping_streams};

use crate::simulator::checks::last_round;
use crate::simulator::coverage;
use crate::simulator::plan::Plan;
use crate::simulator::timeline::{Violation, World};

/// The seed to run, if the environment names one.
fn asked() -> Option<u64> {
    std::env::var("SIMULATOR_SEED")
        .ok()
        .and_then(|text| text.parse().ok())
}

fn tells() -> bool {
    std::env::var("SIMULATOR_TRACE").is_ok()
}

/// Runs a plan. The error says which promise was broken, and how to run the seed again.
fn run(plan: Plan, coverage: &mut Coverage) -> Result<(), String> {
    let seed = plan.seed;
    let test = match plan.cast {
        Some(_) if plan.rules.is_some() => "no_schedule_of_version_5",
        Some(_) => "no_schedule_of_version_3",
        None => "no_random_schedule",
    };
    let mut world = World::new(plan);
    world.trace = tells().then(Vec::new);
    let end = world.run();
    if let Some(trace) = &world.trace {
        println!("{:#?}\n{}", world.plan, trace.join("\n"));
    }
    match end {
        Ok(took) => {
            let round = last_round(&world.archive.union);
            coverage.add(seed, &world.seen, world.archive.minted.len(), took, round);
            Ok(())
        }
        Err(Violation { promise, what }) => Err(format!(
            "{promise}: {what}\n  SIMULATOR_SEED={seed} SIMULATOR_TRACE=1 cargo test --test search {test} -- --nocapture"
        )),
    }
}

/// The most failures that the test reports.
const MOST_TOLD: usize = 10;

/// The events that must happen at least once in a thousand schedules. An adversary that never acts
/// is a defect.
const EXPECTED: [&str; 41] = [
    "agreement broken by more than f",
    "behind its sign state",
    "chain of decisions",
    "charter changed",
    "charter changed twice",
    "checked change renewed",
    "clock wrong by years",
    "clone restored",
    "crash after fetching",
    "crash after signing",
    "crash after the lane moved",
    "crash after the object",
    "crash after the push",
    "crash after the sign state",
    "crash before timers are saved",
    "decision after a hand-over",
    "decision after passed checks",
    "lane that moved meanwhile",
    "liar convicted",
    "lost message",
    "message that came twice",
    "more than f faulty",
    "old entries sent again",
    "partition",
    "report by a liar",
    "restored from the sign state",
    "rounds above 0",
    "rounds above 2",
    "server rolled back",
    "server that hides a lane",
    "server that shows a fork",
    "sign state lost or set back",
    "signed for real",
    "statement that does not count",
    "successor accepted",
    "successor refused",
    "twenty members or more",
    "twin convicted",
    "votes buried",
    "votes published by a later command",
    "votes withheld from another server",
];

/// The same for schedules of format version 3.
const EXPECTED_WITH_POLICY: [&str; 16] = [
    "abstention by a liar",
    "agreement broken by more than f",
    "batch decided",
    "bug with enough approvals stopped",
    "change landed after its author left",
    "charter changed after an overruling",
    "checked change landed after its author left",
    "decision after an overruling",
    "decision by an override",
    "objection by a liar",
    "objection on a fork",
    "overruling and override by a liar",
    "renewal by a liar decided",
    "renewal withdrawn by a liar",
    "right renewal by a liar",
    "wrong renewal by a liar",
];

/// The same for schedules of format version 5.
const EXPECTED_WITH_RULES: [&str; 11] = [
    "agreement broken by more than f",
    "batch decided under a rule",
    "bug with enough approvals stopped",
    "decision by a sole voter",
    "decision that no voter approved",
    "decision under a changed rule",
    "overruling by a member without a vote",
    "stacked change by a liar",
    "stacked change landed",
    "stacked change renewed by a liar",
    "third level of a stack landed",
];

#[test]
fn no_random_schedule_breaks_a_promise() {
    run_many(Plan::draw, if has_time() { 200 } else { 20 }, &EXPECTED);
}

#[test]
fn no_schedule_of_version_3_breaks_a_promise() {
    let count = if has_time() { 40 } else { 8 };
    let coverage = run_many(Plan::draw_with_policy, count, &EXPECTED_WITH_POLICY);
    // One schedule in five has each of these.
    for what in [
        "decision after an overruling",
        "decision by an override",
        "objection by a liar",
    ] {
        assert!(
            coverage.schedules < 40 || coverage.of(what) > 0,
            "never happened: {what}"
        );
    }
}

#[test]
fn no_schedule_of_version_5_breaks_a_promise() {
    let count = if has_time() { 30 } else { 6 };
    let coverage = run_many(Plan::draw_with_rules, count, &EXPECTED_WITH_RULES);
    for what in [
        "decision after an overruling",
        "decision by a sole voter",
        "decision that no voter approved",
        "stacked change landed",
    ] {
        assert!(
            coverage.schedules < 30 || coverage.of(what) > 0,
            "never happened: {what}"
        );
    }
}

fn run_many(draw: fn(u64) -> Plan, default_count: u64, expected: &[&str]) -> Coverage {
    let mut coverage = Coverage::default();
    let start = asked().unwrap_or_else(|| cases("SIMULATOR_START", 0));
    let count = if asked().is_some() {
        1
    } else {
        cases("SIMULATOR_SCHEDULES", default_count)
    };
    let broken = (start..start + count).filter_map(|seed| run(draw(seed), &mut coverage).err());
    let broken: Vec<_> = broken.take(MOST_TOLD).collect();
    println!("seeds {start} to {}\n{coverage}", start + count - 1);
    assert!(broken.is_empty(), "broken promises:\n{}", broken.join("\n"));
    let missed: Vec<_> = expected
        .iter()
        .filter(|what| count >= 1000 && coverage.of(what) == 0)
        .collect();
    assert!(missed.is_empty(), "never happened: {missed:?}");
    coverage
}

/// Seeds from long searches in which no member made progress. In two of them a tool crashed between
/// starting its timers and voting. In the third one a removed member did not relay the vote that
/// decided its removal.
#[test]
fn schedules_that_once_stopped_now_make_progress() {
    let mut coverage = Coverage::default();
    with_overlapping_streams(|| {
        for seed in [733_704, 843_016, 815_196] {
            run(Plan::draw(seed), &mut coverage).unwrap();
        }
    });
}

/// A liar rejects a change after its removal. Tools once tried to relay that entry without end.
#[test]
fn nobody_relays_a_rejection_that_is_not_admitted() {
    with_overlapping_streams(|| {
        run(Plan::draw_with_policy(624), &mut Coverage::default()).unwrap();
    });
}

/// A member signs a renewal just after its removal. The sole voter once preferred it for ever, although
/// no vote of hers could know it.
#[test]
fn a_renewal_that_is_not_admitted_holds_no_slot() {
    run(Plan::draw_with_rules(45), &mut Coverage::default()).unwrap();
}
