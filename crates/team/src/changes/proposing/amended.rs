//! Notices that an author has rewritten a commit that has landed. A merge would bring the old commit
//! back, with all that she has taken out of it.

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::MergeOutcome;

use super::branch::{Branch, is_decided_within};
use super::branch_claim::local_branch;
use super::own_merge::Merger;
use crate::{Code, Error, Result, Session};

/// How many lines of a reflog are read.
const REFLOG_LINES: usize = 64;

/// How many of the rewritten tips among them are compared with the ref.
const REWRITES: usize = 8;

/// The last line of a hint, where the author may have rewritten history on purpose.
pub(super) const PURGE_ADVICE: &str = "to remove landed commits from the history, as for a secret, \
                                       add --rewrite, which DROPS all that your branch lacks";

/// Fails if the branch that `revision` names once had a commit that has landed, and lacks it now.
/// `from` is the value of the protected ref.
///
/// A squash leaves no trace of the rewritten commit, so it fails only if an edit would be lost.
pub(super) fn check_not_amended(
    merger: &Merger<'_>,
    revision: &str,
    branch: &Branch,
    from: Oid,
    squashes: bool,
) -> Result<()> {
    let session = merger.writer.session();
    let objects = session.loaded.objects();
    let Some(reflog) = reflog_of(session, revision)? else {
        return Ok(());
    };
    let mut rewritten = Vec::new();
    for old in session
        .repo
        .earlier_tips(&reflog, branch.tip, REFLOG_LINES)?
    {
        if objects.contains(old)? && !objects.is_ancestor(old, branch.tip)? {
            rewritten.push(old);
        }
    }
    // The branch has these commits and their ancestors, or rebased copies of them.
    let mut copied = Vec::new();
    for lower in &branch.landed {
        if session.rebased_commits(lower.id)?.contains(&lower.commit) {
            copied.extend(session.commits_of(lower.id)?);
        }
    }
    for old in rewritten.into_iter().take(REWRITES) {
        let mut landed = session.repo.merge_bases(from, old)?;
        if squashes {
            let before = Branch::read(session, merger.name, (from, old), true)?;
            let as_other_commits = before.landed.into_iter().filter(|lower| {
                branch.landed.iter().all(|it| it.id != lower.id)
                    && !is_decided_within(session, lower.id, branch.tip)
            });
            landed.extend(as_other_commits.map(|it| it.commit));
        }
        for commit in landed {
            if !is_covered(session, commit, &copied)?
                && !objects.is_ancestor(commit, branch.tip)?
                && (!squashes || would_undo_edits(merger, commit, branch.tip)?)
            {
                return Err(refusal(merger, commit, branch.tip));
            }
        }
    }
    Ok(())
}

/// Returns whether a commit is in the history of one of the others.
fn is_covered(session: &Session, commit: Oid, others: &[Oid]) -> Result<bool> {
    for &other in others {
        if session.has_ancestor(other, commit)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the ref whose reflog shows what a revision was before. `None` if it names no branch.
fn reflog_of(session: &Session, revision: &str) -> Result<Option<String>> {
    Ok(match local_branch(&session.repo, revision)? {
        None if matches!(revision, "HEAD" | "@") => Some("HEAD".to_owned()),
        branch => branch,
    })
}

fn would_undo_edits(merger: &Merger<'_>, landed: Oid, tip: Oid) -> Result<bool> {
    let session = merger.writer.session();
    let objects = session.loaded.objects();
    let ident = merger.ident();
    Ok(
        match session
            .repo
            .merge_except_lock_files(landed, tip, "", &ident)?
        {
            MergeOutcome::Commit(merged) => objects.tree_of(merged)? != objects.tree_of(tip)?,
            // The author hears of that conflict anyway.
            MergeOutcome::Conflict(_) => false,
        },
    )
}

fn refusal(merger: &Merger<'_>, landed: Oid, tip: Oid) -> Error {
    let message = format!(
        "Your branch has rewritten {}, which has landed on {}. A merge would bring back whatever you \
         have taken out of that commit, so nothing was proposed.",
        landed.short(),
        quote::line(merger.name.short())
    );
    let switch = merger.writer.session().repo.workplace(tip).switch();
    let advice = format!(
        "to propose your edits as a new commit on top of it: {switch} && git reset --soft {landed} \
         && git commit -m TITLE && git quorum propose\n\
         to merge both versions, add --merge\n\
         {PURGE_ADVICE}"
    );
    Error::new(Code::NotDescendant, message).hint(advice)
}
