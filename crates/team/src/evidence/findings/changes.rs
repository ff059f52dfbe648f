//! The findings about single changes. Each change has at most one.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use git_quorum_audit::{Verification, Violation, decisions_about};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis, DecisionHead};
use crate::evidence::doubted::Doubted;
use crate::evidence::examination::Examination;
use crate::evidence::merges::branch::BranchProblem;
use crate::evidence::records::checks::AuthorsPass;
use crate::evidence::records::record::ChangeRecord;
use crate::evidence::selection::Selection;
use crate::evidence::violation::Uncompared;

pub(in crate::evidence) fn of_records(
    found: &Examination,
    verification: &Verification,
    doubted: &Doubted,
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let tally = &selection.session.loaded.tally;
    let mut failures = BTreeMap::new();
    for branch in found.branches.iter().filter(|it| !it.has_ended) {
        let failure = branch.failure(&BranchProblem::OpenGaps(branch.counts.open_gaps));
        for gap in &branch.open_gaps.shown {
            failures.insert((&branch.name, Some(gap.commit)), failure);
        }
    }
    let mut uncompared = uncompared(verification, doubted, selection);
    let mut findings = Vec::new();
    for record in &found.changes.records {
        if !found.freshness.may_lack(record)
            && let Some(kind) = FindingKind::of_change(record)
        {
            let why = record.proposal.and_then(|id| uncompared.remove(&id));
            let basis = Basis::Change(Box::new(record.clone()), why);
            findings.push(AuditFinding {
                failure: failures.get(&(&record.name, record.commit)).copied(),
                is_old: selection.is_settled_outside(record),
                proposal: record.proposal,
                commits: Vec::from_iter(record.commit),
                ..AuditFinding::on(kind, &record.name, basis)
            });
        }
    }
    for id in verification.decisions.iter().map(|it| it.proposal) {
        if let Some(why) = uncompared.remove(&id)
            && let Some(change) = tally.ref_change(id)
            && selection.has_ref(&change.name)
            && let Some(head) = DecisionHead::of(tally, id)
        {
            let basis = Basis::Uncompared(head, why);
            findings.push(AuditFinding {
                proposal: Some(id),
                ..AuditFinding::on(FindingKind::NotCompared, &change.name, basis)
            });
        }
    }
    let routine = found
        .arrived()
        .filter(|it| it.authors_pass == Some(AuthorsPass::Routine));
    findings.extend(counted_by_ref(
        routine,
        FindingKind::TestedInBatch,
        Basis::TestedInBatch,
    ));
    findings.extend(counted_by_ref(
        found.changes.waiting.iter().filter(|it| it.doubt.is_none()),
        FindingKind::NotLanded,
        Basis::Waiting,
    ));
    findings
}

/// Returns the decisions of the period whose commits should be here, although no ref needs them.
fn uncompared(
    verification: &Verification,
    doubted: &Doubted,
    selection: &Selection<'_>,
) -> HashMap<EntryId, Uncompared> {
    let loaded = &selection.session.loaded;
    let mut excluded = retired_decisions(&loaded.tally);
    excluded.extend(
        verification
            .violations
            .iter()
            .flat_map(Violation::decisions),
    );
    let mut found = HashMap::new();
    for decision in &verification.decisions {
        if let Some(why) = Uncompared::of(&loaded.tally, loaded.objects(), decision)
            && !excluded.contains(&decision.proposal)
            && doubted.about(decision.proposal).is_none()
            && selection.has_entry(decision.proposal)
        {
            found.insert(decision.proposal, why);
        }
    }
    found
}

/// Returns the decisions about refs that a quorum has deleted since. No ref keeps their commits.
fn retired_decisions(tally: &Tally) -> BTreeSet<EntryId> {
    let mut retired = BTreeSet::new();
    for subject in tally.subjects() {
        let latest_first = decisions_about(tally, subject).into_iter().rev();
        let is_deletion = |id: &EntryId| tally.ref_change(*id).is_some_and(|it| it.to.is_none());
        retired.extend(latest_first.skip_while(|id| !is_deletion(id)));
    }
    retired
}

/// Returns a note for each ref, with the number of its records among these.
fn counted_by_ref<'a>(
    records: impl IntoIterator<Item = &'a ChangeRecord>,
    kind: FindingKind,
    basis: fn(usize) -> Basis,
) -> Vec<AuditFinding> {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    for record in records {
        *counts.entry(&record.name).or_default() += 1;
    }
    counts
        .into_iter()
        .map(|(name, count)| AuditFinding::on(kind, name, basis(count)))
        .collect()
}
