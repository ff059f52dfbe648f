//! A clone that `start` has set up. Its remote is the user's own service.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Edits, Repo, TreeObstacle};

use super::Session;
use crate::{Note, Result};
pub use git_quorum_repository::store::OWNER_MEMBER;

/// The member that proposes the merges of commits from the forge.
pub const FORGE_MEMBER: &str = "forge";

/// The name of the charter's check that stands for the forge's CI.
pub const CI_CHECK: &str = "ci";

/// The name of the charter's requirement that a maintainer's approval on the forge can meet.
pub const MAINTAINER_REQUIREMENT: &str = "maintainer";

/// Moves a branch to what has landed, or says why it stays behind. One process does so at a time.
pub fn follow_landing(repo: &Repo, branch: &str, landed: Oid) -> Result<Option<Note>> {
    let before = repo.read(branch)?;
    if before == Some(landed) {
        return Ok(None);
    }
    // The authors of a batch all come here at once.
    let mut lock = repo.clone_lock("following");
    lock.acquire_unless(|_| matches!(repo.read(branch), Ok(Some(now)) if now == landed));
    if let Some(now) = repo.read(branch)?
        && Some(now) != before
        && repo.objects()?.is_ancestor(landed, now)?
    {
        return Ok(None);
    }
    // The landing has happened, whatever stops Git here.
    let moved = repo.catch_up(branch, landed, Edits::Forbidden);
    lock.complete();
    let obstacle = match moved {
        Ok(Ok(())) => return Ok(None),
        Ok(Err(obstacle)) => obstacle,
        Err(error) => TreeObstacle::Git(error.to_string()),
    };
    let short = RefName::shorten(branch).to_owned();
    if obstacle == TreeObstacle::Removed {
        return Ok(Some(Note::HeldByRemovedTree(short)));
    }
    let is_elsewhere =
        repo.checked_out()?.contains_key(branch) && repo.head()?.as_deref() != Some(branch);
    Ok(Some(Note::NotMoved {
        branch: short,
        why: obstacle.to_string(),
        is_elsewhere,
    }))
}

/// A branch in direct mode that has commits on the forge which have not landed.
pub(crate) struct ForgeAhead {
    pub branch: RefName,
    /// Its name here, such as `origin/main`.
    pub tracking: String,
    pub seen: Oid,
    pub landed: Oid,
}

impl Session {
    /// Returns the remote to which landings are mirrored.
    pub(crate) fn forge_remote(&self) -> Result<Option<String>> {
        self.backend.forge(&self.repo)
    }

    /// Moves the user's protected branches to what has landed, where that is safe. Names those that
    /// stay behind.
    pub fn follow_landings(&self) -> Result<Vec<Note>> {
        let mut notes = Vec::new();
        if self.backend.follows_landings(&self.repo)? {
            for (branch, landed) in self.protected_branches()? {
                notes.extend(follow_landing(&self.repo, branch.as_str(), landed)?);
            }
        }
        Ok(notes)
    }

    /// Names the protected branches that the forge was seen to hold with commits that have not landed.
    pub fn notes_on_forge(&self) -> Result<Vec<Note>> {
        Ok(self
            .forge_ahead()?
            .into_iter()
            .map(|it| Note::ForgeAhead(it.tracking))
            .collect())
    }

    pub(crate) fn forge_ahead(&self) -> Result<Vec<ForgeAhead>> {
        let mut found = Vec::new();
        let Some(forge) = self.forge_remote()? else {
            return Ok(found);
        };
        for (branch, landed) in self.protected_branches()? {
            // The forge is meant to be ahead with a branch that it merges.
            if self.loaded.tally.period(&branch).is_some() {
                continue;
            }
            let tracking = format!("{forge}/{}", RefName::shorten(branch.as_str()));
            if let Some(seen) = self.repo.read(&format!("refs/remotes/{tracking}"))?
                && !self.loaded.objects().is_ancestor(seen, landed)?
            {
                found.push(ForgeAhead {
                    branch,
                    tracking,
                    seen,
                    landed,
                });
            }
        }
        Ok(found)
    }
}
