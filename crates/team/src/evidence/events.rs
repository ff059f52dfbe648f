//! What has happened to the protected refs, as one list. The tables, the sums, the CSV and the JSON of
//! a report are all made from it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::doubts::DoubtKind;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

use super::examination::Examination;
use super::findings::kind::Severity;
use super::findings::model::{AuditFinding, Basis};
use super::incidents::{Incident, Nature};
use super::records::record::{ChangeRecord, ChangeState};
use super::unexplained::UndecidedCommit;

/// On what grounds a change came in, or why it does not count. Each has exactly one kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EventKind {
    /// It came in with the required approvals.
    Approved,
    /// An override or a maintainer took their place.
    Overridden,
    /// It has needed no approval, because it changes only trusted paths.
    Trusted,
    /// Its decision differs from what was approved.
    Mismatch,
    /// Its decision could not be compared with what was approved.
    Unread,
    /// It reached a forge branch without a clearance.
    Gap,
    /// It came in without a decision.
    Bypass,
    /// It was decided, but is not known to have come in. No sum counts it.
    NotLanded,
    /// It is newer than this copy of the ledger. No sum counts it.
    NotSynced,
    /// It is a gap that was settled outside the period. No sum counts it.
    SettledGap,
}

impl EventKind {
    /// Returns the word that JSON has.
    pub fn code(self) -> &'static str {
        match self {
            Self::Approved => "approved",
            Self::Overridden => "overridden",
            Self::Trusted => "trusted",
            Self::Mismatch => "mismatch",
            Self::Unread => "unread",
            Self::Gap => "gap",
            Self::Bypass => "bypass",
            Self::NotLanded => "not-landed",
            Self::NotSynced => "not-synced",
            Self::SettledGap => "settled-gap",
        }
    }

    /// Returns whether it is one of the changes that came in during the period.
    pub fn is_counted(self) -> bool {
        !matches!(self, Self::NotLanded | Self::NotSynced | Self::SettledGap)
    }
}

/// One change of one ref.
#[derive(Debug, Clone, Copy)]
pub struct Event<'a> {
    pub kind: EventKind,
    pub name: &'a RefName,
    pub evidence: Evidence<'a>,
}

#[derive(Debug, Clone, Copy)]
pub enum Evidence<'a> {
    Record(&'a ChangeRecord),
    Bypass(ProvenBypass<'a>),
}

/// A bypass whose commits a ref still has. Its last commit stands for it.
#[derive(Debug, Clone, Copy)]
pub struct ProvenBypass<'a> {
    pub finding: &'a AuditFinding,
    pub incident: &'a Incident,
    pub commit: Oid,
    /// `None` if the commit could not be read.
    pub head: Option<&'a UndecidedCommit>,
}

impl<'a> Event<'a> {
    /// Returns `None` for a bypass.
    pub fn record(&self) -> Option<&'a ChangeRecord> {
        match self.evidence {
            Evidence::Record(record) => Some(record),
            Evidence::Bypass(_) => None,
        }
    }

    pub fn bypass(&self) -> Option<ProvenBypass<'a>> {
        match self.evidence {
            Evidence::Record(_) => None,
            Evidence::Bypass(bypass) => Some(bypass),
        }
    }

    /// Returns `None` unless a finding is about a proven bypass that happened on its own ref.
    fn of_bypass(finding: &'a AuditFinding) -> Option<Self> {
        let Basis::Incident(key, incident, content) = &finding.basis else {
            return None;
        };
        if finding.severity != Severity::Breach
            || key.nature != Nature::Bypass
            || key.inherited_from.is_some()
        {
            return None;
        }
        let commit = *incident.commits.first()?;
        let bypass = ProvenBypass {
            finding,
            incident,
            commit,
            head: content.commits.shown.iter().find(|it| it.commit == commit),
        };
        Some(Self {
            kind: EventKind::Bypass,
            name: &key.name,
            evidence: Evidence::Bypass(bypass),
        })
    }
}

impl Examination {
    /// Returns the records in their order. A bypass stands before the change that follows it, or else
    /// last.
    pub fn events(&self) -> Vec<Event<'_>> {
        let mut bypasses: BTreeMap<Option<EntryId>, Vec<_>> = BTreeMap::new();
        // A value that the caller has named need not be on the ref.
        if !self.is_about_named_value() {
            for finding in &self.findings {
                let before_next = bypasses.entry(finding.proposal).or_default();
                before_next.extend(Event::of_bypass(finding));
            }
        }
        let old = self.findings.iter().filter(|it| it.is_old);
        let settled = old.filter_map(AuditFinding::record);
        let settled = BTreeSet::from_iter(settled.map(|it| (&it.name, it.commit)));

        let mut events = Vec::new();
        for record in &self.changes.records {
            for id in [record.proposal, record.decision].into_iter().flatten() {
                events.extend(bypasses.remove(&Some(id)).unwrap_or_default());
            }
            let kind = match record.doubt {
                _ if !record.has_come_in() => EventKind::NotLanded,
                _ if self.freshness.may_lack(record) => EventKind::NotSynced,
                _ if settled.contains(&(&record.name, record.commit)) => EventKind::SettledGap,
                Some(DoubtKind::Mismatch) => EventKind::Mismatch,
                Some(_) => EventKind::Unread,
                None if record.state == ChangeState::Gap => EventKind::Gap,
                None if record.trusted => EventKind::Trusted,
                None if record.stand_ins().is_empty() => EventKind::Approved,
                None => EventKind::Overridden,
            };
            events.push(Event {
                kind,
                name: &record.name,
                evidence: Evidence::Record(record),
            });
        }
        events.extend(bypasses.into_values().rev().flatten());
        events
    }
}
