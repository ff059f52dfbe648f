//! The notices of runs that have succeeded before the approvals, and may have lacked something that
//! the tests use (`ledger-spec/steps.md`, "Early successes"). No verdict depends on this file.

use std::collections::BTreeSet;

use super::acceptance::ConditionKind;
use super::condition_report::ConditionReport;
use super::tally::Tally;
use crate::charter::{Charter, CheckName, MemberName};
use crate::id::EntryId;

/// How the notice begins. Ledgers hold these words, so they cannot change.
pub const EARLY_SUCCESS: &str = "early success of ";

/// Returns the check that a notice names, and what it says about the run. `None` for any other comment.
pub fn parse_early_success(comment: &str) -> Option<(CheckName, &str)> {
    let (check, text) = comment.strip_prefix(EARLY_SUCCESS)?.split_once(": ")?;
    Some((check.parse().ok()?, text))
}

impl Tally {
    /// Returns the members whose last word on a check of a change is an early success, on any version.
    /// There are none once the change has its approvals, because the check is then due.
    pub fn early_successes(&self, id: EntryId, check: &CheckName) -> BTreeSet<MemberName> {
        let mut members = BTreeSet::new();
        for (entry, comment) in self.versions(id).flat_map(|version| self.comments(version)) {
            if parse_early_success(&comment.text).is_some_and(|(name, _)| name == *check)
                && !self.has_failed_since(id, check, &entry.member, entry.seq)
            {
                members.insert(entry.member.clone());
            }
        }
        if !members.is_empty() && self.has_all_approvals(id) {
            members.clear();
        }
        members
    }

    /// Returns whether a member reports a failure of a check after the entry `seq` of its lane.
    fn has_failed_since(
        &self,
        id: EntryId,
        check: &CheckName,
        member: &MemberName,
        seq: u64,
    ) -> bool {
        self.versions(id)
            .flat_map(|version| self.check_results(version))
            .filter(|result| !result.passed && result.check == *check && result.member == *member)
            .filter_map(|result| self.dag.find(result.entry))
            .any(|index| self.dag.entry(index).seq > seq)
    }

    /// Adds the early successes of its holders to the report on a check that is not satisfied.
    pub(super) fn add_early_successes(
        &self,
        charter: &Charter,
        id: EntryId,
        condition: &mut ConditionReport,
    ) {
        let Some(name) = &condition.name else {
            return;
        };
        if condition.kind != ConditionKind::Check || condition.satisfied {
            return;
        }
        let mut early = self.early_successes(id, name);
        early.retain(|member| {
            condition.missing.contains(member) || condition.taken_back.contains(member)
        });
        let succeeded = condition.by.union(&early);
        let members = succeeded.filter_map(|member| charter.member(member));
        let domains = BTreeSet::from_iter(members.map(|member| &member.domain));
        condition.awaits_approvals = domains.len() >= condition.needed;
        condition.succeeded_early = early;
    }
}
