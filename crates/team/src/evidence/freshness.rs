//! Whether an old copy of the ledger can explain what looks like a violation. `git pull` fetches a
//! branch without the entries that approve its commits, and old data must accuse nobody.
//!
//! This changes words and advice, but never a result.

use std::collections::BTreeSet;

use git_quorum_audit::{Location, RefAudit};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::Oid;
use git_quorum_repository::time::rfc3339;

use super::merges::branch::BranchView;
use super::merges::cause::GapCause;
use super::records::record::ChangeRecord;
use crate::Result;
use crate::session::Session;
use crate::session::refresh::Refresh;

/// What may be newer than this copy of the ledger. The default is a copy that was just fetched.
#[derive(Debug, Clone, Default)]
pub struct Freshness {
    /// Whether a remote can have entries that this copy lacks.
    pub may_be_old: bool,
    /// The latest time that an entry of this copy claims, in seconds since 1970.
    pub newest: u64,
    /// Whether the period of a report ends later than that.
    pub ends_early: bool,
    /// The values of refs about which this copy proves nothing wrong.
    values: BTreeSet<(RefName, Oid)>,
    gaps: BTreeSet<Oid>,
}

impl Freshness {
    /// Compares a ledger that was not fetched with the values that were checked.
    pub fn of(
        session: &Session,
        fetched: &Refresh,
        values: &[RefAudit],
        branches: &[BranchView],
        records: &[ChangeRecord],
    ) -> Result<Self> {
        let mut found = Self::of_gaps(session, None, &[])?;
        if !found.may_be_old {
            return Ok(found);
        }
        for audit in values {
            // A sync brings a value together with the entries, so that value is not newer.
            let is_apart = matches!(audit.place, Location::Tracking(_) | Location::Named(_));
            if let Some(value) = audit.value
                && (fetched.is_ledger_lost
                    || (is_apart && !was_synced(session, &audit.name, value)?))
            {
                found.values.insert((audit.name.clone(), value));
            }
        }
        for branch in branches.iter().filter(|it| !it.has_ended) {
            let latest_first = records.iter().rev().filter(|it| it.name == branch.name);
            let unseen = Vec::from_iter(
                latest_first.map_while(|it| unseen_gap(&session.loaded.tally, branch.value, it)),
            );
            if !unseen.is_empty() && unseen.len() == branch.counts.open_gaps {
                found.values.extend(
                    branch
                        .at
                        .or(branch.value)
                        .map(|it| (branch.name.clone(), it)),
                );
            }
            found.gaps.extend(unseen);
        }
        Ok(found)
    }

    /// The same for single records of a branch with this value.
    pub fn of_gaps(
        session: &Session,
        value: Option<Oid>,
        records: &[ChangeRecord],
    ) -> Result<Self> {
        if !session.repo.has_remotes()? {
            return Ok(Self::default());
        }
        Ok(Self {
            may_be_old: true,
            newest: time_of_newest_entry(&session.loaded.tally),
            ends_early: false,
            values: BTreeSet::new(),
            gaps: records
                .iter()
                .filter_map(|it| unseen_gap(&session.loaded.tally, value, it))
                .collect(),
        })
    }

    /// Says how old this copy is, for a reader whose answer depends on that. `None` if no remote can
    /// have newer entries.
    pub fn age(&self) -> Option<String> {
        if !self.may_be_old {
            return None;
        }
        let time = rfc3339(self.newest);
        Some(format!(
            "The newest entry in this copy of the ledger is from {time}."
        ))
    }

    /// Returns whether a value can be newer than this copy.
    pub(crate) fn may_precede(&self, name: &RefName, value: Oid) -> bool {
        self.values.contains(&(name.clone(), value))
    }

    /// Returns whether newer entries could turn a gap into a merge.
    pub fn may_lack(&self, record: &ChangeRecord) -> bool {
        record
            .gap()
            .is_some_and(|gap| self.gaps.contains(&gap.commit))
    }
}

fn time_of_newest_entry(tally: &Tally) -> u64 {
    let dag = tally.dag();
    let times = dag.childless().map(|it| dag.entry(it).time);
    times.max().unwrap_or_default()
}

fn was_synced(session: &Session, name: &RefName, value: Oid) -> Result<bool> {
    let loaded = &session.loaded;
    let remotes = session.repo.remotes()?;
    Ok(remotes.iter().any(|remote| {
        loaded
            .tips
            .get(&loaded.refs.incoming(remote, name.as_str()))
            == Some(&value)
    }))
}

/// Returns the commit of an open gap if the ledger knows neither it nor the branch's `value`.
fn unseen_gap(tally: &Tally, value: Option<Oid>, record: &ChangeRecord) -> Option<Oid> {
    let gap = record.gap()?;
    let period = tally.period(&record.name)?;
    let is_known = gap.cause != GapCause::NoReceipt
        || gap.acknowledged.is_some()
        || record.proposal.is_some()
        || tally.is_seen(&period, gap.commit)
        || tally.is_seen(&period, value?);
    (!is_known).then_some(gap.commit)
}
