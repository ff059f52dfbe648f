//! The findings about rejected changes whose content a protected ref has all the same
//! (`ledger-spec/records.md`, section 5).

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use git_quorum_audit::account::{Account, Books, CommitStatus, Fate, Row};
use git_quorum_core::id::{EntryId, Oid};

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis};
use crate::Result;
use crate::evidence::records::history::Records;
use crate::evidence::records::record::{ChangeRecord, ChangeState};
use crate::evidence::records::recorder::Recorder;
use crate::evidence::selection::Selection;

/// Returns a finding for each rejected change that came in without an answer, as a duplicate, or on
/// another ref. Takes all that came into their own refs out of the list of rejected changes.
///
/// `accounts` are those of all refs, whichever are selected.
pub(crate) fn take_rejected_commits(
    changes: &mut Records,
    accounts: &[Account],
    books: &Books<'_>,
    selection: &Selection<'_>,
) -> Result<Vec<AuditFinding>> {
    let mut came_in = BTreeSet::new();
    // Each rejected change with the approved one that has brought it in, if any did.
    let mut unanswered = BTreeMap::new();
    let mut duplicates = BTreeMap::new();
    // After a reset, a ref can hold only a part of a change.
    let rows = accounts.iter().flat_map(|it| &it.rows);
    let approved = rows.filter(|it| it.cause.status == CommitStatus::Approved);
    let held: HashSet<_> = approved.map(|it| it.cause.decision).collect();
    for record in &changes.records {
        if !record.has_come_in() && !held.contains(&record.proposal) {
            continue;
        }
        for verdict in record.earlier_verdicts.iter().filter(|it| it.is_contained) {
            came_in.insert(verdict.change_id);
            let found = match verdict.fate {
                Fate::Unanswered => &mut unanswered,
                Fate::Duplicate => &mut duplicates,
                _ => continue,
            };
            if selection.has_ref(&record.name) && selection.has_time_of(record) {
                found.entry(verdict.change_id).or_insert(Some(record));
            }
        }
    }
    for account in accounts {
        for row in &account.rows {
            for verdict in &row.rejections {
                came_in.insert(verdict.change_id);
                if selection.has_ref(&account.name) && selection.has_undecided(row) {
                    unanswered.entry(verdict.change_id).or_insert(None);
                }
            }
        }
    }
    let mut findings = Vec::new();
    for (id, carrier) in unanswered {
        findings.extend(of_rejected(
            FindingKind::RejectedCommit,
            books,
            id,
            carrier,
        )?);
    }
    for (id, carrier) in duplicates {
        findings.extend(of_rejected(
            FindingKind::RejectedDuplicate,
            books,
            id,
            carrier,
        )?);
    }
    findings.sort_by_cached_key(|it| it.record().map(|record| record.time.clone()));
    changes
        .rejected
        .retain(|it| it.change_id.is_none_or(|id| !came_in.contains(&id)));
    findings.extend(on_other_refs(&changes.rejected, accounts, books, selection));
    Ok(findings)
}

/// Returns `None` if no ledger has the rejected change.
fn of_rejected(
    kind: FindingKind,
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
        ..AuditFinding::on(kind, &change.name, basis)
    }))
}

/// Returns a note for each ref that has got the commit of a change that was rejected for another.
fn on_other_refs(
    rejected: &[ChangeRecord],
    accounts: &[Account],
    books: &Books<'_>,
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    // With a single ref, that saves reading the rejected commits.
    if accounts.len() < 2 {
        return findings;
    }
    let by_commit: HashMap<_, _> = rejected
        .iter()
        .filter_map(|it| Some((rejected_commit(books, it)?, it)))
        .collect();
    for Account { name, rows, .. } in accounts {
        for Row { commit, cause, .. } in rows {
            if let Some(record) = by_commit.get(commit)
                && record.name != *name
                && cause.inherited_from.is_none()
                && cause.status != CommitStatus::BeforeLedger
                && (selection.has_ref(name) || selection.has_ref(&record.name))
                && (selection.has_time_of(record)
                    || cause.decision.is_some_and(|it| selection.has_entry(it)))
            {
                let basis = Basis::RejectedElsewhere(Box::new((*record).clone()));
                findings.push(AuditFinding {
                    proposal: cause.decision,
                    commits: vec![*commit],
                    ..AuditFinding::on(FindingKind::RejectedElsewhere, name, basis)
                });
            }
        }
    }
    findings
}

/// Returns the author's commit of a rejected change. `None` for a new ref or a rollback, because
/// whoever rejects those has said nothing against the commit.
fn rejected_commit(books: &Books<'_>, record: &ChangeRecord) -> Option<Oid> {
    let id = record.proposal?;
    let change = books.ledger_with(id)?.ref_change(id)?;
    if change.from.is_none() || change.rewrite {
        return None;
    }
    Some(books.objects.behind_plain_merge(change.from, change.to?))
}
