//! The accounts as a report shows them: a summary of each, and a row for each commit.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use schemars::JsonSchema;
use serde::Serialize;

use super::facts::signed_facts;
use super::findings::model::AuditFinding;
use super::freshness::Freshness;
use super::merges::cause::GapCause;
use super::merges::commits::GapView;
use super::records::record::{ChangeRecord, ForgeCommit};
use super::selection::Selection;
use super::unexplained::UndecidedCommit;
use crate::audit::account::{
    Account, Acknowledgement, Books, Cause, CommitStatus, FirstMove, ForgeMove, MIRROR_MERGE, Way,
};
use crate::charter::{MemberName, RefName};
use crate::client::Result;
use crate::consensus::Tally;
use crate::id::{EntryId, Oid};
use crate::repo::Objects;

/// What a ref holds.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct AccountView {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// Its value, or the one at which its protection ended. `None` if it is absent or not known.
    pub value: Option<Oid>,
    /// Whether the charter in force protects it.
    pub is_protected: bool,
    /// Where it stood when its protection first began. `None` if it was absent, or if that is not known.
    pub start: Option<Oid>,
    /// The member that recorded the start. `None` if a charter names it, or if it was inferred.
    pub start_recorded_by: Option<MemberName>,
    /// How many commits have each status, whatever the period. Absent for a tag, unless the tag or
    /// its commits were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts: Option<BTreeMap<CommitStatus, usize>>,
}

impl AccountView {
    pub(super) fn of(account: &Account, books: &Books<'_>) -> Self {
        let mut counts = BTreeMap::new();
        for (_, cause) in &account.commits {
            *counts.entry(cause.status).or_default() += 1;
        }
        let recorded = books.starts(&account.name).into_iter().next().flatten();
        let mut own = account
            .commits
            .iter()
            .filter(|(_, it)| it.inherited_from.is_none());
        let inferred = own
            .find(|(_, it)| it.status == CommitStatus::BeforeLedger)
            .map(|(commit, _)| *commit);
        Self {
            name: account.name.clone(),
            value: account.value,
            is_protected: books.protects(&account.name),
            start: recorded.as_ref().map_or(inferred, |it| it.value),
            start_recorded_by: recorded.map(|it| it.source),
            counts: account.is_whole.then_some(counts),
        }
    }
}

/// Who accepted a bypass afterwards, and why.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Acceptance {
    /// The owner, or the members that acknowledged it or approved the next decision.
    pub by: Vec<MemberName>,
    /// Their reasons, or the title and the first paragraph of that decision.
    pub reason: String,
}

impl Acceptance {
    /// Returns `None` unless this ledger has the decision.
    pub(super) fn in_decision(tally: &Tally, id: EntryId) -> Option<Self> {
        let facts = signed_facts(tally, id)?;
        let decision = facts.decision?;
        let mut by = decision.overridden_by;
        by.extend(decision.approvals.into_iter().map(|it| it.name));
        let reason = match facts.text.split("\n\n").next().unwrap_or_default().trim() {
            "" | MIRROR_MERGE => facts.title,
            text => format!("{}: {}", facts.title, text.replace('\n', " ")),
        };
        Some(Self {
            by: Vec::from_iter(by),
            reason,
        })
    }

    /// Returns `None` unless enough members have signed.
    pub(super) fn by_notices(acknowledgement: Acknowledgement) -> Option<Self> {
        let reasons = BTreeSet::from_iter(acknowledgement.reasons.values().map(String::as_str));
        acknowledgement.counts.then(|| Self {
            by: acknowledgement.reasons.keys().cloned().collect(),
            reason: Vec::from_iter(reasons).join("; "),
        })
    }

    /// Returns `None` unless a commit in the account of a ref is a bypass that was accepted.
    pub(super) fn of(books: &Books<'_>, name: &RefName, cause: &Cause) -> Option<Self> {
        if let Some(id) = cause.accepted_in() {
            return Self::in_decision(books.ledger_with(id)?, id);
        }
        if cause.status != CommitStatus::Bypass {
            return None;
        }
        let first = FirstMove::of(books, cause.inherited_from.as_ref().unwrap_or(name))?;
        if first.next != cause.decision {
            return None;
        }
        Self::by_notices(first.acknowledgement())
    }
}

/// One commit of one ref. Nothing proves its author and its time.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct CommitRow {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    #[serde(flatten)]
    pub head: UndecidedCommit,
    /// How it came into the ref.
    pub status: CommitStatus,
    /// The change that brought it, or that accepted it.
    pub change_id: Option<EntryId>,
    /// Who proposed or opened the change that brought it.
    pub proposer: Option<String>,
    /// Who approved the change. Empty unless the commit is approved.
    pub approved_by: Vec<String>,
    /// When the change was decided, as its voters claim. Absent unless the commit is approved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approved_at: Option<String>,
    /// What the author of the change wrote about it. The decisions have that in JSON.
    #[serde(skip)]
    pub description: String,
    /// Whether it only came along in that change, whose result is another commit.
    pub is_carried: bool,
    /// Whether only its date makes it a bypass.
    pub is_by_date: bool,
    /// The ref from whose account it has its status.
    pub inherited_from: Option<RefName>,
    /// `None` unless it is a bypass that was accepted later.
    pub accepted: Option<Acceptance>,
    /// The labels of the findings about it.
    pub findings: Vec<&'static str>,
}

/// Makes the rows of commits.
pub(super) struct Rows<'a> {
    selection: &'a Selection<'a>,
    books: &'a Books<'a>,
    acceptance: &'a dyn Fn(&RefName, &Cause) -> Option<Acceptance>,
    records: BTreeMap<(Way, Option<EntryId>), &'a ChangeRecord>,
}

impl<'a> Rows<'a> {
    pub fn new(
        selection: &'a Selection<'a>,
        books: &'a Books<'a>,
        all: &'a [ChangeRecord],
        acceptance: &'a dyn Fn(&RefName, &Cause) -> Option<Acceptance>,
    ) -> Self {
        let records = all
            .iter()
            .map(|it| ((way_of(it), it.proposal), it))
            .collect();
        Self {
            selection,
            books,
            acceptance,
            records,
        }
    }

    pub fn of(&self, accounts: &[Account]) -> Vec<CommitRow> {
        let mut rows = Vec::new();
        for account in accounts {
            rows.extend(
                account
                    .commits
                    .iter()
                    .filter_map(|(commit, cause)| self.row(&account.name, *commit, cause)),
            );
        }
        rows
    }

    /// Returns `None` if the commit came in outside the period.
    fn row(&self, name: &RefName, commit: Oid, cause: &Cause) -> Option<CommitRow> {
        let way = if cause.accepted_in().is_some() {
            Way::Decision
        } else {
            cause.way
        };
        let record = self.records.get(&(way, cause.decision)).copied();
        let approved = record.filter(|_| cause.status == CommitStatus::Approved);
        let is_in_period = match (approved, cause.status) {
            (Some(record), _) => self.selection.has_time_of(record),
            (None, CommitStatus::BeforeLedger) => self.selection.has_all_times(),
            (None, _) => {
                matches!(way, Way::Forge(_))
                    || self.selection.has_move(Some(commit), cause.decision)
            }
        };
        if !is_in_period {
            return None;
        }
        let mut approved_by = Vec::new();
        if let Some(ChangeRecord { approvers, .. }) = approved {
            approved_by.extend(
                approvers
                    .models
                    .iter()
                    .filter(|it| !it.is_late)
                    .map(|it| it.member.to_string()),
            );
            let signed = approvers
                .people
                .iter()
                .filter(|it| !it.is_late && it.account.is_none());
            approved_by.extend(signed.map(|it| it.name.clone()));
        }
        let accepted = match record.and_then(|it| it.gap()?.acknowledged.clone()) {
            Some(owner) => Some(Acceptance {
                by: vec![owner.member],
                reason: owner.text,
            }),
            None => (self.acceptance)(name, cause),
        };
        Some(CommitRow {
            name: name.clone(),
            head: head_of(self.books.objects, commit),
            status: cause.status,
            change_id: record.and_then(|it| it.change_id),
            proposer: record
                .filter(|it| it.proposal.is_some() && cause.accepted_in().is_none())
                .map(|it| it.author.clone()),
            approved_by,
            approved_at: approved.and_then(|it| it.decided.clone()),
            description: approved.map_or(String::new(), |it| it.description.clone()),
            is_carried: approved.is_some_and(|it| it.commit != Some(commit)),
            is_by_date: cause.way == Way::ByDate,
            inherited_from: cause.inherited_from.clone(),
            accepted,
            findings: Vec::new(),
        })
    }

    /// Adds to each row the findings about its commit.
    pub fn mark<'r>(rows: impl Iterator<Item = &'r mut CommitRow>, findings: &[AuditFinding]) {
        let mut by_commit: HashMap<Oid, Vec<&AuditFinding>> = HashMap::new();
        for finding in findings {
            for commit in &finding.commits {
                by_commit.entry(*commit).or_default().push(finding);
            }
        }
        for row in rows {
            for finding in by_commit.get(&row.head.commit).into_iter().flatten() {
                if finding.name.as_ref() == Some(&row.name) || finding.name == row.inherited_from {
                    row.findings.push(finding.label);
                }
            }
        }
    }
}

/// A commit that cannot be read is still listed, with the reason in place of its title.
pub(super) fn head_of(objects: &Objects, commit: Oid) -> UndecidedCommit {
    UndecidedCommit::read(objects, commit).unwrap_or_else(|why| UndecidedCommit {
        commit,
        author: String::new(),
        time: String::new(),
        title: why.to_string(),
    })
}

fn way_of(record: &ChangeRecord) -> Way {
    match (&record.forge, record.commit) {
        (Some(_), Some(commit)) => Way::Forge(commit),
        _ => Way::Decision,
    }
}

/// A gap that missing commits explain accuses nobody.
pub(super) fn status_of_gap(gap: &GapView) -> CommitStatus {
    match gap.cause {
        GapCause::MissingObjects => CommitStatus::Unknown,
        _ => CommitStatus::Bypass,
    }
}

/// Returns the merges and gaps among some records, by branch.
pub(super) fn forge_moves(
    objects: &Objects,
    records: &[ChangeRecord],
    freshness: &Freshness,
) -> Result<BTreeMap<RefName, Vec<ForgeMove>>> {
    let mut moves: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for record in records {
        let (first, to, status) = match &record.forge {
            None => continue,
            Some(ForgeCommit::Merge(merge)) => (
                merge.intermediate.first(),
                merge.commit,
                CommitStatus::Approved,
            ),
            Some(ForgeCommit::Gap(gap)) if freshness.may_lack(record) => {
                (None, gap.commit, CommitStatus::Unknown)
            }
            Some(ForgeCommit::Gap(gap)) => (None, gap.commit, status_of_gap(gap)),
        };
        let from = objects.parents(*first.unwrap_or(&to))?.first().copied();
        let cause = Cause::new(status, Way::Forge(to), record.proposal);
        let strays = record.merge().into_iter().flat_map(|it| &it.strays);
        moves
            .entry(record.name.clone())
            .or_default()
            .push(ForgeMove {
                from,
                to,
                cause,
                strays: strays.copied().collect(),
            });
    }
    Ok(moves)
}
