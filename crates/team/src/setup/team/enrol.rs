//! Makes a clone ready for `team watch`: joins the ledger, and installs the hooks.

use std::path::Path;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;

use super::directories::known_directories;
use super::new::install_hooks;
use crate::session::backend;
use crate::session::own_key::{OwnKey, join_with_id};
use crate::session::settings::configured_member;
use crate::setup::join::{Join, join};
use crate::{Code, Context, Error, Note, Result, Session, pinned_ledger};

/// Does what is left of joining. A clone that has joined needs no network for this.
///
/// # Errors
/// If no ledger id is pinned or given, because a member must confirm it.
pub fn enrol(repo: &Repo, context: &Context, request: &Join, program: &Path) -> Result<Vec<Note>> {
    backend::of(repo)?.check_needs_watcher()?;
    if request.genesis.is_none() && pinned_ledger(repo)?.is_none() {
        return Err(no_team(repo)?);
    }
    let before = configured_member(repo)?;
    let mut notes = Vec::new();
    if must_join(repo, context, request)? {
        notes = join(repo, context, request)?.notes;
    }
    if request.options.member.is_none()
        && let Some(member) = member_with_key_here(repo, context)?
    {
        let mut named = request.clone();
        named.options.member = Some(member.to_string());
        notes = join(repo, context, &named)?.notes;
    }
    let after = configured_member(repo)?;
    if after != before
        && let Some(member) = &after
    {
        notes.push(Note::ToDo(format!("You have joined as {member}.")));
    }
    if request.genesis.is_some() || after != before {
        notes.extend(install_hooks(repo, program));
    }
    Ok(notes)
}

/// Returns whether the ledger, the named member or the requested key is new to this clone.
fn must_join(repo: &Repo, context: &Context, request: &Join) -> Result<bool> {
    let pin = pinned_ledger(repo)?.map(|id| id.to_string());
    if request.genesis.is_some() && request.genesis != pin {
        return Ok(true);
    }
    let session = match Session::open(repo.clone(), context) {
        Err(error) if error.code == Code::NoLedger => return Ok(true),
        opened => opened?,
    };
    if let Some(key) = OwnKey::requested(repo)?
        && repo.config_path("quorum.key")? != Some(key.file)
    {
        return Ok(true);
    }
    let Some(name) = &request.options.member else {
        let has_key = request.options.key.is_some();
        return Ok(has_key && known_directories(&session)?.is_empty());
    };
    // A name never takes a working tree away from its member, or from the team that it observes.
    let directories = known_directories(&session)?;
    let is_free = match session.member()? {
        Some(own) => session.charter()?.1.member(&own).is_none(),
        None => directories.is_empty(),
    };
    Ok(is_free && directories.iter().all(|it| it.member.as_str() != name))
}

/// Returns the member whose key this user has made, for a clone that has neither a member nor a request.
///
/// # Errors
/// If the user has the keys of several members, because each needs a directory of its own.
fn member_with_key_here(repo: &Repo, context: &Context) -> Result<Option<MemberName>> {
    if configured_member(repo)?.is_some() || OwnKey::requested(repo)?.is_some() {
        return Ok(None);
    }
    let session = Session::open(repo.clone(), context)?;
    if !known_directories(&session)?.is_empty() {
        return Ok(None);
    }
    let own = Vec::from_iter(OwnKey::all(context).map(|it| it.public));
    let members = session.charter()?.1.members().iter();
    let mut names = Vec::from_iter(
        members
            .filter(|it| own.contains(&it.key))
            .map(|it| it.name.clone()),
    );
    if names.len() <= 1 {
        return Ok(names.pop());
    }
    let message = format!(
        "You have the keys of {}, and this clone has a directory for none of them.",
        with_and(&names)
    );
    let words = Vec::from_iter(names.iter().map(MemberName::as_str)).join(" ");
    let hint = Hint::after(
        "for one member, add --as NAME; if `team new` made these keys, give each a worktree",
        format!("git quorum team new {words}"),
    );
    Err(Error::new(Code::NotFound, message).hint(hint))
}

fn no_team(repo: &Repo) -> Result<Error> {
    let hint = if OwnKey::requested(repo)?.is_some() {
        join_with_id()
    } else if repo.has_remotes()? {
        Hint::after(
            "a member adds --genesis ID, with the ledger id; otherwise create a team with \
         `git quorum team new NAME...`, or ask to join one",
            "git quorum join --as NAME --request",
        )
    } else {
        Hint::after("create one", "git quorum team new NAME...")
    };
    let error = Error::new(Code::NotFound, "This clone belongs to no team yet.");
    Ok(error.hint(hint))
}
