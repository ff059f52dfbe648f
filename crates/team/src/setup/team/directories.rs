//! Finds the directories in which the members of a team work.

use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;

use super::recorded_paths;
use crate::changes::versions::open::is_pending;
use crate::session::identity::not_a_member;
use crate::session::own_key::OwnKey;
use crate::session::settings::{MEMBER_KEY, configured_member, team_author};
use crate::session::speaker::team_key;
use crate::setup::join::join_with_requested_key;
use crate::setup::join_request::{JoinRequest, Wishes};
use crate::{Code, Context, Error, Result, Session, parse_name};

/// The directory in which a member works. Somebody may have deleted it.
#[derive(Clone, PartialEq, Eq)]
pub struct MemberDirectory {
    pub member: MemberName,
    path: PathBuf,
    /// The key of a voter that has no directory of its own, and works in the main working tree.
    pub key: Option<PathBuf>,
}

impl MemberDirectory {
    pub fn is_tree_of(&self, repo: &Repo) -> bool {
        self.path == repo.work_dir()
    }

    /// Opens the member's worktree or clone. `repo` is the clone that made the team.
    pub fn open(&self, repo: &Repo) -> Result<Repo> {
        let Self { member, path, .. } = self;
        if self.is_tree_of(repo) {
            return Ok(repo.clone());
        }
        repo.working_tree_at(path)?.ok_or_else(|| {
            let message = format!("The directory of {member} is gone: {}.", quote::path(path));
            let hint = Hint::after("restore it", format!("git quorum team new {member}"));
            Error::new(Code::NotFound, message).hint(hint)
        })
    }

    /// Makes the hint for a missing key name this directory, because only its settings count.
    pub fn with_hint_for_here(&self, error: Error, repo: &Repo) -> Error {
        if error.code != Code::NoKey || self.is_tree_of(repo) {
            return error;
        }
        let member = &self.member;
        let message = format!("In {}: {}", quote::path(&self.path), error.message);
        let hint = Hint::after(
            "name the key there, or ask for a new one with --request in place of --key",
            format!(
                "git -C {} quorum join --as {member} --key FILE",
                quote::shell_path(&self.path)
            ),
        );
        Error::new(Code::NoKey, message).hint(hint)
    }

    /// Looks for the member again, whose directory may have moved. If her key was replaced by one that
    /// this directory has asked for, it joins with that key. Returns `None` if she is gone.
    pub fn find_again(&self, repo: &Repo, context: &Context) -> Result<Option<Self>> {
        if let Some(tree) = repo.working_tree_at(&self.path)? {
            join_with_requested_key(&tree, context)?;
        }
        let mut all = known_directories(&Session::open(repo.clone(), context)?)?;
        all.retain(|it| it.member == self.member || it.path == self.path);
        Ok(all.into_iter().min_by_key(|it| it.member != self.member))
    }
}

/// Returns the directories of the `named` members, or of all present members if none is named.
///
/// # Errors
/// If this clone has no member, or no directory for one of the `named` members.
pub fn member_directories(session: &Session, named: &[MemberName]) -> Result<Vec<MemberDirectory>> {
    let mut directories = known_directories(session)?;
    if directories.is_empty() {
        return Err(no_member(session)?);
    }
    let members = Vec::from_iter(directories.iter().map(|it| &it.member));
    if let Some(stranger) = named.iter().find(|name| !members.contains(name)) {
        let message = format!("{stranger} is not a member with a directory on this machine.");
        let hint = format!("choose from {}", with_and(members));
        return Err(Error::new(Code::NotFound, message).hint(hint));
    }
    directories.retain(|it| named.is_empty() || named.contains(&it.member));
    Ok(directories)
}

/// Returns one directory for each present member: the one that `team new` made, or else a working
/// tree of this clone that signs as the member. So a worktree that has moved is found.
pub(super) fn known_directories(session: &Session) -> Result<Vec<MemberDirectory>> {
    let repo = &session.repo;
    let mut joined = vec![(configured_member(repo)?, repo.work_dir().to_owned())];
    let trees = repo.working_tree_paths()?;
    let main_tree = trees.iter().find(|it| Repo::is_working_tree(it)).cloned();
    for path in trees {
        // A broken worktree has no member that could sign, and must not stop the others.
        if let Ok(Some(tree)) = repo.working_tree_at(&path) {
            joined.push((configured_member(&tree)?, path));
        }
    }
    let mut directories = Vec::new();
    for member in session.charter()?.1.members() {
        let tree = joined
            .iter()
            .find(|(name, _)| name.as_deref() == Some(member.name.as_str()));
        let path = match (
            recorded_paths::recorded_directory(repo, &member.name)?,
            tree,
        ) {
            (Some(recorded), _) if Repo::is_working_tree(&recorded) => Some(recorded),
            (_, Some((_, path))) => Some(path.clone()),
            (recorded, None) => recorded,
        };
        let mut key = None;
        if path.is_none() && member.vote && team_author(repo)?.is_some() {
            key = team_key(repo, &member.name)?;
        }
        if let Some(path) = path.or(key.as_ref().and(main_tree.clone())) {
            let member = member.name.clone();
            directories.push(MemberDirectory { member, path, key });
        }
    }
    Ok(directories)
}

/// Explains why a clone has no present member.
fn no_member(session: &Session) -> Result<Error> {
    let tally = &session.loaded.tally;
    let requested = OwnKey::requested(&session.repo)?.map(|key| key.public);
    for proposal in tally.unsettled() {
        if let Some(node) = tally.dag().charter(proposal.id)
            && node
                .charter
                .members()
                .iter()
                .any(|it| Some(it.key) == requested)
            && is_pending(tally, proposal.id)
        {
            let id = proposal.id.short();
            let message = format!("The members have not decided on your key yet: proposal {id}.");
            let hint = Hint::after("wait for them", "git quorum team watch");
            return Ok(Error::new(Code::NotDecided, message).hint(hint));
        }
    }
    if let Some(former) = session.member()? {
        return Ok(not_a_member(
            tally,
            &former,
            session.repo.own_file_with(MEMBER_KEY),
        ));
    }
    if let Some(key) = OwnKey::requested(&session.repo)? {
        return not_proposed(session, key);
    }
    let message = "This clone has no key that the team's charter lists.";
    let hint = Hint::after(
        "a member adds --as NAME --key FILE to this command, or replaces a lost key with `git quorum \
         join --as NAME --request --new-key`; anybody else asks to join",
        "git quorum join --as NAME --request",
    );
    Ok(Error::new(Code::NotFound, message).hint(hint))
}

/// Explains that nobody has acted on this clone's request to join.
fn not_proposed(session: &Session, key: OwnKey) -> Result<Error> {
    let message = "You have asked to join, but no member has proposed your key yet.";
    // A key from `join --request` has the name that was asked for.
    let file = key.file.file_stem().unwrap_or_default().to_string_lossy();
    let words = "repeat this command after a member has run";
    let hint = match parse_name(&file) {
        Ok(name) => {
            let request =
                JoinRequest::new(&name, key, Some(session.charter()?.1), Wishes::default());
            Hint::after(words, request.command)
        }
        Err(_) => Hint::words(format!("{words}: the line that you sent")),
    };
    Ok(Error::new(Code::NotFound, message).hint(hint))
}
