//! Ends a membership by a decision, and only then deletes the member's worktree and key.

use std::path::{Path, PathBuf};
use std::{fs, io};

use git_quorum_core::charter::{MemberName, ProposedCharter};
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::{RefEdit, Repo};
use schemars::JsonSchema;
use serde::Serialize;

use super::recorded_paths;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::charter::edit::CharterEdit;
use crate::charter::propose::{ProposeCharter, plan_charter, propose_charter};
use crate::session::settings::configured_member;
use crate::{
    Answer, Bounded, Code, Context, Error, Result, SHOWN, Session, WriteOptions, Writer,
    choose_remote, hints,
};

/// A member to remove.
#[derive(Debug, Clone)]
pub struct RemoveFromTeam {
    /// The member that leaves.
    pub member: MemberName,
    /// The member that proposes and approves the removal. `None` means the one of this working tree.
    pub proposer: Option<MemberName>,
}

/// How far the removal of a member is.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Departure {
    /// The member that leaves.
    pub member: MemberName,
    /// The proposal that waits for a decision. `None` once the membership has ended.
    pub proposal: Option<ProposalView>,
    /// The member's directory, if it still exists.
    pub folder: Option<PathBuf>,
    /// Paths in that directory whose content may be in no commit. They prevent every deletion.
    pub unsaved: Bounded<String>,
    /// The refs that keep the worktree's commits that were on no branch.
    pub saved: Bounded<String>,
    /// The worktree and the key files that this run deleted.
    pub deleted: Vec<PathBuf>,
}

/// Proposes to remove a member, unless that is proposed or decided. Returns [`Code::NotDecided`]
/// until the decision. After it, deletes the worktree and the key, or returns
/// [`Code::UnsavedWork`].
///
/// A clone is never deleted or examined. It has branches and stashes of its own, and `git status`
/// would run the programs that its settings name, outside the member's container.
pub fn remove_from_team(
    mut session: Session,
    context: &Context,
    request: &RemoveFromTeam,
) -> Result<Answer<Departure>> {
    let (repo, member) = (session.repo.clone(), &request.member);
    let Some(keys) = recorded_paths::keys(&repo)? else {
        let message =
            "This clone keeps no keys and directories for other members, so it has none to delete.";
        let hint = Hint::after(
            "propose to end the membership",
            format!("git quorum charter remove-member {member}"),
        );
        return Err(Error::new(Code::NotFound, message).hint(hint));
    };
    session.check_pinned()?;
    if let Some(remote) = choose_remote(&repo, None)? {
        session.fetch(&remote)?;
    }
    let mut view = Departure {
        member: member.clone(),
        proposal: None,
        folder: recorded_paths::directory(&repo, member)?,
        unsaved: Bounded::default(),
        saved: Bounded::default(),
        deleted: Vec::new(),
    };
    let (_, charter) = session.charter()?;
    if charter.removed().iter().any(|gone| gone.name == *member) {
        return Ok(clear_away(&repo, &keys, view)?.notes(session.notes));
    }
    let (proposal, notes) = match open_removal(&session, member)? {
        Some(open) => (session.view(open)?, session.notes),
        None => {
            let proposed = propose_removal(session, context, request, &keys)?;
            (proposed.view, proposed.notes)
        }
    };
    let next = finish_removal(member, proposal.change_id);
    view.proposal = Some(proposal);
    Ok(Answer::no(Code::NotDecided, view).next(next).notes(notes))
}

/// Finds an open proposal that removes this member and changes nothing else. Proposing again would
/// make a rival, because a removal names the member's latest entry.
fn open_removal(session: &Session, member: &MemberName) -> Result<Option<EntryId>> {
    let (base, in_force) = session.charter()?;
    let tally = &session.loaded.tally;
    let edit = CharterEdit::RemoveMember(member.clone());
    for proposal in tally.proposals() {
        if let Some(change) = tally.charter_change(proposal.id)
            && let ProposedCharter::Known(next) = &change.charter
            && change.base == base
            && let Ok(wanted) = edit.apply(in_force, None, |_| next.removed().to_vec())
            && wanted == **next
            && let ProposalState::Open | ProposalState::Approved = session.view(proposal.id)?.state
        {
            return Ok(Some(proposal.id));
        }
    }
    Ok(None)
}

/// Signs for one member only. The other keys are here too, but their members judge for themselves.
fn propose_removal(
    session: Session,
    context: &Context,
    request: &RemoveFromTeam,
    keys: &Path,
) -> Result<Answer<ProposalView>> {
    let member = &request.member;
    let edit = CharterEdit::RemoveMember(member.clone());
    let removal = ProposeCharter {
        title: edit.title(),
        next: edit.into(),
        text: String::new(),
        approve: true,
    };
    // A misspelt name is reported before a missing proposer.
    plan_charter(&session, &removal.next)?;
    let Some(proposer) = request.proposer.clone().or(session.member()?) else {
        let message = "A member must propose the removal, and this directory belongs to none.";
        let hint = Hint::after(
            "name the member",
            format!("git quorum team remove {member} --as NAME"),
        );
        return Err(Error::new(Code::NoMember, message).hint(hint));
    };
    let key = keys.join(proposer.as_str());
    let options = WriteOptions {
        member: Some(proposer.to_string()),
        key: key.exists().then_some(key),
        ..WriteOptions::default()
    };
    let proposed = propose_charter(&mut Writer::open(session, context, &options)?, &removal)?;
    Ok(Answer::yes(proposed.view.proposal).notes(proposed.notes))
}

/// Deletes what a former member leaves behind. Its sign state stays.
fn clear_away(repo: &Repo, keys: &Path, mut view: Departure) -> Result<Answer<Departure>> {
    if let Some(folder) = &view.folder
        && let Some(tree) = repo.working_tree_at(folder)?
        && tree.is_unlocked_worktree_of(repo)
        && configured_member(&tree)?.is_none_or(|name| name == view.member.as_str())
    {
        if tree.worktree_git_dir() == repo.worktree_git_dir() {
            let message =
                "The membership has ended, but this command runs in the directory to delete.";
            let hint = "run it again in the clone that made the team";
            return Err(Error::new(Code::Usage, message).hint(hint));
        }
        view.unsaved = Bounded::first(tree.unsaved_paths()?, SHOWN);
        if !view.unsaved.shown.is_empty() {
            let next = Hint::after(
                "commit, move or delete them, and run it again; to see them",
                format!("git -C {} status --ignored", shell_path(folder)),
            );
            return Ok(Answer::no(Code::UnsavedWork, view).next(next));
        }
        view.saved = Bounded::first(save_commits(&tree, &view.member)?, SHOWN);
        repo.remove_worktree(&tree)?;
        view.deleted.extend(view.folder.take());
    }
    if view.folder.is_none() {
        recorded_paths::forget_directory(repo, &view.member)?;
    }
    let private = keys.join(view.member.as_str());
    for file in [private.with_extension("pub"), private] {
        match fs::remove_file(&file) {
            Ok(()) => view.deleted.push(file),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(Error::file(&file, error)),
        }
    }
    Ok(Answer::yes(view).next(hints::show_charter()))
}

/// Gives refs to the commits that would be lost with the worktree's reflog. Returns their names.
fn save_commits(tree: &Repo, member: &MemberName) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for commit in tree.commits_on_no_branch()? {
        let name = format!("refs/removed/{member}/{commit}");
        if tree.read(&name)? != Some(commit) {
            tree.transaction(&[RefEdit::create(name.clone(), commit)])?;
        }
        names.push(name);
    }
    Ok(names)
}

fn finish_removal(member: &MemberName, proposal: EntryId) -> Hint {
    Hint::both(
        format!(
            "the members judge and vote in their directories: git quorum next --wait\nafter the \
                 decision: git quorum team remove {member}"
        ),
        format!(
            "git quorum wait {}; git quorum team remove {member}",
            proposal.short()
        ),
    )
}
