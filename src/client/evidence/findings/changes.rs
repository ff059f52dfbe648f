//! The findings about single changes. Each change has at most one.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use crate::audit::account::dates::date_of;
use crate::audit::account::{Account, Books, CommitStatus};
use crate::audit::{Verification, decisions_about};
use crate::client::Result;
use crate::client::evidence::examination::Examination;
use crate::client::evidence::findings::model::{AuditFinding, FindingKind, concern};
use crate::client::evidence::records::earlier_verdicts::of_undecided_commit;
use crate::client::evidence::records::history::Records;
use crate::client::evidence::records::record::{ChangeRecord, ChangeState, Fate};
use crate::client::evidence::records::recorder::Recorder;
use crate::client::evidence::selection::Selection;
use crate::client::evidence::violation::problem_of;
use crate::client::evidence::words;
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::time::rfc3339;
use crate::wording::counted;

pub(crate) fn of_records(
    found: &Examination,
    verification: &Verification,
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let mut failing = BTreeSet::new();
    for branch in found.branches.iter().filter(|it| !it.has_ended) {
        failing.extend(
            branch
                .open_gaps
                .shown
                .iter()
                .map(|gap| (&branch.name, gap.commit)),
        );
    }
    let mut findings = Vec::new();
    for record in &found.changes.records {
        if !found.freshness.may_lack(record)
            && let Some((kind, label)) = concern(record)
        {
            let acknowledged = record.gap().and_then(|it| it.acknowledged.as_ref());
            findings.push(AuditFinding {
                label,
                fails: record
                    .commit
                    .is_some_and(|it| failing.contains(&(&record.name, it))),
                is_old: acknowledged.is_some_and(|it| !selection.has_entry(it.entry)),
                ..of_change(kind, record)
            });
        }
    }
    add_uncompared(&mut findings, found, verification, selection);
    findings.extend(of_waiting(&found.changes.waiting));
    findings
}

fn of_change(kind: FindingKind, record: &ChangeRecord) -> AuditFinding {
    let text = format!(
        "{} by {}, {}, {} on {}",
        words::quoted_title(record),
        record.author,
        words::day(&record.time),
        words::commit(record),
        record.name.short()
    );
    AuditFinding {
        proposal: record.proposal,
        commits: Vec::from_iter(record.commit),
        record: Some(Box::new(record.clone())),
        ..AuditFinding::on(kind, &record.name, text)
    }
}

/// Returns `None` if the ledger lacks the proposal.
pub(super) fn of_decision(kind: FindingKind, tally: &Tally, id: EntryId) -> Option<AuditFinding> {
    let proposal = tally.proposal(id)?;
    let date = rfc3339(date_of(tally, id)?);
    let text = format!(
        "{} by {}, {}",
        words::in_quotes(tally.content(proposal).title()),
        proposal.author,
        words::day(&date)
    );
    Some(AuditFinding {
        name: proposal.slot.subject.ref_name().cloned(),
        proposal: Some(id),
        ..AuditFinding::new(kind, text)
    })
}

fn add_uncompared(
    findings: &mut Vec<AuditFinding>,
    found: &Examination,
    verification: &Verification,
    selection: &Selection<'_>,
) {
    let loaded = &selection.session.loaded;
    let violating = BTreeSet::from_iter(found.violations.iter().flat_map(|it| &it.decisions));
    let retired = retired_decisions(&loaded.tally);
    // After a rewrite, thousands of decisions can lack their commits.
    let mut places = HashMap::new();
    for (place, finding) in findings.iter().enumerate() {
        places.entry(finding.proposal).or_insert(place);
    }
    for decision in &verification.decisions {
        let id = decision.proposal;
        if let (_, Some(why)) = problem_of(&loaded.tally, loaded.objects(), decision)
            && !violating.contains(&id)
            && !retired.contains(&id)
            && selection.has_entry(id)
            && let Some(own) = of_decision(FindingKind::NotCompared, &loaded.tally, id)
            && own.name.as_ref().is_none_or(|it| selection.has_ref(it))
        {
            let detail = format!("not compared with its commits: {why}");
            let place = *places.entry(Some(id)).or_insert(findings.len());
            match findings.get_mut(place) {
                Some(same) => same.details.push(detail),
                None => findings.push(own.with_details([detail])),
            }
        }
    }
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
    counts.into_iter().map(|(name, count)| {
        let text = format!(
            "{} lacks {}. Either that has yet to land, or the ref was moved back",
            name.short(),
            counted(count, "later approved change")
        );
        AuditFinding::on(FindingKind::NotLanded, name, text)
    })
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
    let causes = accounts
        .iter()
        .flat_map(|it| &it.commits)
        .map(|(_, cause)| cause);
    let held = HashSet::<_>::from_iter(
        causes
            .filter(|it| it.status == CommitStatus::Approved)
            .map(|it| it.decision),
    );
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
    for account in accounts {
        for (commit, cause) in &account.commits {
            for book in &books.ledgers {
                for verdict in of_undecided_commit(book.tally, &account.name, *commit, cause) {
                    came_in.insert(verdict.change_id);
                    if selection.has_move(Some(*commit), cause.decision) {
                        unanswered.entry(verdict.change_id).or_insert(None);
                    }
                }
            }
        }
    }
    let mut findings = Vec::new();
    for (id, carrier) in unanswered {
        findings.extend(of_rejected(books, id, carrier)?);
    }
    findings.sort_by_cached_key(|it| it.record.as_ref().map(|record| record.time.clone()));
    changes
        .rejected
        .retain(|it| it.change_id.is_none_or(|id| !came_in.contains(&id)));
    Ok(findings)
}

/// Describes a rejected change, with the approved one that has brought it in, if any did.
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
    let mut finding = of_change(FindingKind::RejectedCommit, &record);
    if let Some(carrier) = carrier {
        let title = words::quoted_title(carrier);
        finding
            .details
            .push(format!("it came in with {title} by {}", carrier.author));
        // The ref may have only the same edits, in another commit.
        if let Some((own, landed)) = record.commit.zip(carrier.commit)
            && !matches!(books.objects.is_ancestor(own, landed), Ok(true))
        {
            finding.commits = vec![landed];
        }
    }
    Ok(Some(finding))
}
