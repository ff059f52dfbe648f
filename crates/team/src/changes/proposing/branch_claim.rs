//! Signs the names of a change's branch and of its agent's program (`ledger-spec/records.md`, section 6).
//! Agents that share a key are one member, so nothing else in the ledger tells them apart.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Repo, valid_ref_name};

use crate::approver::only_proposes;
use crate::changes::messages::notice_format::{Claim, Notice};
use crate::changes::planning::propose_request::Target;
use crate::{Result, Writer};

/// Names the branch that a new proposal was made from, and the program that has made it.
pub(super) fn claim_target(
    writer: &mut Writer,
    id: EntryId,
    target: &Target,
    program: Option<&str>,
) -> Result<()> {
    match target {
        Target::Commit(revision) | Target::Merge(revision) => {
            claim_branch(writer, id, revision, program)
        }
        Target::Rewrite(_) | Target::Delete => Ok(()),
    }
}

/// The same for a revision. The name of a protected branch would say nothing about the author.
pub(super) fn claim_branch(
    writer: &mut Writer,
    id: EntryId,
    revision: &str,
    program: Option<&str>,
) -> Result<()> {
    let session = writer.session();
    let (_, charter) = session.charter()?;
    let is_agent_of_team = (session.repo.is_linked_worktree() || program.is_some())
        && only_proposes(charter, writer.member())
        && charter.version().has_comments;
    if !is_agent_of_team && !session.is_author_of_panel() {
        return Ok(());
    }
    let name = name_of_work(&session.repo, revision)?;
    let mut branch = None;
    // Git allows characters in a name that a ledger refuses, and that must not stop the proposal.
    if let Some(name) = &name
        && !session.covers(name)?
        && name
            .chars()
            .all(|letter| letter.is_ascii_graphic() || letter.is_alphanumeric())
    {
        branch = Some(RefName::shorten(name));
    }
    if branch.is_some() || program.is_some() {
        let notice = Notice::FromBranch(Claim { branch, program });
        writer.append(vec![notice.on(id)], None)?;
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
