//! Who speaks in a working tree that has no member of its own (`docs/getting-started/you-and-your-agents.md`).
//!
//! Agent tools make worktrees by themselves, and a person works in the same clone. So the directory
//! cannot say who she is. Everybody there is the team's author, until she types her passphrase.

use std::path::PathBuf;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;

use super::Session;
use super::own_key::OwnKey;
use super::settings::{
    MEMBER_KEY, TEAM_KEYS, configured_member, configured_owner, directory_setting, team_author,
};
use crate::approver::{approvers, only_proposes};
use crate::{Code, Context, Error, Result, WriteOptions, parse_name};

/// Returns that author if it speaks in this working tree.
pub(crate) fn implied_author(repo: &Repo) -> Result<Option<MemberName>> {
    let Some(author) = team_author(repo)? else {
        return Ok(None);
    };
    let is_implied = match repo.config(MEMBER_KEY)?.as_deref() {
        None => true,
        // An empty value makes an observer.
        Some("") => false,
        Some(own) => own != author.as_str() && is_copy(repo, &parse_name(own)?)?,
    };
    Ok(is_implied.then_some(author))
}

/// Returns whether Git has copied a member's settings to this working tree from her own.
fn is_copy(repo: &Repo, member: &MemberName) -> Result<bool> {
    let Some(recorded) = repo.config(&directory_setting(member))? else {
        return Ok(false);
    };
    let own = repo.working_tree_at(recorded.as_ref())?;
    Ok(own.is_some_and(|it| it.worktree_git_dir() != repo.worktree_git_dir()))
}

/// Returns the name of the member who speaks in a working tree. `None` for an observer.
pub(crate) fn speaker(repo: &Repo) -> Result<Option<String>> {
    match implied_author(repo)? {
        Some(author) => Ok(Some(author.to_string())),
        None => configured_member(repo),
    }
}

/// Returns the file of a key that `team new` has made in this clone, if that exists.
pub fn team_key(repo: &Repo, member: &MemberName) -> Result<Option<PathBuf>> {
    let keys = repo.config(TEAM_KEYS)?.map(PathBuf::from);
    Ok(keys
        .map(|it| it.join(member.as_str()))
        .filter(|it| it.exists()))
}

/// With a second approver, she could propose as the author, and approve her own work alone.
pub(super) fn may_imply_author(charter: &Charter) -> bool {
    approvers(charter).len() <= 1
}

/// Returns whether this clone has a member's key, as its own or as one that `team new` has made. A
/// setting that cannot be read counts as absent, because the commands that sign report it.
pub(crate) fn has_key_here(session: &Session, name: &MemberName) -> bool {
    matches!(session.member(), Ok(Some(own)) if own == *name)
        || matches!(team_key(&session.repo, name), Ok(Some(_)))
}

/// Returns whether a member works in this clone, in any of its working trees.
fn works_here(session: &Session, name: &MemberName) -> Result<bool> {
    let repo = &session.repo;
    // `team new --clones` makes all keys here too.
    Ok(match repo.config(&directory_setting(name))? {
        Some(directory) => repo
            .working_tree_at(directory.as_ref())?
            .is_some_and(|tree| tree.quorum_dir() == repo.quorum_dir()),
        None => has_key_here(session, name),
    })
}

/// Returns whether every member works in this clone.
pub(super) fn all_work_here(session: &Session) -> Result<bool> {
    for member in session.charter()?.1.members() {
        if !works_here(session, &member.name)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns whether a member who only proposes works in this clone.
pub(super) fn has_author_here(session: &Session) -> Result<bool> {
    let (_, charter) = session.charter()?;
    for member in charter.members() {
        if only_proposes(charter, &member.name) && works_here(session, &member.name)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the approvers and the owner who work in this clone, beside its agents and its watchers.
pub(crate) fn people_here(session: &Session) -> Result<Vec<MemberName>> {
    let mut people = Vec::from_iter(configured_owner(&session.repo)?);
    let is_shared = team_author(&session.repo)?.is_some();
    for name in approvers(session.charter()?.1) {
        if (is_shared || has_key_here(session, name)) && !people.contains(name) {
            people.push(name.clone());
        }
    }
    Ok(people)
}

/// Returns the members for whom a page lists what waits. Agents read no pages, so these are the people
/// of a clone, unless its working tree has a member of its own.
pub fn readers(session: &Session) -> Result<Vec<MemberName>> {
    if implied_author(&session.repo)?.is_none()
        && let Some(member) = session.member()?
    {
        return Ok(vec![member]);
    }
    people_here(session)
}

impl Session {
    /// The member who speaks in this working tree. `None` for an observer.
    pub fn member(&self) -> Result<Option<MemberName>> {
        if self.reader.is_some() {
            return Ok(self.reader.clone());
        }
        if let Some(author) = implied_author(&self.repo)? {
            return Ok(may_imply_author(self.charter()?.1).then_some(author));
        }
        configured_member(&self.repo)?
            .map(|name| parse_name(&name))
            .transpose()
    }

    /// Returns the approver who shares this working tree with her agents. `None` if it has a member of
    /// its own, or if the team has several approvers.
    pub fn person_beside_agents(&self) -> Result<Option<MemberName>> {
        if implied_author(&self.repo)?.is_some()
            && let [only] = *approvers(self.charter()?.1)
        {
            return Ok(Some(only.clone()));
        }
        Ok(None)
    }

    /// Returns the options for something that only an approver can do. In a working tree without a
    /// member of its own, they name her.
    pub fn as_approver(&self, context: &Context, options: WriteOptions) -> Result<WriteOptions> {
        let is_open = options.member.is_none() && options.key.is_none() && !options.agent;
        if !is_open || implied_author(&self.repo)?.is_none() {
            return Ok(options);
        }
        self.find_approver(context, options)
    }

    /// Names the one approver whose key this user has. That key must have a passphrase, because only
    /// that tells her from her agents.
    pub fn find_approver(&self, context: &Context, options: WriteOptions) -> Result<WriteOptions> {
        let (_, charter) = self.charter()?;
        let mut found = Vec::new();
        for name in approvers(charter) {
            if let Some(member) = charter.member(name)
                && let Some(key) = OwnKey::locate(&self.repo, context, member.key)?
            {
                found.push((name, key));
            }
        }
        let (name, key) = match found.as_slice() {
            [only] => only,
            [] => {
                let message =
                    "This working tree belongs to no approver, and her key is not on this machine.";
                let hint = "run the command in the approver's own clone";
                return Err(Error::new(Code::NoMember, message).hint(hint));
            }
            _ => {
                let names = with_and(found.iter().map(|(name, _)| name));
                let message = format!("The keys of {names} are on this machine.");
                return Err(
                    Error::new(Code::NoMember, message).hint("say who you are with --as NAME")
                );
            }
        };
        if !key.has_passphrase()? {
            return Err(lacks_passphrase(&self.repo, name, key)?);
        }
        Ok(WriteOptions {
            member: Some(name.to_string()),
            ..options
        })
    }

    /// Returns the key with which an approver signs outside of her own working tree. `None` if this
    /// user does not have it.
    pub(super) fn key_of_visiting_approver(
        &self,
        context: &Context,
        name: &MemberName,
    ) -> Result<Option<PathBuf>> {
        let (_, charter) = self.charter()?;
        if !approvers(charter).contains(&name) {
            return Ok(None);
        }
        let Some(member) = charter.member(name) else {
            return Ok(None);
        };
        let Some(key) = OwnKey::locate(&self.repo, context, member.key)? else {
            return Ok(None);
        };
        if !key.has_passphrase()? && implied_author(&self.repo)?.is_none() {
            return Err(lacks_passphrase(&self.repo, name, &key)?);
        }
        Ok(Some(key.file))
    }
}

fn lacks_passphrase(repo: &Repo, member: &MemberName, key: &OwnKey) -> Result<Error> {
    let command = format!("ssh-keygen -p -f {}", shell_path(&key.file));
    let (consequence, advice) = match implied_author(repo)? {
        Some(_) => (
            "nothing here tells her from an agent",
            format!("if you are {member}, add --as {member}, or give the key a passphrase"),
        ),
        None => (
            "it is used only in her own working tree. Any agent could sign with it here",
            "run this command there, or give the key a passphrase".to_owned(),
        ),
    };
    let message = format!("The key of {member} has no passphrase, so {consequence}.");
    Ok(Error::new(Code::NoKey, message).hint(Hint::after(&advice, command)))
}
