//! Renewals and batches that wait for checks, and what follows when a check fails
//! (`ledger-spec/version-2.md`, section 4, "Duties"). No verdict depends on this file.

use super::acceptance::ConditionKind;
use super::condition_report::ConditionReport;
use super::report::State;
use super::slot::Slot;
use super::tally::Tally;
use crate::id::EntryId;
use crate::ledger::RefProposal;

impl Tally {
    /// Returns the renewals and batches in a slot that have all their approvals.
    pub fn carried_into(&self, slot: &Slot) -> Vec<EntryId> {
        let mut carried = Vec::new();
        for rival in self.rivals(slot) {
            let change = self.ref_change(rival.id);
            if change.is_some_and(RefProposal::is_renewal_or_batch) && self.is_reviewed(rival.id) {
                carried.push(rival.id);
            }
        }
        carried
    }

    /// Returns whether an open proposal waits for checks that enough members may report on, and none
    /// of its versions has failed.
    pub fn awaits_checks(&self, id: EntryId) -> bool {
        let checks = self.open_checks(id);
        self.state(id) == Some(State::Open)
            && !checks.is_empty()
            && checks
                .iter()
                .all(|check| check.by.len() + check.missing.len() >= check.needed)
            && !self.has_failed_a_check(id)
    }

    /// Returns whether a proposal stays out of batches: it has failed a check, or it was in a batch
    /// that failed for a cause that is not known yet.
    pub(super) fn must_be_checked_alone(&self, first: EntryId) -> bool {
        let mut batches = self.batches.get(&first).into_iter().flatten();
        self.has_failed_a_check(first)
            || batches.any(|batch| self.has_failed_a_check(*batch) && !self.has_culprit(*batch))
    }

    /// Returns whether a part of a batch has failed a check alone, or is withdrawn.
    fn has_culprit(&self, batch: EntryId) -> bool {
        let mut parts = self.parts(batch).iter();
        parts.any(|part| self.has_failed_a_check(*part) || self.is_withdrawn(*part))
    }

    /// Returns whether some version of a proposal lacks a check that a member reports as failed.
    fn has_failed_a_check(&self, id: EntryId) -> bool {
        for version in self.versions(id) {
            for failure in self
                .check_results(version)
                .iter()
                .filter(|result| !result.passed)
            {
                let open = self.open_checks(version);
                if open
                    .iter()
                    .any(|check| check.name.as_ref() == Some(&failure.check))
                {
                    return true;
                }
            }
        }
        false
    }

    /// Returns the checks that a proposal needs and has not passed.
    fn open_checks(&self, id: EntryId) -> Vec<ConditionReport> {
        let mut conditions = self
            .report(id)
            .map(|report| report.conditions)
            .unwrap_or_default();
        conditions.retain(|report| report.kind == ConditionKind::Check && !report.satisfied);
        conditions
    }
}
