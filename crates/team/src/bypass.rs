//! A move of a protected ref past the gate, as notes and next steps name it.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};

/// A protected ref with a value that nobody decided. Nothing lands until a decision starts there.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bypass {
    /// The ref.
    pub name: RefName,
    /// The value that was decided last. `None` if a deletion was.
    pub decided: Option<Oid>,
    /// The value that the ref has. `None` if it is absent.
    pub found: Option<Oid>,
    /// Whether both values are commits, and the ref's value does not contain the decided one.
    pub lacks_decided: bool,
    /// The change id of an open proposal that ratifies or undoes the move.
    pub proposal: Option<EntryId>,
}

impl Bypass {
    /// Returns a bypass that has lost the decided value, for the tests of our crates.
    pub fn example(name: RefName, value: Oid) -> Self {
        Self {
            name,
            decided: Some(value),
            found: Some(value),
            lacks_decided: true,
            proposal: None,
        }
    }
}
