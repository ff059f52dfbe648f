//! Finds the directories in which the members of a team work.

use std::path::PathBuf;

use super::recorded_paths;
use crate::charter::MemberName;
use crate::client::{Code, Context, Error, Result, Session};
use crate::quote;
use crate::repo::Repo;
use crate::wording::with_and;

/// The directory that `team new` made for a member. Somebody may have deleted it since.
pub(crate) struct MemberDirectory {
    pub member: MemberName,
    path: PathBuf,
}

impl MemberDirectory {
    /// Opens the member's worktree or clone. `repo` is the clone that made the team.
    pub fn open(&self, repo: &Repo) -> Result<Repo> {
        let Self { member, path } = self;
        repo.working_tree_at(path)?.ok_or_else(|| {
            let message = format!("The directory of {member} is gone: {}.", quote::path(path));
            let remedy = format!("restore it: git quorum team new {member}");
            Error::new(Code::NotFound, message).remedied(Some(remedy))
        })
    }
}

/// Returns the directories of the `named` members, or of all present members if none is named.
///
/// # Errors
/// If this clone has made no team, or no directory for one of the `named` members.
pub(crate) fn member_directories(
    repo: &Repo,
    context: &Context,
    named: &[MemberName],
) -> Result<Vec<MemberDirectory>> {
    let mut directories = Vec::new();
    if recorded_paths::keys(repo)?.is_some() {
        let session = Session::open(repo.clone(), context)?;
        for member in session.charter()?.1.members() {
            if let Some(path) = recorded_paths::recorded_directory(repo, &member.name)? {
                let member = member.name.clone();
                directories.push(MemberDirectory { member, path });
            }
        }
    }
    if directories.is_empty() {
        let message = "This clone has made no team, so it knows no directories of members.";
        let remedy = "run it where the team was made, or make one: \
                      git quorum team new alice bob carol dave";
        return Err(Error::new(Code::NotFound, message).remedied(Some(remedy.to_owned())));
    }
    let members = Vec::from_iter(directories.iter().map(|it| &it.member));
    if let Some(stranger) = named.iter().find(|name| !members.contains(name)) {
        let message = format!("{stranger} is not a member with a directory on this machine.");
        let remedy = format!("choose from {}", with_and(members));
        return Err(Error::new(Code::NotFound, message).remedied(Some(remedy)));
    }
    directories.retain(|it| named.is_empty() || named.contains(&it.member));
    Ok(directories)
}
