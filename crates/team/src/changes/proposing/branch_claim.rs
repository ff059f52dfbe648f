//! Signs the name of a change's branch (`ledger-spec/records.md`, section 6). Agents that share a
//! key are one member, so nothing else in the ledger tells them apart.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Repo, valid_ref_name};

use crate::approver::only_proposes;
use crate::changes::messages::notice_format::Notice;
use crate::changes::planning::propose_request::Target;
use crate::{Result, Writer};

/// Names the branch that a new proposal was made from, if there is one.
pub(super) fn claim_target(writer: &mut Writer, id: EntryId, target: &Target) -> Result<()> {
    match target {
        Target::Commit(revision) | Target::Merge(revision) => claim_branch(writer, id, revision),
        Target::Rewrite(_) | Target::Delete => Ok(()),
    }
}

/// The same for a revision. The name of a protected branch would say nothing about the author.
pub(super) fn claim_branch(writer: &mut Writer, id: EntryId, revision: &str) -> Result<()> {
    let session = writer.session();
    let (_, charter) = session.charter()?;
    let is_agent_of_team = session.repo.is_linked_worktree()
        && only_proposes(charter, writer.member())
        && charter.version().has_comments;
    if !is_agent_of_team && !session.is_author_of_panel() {
        return Ok(());
    }
    // Git allows characters in a name that a ledger refuses, and that must not stop the proposal.
    if let Some(name) = name_of_work(&session.repo, revision)?
        && !session.covers(&name)?
        && name
            .chars()
            .all(|it| it.is_ascii_graphic() || it.is_alphanumeric())
    {
        writer.append(
            vec![Notice::FromBranch(RefName::shorten(&name)).on(id)],
            None,
        )?;
    }
    Ok(())
}

/// Returns the branch that a revision names, or Git's name for the detached `HEAD` of a worktree.
fn name_of_work(repo: &Repo, revision: &str) -> Result<Option<String>> {
    let branch = local_branch(repo, revision)?;
    if branch.is_some() || !matches!(revision, "HEAD" | "@") || !repo.is_linked_worktree() {
        return Ok(branch);
    }
    let worktree = repo.worktree_git_dir().file_name();
    Ok(worktree.map(|it| format!("worktrees/{}/HEAD", it.display())))
}

/// Returns the full name of the local branch that a revision names, if it names one.
fn local_branch(repo: &Repo, revision: &str) -> Result<Option<String>> {
    let named = format!("refs/heads/{}", RefName::shorten(revision));
    Ok(match revision {
        "HEAD" | "@" => repo.head()?,
        _ if valid_ref_name(&named) && repo.read(&named)?.is_some() => Some(named),
        _ => None,
    })
}
