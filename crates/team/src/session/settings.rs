//! Where a clone records who works in it.

use git_quorum_core::charter::MemberName;
use git_quorum_gate::settings::AUTHOR_KEY;
use git_quorum_repository::repo::Repo;

use crate::{Result, parse_name};

/// The setting that names the member.
pub const MEMBER_KEY: &str = "quorum.member";

/// The setting that names the owner.
pub const OWNER_SETTING: &str = "quorum.owner";

/// The setting in which `team new` records the directory of its keys.
pub(crate) const TEAM_KEYS: &str = "quorum.team.keys";

/// Where the keys and the sign state of authors are, in the git directory. Sandboxes of agents can
/// write there.
pub const AUTHORS: &str = "quorum-author";

/// Returns the setting in which `team new` records the directory of a member.
pub(crate) fn directory_setting(member: &MemberName) -> String {
    format!("quorum.team.{member}.folder")
}

/// The name of the member that a working tree is set up for. `None` for an observer.
///
/// An empty value hides the member that the working trees of a clone share.
pub fn configured_member(repo: &Repo) -> Result<Option<String>> {
    let name = repo.config(MEMBER_KEY)?;
    Ok(name.filter(|name| !name.is_empty()))
}

/// Returns the owner, if `start` has set this clone up for one.
pub fn configured_owner(repo: &Repo) -> Result<Option<MemberName>> {
    let name = repo.config(OWNER_SETTING)?.filter(|name| !name.is_empty());
    name.map(|name| parse_name(&name)).transpose()
}

/// Returns the author that a clone implies. `None` unless its team had one approver at the start.
pub fn team_author(repo: &Repo) -> Result<Option<MemberName>> {
    repo.config(AUTHOR_KEY)?
        .map(|it| parse_name(&it))
        .transpose()
}
