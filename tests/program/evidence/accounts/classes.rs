//! The log of a ref's present protection, from which the right class of a history follows.

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};

use super::ledger::Ledger;

/// Whether a verification must fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fails {
    No,
    /// Another history with the other result leaves the same evidence.
    Either,
    Yes,
}

/// Who has signed where a ref started.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Witnesses {
    TooFew,
    /// The liar has signed a start too, which may happen to be true.
    WithLiar,
    Enough,
}

#[derive(Clone, Copy)]
pub struct Step {
    pub from: Option<Oid>,
    pub to: Oid,
}

pub struct Protection {
    pub root: EntryId,
    pub start: Option<Oid>,
    pub witnesses: Witnesses,
    /// The decisions of the earlier ledger. The last one is the handover.
    pub earlier: Vec<Step>,
    pub decided: Vec<Step>,
    /// The values that a quorum has acknowledged.
    pub acknowledged: BTreeSet<Option<Oid>>,
    /// Whether later events can hide the first move, such as a reset after the first decision.
    pub is_disturbed: bool,
}

impl Protection {
    /// Returns where the first decision found the ref, or else its `value`.
    pub fn found(&self, value: Option<Oid>) -> Option<Oid> {
        self.decided.first().map_or(value, |it| it.from)
    }

    pub fn fails(&self, ledger: &Ledger, value: Option<Oid>) -> Fails {
        let is_named = |it: &Step| it.from == value || Some(it.to) == value;
        if !self.decided.is_empty() && !self.decided.iter().any(is_named) {
            return Fails::Yes;
        }
        match self.earlier.last() {
            // The first decision of a successor ratifies whatever it finds.
            Some(_) if !self.decided.is_empty() => Fails::No,
            Some(last) if Some(last.to) == value => Fails::No,
            // A decision may have yet to land, or a bypass may be what it accepts.
            Some(_) if self.earlier.iter().any(|it| it.from == value) => Fails::Either,
            Some(_) if value.is_none() => Fails::Either,
            Some(_) => Fails::Yes,
            None => self.first_move_fails(ledger, value),
        }
    }

    fn first_move_fails(&self, ledger: &Ledger, value: Option<Oid>) -> Fails {
        let found = self.found(value);
        if found == self.start || self.acknowledged.contains(&found) {
            return Fails::No;
        }
        let brought = &ledger.contents(found) - &ledger.contents(self.start);
        let is_gone = !brought.is_empty() && brought.is_disjoint(&ledger.contents(value));
        match self.witnesses {
            Witnesses::TooFew => Fails::No,
            Witnesses::WithLiar => Fails::Either,
            Witnesses::Enough if self.is_disturbed => Fails::Either,
            Witnesses::Enough if is_gone => Fails::No,
            Witnesses::Enough => Fails::Yes,
        }
    }
}
