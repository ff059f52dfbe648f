//! The findings about single changes. Each change has at most one.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use crate::audit::Verification;
use crate::audit::account::dates::date_of;
use crate::audit::account::{Account, Books, CommitStatus};
use crate::client::evidence::examination::Examination;
use crate::client::evidence::finding::{AuditFinding, FindingKind, concern};
use crate::client::evidence::records::history::Records;
use crate::client::evidence::records::record::ChangeRecord;
use crate::client::evidence::records::rejected::proposed_commit;
use crate::client::evidence::selection::Selection;
use crate::client::evidence::violation::problem_of;
use crate::client::evidence::words;
use crate::consensus::Tally;
use crate::id::{EntryId, Oid};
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
    // After a rewrite, thousands of decisions can lack their commits.
    let mut places = HashMap::new();
    for (place, finding) in findings.iter().enumerate() {
        places.entry(finding.proposal).or_insert(place);
    }
    for decision in &verification.decisions {
        let id = decision.proposal;
        if let (_, Some(why)) = problem_of(&loaded.tally, loaded.objects(), decision)
            && !violating.contains(&id)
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

/// Takes the changes out of the rejected ones whose commits a ref has all the same.
pub(crate) fn take_rejected_commits(
    changes: &mut Records,
    accounts: &[Account],
    books: &Books<'_>,
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let rejected = rejected_by_commit(changes, books);
    let mut findings = Vec::new();
    let mut taken = BTreeSet::new();
    for account in accounts {
        for (commit, cause) in account.commits.iter().rev() {
            for record in rejected.get(commit).into_iter().flatten() {
                if record.name != account.name
                    || cause.status == CommitStatus::BeforeLedger
                    || taken.contains(&record.proposal)
                {
                    continue;
                }
                taken.insert(record.proposal);
                if !selection.has_time_of(record)
                    && !selection.has_move(Some(*commit), cause.decision)
                {
                    continue;
                }
                let mut finding = of_change(FindingKind::RejectedCommit, record);
                finding.commits = vec![*commit];
                if cause.status == CommitStatus::Approved
                    && let Some(carrier) = changes
                        .records
                        .iter()
                        .find(|it| it.proposal == cause.decision)
                {
                    finding.details.push(format!(
                        "it came in with {} by {}",
                        words::quoted_title(carrier),
                        carrier.author
                    ));
                }
                findings.push(finding);
            }
        }
    }
    changes.rejected.retain(|it| !taken.contains(&it.proposal));
    findings
}

/// Returns the rejected versions by their commits, and by a tool's cherry-picks of those.
fn rejected_by_commit<'a>(
    changes: &'a Records,
    books: &Books<'_>,
) -> HashMap<Oid, Vec<&'a ChangeRecord>> {
    let mut rejected: HashMap<_, Vec<_>> = HashMap::new();
    for record in changes.rejected_earlier.iter().chain(&changes.rejected) {
        let change = record
            .proposal
            .and_then(|id| books.ledger_with(id)?.ref_change(id));
        // Whoever rejects a rollback or a tag has said nothing against its commit.
        if change.is_some_and(|it| !it.rewrite && it.from.is_some())
            && let Some(commit) = record.commit
        {
            rejected.entry(commit).or_default().push(record);
        }
    }
    if rejected.is_empty() {
        return rejected;
    }
    for landed in &changes.records {
        if let Some((id, commit)) = landed.proposal.zip(landed.commit)
            && let Some(proposed) = books.ledger_with(id).and_then(|it| proposed_commit(it, id))
            && let Some(same) = rejected.get(&proposed).cloned()
        {
            rejected.entry(commit).or_insert(same);
        }
    }
    rejected
}
