//! Which checks of a slot are due, in which order, and from whom (`ledger-spec/version-2.md`,
//! "Running checks"). Reads only entries, so members with the same entries choose the same.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::charter::{Charter, MemberName};
use crate::client::changes::open_steps::is_step_open;
use crate::consensus::{ConditionKind, ConditionReport, ProposalReport, Slot, State, Tally};
use crate::id::{Digest, EntryId};

/// A proposal with checks that the charter has commands for.
pub(super) struct Candidate {
    pub proposal: EntryId,
    /// Whether a quorum approves it.
    pub is_approved: bool,
    pub checks: Vec<DueCheck>,
}

/// A check that needs more passes.
pub(super) struct DueCheck {
    pub name: MemberName,
    /// The holders that have not reported, in the order of their turns.
    holders: Vec<MemberName>,
    /// How many passes are missing.
    wanted: usize,
}

impl DueCheck {
    /// How many turns a member waits before it runs the check. `None` if its report is not needed.
    pub fn turn_of(&self, member: &MemberName) -> Option<usize> {
        let place = self.holders.iter().position(|holder| holder == member)?;
        Some((place + 1).saturating_sub(self.wanted))
    }

    /// How many turns pass until every holder has had one.
    pub fn turns(&self) -> usize {
        (self.holders.len() + 1).saturating_sub(self.wanted)
    }
}

/// Returns the proposals of a slot with due checks, the most urgent one first.
pub(super) fn candidates(tally: &Tally, charter: &Charter, slot: &Slot) -> Vec<Candidate> {
    let mut ranked = Vec::new();
    for rival in tally.rivals(slot) {
        let Some(report) = tally.report(rival.id) else {
            continue;
        };
        let has_files = tally
            .ref_change(rival.id)
            .is_some_and(|change| change.to.is_some());
        if report.state != State::Open || !has_files {
            continue;
        }
        let checks: Vec<_> = report
            .conditions
            .iter()
            .filter_map(|condition| due_check(tally, charter, slot, &report, condition))
            .collect();
        if checks.is_empty() {
            continue;
        }
        let is_approved = has_quorum(&report);
        let rank = (
            !is_approved,
            !tally.is_reviewed(rival.id),
            report.checks.iter().any(|result| !result.passed),
            Reverse(tally.parts(rival.id).len()),
            Reverse(report.checks.len()),
            tally.dag().entry(rival.place.entry).time,
            rival.id,
        );
        ranked.push((
            rank,
            Candidate {
                proposal: rival.id,
                is_approved,
                checks,
            },
        ));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, candidate)| candidate).collect()
}

/// Returns whether a quorum approves a proposal.
pub(super) fn has_quorum(report: &ProposalReport) -> bool {
    report
        .conditions
        .iter()
        .any(|condition| condition.kind == ConditionKind::Quorum && condition.satisfied)
}

/// Returns `None` unless the condition is an open check with a command that can still pass.
fn due_check(
    tally: &Tally,
    charter: &Charter,
    slot: &Slot,
    report: &ProposalReport,
    condition: &ConditionReport,
) -> Option<DueCheck> {
    let name = condition.name.as_ref()?;
    let workflow = charter.workflow();
    if condition.satisfied
        || workflow.step(name)?.run.is_none()
        || !is_step_open(workflow, Some(name), &report.conditions)
    {
        return None;
    }
    let (failed, mut holders): (Vec<_>, Vec<_>) =
        condition.missing.iter().cloned().partition(|holder| {
            report
                .checks
                .iter()
                .any(|result| result.check == *name && result.member == *holder)
        });
    let passed: BTreeSet<_> = condition
        .by
        .iter()
        .map(|holder| domain_of(charter, holder))
        .collect();
    let wanted = condition.needed.saturating_sub(passed.len());
    if failed.len() > charter.threshold().f || holders.len() < wanted {
        return None;
    }
    let earlier = tally.check_results(slot.base);
    holders.sort_by_cached_key(|holder| {
        (
            !earlier.iter().any(|result| result.member == *holder),
            Digest::of(format!("{} {name} {holder}", report.id).as_bytes()),
        )
    });
    // Two passes from one fault domain count once.
    let mut domains = BTreeSet::new();
    let (first, spare): (Vec<_>, Vec<_>) = holders
        .into_iter()
        .partition(|holder| domains.insert(domain_of(charter, holder)));
    Some(DueCheck {
        name: name.clone(),
        holders: [first, spare].concat(),
        wanted,
    })
}

fn domain_of<'a>(charter: &'a Charter, name: &MemberName) -> Option<&'a MemberName> {
    charter.member(name).map(|member| &member.domain)
}
