//! What a push does to a protected ref.

use git_quorum_core::id::Oid;

/// A protected ref to move along with a push.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefUpdate {
    /// The ref.
    pub name: String,
    /// Its new value. `None` deletes the ref.
    pub value: Option<Oid>,
    /// Whether the new value does not descend from the old one.
    pub rewrite: bool,
}
