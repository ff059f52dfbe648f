//! What becomes of entries that a key has signed and the ledger lacks: whether the member's lane on
//! its home remote can still get them, and what the member says again if not
//! (`ledger-spec/duties.md`). Pure functions. Knows neither refs nor remotes.

use std::collections::BTreeMap;

use super::relay::leads_to;
use super::tally::Tally;
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::{EntryIndex, Payload, Statement};

/// The end of a lane that only the sign state has: the last entry that the key has signed, and the
/// entries below it that the ledger lacks too.
#[derive(Debug, Clone, Default)]
pub struct UnpublishedBranch {
    /// Its entries.
    entries: BTreeMap<EntryId, Payload>,
    /// The known entries that it builds on.
    bases: Vec<EntryIndex>,
    /// Whether it also builds on entries that neither the ledger nor the sign state has.
    has_gaps: bool,
}

impl UnpublishedBranch {
    /// Collects the branch from its last entry down. `signed` returns an entry that the key has
    /// signed on this machine.
    pub fn collect(
        tally: &Tally,
        last: EntryId,
        signed: impl Fn(EntryId) -> Option<Payload>,
    ) -> Self {
        let mut branch = Self::default();
        let mut pending = vec![last];
        while let Some(id) = pending.pop() {
            if branch.entries.contains_key(&id) {
                continue;
            }
            if let Some(known) = tally.dag().find(id) {
                branch.bases.push(known);
            } else if let Some(payload) = signed(id) {
                pending.extend(&payload.parents);
                branch.entries.insert(id, payload);
            } else {
                branch.has_gaps = true;
            }
        }
        branch
    }

    /// Returns the ids of its entries.
    pub fn ids(&self) -> impl Iterator<Item = EntryId> {
        self.entries.keys().copied()
    }

    /// Returns whether it builds on entries that neither the ledger nor the sign state has.
    pub fn has_gaps(&self) -> bool {
        self.has_gaps
    }

    /// Returns whether it has a vote.
    pub fn votes(&self) -> bool {
        let mut statements = self.entries.values().flat_map(|entry| &entry.statements);
        statements.any(|statement| statement.vote().is_some())
    }

    /// Returns whether the home lane went on without the branch. `end` is the last entry of the
    /// home lane.
    ///
    /// A branch with gaps has not lost: the missing entries may lead to that entry.
    pub fn has_lost(&self, tally: &Tally, end: EntryIndex) -> bool {
        !self.has_gaps && !leads_to(tally.dag(), &self.bases, end)
    }

    /// Returns the judgements that the member makes again when the branch is buried, in order.
    ///
    /// A judgement is left out if the member has judged the same proposal since, on another
    /// machine. Proposals and questions are left out too. None is made above an entry with votes
    /// before the home remote has it, so there are none.
    pub fn judgements(&self, tally: &Tally, member: &MemberName) -> Vec<Statement> {
        let dag = tally.dag();
        let mut judged_since = Vec::new();
        for (index, entry) in dag.entries() {
            if entry.member == *member && !leads_to(dag, &self.bases, index) {
                judged_since
                    .extend(judgements_in(&entry.statements).filter_map(Statement::proposal));
            }
        }
        let mut entries: Vec<_> = self.entries.values().collect();
        entries.sort_by_key(|entry| entry.seq);
        let mut again = Vec::new();
        for entry in entries {
            for judgement in judgements_in(&entry.statements) {
                if judgement
                    .proposal()
                    .is_none_or(|id| !judged_since.contains(&id))
                {
                    again.push(judgement.clone());
                }
            }
        }
        again
    }
}

/// Leaves out votes, proposals and questions.
fn judgements_in(statements: &[Statement]) -> impl Iterator<Item = &Statement> {
    statements
        .iter()
        .filter(|statement| statement.vote().is_none() && !statement.has_entry_id())
}
