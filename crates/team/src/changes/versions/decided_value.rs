//! The value that a decided change gives its ref.

use git_quorum_core::id::{EntryId, Oid};

use super::clearance::merge_of;
use crate::session::Session;

impl Session {
    /// Returns the value that the decision on a change gives its ref. That of a batch has all parts.
    /// A clearance has no value until the forge has merged it.
    pub fn decided_value(&self, id: EntryId) -> Option<Oid> {
        let tally = &self.loaded.tally;
        if tally.is_for_forge(id) {
            return merge_of(tally, id).map(|receipt| receipt.after);
        }
        let decision = tally.current_version(id);
        if !tally.is_decided(decision) {
            return None;
        }
        tally.ref_change(decision)?.to
    }
}
