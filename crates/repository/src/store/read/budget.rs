//! Limits how much the entries of others can make a server read.

use git_quorum_core::ledger::Dag;

/// The budget for new entries and merges, in bytes. A budget that reaches zero counts as exceeded.
#[derive(Debug, Clone, Copy, Default)]
pub struct Budget {
    /// `None` if there is no limit.
    left: Option<usize>,
    measure: Measure,
}

/// How to measure the cost of an entry. An entry always costs at least its size in bytes.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) enum Measure {
    /// The memory for the set of entries that it builds on.
    #[default]
    Memory,
    /// The time to compute that set.
    Time,
}

impl Budget {
    pub(in crate::store) fn of(bytes: usize, measure: Measure) -> Self {
        Self {
            left: Some(bytes),
            measure,
        }
    }

    pub(in crate::store) fn spend(&mut self, bytes: usize) {
        self.left = self.left.map(|left| left.saturating_sub(bytes));
    }

    /// Returns whether nothing is left.
    pub fn is_exceeded(self) -> bool {
        self.left == Some(0)
    }

    /// Returns what all entries have cost so far, apart from their bytes.
    pub(in crate::store) fn cost(self, dag: &Dag) -> usize {
        match self.measure {
            Measure::Memory => dag.ancestry_cost(),
            Measure::Time => dag.ancestry_time_cost(),
        }
    }
}
