//! Override: the approval of one trusted member replaces those of a quorum
//! (`ledger-spec/deciding.md`, section 2, "Override").

use std::collections::BTreeMap;

use super::acceptance::Conditions;
use super::tally::Tally;
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::{Place, Statement};
use crate::mutation::Mutation;

impl Tally {
    /// Returns the members whose override of a proposal counts under a charter, each with its entry.
    /// Leaves out overrides that were retracted, unless the proposal is decided.
    pub fn overriders(&self, charter: EntryId, id: EntryId) -> BTreeMap<&MemberName, EntryId> {
        let Some(mut conditions) = self
            .proposal(id)
            .and_then(|it| self.conditions(charter, it))
        else {
            return BTreeMap::new();
        };
        if !self.was_decided(self.first_version(id)) {
            conditions = conditions.that_stand();
        }
        let entries = conditions
            .overrides(None)
            .into_iter()
            .map(|place| self.dag.entry(place.entry));
        entries.map(|entry| (&entry.member, entry.id)).collect()
    }
}

impl Conditions<'_> {
    /// Returns the overrides that count, and are known to the statement at `at`. If `at` is `None`,
    /// all statements are known. A batch has none.
    pub(super) fn overrides(&self, at: Option<Place>) -> Vec<Place> {
        let (tally, id) = (self.tally, self.proposal.id);
        if !self.electorate.version().has_policy || self.is_batch() {
            return Vec::new();
        }
        let mut overrides = Vec::new();
        for place in tally
            .overrides
            .get(&tally.first_version(id))
            .into_iter()
            .flatten()
        {
            let entry = tally.dag.entry(place.entry);
            let version = entry
                .statements
                .get(place.statement)
                .and_then(Statement::proposal);
            let counts = at.is_none_or(|at| tally.dag.precedes(*place, at))
                && (version == Some(id) || self.electorate.rules().carry_over)
                && self
                    .carried_charters()
                    .any(|(charter, _)| charter == entry.charter)
                && (self.electorate.may_override(&entry.member)
                    || Mutation::OverrideUnderBoth.is_active());
            let must_stand = self.must_stand && !Mutation::StandingOverride.is_active();
            if counts && (!must_stand || tally.has_standing_amendment(&entry.member, id, &[*place]))
            {
                overrides.push(*place);
            }
        }
        overrides
    }
}
