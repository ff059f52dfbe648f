//! Records which proposals match their objects. Reads no object itself.
//!
//! Comparing a proposal with its objects takes as long as its author wants it to. So the objects
//! are looked at before the gate's lock is taken, and under the lock only these findings are used.

use std::collections::BTreeMap;

use git_quorum_core::id::EntryId;
use git_quorum_repository::store::BindingError;

use super::kept::KeptFindings;
use super::refusal::{Refusal, unreadable};

/// Why a proposal does not count as matching its objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum CheckFailure {
    /// Says what differs, or what is missing.
    Differs(String),
    /// The push needs more files merged than the gate allows. The proposal may match all the same.
    OverBudget,
    /// The server cannot read its own files, which is no fault of the proposal.
    Unreadable(Refusal),
}

impl From<BindingError> for CheckFailure {
    fn from(error: BindingError) -> Self {
        match error {
            BindingError::Objects(cause) if cause.is_about_storage() => {
                Self::Unreadable(unreadable(cause))
            }
            error => Self::Differs(error.to_string()),
        }
    }
}

/// The finding for each proposal that was compared with its objects.
///
/// A finding stays true: it depends on the objects and on what the proposal builds on, and neither
/// changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CheckedProposals {
    findings: BTreeMap<EntryId, Result<(), CheckFailure>>,
    /// The findings about the commits that keep first versions.
    pub(super) kept: KeptFindings,
}

impl CheckedProposals {
    /// Records the finding for a proposal: that it matches its objects, or what differs.
    pub(crate) fn record(&mut self, id: EntryId, finding: Result<(), String>) {
        self.findings
            .insert(id, finding.map_err(CheckFailure::Differs));
    }

    pub(super) fn record_failure(&mut self, id: EntryId, failure: CheckFailure) {
        self.findings.insert(id, Err(failure));
    }

    /// Returns the first of these proposals whose comparison has failed, and how.
    pub(super) fn mismatch(&self, ids: &[EntryId]) -> Option<(EntryId, &CheckFailure)> {
        ids.iter().find_map(|id| match self.findings.get(id) {
            Some(Err(failure)) => Some((*id, failure)),
            Some(Ok(())) | None => None,
        })
    }

    /// Returns the proposals among `ids` that have no finding yet.
    ///
    /// Proposals after a known mismatch are left out, because the mismatch already refuses the ref.
    pub(super) fn unchecked(&self, ids: &[EntryId]) -> Vec<EntryId> {
        let up_to_mismatch = ids
            .iter()
            .take_while(|id| !matches!(self.findings.get(id), Some(Err(_))));
        up_to_mismatch
            .filter(|id| !self.findings.contains_key(id))
            .copied()
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(n: u8) -> EntryId {
        EntryId::new([n; 32])
    }

    #[test]
    fn unchecked_proposals_count_as_matching_and_are_listed() {
        let mut checked = CheckedProposals::default();
        checked.record(id(1), Ok(()));
        let ids = [id(1), id(2), id(3)];
        assert_eq!(checked.mismatch(&ids), None);
        assert_eq!(checked.unchecked(&ids), [id(2), id(3)]);
    }

    #[test]
    fn proposals_after_a_mismatch_need_no_check() {
        let mut checked = CheckedProposals::default();
        checked.record(id(2), Err("the change digest differs".to_owned()));
        let ids = [id(1), id(2), id(3)];
        let failure = CheckFailure::Differs("the change digest differs".to_owned());
        assert_eq!(checked.mismatch(&ids), Some((id(2), &failure)));
        assert_eq!(checked.unchecked(&ids), [id(1)]);
    }
}
