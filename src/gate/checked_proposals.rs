//! Records which proposals match their objects. Reads no object itself.
//!
//! Comparing a proposal with its objects takes as long as its author wants it to. So the objects
//! are looked at before the gate's lock is taken, and under the lock only these findings are used.

use std::collections::{BTreeMap, BTreeSet};

use super::kept::KeptFindings;
use crate::id::EntryId;

/// The finding for each proposal that was compared with its objects.
///
/// A finding stays true: it depends on the objects and on what the proposal builds on, and neither
/// changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CheckedProposals {
    findings: BTreeMap<EntryId, Result<(), String>>,
    /// The proposals whose comparison failed while the push was over budget: it needed more files
    /// merged than the gate allows for one push. Each also has an error in `findings`.
    over_budget: BTreeSet<EntryId>,
    /// The findings about the commits that keep first versions.
    pub(super) kept: KeptFindings,
}

impl CheckedProposals {
    /// Records the finding for a proposal: that it matches its objects, or what differs.
    pub fn record(&mut self, id: EntryId, finding: Result<(), String>) {
        self.findings.insert(id, finding);
    }

    /// Records that a proposal failed when the budget was exceeded. It may match all the same.
    pub(super) fn record_over_budget(&mut self, id: EntryId) {
        self.over_budget.insert(id);
    }

    pub(super) fn is_over_budget(&self, id: EntryId) -> bool {
        self.over_budget.contains(&id)
    }

    /// Returns the first of these proposals that is known to differ from its objects, and how.
    pub(super) fn mismatch(&self, ids: &[EntryId]) -> Option<(EntryId, &str)> {
        ids.iter().find_map(|id| match self.findings.get(id) {
            Some(Err(why)) => Some((*id, why.as_str())),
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
        let expected = (id(2), "the change digest differs");
        assert_eq!(checked.mismatch(&ids), Some(expected));
        assert_eq!(checked.unchecked(&ids), [id(1)]);
    }
}
