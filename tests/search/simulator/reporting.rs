//! Simulates reports on a check. Liars show a pass to some members and a failure to others.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, Condition, Holders, MemberKind, MemberName};
use git_quorum_core::consensus::{ConditionKind, Proposal, State, Tally, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, Statement};
use serde_json::json;
use testutils::lab;

use crate::simulator::adversary::{numbers, show, sign, somewhere};
use crate::simulator::carrying::is_sound;
use crate::simulator::policy::is_buggy;
use crate::simulator::timeline::World;

/// The most reports in one entry.
const MOST: usize = 8;

/// A check of every change, that this many members must report as passed.
pub fn check_of(count: usize) -> Condition {
    Condition {
        by: Holders::Kind(MemberKind::Agent),
        charter: false,
        count,
        name: name(),
        not_author: false,
        paths: vec![],
        refs: vec![],
    }
}

/// Returns the charter in version 2, where the check has a command. It is not for the author, unless
/// a sole voter makes all batches.
pub fn with_command(charter: &Charter) -> Charter {
    let step = json!({"after": [], "answer": false, "name": name(), "run": "make test"});
    let has_others = charter.threshold().n > 1;
    let strict = lab::edited(charter, "/rules/checks/0/not_author", json!(has_others));
    lab::edited(&strict.upgraded(), "/workflow/steps", json!([step]))
}

fn name() -> MemberName {
    lab::name("unit")
}

pub fn report(proposal: EntryId, passed: bool) -> Statement {
    Statement::Check(CheckReport {
        evidence: vec![],
        log: None,
        name: name(),
        passed,
        proposal,
        text: String::new(),
    })
}

/// The reports that an honest member owes in its clone. Every change of an honest member passes, and
/// so does each of its renewals.
pub fn due(world: &World, seat: usize, clone: usize) -> Vec<Statement> {
    if !world.plan.checked {
        return vec![];
    }
    let me = &world.seats[seat];
    let tally = &me.clones[clone].tally;
    let owes = |id: EntryId| {
        let conditions = tally.report(id).map(|report| report.conditions);
        let mut conditions = conditions.into_iter().flatten();
        conditions.any(|condition| {
            condition.kind == ConditionKind::Check
                && !condition.satisfied
                && condition.missing.contains(&me.name)
        })
    };
    let renewals = tally.unreviewed().into_iter();
    let renewals = renewals.filter(|id| is_sound(&world.plan, tally, me.member, *id));
    // No test notices the bug that the critic sees.
    let has_bug = |p: &Proposal| tally.state(p.id) == Some(State::Open) && is_buggy(tally, p.id);
    let wanted = tally
        .unsettled()
        .filter(|p| world.is_wanted(tally, p) || has_bug(p));
    let open = wanted.map(|proposal| proposal.id).chain(renewals);
    let due = open.filter(|id| owes(*id)).take(MOST);
    due.map(|id| report(id, true)).collect()
}

/// Lets a liar report a pass to some members, and a failure of the same proposal to others.
pub fn report_both_ways(world: &mut World, seat: usize) {
    let (tally, name) = (world.public().clone(), world.seats[seat].name.clone());
    let open: Vec<_> = tally.unsettled().map(|proposal| proposal.id).collect();
    if open.is_empty() {
        return;
    }
    let (proposal, charter) = (world.rng.pick(&open), tally.charter_in_force());
    let parents = numbers(world, &tally, &parents_for(&tally, &name));
    for passed in [true, false] {
        if let Some(no) = sign(
            world,
            seat,
            charter,
            &parents,
            vec![report(proposal, passed)],
        ) {
            let place = somewhere(world);
            show(world, seat, place, no);
            world.saw("report by a liar");
        }
    }
}

/// Returns a decided change that too few members reported as passed. Its author does not count if the
/// check is not for authors.
pub fn decided_unchecked(tally: &Tally) -> Option<EntryId> {
    let mut passes: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (_, entry) in tally.dag().entries() {
        let checks = &tally
            .dag()
            .charter(entry.charter)
            .unwrap()
            .charter
            .rules()
            .checks;
        let is_author = |id| {
            let first = tally.proposal(tally.first_version(id));
            tally.parts(id).is_empty() && first.is_some_and(|it| it.proposer == entry.member)
        };
        for statement in &entry.statements {
            if let Statement::Check(report) = statement
                && report.passed
                && !(checks.iter().any(|it| it.not_author) && is_author(report.proposal))
            {
                let of = passes.entry(report.proposal).or_default();
                of.insert(&entry.member);
            }
        }
    }
    let lacks = |id: &EntryId| {
        let Some(change) = tally.ref_change(*id).filter(|_| tally.is_decided(*id)) else {
            return false;
        };
        let charter = tally
            .proposal(*id)
            .and_then(|p| tally.dag().charter(p.charter));
        let checks = charter.map_or(&[][..], |node| &node.charter.rules().checks);
        let needed = checks
            .iter()
            .filter(|check| change.touches.contains(&check.name));
        let needed = needed.map(|check| check.count).max().unwrap_or(0);
        passes.get(id).map_or(0, BTreeSet::len) < needed
    };
    tally.proposals().map(|proposal| proposal.id).find(lacks)
}
