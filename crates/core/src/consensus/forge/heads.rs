//! Reports on checks of a forge proposal, each of which is about one head of its request
//! (`ledger-spec/pull-requests.md`, "Checks"). These are duties: no verdict depends on this file.

use crate::charter::{CheckName, MemberName};
use crate::consensus::report::ProposalReport;
use crate::consensus::stances::Rank;
use crate::consensus::tally::Tally;
use crate::id::{EntryId, Oid};
use crate::ledger::{CheckReport, Statement};

/// How the first item of evidence begins if it names a head.
const HEAD: &str = "head: ";

/// Returns the first item of evidence of a report about a head.
pub fn head_evidence(head: Oid) -> String {
    format!("{HEAD}{head}")
}

/// Returns the head that a report is about. Returns `None` if it is about the proposed commit.
pub fn head_of_report(report: &CheckReport) -> Option<Oid> {
    report.evidence.first()?.strip_prefix(HEAD)?.parse().ok()
}

impl Tally {
    /// Returns what a forge proposal lacks with this head, whether or not it is decided. Only a
    /// member's last report on a check is read, and only if it is about this head.
    pub fn report_on_head(&self, id: EntryId, head: Oid) -> Option<ProposalReport> {
        let proposal = self.proposal(id)?;
        let conditions = self.conditions(self.charter_in_force(), proposal)?;
        let conditions = conditions.that_stand().on_head(head);
        let mut report = self.report_from(conditions, self.state_from(conditions, false));
        report
            .checks
            .retain(|it| self.last_reported_head(id, &it.check, &it.member) == Some(head));
        Some(report)
    }

    /// Returns the commit that a member's last report on a check of a forge proposal is about.
    /// Returns `None` if the member has not reported.
    pub fn last_reported_head(
        &self,
        id: EntryId,
        check: &CheckName,
        member: &MemberName,
    ) -> Option<Oid> {
        let stances = self
            .checks
            .get(&id)?
            .get(&(check.clone(), member.clone()))?;
        self.reported_head(stances.last()?.rank)
    }

    /// Returns the commit that the report with this rank is about.
    pub(in crate::consensus) fn reported_head(&self, rank: Rank) -> Option<Oid> {
        let place = self.at(rank)?;
        let statements = &self.dag.entry(place.entry).statements;
        let Statement::Check(report) = statements.get(place.statement)? else {
            return None;
        };
        match head_of_report(report) {
            Some(head) => Some(head),
            None => self.ref_change(report.proposal)?.to,
        }
    }
}
