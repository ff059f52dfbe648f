//! What a reservation is called on the forge.

/// How the names of our rules and of our key begin.
pub(super) const LABEL: &str = "git-quorum";

/// The branch on which pushes are tried. It has a rule like the protected refs, and does not exist.
pub(super) const SCRATCH: &str = "refs/heads/git-quorum-proof";
