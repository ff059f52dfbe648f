//! The names that `start` gives to members and remotes.

use git_quorum_team::session::remote_choice::PANEL_REMOTE;
use git_quorum_team::session::service::OWNER_MEMBER;

/// The person, and the author of her first clone.
pub(super) const OWNER: &str = OWNER_MEMBER;
pub(super) const AUTHOR: &str = "author";

/// The remote that leads to the service.
pub(super) const REMOTE: &str = PANEL_REMOTE;
