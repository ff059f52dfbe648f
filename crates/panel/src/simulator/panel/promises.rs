//! What holds in every run of a panel. Each function panics if a promise is broken.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::versions::request_versions::standing_verdict;
use git_quorum_team::runtime::events::EventKind;

use super::edits::overlap;
use super::ledger::name;
use super::process::{Ending, Machine, Run};
use super::programs::Quality;
use super::world::{Fate, OWNER, World};
use crate::reviewer::prompt::review_key;
use crate::reviewer::reading::{INHERITED_FINDINGS, KEPT_FINDINGS};
use crate::service::panel::members::{Keys as _, NOT_SIGNED};
use crate::service::panel::planner::{JobId, Plan, Priority, ReviewKind, Roster, Work};

/// The shortest pause after a run without a result, in milliseconds.
const SHORTEST_PAUSE: i64 = 20_000;

/// How often one job may run in a schedule. The longest pause of a reviewer is an hour.
const MOST_RUNS: usize = 50;

/// Each review is the verdict of its program. An approval waits for every other reviewer, or names it.
pub(crate) fn check_statements(
    machine: &Machine,
    roster: &Roster,
    statements: &BTreeMap<MemberName, Vec<Statement>>,
) {
    let (tally, charter) = (machine.tally(), machine.disk.ledger.charter());
    for (member, statement) in statements
        .iter()
        .flat_map(|(m, all)| all.iter().map(move |it| (m, it)))
    {
        let Statement::Review(review) = statement else {
            continue;
        };
        let content = review_key(tally, review.proposal).unwrap();
        let verdicts = BTreeMap::from_iter(machine.disk.verdicts.iter().chain(&machine.unsaved));
        let own = verdicts.get(&JobId::review(content, member));
        let standing = standing_verdict(tally, review.proposal, member);
        if review.verdict == Verdict::Reject {
            assert_eq!(standing, None, "{member} rejects again");
            if review.text.ends_with(KEPT_FINDINGS) || review.text.ends_with(INHERITED_FINDINGS) {
                continue;
            }
        }
        assert_eq!(own.map(|it| it.verdict), Some(review.verdict), "{member}");
        // The approval of a model lets nothing in, so it waits for no other one.
        if review.verdict != Verdict::Approve || roster.reads_first {
            continue;
        }
        if own.is_some_and(|it| it.stands_in_for.is_some()) {
            let objections = tally.objections(review.proposal);
            assert!(
                objections.iter().all(|it| it.member != *member),
                "a stand-in overrules"
            );
        }
        if standing == Some(Verdict::Reject) {
            check_retraction(machine, roster, member, review.proposal);
            continue;
        }
        let author = &tally.proposal(review.proposal).unwrap().author;
        for other in roster
            .reviewers
            .iter()
            .filter(|it| *it != author && charter.member(it).is_some())
        {
            let job = JobId::review(content, other);
            let mut running = machine.runs.iter().filter(|run| run.end.is_none());
            assert!(running.all(|it| it.work.id() != job), "{other} still reads");
            let signed = standing_verdict(tally, review.proposal, other);
            let start = format!("not read by: {other} ");
            match signed.or(verdicts.get(&job).map(|it| it.verdict)) {
                Some(Verdict::Approve) => {}
                Some(_) => assert!(signed.is_some(), "the rejection of {other} is lost"),
                None => assert!(review.evidence.iter().any(|it| it.starts_with(&start))),
            }
        }
    }
}

/// A change waits only for one that it overlaps, and no two authors resolve at the same place.
pub(crate) fn check_conflict_queue(tally: &Tally, plan: &Plan) {
    for (change, other) in &plan.waiting {
        assert!(
            change != other && overlap(tally, *change, *other),
            "{change} waits in vain"
        );
    }
    let holders = plan.conflict_queue.holders();
    for one in &holders {
        for other in holders.range(..*one) {
            assert!(!overlap(tally, *one, *other), "two turns overlap");
        }
    }
}

/// Every reviewer has refuted the findings, and only the objector has read the author's reply.
fn check_retraction(machine: &Machine, roster: &Roster, objector: &MemberName, of: EntryId) {
    let verdicts = BTreeMap::from_iter(machine.disk.verdicts.iter().chain(&machine.unsaved));
    assert!(roster.hears_disputes && roster.reviewers.len() > 1);
    for reviewer in &roster.reviewers {
        let last = machine.runs.iter().rev().find_map(|run| match &run.work {
            Work::Review {
                id,
                change,
                kind: ReviewKind::Dispute(dispute),
                ..
            } if machine.tally().is_same_change(*change, of) && id.reviewer == *reviewer => {
                Some((run.work.id(), dispute))
            }
            _ => None,
        });
        let (job, dispute) = last.expect("a reviewer was not asked");
        assert_eq!(verdicts[&job].verdict, Verdict::Approve, "{reviewer}");
        assert_eq!(dispute.reply.is_empty(), reviewer != objector);
    }
}

/// Checks what holds at every moment.
pub(crate) fn check_safety(world: &World) {
    let mut all = world.machine.disk.ledger.clone();
    all.take_in(&world.clone);
    assert!(all.tally.faults().is_empty(), "a member is convicted");
    check_landings(world);
    check_tested_files(world);
    check_blame(world);
    check_load(world);
    for event in &world.machine.events {
        let is_refusal = event.reason.starts_with(NOT_SIGNED);
        assert!(event.kind != EventKind::Failed || !is_refusal, "{event:?}");
    }
}

/// Nothing lands without its approvals and its tests.
fn check_landings(world: &World) {
    let (tally, programs) = (world.tally(), &world.machine.programs);
    for id in &world.changes {
        if tally.proposal(*id).is_none() || world.fate(*id) != Fate::Landed {
            continue;
        }
        let is_broken = world.setup.has_check && programs.has(tally, *id, Quality::FailsTests);
        assert!(!is_broken, "a change landed whose tests fail");
        assert_ne!(tally.opinion(&name(OWNER), *id), Some(Verdict::Reject));
        let is_approved = tally.opinion(&name(OWNER), *id) == Some(Verdict::Approve);
        assert!(is_approved || !programs.has(tally, *id, Quality::ForOwner));
        if !tally.overriders(tally.charter_in_force(), *id).is_empty() {
            continue;
        }
        let opinions = world.setup.reviewer_names().into_iter();
        let verdicts = Vec::from_iter(opinions.filter_map(|it| tally.opinion(&it, *id)));
        let quorum = world.machine.disk.ledger.charter().threshold().q;
        assert!(verdicts.len() >= quorum && !verdicts.contains(&Verdict::Reject));
    }
}

/// Each decision is about exactly the commit on which a job has passed, or a member has said so by
/// hand. A pass on a part, on another version or on another batch is not enough.
fn check_tested_files(world: &World) {
    let tally = world.tally();
    for decided in tally
        .proposals()
        .map(|it| it.id)
        .filter(|id| tally.is_decided(*id))
    {
        if !world.setup.has_check || tally.ref_change(decided).is_none() {
            continue;
        }
        let mut results = tally.check_results(decided).into_iter();
        if results.any(|it| it.passed && signed_report(tally, decided, &it).unwrap().log.is_none())
        {
            continue;
        }
        let has_passed = world.machine.runs.iter().any(|run| {
            matches!(&run.work, Work::Check(id) if id.proposal == decided)
                && matches!(run.end, Some((_, Ending::Result)))
                && run.passes
        });
        assert!(has_passed, "{decided} has landed without a pass");
        assert!(!world.machine.programs.is_broken(tally, decided));
    }
}

/// With sound tests, a change fails only if it is broken by itself on top of what had landed. It
/// gets one retry at most.
fn check_blame(world: &World) {
    let tally = world.tally();
    let programs = &world.machine.programs;
    for id in world
        .changes
        .iter()
        .filter(|id| tally.proposal(**id).is_some())
    {
        if let Some(version) = tally.version_that_cannot_pass(*id) {
            let is_fair = programs.has_failed_wrongly || programs.is_broken(tally, version);
            assert!(is_fair, "{id} is blamed for another change");
        }
        let retries = world.machine.runs.iter().filter(|run| {
            matches!(&run.work, Work::Check(it) if it.is_retry && tally.first_version(it.proposal) == *id)
                && matches!(run.end, Some((_, Ending::Result)))
        });
        // A crash can lose a result before it is signed.
        assert!(retries.count() <= 1 + world.restarts.len());
    }
}

/// No more jobs run than the settings allow.
fn check_load(world: &World) {
    let (runs, setup) = (&world.machine.runs, world.setup);
    for (index, run) in runs.iter().enumerate() {
        let mut beside = Vec::from_iter(&runs[..=index]);
        beside.retain(|it| it.end.is_none_or(|(end, _)| end > run.started));
        assert!(beside.len() <= setup.jobs, "too many jobs: {beside:?}");
        let check = run.work.tester_and_check().map(|(_, check)| check);
        let same = beside
            .iter()
            .filter(|it| it.work.tester_and_check().map(|it| it.1) == check);
        assert!(
            check.is_none() || setup.parallel == 0 || same.count() <= setup.parallel.into(),
            "jobs share a directory: {beside:?}"
        );
        beside.retain(|it| it.priority == Priority::Early);
        assert!(beside.len() <= setup.jobs.div_ceil(2));
    }
    // Once a review of a change has begun, each other reviewer still gets one run. A restored backup
    // forgets runs.
    let most = setup.reviews_per_day as usize * (1 + world.restarts.len());
    let mut verdicts: BTreeMap<&MemberName, usize> = BTreeMap::new();
    for run in runs {
        if let (Work::Review { author, kind, .. }, Some((_, Ending::Result))) = (&run.work, run.end)
            && !matches!(kind, ReviewKind::Dispute(_))
        {
            *verdicts.entry(author).or_default() += 1;
        }
    }
    assert!(
        verdicts.values().all(|it| *it <= most * setup.reviewers),
        "{verdicts:?}"
    );
}

/// No job runs without bound. In one process, a job with a result never runs again, and one without
/// a result only after a pause.
pub(crate) fn check_repetitions(world: &World) {
    // `restarts` are the times at which a process began or a pause ended.
    let (runs, restarts) = (&world.machine.runs, &world.restarts);
    let mut last: BTreeMap<JobId, &Run> = BTreeMap::new();
    let mut counts: BTreeMap<JobId, usize> = BTreeMap::new();
    for run in runs {
        let count = counts.entry(run.work.id()).or_default();
        *count += 1;
        assert!(*count <= MOST_RUNS, "a job runs too often: {run:?}");
    }
    let mut ended: BTreeMap<JobId, usize> = BTreeMap::new();
    let mut ended_for_other_causes: BTreeMap<JobId, usize> = BTreeMap::new();
    for run in runs
        .iter()
        .filter(|it| !matches!(it.work, Work::Main { .. }))
    {
        let Some(before) = last.insert(run.work.id(), run) else {
            continue;
        };
        let Some((end, ending)) = before.end else {
            continue;
        };
        if restarts.iter().any(|it| (end..=run.started).contains(it)) {
            continue;
        }
        match ending {
            Ending::Result => panic!("a job with a result runs again: {run:?}"),
            // A lack of quota or login pauses the reviewer, and its other runs can end that pause.
            Ending::NoResult if run.priority == Priority::Review => {}
            Ending::NoResult => assert!(run.started - end >= SHORTEST_PAUSE, "no pause: {run:?}"),
            Ending::Ended => {
                let count = ended.entry(run.work.id()).or_default();
                *count += 1;
                assert!(*count < 7, "a job gives way without bound: {run:?}");
                // An early test gives way for a directory, and gets twice the time after each end.
                if world.setup.parallel > 0 && before.priority == Priority::Early {
                    continue;
                }
                let count = ended_for_other_causes.entry(run.work.id()).or_default();
                *count += 1;
                assert!(*count < 3, "a job is started and ended in turns: {run:?}");
            }
            Ending::Crashed => {}
        }
    }
}
