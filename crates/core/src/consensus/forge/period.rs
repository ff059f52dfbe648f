//! Periods: the runs of charters under which a forge merges a branch.

use crate::charter::RefName;
use crate::consensus::slot::Subject;
use crate::consensus::tally::{PeriodKey, Tally};
use crate::id::{EntryId, Oid};

/// A run of consecutive charters that list a forge branch with the same `start`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Period {
    /// The branch.
    pub name: RefName,
    /// The first charter of the run.
    pub root: EntryId,
    /// The commit after which verification begins.
    pub start: Oid,
}

impl Period {
    pub(super) fn key(&self) -> PeriodKey {
        (self.name.clone(), self.root)
    }
}

impl Tally {
    /// Returns the present period of a branch. Returns `None` if the ref is not in pull-request
    /// mode.
    pub fn period(&self, name: &RefName) -> Option<Period> {
        self.period_under(self.charter_in_force(), name)
    }

    /// Returns the present period of each branch in pull-request mode, sorted by ref.
    pub fn periods(&self) -> Vec<Period> {
        let Some(node) = self.dag.charter(self.charter_in_force()) else {
            return Vec::new();
        };
        let branches = node.charter.forge().branches.iter();
        branches.filter_map(|it| self.period(&it.name)).collect()
    }

    /// Returns the period of a branch under a charter. Returns `None` if that charter does not list
    /// the branch.
    pub fn period_under(&self, charter: EntryId, name: &RefName) -> Option<Period> {
        let branch = self.dag.charter(charter)?.charter.forge().branch(name)?;
        Some(Period {
            name: name.clone(),
            root: self.root(charter, &Subject::Ref(name.clone()))?,
            start: branch.start,
        })
    }

    /// Returns the period of a forge proposal. Returns `None` for any other id.
    pub fn period_of(&self, id: EntryId) -> Option<Period> {
        let proposal = self.proposal(id)?;
        self.period_under(proposal.charter, proposal.slot.subject.ref_name()?)
    }
}
