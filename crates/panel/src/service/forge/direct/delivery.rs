//! Whether one landed commit has reached the forge.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Objects, RepoError};

use super::state::MirrorState;

/// How far a landed commit is on its way to the forge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delivery {
    /// The forge has it.
    Confirmed,
    /// The panel is pushing it, or is about to.
    UnderWay,
    /// Its push waits, because the last one is too recent.
    Delayed,
    /// The forge refuses it, or something else needs the owner.
    HeldBack,
}

impl MirrorState {
    /// Returns how far a landed commit is. `objects` must have that commit and its ancestors.
    pub fn delivery(&self, objects: &Objects, commit: Oid) -> Result<Delivery, RepoError> {
        // A landed commit that the clone lacks is a later one.
        if let Some(mirrored) = self.mirrored
            && (!objects.contains(mirrored)? || objects.is_ancestor(commit, mirrored)?)
        {
            return Ok(Delivery::Confirmed);
        }
        Ok(if self.holds_landings_back() {
            Delivery::HeldBack
        } else if self.is_push_delayed {
            Delivery::Delayed
        } else {
            Delivery::UnderWay
        })
    }
}
