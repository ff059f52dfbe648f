//! The table of merges, and what the report concludes from it.

use std::collections::{BTreeMap, HashMap};

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use super::model::{ListedDecision, Question, Undecided};
use super::panels::PanelCounts;
use super::questions::approvers_of;
use crate::Result;
use crate::changes::forge::roster::MachineRoster;
use crate::evidence::records::approvers::ApprovalBasis;
use crate::evidence::records::history::Records;
use crate::evidence::records::maintainers::{MaintainerList, maintainer_lists};
use crate::evidence::records::record::ChangeRecord;
use crate::session::Session;
use crate::session::witnesses::is_witness_name;

/// Who is behind the changes.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct MergeTable {
    /// The lists of maintainers that owners have signed, the earliest first. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub maintainers: Vec<MaintainerList>,
    /// Who approved whose changes. Unlike `matrix`, it names people on the forge, and leaves out
    /// requests that were never merged.
    pub approvals: Vec<ApprovalCount>,
    /// How many panels signed.
    pub panels: PanelCounts,
    /// The machines of the charter in force. Absent unless there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub machines: Option<MachineRoster>,
    /// The logins behind the undecided proposals that the panel has made for requests.
    #[serde(skip)]
    pub logins: HashMap<EntryId, String>,
}

/// How often somebody approved the changes of an author. Both names are untrusted text.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ApprovalCount {
    /// A member, or a login with the words "on the forge".
    pub approver: String,
    /// A member or a login.
    pub author: String,
    /// How many changes were approved.
    pub approved: usize,
    /// How many signed approvals have neither a text nor evidence.
    pub silent: usize,
}

impl MergeTable {
    pub(super) fn of(
        session: &Session,
        rows: &[ListedDecision],
        changes: &Records,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        Ok(Self {
            maintainers: maintainer_lists(tally),
            approvals: count_approvals(tally, changes, rows),
            panels: PanelCounts::of(tally, rows),
            machines: MachineRoster::of(tally, session.charter()?.1, None),
            logins: logins_of_undecided(tally),
        })
    }

    /// Returns who wrote an undecided proposal, as untrusted text.
    pub fn author_of<'a>(&'a self, undecided: &'a Undecided) -> &'a str {
        let login = self.logins.get(&undecided.proposal);
        login.map_or(undecided.proposer.as_str(), String::as_str)
    }
}

fn logins_of_undecided(tally: &Tally) -> HashMap<EntryId, String> {
    tally
        .proposals()
        .filter(|it| is_witness_name(&it.proposer) && !tally.is_decided(it.id))
        .filter_map(|it| Some((it.id, tally.named_request(it.id)?.login.clone())))
        .collect()
}

/// Puts the records in the order of their decisions, and the merges and gaps last.
pub(super) fn sort_records(records: &mut [ChangeRecord], rows: &[ListedDecision]) {
    let numbers: HashMap<_, _> = rows
        .iter()
        .map(|row| (Some(row.facts.proposal), row.number))
        .collect();
    records.sort_by_cached_key(|record| match record.forge {
        Some(_) => usize::MAX,
        None => numbers.get(&record.proposal).copied().unwrap_or(0),
    });
}

/// Drops the exceptions of clearances that were never merged. Missing evidence still shows.
pub(super) fn excuse_unmerged(tally: &Tally, changes: &Records, rows: &mut [ListedDecision]) {
    let merged = changes.by_proposal();
    for row in rows {
        let id = row.facts.proposal;
        if tally.is_for_forge(id) && row.landed != Some(true) && !merged.contains_key(&id) {
            row.exceptions.retain(|it| *it == Question::NotCompared);
        }
    }
}

fn count_approvals(
    tally: &Tally,
    changes: &Records,
    rows: &[ListedDecision],
) -> Vec<ApprovalCount> {
    let records = changes.by_proposal();
    let mut counts = BTreeMap::new();
    let mut add = |approver: String, author: &str, is_silent: bool| {
        let key = (approver.clone(), author.to_owned());
        let count = counts.entry(key).or_insert_with(|| ApprovalCount {
            approver,
            author: author.to_owned(),
            approved: 0,
            silent: 0,
        });
        count.approved += 1;
        count.silent += usize::from(is_silent);
    };
    for facts in rows.iter().map(|row| &row.facts) {
        let author = match records.get(&facts.proposal) {
            Some(record) => &record.author,
            None if tally.is_for_forge(facts.proposal) => continue,
            None => facts.proposer.name.as_str(),
        };
        for (member, is_silent) in approvers_of(facts) {
            add(member.to_string(), author, is_silent);
        }
    }
    for record in &changes.records {
        for person in &record.approvers.people {
            if matches!(
                person.basis,
                ApprovalBasis::Maintainer | ApprovalBasis::Observed
            ) {
                add(
                    format!("{} (on the forge)", person.name),
                    &record.author,
                    false,
                );
            }
        }
    }
    counts.into_values().collect()
}
