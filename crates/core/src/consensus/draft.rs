//! An entry before it is signed. Its statements get the verdicts that they will have.

use std::collections::BTreeSet;

use super::discount::Discount;
use super::tally::{Signatures, Tally};
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::{EntryIndex, Payload, Place, Statement};

/// An unsigned entry on a copy of a tally. Each statement gets the verdict that it will have in the
/// signed entry.
#[derive(Debug, Clone)]
pub struct Draft {
    pub(super) tally: Tally,
    pub(super) member: MemberName,
    pub(super) charter: EntryId,
    pub(super) entry: EntryIndex,
    /// Renewals and batches that do not match their objects, or whose objects are not here.
    pub(super) unsound: BTreeSet<EntryId>,
    /// Those of them that are known not to match.
    pub(super) mismatched: BTreeSet<EntryId>,
    /// The forge proposals that the member has confirmed with the forge.
    pub(super) live: BTreeSet<EntryId>,
}

impl Draft {
    /// Starts a draft by `member`, under `charter`, with these parents. The draft knows its parents
    /// and their ancestors, and nothing else.
    pub fn new(
        tally: &Tally,
        member: &MemberName,
        charter: EntryId,
        parents: &[EntryIndex],
    ) -> Self {
        let mut tally = tally.clone();
        let payload = Payload {
            charter,
            ledger: tally.dag.ledger(),
            member: member.clone(),
            parents: parents.iter().map(|p| tally.dag.entry(*p).id).collect(),
            seq: u64::MAX,
            statements: Vec::new(),
            v: tally.dag.version(charter).number,
        };
        let entry = tally.draft(payload, parents);
        Self {
            tally,
            member: member.clone(),
            charter,
            entry,
            unsound: BTreeSet::new(),
            mismatched: BTreeSet::new(),
            live: BTreeSet::new(),
        }
    }

    /// Sets the renewals and batches that do not match their objects, or whose objects are not
    /// here. The member does not vote for them before others have.
    pub fn distrust(&mut self, unsound: BTreeSet<EntryId>) {
        self.unsound = unsound;
    }

    /// Sets the renewals and batches that are known not to match their objects. The member does not
    /// vote for them before a quorum has.
    pub fn refute(&mut self, mismatched: BTreeSet<EntryId>) {
        self.mismatched = mismatched;
    }

    /// Sets the forge proposals that are live, or are confirmed follow-ups. The member does not
    /// vote for any other before a quorum has.
    pub fn confirm(&mut self, live: BTreeSet<EntryId>) {
        self.live = live;
    }

    /// Returns the statements so far.
    pub fn statements(&self) -> &[Statement] {
        &self.tally.dag.entry(self.entry).statements
    }

    /// Adds a statement and judges it. Returns an error if the statement would not count. After an
    /// error the draft must not be used any more.
    pub fn add(&mut self, statement: Statement) -> Result<(), Discount> {
        let place = self.place();
        self.tally.dag.draft_statement(statement);
        self.tally.record(place, Signatures::Unchecked)
    }

    /// Returns the tally with the statements so far.
    pub fn tally(&self) -> &Tally {
        &self.tally
    }

    /// Returns the member's own last entry. Returns `None` if the draft has no parents.
    pub(super) fn own_last(&self) -> Option<EntryIndex> {
        self.tally.dag.entry(self.entry).parents.first().copied()
    }

    pub(super) fn place(&self) -> Place {
        Place {
            entry: self.entry,
            statement: self.statements().len(),
        }
    }
}
