//! The commits that stand for a change in this clone, and the changes below it.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Objects, RepoError};

use super::stack_files::{StackFiles, Stage};
use crate::error::Result;
use crate::session::Session;

/// How many changes of a stack are followed. Only damaged records form a circle.
pub(crate) const DEPTH: usize = 1024;

impl Session {
    /// Returns whether a commit has another one in its history. Servers drop the commits of withdrawn
    /// changes, and a faulty member can propose any object. Neither has ancestors here.
    pub(crate) fn has_ancestor(&self, commit: Oid, ancestor: Oid) -> Result<bool> {
        match self.loaded.objects().is_ancestor(ancestor, commit) {
            Err(RepoError::Missing(_) | RepoError::Shallow(_) | RepoError::Malformed { .. }) => {
                Ok(false)
            }
            found => Ok(found?),
        }
    }

    /// Returns the commits that stand for a change in an author's history, the best one first.
    pub(crate) fn commits_of(&self, id: EntryId) -> Result<Vec<Oid>> {
        commits_among(self, id, &StackFiles::of(self).sources()?)
    }
}

/// Returns a change, and those that it waits for. The last one does not wait.
pub(crate) fn changes_below(session: &Session, id: EntryId) -> Result<Vec<EntryId>> {
    let files = StackFiles::of(session);
    let mut ids = vec![id];
    let mut last = id;
    while ids.len() < DEPTH
        && let Some(record) = files.get(last)?
    {
        last = match record.stage {
            Stage::Waiting => record.lower.id,
            Stage::Proposed(id) => id,
            Stage::Failed(_) | Stage::Replaced(_) | Stage::Withdrawn | Stage::Contained => {
                break;
            }
        };
        ids.push(last);
    }
    ids.extend(session.loaded.tally.undecided_below(last));
    Ok(ids)
}

/// The same with [`StackFiles::sources`] at hand, for a caller that asks about many changes.
pub(crate) fn commits_among(
    session: &Session,
    id: EntryId,
    sources: &[(Oid, Oid)],
) -> Result<Vec<Oid>> {
    let files = StackFiles::of(session);
    let Some(change) = session.loaded.tally.ref_change(session.change_id(id)) else {
        return Ok(Vec::from_iter(files.get(id)?.map(|it| it.commit)));
    };
    let mut commits = Vec::new();
    for &(made, source) in sources {
        if change.to == Some(made) && session.loaded.objects().contains(source)? {
            commits.push(source);
        }
    }
    // A replacement also stands for the commits of earlier attempts, which have other files.
    let tree = |commit: Option<Oid>| session.loaded.objects().tree_of(commit?).ok();
    commits.sort_by_cached_key(|commit| tree(Some(*commit)) != tree(change.to));
    commits.extend(session.loaded.last_commits(change));
    commits.extend(rebased_commits(session, id)?);
    Ok(commits)
}

/// Returns the commits that stand for a change since its author has caught up.
pub(crate) fn rebased_commits(session: &Session, id: EntryId) -> Result<Vec<Oid>> {
    let proposed = proposed_commit(session, id);
    let mut copies = Vec::new();
    for (original, copy) in StackFiles::of(session).rebased()? {
        if Some(original) == proposed && session.loaded.objects().contains(copy)? {
            copies.push(copy);
        }
    }
    Ok(copies)
}

/// Returns the last commit in the history of `tip` that stands for a change.
pub(crate) fn last_commit_in(session: &Session, change: EntryId, tip: Oid) -> Result<Option<Oid>> {
    let mut last = None;
    for commit in session.commits_of(change)? {
        let is_later = match last {
            Some(other) => session.has_ancestor(commit, other)?,
            None => true,
        };
        if is_later && session.has_ancestor(tip, commit)? {
            last = Some(commit);
        }
    }
    Ok(last)
}

/// Returns whether this clone has the commit of a proposal. Servers drop those of replaced ones.
pub(crate) fn has_commit_of(session: &Session, id: EntryId) -> bool {
    let commit = session.loaded.tally.ref_change(id).and_then(|it| it.to);
    // If the objects cannot be read, showing the whole change reports the cause.
    commit.is_some_and(|it| session.loaded.objects().contains(it).unwrap_or(false))
}

fn proposed_commit(session: &Session, id: EntryId) -> Option<Oid> {
    session.loaded.tally.ref_change(session.change_id(id))?.to
}

pub(crate) fn has_merge(objects: &Objects, after: Oid, tip: Oid) -> Result<bool> {
    let (commits, _) = Ancestry::new(objects).latest_new(tip, Some(after), usize::MAX)?;
    for commit in commits {
        if objects.parents(commit)?.len() > 1 {
            return Ok(true);
        }
    }
    Ok(false)
}
