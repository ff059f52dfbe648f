//! The names that `start` gives to members and remotes.

/// The person, and the author of her first clone.
pub(super) const OWNER: &str = "owner";
pub(super) const AUTHOR: &str = "author";

/// The remote that leads to the service.
pub(super) const REMOTE: &str = "quorum";
