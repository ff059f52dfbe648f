//! The table of merges, and what the report concludes from it.

use std::collections::{BTreeMap, HashMap};

use schemars::JsonSchema;
use serde::Serialize;

use super::panels::PanelCounts;
use super::questions::approvers_of;
use super::report::{ApprovalPair, DecisionRow, Question, Undecided, changes};
use crate::audit::RefAudit;
use crate::client::Result;
use crate::client::changes::forge::roster::MachineRoster;
use crate::client::evidence::merges::report::ForgeReport;
use crate::client::evidence::records::approvers::ApprovalBasis;
use crate::client::evidence::records::defects::KnownDefect;
use crate::client::evidence::records::record::MergeRecord;
use crate::client::evidence::records::recorder::Recorder;
use crate::client::session::Session;
use crate::client::session::witnesses::is_witness_name;
use crate::consensus::Tally;
use crate::id::EntryId;

/// What came into the protected refs, and who is behind it.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct MergeTable {
    /// The changes that landed in direct mode, and then the merges and gaps of each forge branch,
    /// the earliest first.
    pub records: Vec<MergeRecord>,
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
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut records = Vec::new();
        let mut newest = Vec::from_iter(values);
        newest.sort_by_key(|it| it.landed);
        let mut value_of: BTreeMap<_, _> = newest.iter().map(|it| (&it.name, it.value)).collect();
        value_of.extend(forge.forge_branches.iter().map(|it| (&it.name, it.value)));
        for row in changes(rows) {
            if let Some(name) = row.dossier.subject.ref_name()
                && row.landed != Some(false)
                && !tally.is_for_forge(row.dossier.proposal)
            {
                let value = value_of.get(name).copied().flatten();
                records.push(Recorder::new(session, name, value).landing(&row.dossier)?);
            }
        }
        for branch in &forge.forge_branches {
            let recorder = Recorder::new(session, &branch.name, branch.value);
            let mut by_position = BTreeMap::new();
            for merge in &branch.merges.shown {
                by_position.insert(merge.position, recorder.merge(merge)?);
            }
            for gap in branch
                .open_gaps
                .shown
                .iter()
                .chain(&branch.acknowledged_gaps.shown)
            {
                by_position.insert(gap.position, recorder.gap(gap)?);
            }
            records.extend(by_position.into_values());
        }
        let mut table = Self {
            records,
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
    pub fn by_proposal(&self) -> HashMap<EntryId, &MergeRecord> {
        let (gaps, merges): (Vec<_>, Vec<_>) =
            self.records.iter().partition(|it| it.gap().is_some());
        gaps.into_iter()
            .chain(merges)
            .filter_map(|it| Some((it.proposal?, it)))
            .collect()
    }

    /// Returns the records of each ref, by its short name.
    pub fn by_ref(&self) -> BTreeMap<&str, Vec<&MergeRecord>> {
        let mut refs: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for record in &self.records {
            refs.entry(record.name.short()).or_default().push(record);
        }
        refs
    }

    pub fn known_defects(&self) -> Vec<(&MergeRecord, &KnownDefect)> {
        self.records
            .iter()
            .flat_map(|record| record.known_defects.iter().map(move |it| (record, it)))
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
