//! Finds the proposal that replaces a withdrawn one.

use crate::client::session::Session;
use crate::id::EntryId;

impl Session {
    /// Returns the proposal that `git quorum propose --replaces` made in place of this one, in its
    /// latest version. Returns `None` if the ledger does not say which one that is.
    ///
    /// An entry that withdraws one proposal and makes another one replaces the first by the second.
    /// A replacement can be replaced too.
    pub(crate) fn successor(&self, id: EntryId) -> Option<EntryId> {
        let tally = &self.loaded.tally;
        let mut latest = None;
        let mut old = tally.proposal(tally.first_version(id))?;
        loop {
            let first = old.id;
            let seq = tally.dag().entry(old.place.entry).seq;
            let mut later = tally.proposals_by(&old.proposer, seq + 1);
            let replaces = later.find(|new| {
                let replaced = self.replaced_by(new);
                tally.first_version(new.id) == new.id
                    && replaced.is_some_and(|replaced| tally.first_version(replaced) == first)
            });
            // A renewal replaces nothing. So each step leads to a later entry, and this ends.
            let Some(new) = replaces else {
                return latest;
            };
            latest = Some(tally.current_version(new.id));
            old = new;
        }
    }
}
