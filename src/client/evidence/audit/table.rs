//! The table of merges, and what the report concludes from it.

use std::collections::{BTreeMap, HashMap};

use schemars::JsonSchema;
use serde::Serialize;

use super::panels::PanelCounts;
use super::period::{Moment, Moments, Period};
use super::questions::approvers_of;
use super::report::{ApprovalPair, DecisionRow, Question, Undecided};
use crate::audit::RefAudit;
use crate::charter::RefName;
use crate::client::Result;
use crate::client::changes::forge::roster::MachineRoster;
use crate::client::evidence::merges::report::ForgeReport;
use crate::client::evidence::records::approvers::ApprovalBasis;
use crate::client::evidence::records::maintainers::{MaintainerList, maintainer_lists};
use crate::client::evidence::records::reader::read_records;
use crate::client::evidence::records::record::{ChangeRecord, ChangeState};
use crate::client::session::Session;
use crate::client::session::witnesses::is_witness_name;
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::time::parse_date;

/// What came into the protected refs, and who is behind it.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct MergeTable {
    /// The changes that landed in direct mode, and then the merges and gaps of each forge branch,
    /// the earliest first.
    pub records: Vec<ChangeRecord>,
    /// The decided changes that have yet to land in direct mode. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting: Vec<ChangeRecord>,
    /// The changes that a member has rejected, and that never came in. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rejected: Vec<ChangeRecord>,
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

/// The period and the ref that a report is about.
pub(super) struct Selection<'a> {
    pub period: &'a Period,
    pub moments: &'a Moments<'a>,
    pub name: Option<&'a RefName>,
}

impl Selection<'_> {
    /// The changes of an earlier ledger come before all entries of this one.
    fn has_time_of(&self, record: &ChangeRecord) -> bool {
        let proposed = record.proposal.and_then(|id| self.moments.of_entry(id));
        let place = proposed.map_or(0, |it| it.place);
        parse_date(&record.time)
            .is_none_or(|(time, _)| self.period.contains(Moment { place, time }))
    }
}

/// How often somebody approved the changes of an author. Both names are untrusted text.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct ApprovalCount {
    /// A member, or a login with the words "on the forge".
    pub approver: String,
    /// A member or a login.
    pub author: String,
    /// How many changes were approved.
    pub approved: usize,
    /// How many signed approvals have neither a text nor evidence.
    pub silent: usize,
}

impl From<&ApprovalPair> for ApprovalCount {
    fn from(pair: &ApprovalPair) -> Self {
        Self {
            approver: pair.approver.to_string(),
            author: pair.author.to_string(),
            approved: pair.approved,
            silent: pair.silent,
        }
    }
}

impl MergeTable {
    /// Lists the landed changes among `rows`, and all merges and gaps of `forge`.
    pub(super) fn of(
        session: &Session,
        rows: &[DecisionRow],
        values: &[RefAudit],
        forge: &ForgeReport,
        selection: &Selection<'_>,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let numbers: HashMap<_, _> = rows
            .iter()
            .map(|row| (row.dossier.proposal, row.number))
            .collect();
        let number_of = |record: &ChangeRecord| numbers.get(&record.proposal?);
        let mut all = read_records(session, values, &forge.forge_branches)?;
        all.retain(|record| match record.state {
            _ if selection.name.is_some_and(|it| *it != record.name) => false,
            ChangeState::Gap => true,
            ChangeState::Rejected => selection.has_time_of(record),
            _ if record.ledger != session.ledger() => selection.has_time_of(record),
            ChangeState::Merged => true,
            _ => number_of(record).is_some(),
        });
        all.records.sort_by_cached_key(|record| match record.forge {
            Some(_) => usize::MAX,
            None => number_of(record).copied().unwrap_or(0),
        });
        let mut table = Self {
            records: all.records,
            waiting: all.waiting,
            rejected: all.rejected,
            maintainers: maintainer_lists(tally),
            approvals: Vec::new(),
            panels: PanelCounts::of(tally, rows),
            machines: MachineRoster::of(tally, session.charter()?.1, None),
            logins: logins_of_undecided(tally),
        };
        table.approvals = table.count_approvals(tally, rows);
        Ok(table)
    }

    /// Returns who wrote an undecided proposal, as untrusted text.
    pub fn author_of<'a>(&'a self, undecided: &'a Undecided) -> &'a str {
        let login = self.logins.get(&undecided.proposal);
        login.map_or(undecided.proposer.as_str(), String::as_str)
    }

    /// Returns the record of each proposal. Its merge takes precedence over a gap that names it.
    pub fn by_proposal(&self) -> HashMap<EntryId, &ChangeRecord> {
        let (gaps, merges): (Vec<_>, Vec<_>) =
            self.records.iter().partition(|it| it.gap().is_some());
        gaps.into_iter()
            .chain(merges)
            .filter_map(|it| Some((it.proposal?, it)))
            .collect()
    }

    /// Drops the exceptions of clearances that were never merged. Missing evidence still shows.
    pub(super) fn excuse_unmerged(&self, tally: &Tally, rows: &mut [DecisionRow]) {
        let merged = self.by_proposal();
        for row in rows {
            let id = row.dossier.proposal;
            if tally.is_for_forge(id) && row.landed != Some(true) && !merged.contains_key(&id) {
                row.exceptions.retain(|it| *it == Question::NotCompared);
            }
        }
    }

    fn count_approvals(&self, tally: &Tally, rows: &[DecisionRow]) -> Vec<ApprovalCount> {
        let records = self.by_proposal();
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
        for dossier in rows.iter().map(|row| &row.dossier) {
            let author = match records.get(&dossier.proposal) {
                Some(record) => &record.author,
                None if tally.is_for_forge(dossier.proposal) => continue,
                None => dossier.proposer.name.as_str(),
            };
            for (member, is_silent) in approvers_of(dossier) {
                add(member.to_string(), author, is_silent);
            }
        }
        for record in &self.records {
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
}

fn logins_of_undecided(tally: &Tally) -> HashMap<EntryId, String> {
    tally
        .proposals()
        .filter(|it| is_witness_name(&it.proposer) && !tally.is_decided(it.id))
        .filter_map(|it| Some((it.id, tally.named_request(it.id)?.login.clone())))
        .collect()
}
