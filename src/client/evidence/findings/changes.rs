//! The findings about single changes. Each change has at most one.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis, DecisionHead};
use crate::audit::account::{Account, Books, CommitStatus, Fate};
use crate::audit::{Verification, Violation, decisions_about};
use crate::client::Result;
use crate::client::evidence::examination::Examination;
use crate::client::evidence::merges::branch::BranchProblem;
use crate::client::evidence::records::history::Records;
use crate::client::evidence::records::record::{ChangeRecord, ChangeState};
use crate::client::evidence::records::recorder::Recorder;
use crate::client::evidence::selection::Selection;
use crate::client::evidence::violation::Uncompared;
use crate::consensus::Tally;
use crate::id::EntryId;

pub(crate) fn of_records(
    found: &Examination,
    verification: &Verification,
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
    let mut uncompared = uncompared(verification, selection);
    let mut findings = Vec::new();
    for record in &found.changes.records {
        if !found.freshness.may_lack(record)
            && let Some(kind) = FindingKind::of_change(record)
        {
            let acknowledged = record.gap().and_then(|it| it.acknowledged.as_ref());
            let why = record.proposal.and_then(|id| uncompared.remove(&id));
            let basis = Basis::Change(Box::new(record.clone()), why);
            findings.push(AuditFinding {
                failure: failures.get(&(&record.name, record.commit)).copied(),
                is_old: acknowledged.is_some_and(|it| !selection.has_entry(it.entry)),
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
    findings.extend(of_waiting(&found.changes.waiting));
    findings
}

/// Returns the decisions of the period whose commits should be here, although no ref needs them.
fn uncompared(
    verification: &Verification,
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

fn of_waiting(waiting: &[ChangeRecord]) -> impl Iterator<Item = AuditFinding> {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    for record in waiting {
        *counts.entry(&record.name).or_default() += 1;
    }
    counts
        .into_iter()
        .map(|(name, count)| AuditFinding::on(FindingKind::NotLanded, name, Basis::Waiting(count)))
}

/// Returns a finding for each rejected change that came in without an answer. Takes all that came in
/// out of the list of rejected changes.
pub(crate) fn take_rejected_commits(
    changes: &mut Records,
    accounts: &[Account],
    books: &Books<'_>,
    selection: &Selection<'_>,
) -> Result<Vec<AuditFinding>> {
    let mut came_in = BTreeSet::new();
    let mut unanswered = BTreeMap::new();
    // After a reset, a ref can hold only a part of a change.
    let rows = accounts.iter().flat_map(|it| &it.rows);
    let approved = rows
        .clone()
        .filter(|it| it.cause.status == CommitStatus::Approved);
    let held: HashSet<_> = approved.map(|it| it.cause.decision).collect();
    for record in changes
        .records
        .iter()
        .filter(|it| it.has_come_in() || held.contains(&it.proposal))
    {
        for verdict in record.earlier_verdicts.iter().filter(|it| it.is_contained) {
            came_in.insert(verdict.change_id);
            if verdict.fate == Fate::Unanswered
                && selection.has_ref(&record.name)
                && selection.has_time_of(record)
            {
                unanswered.entry(verdict.change_id).or_insert(Some(record));
            }
        }
    }
    for row in rows {
        for verdict in &row.rejections {
            came_in.insert(verdict.change_id);
            if selection.has_move(Some(row.commit), row.cause.decision) {
                unanswered.entry(verdict.change_id).or_insert(None);
            }
        }
    }
    let mut findings = Vec::new();
    for (id, carrier) in unanswered {
        findings.extend(of_rejected(books, id, carrier)?);
    }
    findings.sort_by_cached_key(|it| it.record().map(|record| record.time.clone()));
    changes
        .rejected
        .retain(|it| it.change_id.is_none_or(|id| !came_in.contains(&id)));
    Ok(findings)
}

/// Returns `None` if no ledger has the rejected change.
fn of_rejected(
    books: &Books<'_>,
    id: EntryId,
    carrier: Option<&ChangeRecord>,
) -> Result<Option<AuditFinding>> {
    let Some((tally, change)) = books
        .ledger_with(id)
        .and_then(|it| Some((it, it.ref_change(id)?)))
    else {
        return Ok(None);
    };
    let recorder = Recorder::new(tally, books.objects, &change.name, None);
    let record = recorder.of_proposal(id, ChangeState::Rejected)?;
    let mut commit = record.commit;
    // The ref may have only the same edits, in another commit.
    if let Some((own, landed)) = commit.zip(carrier.and_then(|it| it.commit))
        && !matches!(books.objects.is_ancestor(own, landed), Ok(true))
    {
        commit = Some(landed);
    }
    let basis = Basis::RejectedChange {
        rejected: Box::new(record),
        carrier: carrier.cloned().map(Box::new),
    };
    Ok(Some(AuditFinding {
        proposal: Some(id),
        commits: Vec::from_iter(commit),
        ..AuditFinding::on(FindingKind::RejectedCommit, &change.name, basis)
    }))
}
