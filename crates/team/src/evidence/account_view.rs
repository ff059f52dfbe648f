//! The accounts as a report shows them: a summary of each, and a list of their commits.

use std::collections::BTreeMap;

use git_quorum_audit::account::{
    Acceptance, Account, Books, CommitStatus, EarlierVerdict, Row, Way,
};
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

use super::records::record::ChangeRecord;
use super::selection::Selection;
use super::unexplained::UndecidedCommit;

/// What a ref holds.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AccountView {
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
    /// When its protection first began, in seconds since 1970. `None` unless it has counts.
    #[serde(skip)]
    pub protected_since: Option<u64>,
    /// How many commits have each status, whatever the period. Absent for a tag, unless the tag or
    /// its commits were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts: Option<BTreeMap<CommitStatus, usize>>,
}

impl AccountView {
    pub(super) fn of(account: &Account, books: &Books<'_>, is_counted: bool) -> Self {
        let mut counts = BTreeMap::new();
        for Row { cause, .. } in &account.rows {
            *counts.entry(cause.status).or_default() += 1;
        }
        let recorded = books.starts(&account.name).into_iter().next().flatten();
        let mut own = account
            .rows
            .iter()
            .filter(|it| it.cause.inherited_from.is_none());
        let inferred = own
            .find(|it| it.cause.status == CommitStatus::BeforeLedger)
            .map(|it| it.commit);
        Self {
            name: account.name.clone(),
            value: account.value,
            is_protected: books.protects(&account.name),
            start: recorded.as_ref().map_or(inferred, |it| it.value),
            start_recorded_by: recorded.map(|it| it.source),
            protected_since: if is_counted {
                books.protected_since(&account.name)
            } else {
                None
            },
            counts: (is_counted && account.is_whole).then_some(counts),
        }
    }
}

/// One commit of one ref. Nothing proves its author and its time.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ListedCommit {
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
    #[serde(skip)]
    pub row: Row,
    /// The rejections of other proposals that bear on the change that brought it.
    #[serde(skip)]
    pub earlier_verdicts: Vec<EarlierVerdict>,
}

/// Joins the rows of accounts with the records of their changes.
pub(super) fn list_commits(
    accounts: &[Account],
    records: &[ChangeRecord],
    selection: &Selection<'_>,
) -> Vec<ListedCommit> {
    let by_cause = BTreeMap::from_iter(records.iter().map(|it| ((way_of(it), it.proposal), it)));
    let mut listed = Vec::new();
    for account in accounts {
        for row in &account.rows {
            let way = match row.cause.accepted_in() {
                Some(_) => Way::Decision,
                None => row.cause.way,
            };
            let record = by_cause.get(&(way, row.cause.decision)).copied();
            listed.extend(ListedCommit::of(
                &account.name,
                row.clone(),
                record,
                selection,
            ));
        }
    }
    listed
}

impl ListedCommit {
    /// Returns `None` if the commit came in outside the period.
    fn of(
        name: &RefName,
        mut row: Row,
        record: Option<&ChangeRecord>,
        selection: &Selection<'_>,
    ) -> Option<Self> {
        let cause = &row.cause;
        let approved = match cause.status {
            CommitStatus::Approved => record,
            _ => None,
        };
        let is_in_period = match (approved, cause.status) {
            (Some(record), _) => selection.has_time_of(record),
            (None, CommitStatus::BeforeLedger) => selection.has_all_times(),
            (None, _) => matches!(cause.way, Way::Forge(_)) || selection.has_undecided(&row),
        };
        if !is_in_period {
            return None;
        }
        if let Some(owner) = record.and_then(|it| it.gap()?.acknowledged.clone()) {
            let tally = &selection.session.loaded.tally;
            row.accepted = Some(Acceptance::new(
                tally,
                owner.entry,
                vec![owner.member],
                owner.text,
            ));
        }
        Some(Self {
            name: name.clone(),
            head: UndecidedCommit::of(selection.session.loaded.objects(), row.commit),
            status: cause.status,
            change_id: record.and_then(|it| it.change_id),
            proposer: record
                .filter(|it| it.proposal.is_some() && cause.accepted_in().is_none())
                .map(|it| it.author.clone()),
            approved_by: approved.map_or(Vec::new(), timely_signers),
            approved_at: approved.and_then(|it| it.decided.clone()),
            description: approved.map_or(String::new(), |it| it.description.clone()),
            is_carried: approved.is_some_and(|it| it.commit != Some(row.commit)),
            is_by_date: cause.way == Way::ByDate,
            inherited_from: cause.inherited_from.clone(),
            accepted: row.accepted.clone(),
            earlier_verdicts: approved.map_or(Vec::new(), |it| it.earlier_verdicts.clone()),
            row,
        })
    }
}

/// Returns the members whose approvals of a change came in time.
fn timely_signers(record: &ChangeRecord) -> Vec<String> {
    let approvers = &record.approvers;
    let models = approvers.models.iter().filter(|it| !it.is_late);
    let people = approvers
        .people
        .iter()
        .filter(|it| !it.is_late && it.account.is_none());
    let names = models.map(|it| it.member.to_string());
    names.chain(people.map(|it| it.name.clone())).collect()
}

fn way_of(record: &ChangeRecord) -> Way {
    match (&record.forge, record.commit) {
        (Some(_), Some(commit)) => Way::Forge(commit),
        _ => Way::Decision,
    }
}
