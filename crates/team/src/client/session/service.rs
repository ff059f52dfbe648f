//! A clone that `start` has set up. Its remote is the user's own service.

use super::own_key::step_after_request;
use super::{REMOTE_KEY, Session, TEAM_KEYS};
use crate::charter::RefName;
use crate::client::{Code, Error, NextStep, Note, Result};
pub use crate::gate::clone::PANEL_KEY;
use crate::id::Oid;
use crate::repo::{Edits, Repo, is_past_deadline};
pub use crate::store::OWNER_MEMBER;

/// The member that proposes the merges of commits from the forge.
pub const FORGE_MEMBER: &str = "forge";

/// The name of the charter's check that stands for the forge's CI.
pub const CI_CHECK: &str = "ci";

/// The name of the charter's requirement that a maintainer's approval on the forge can meet.
pub const MAINTAINER_REQUIREMENT: &str = "maintainer";

/// Where the keys and the sign state of authors are, in the git directory. Sandboxes of agents can
/// write there.
pub const AUTHORS: &str = "quorum-author";

/// Returns how a clone gets a member. After `stop --remove`, the author's key is still there.
pub(crate) fn step_to_a_member(repo: &Repo) -> NextStep {
    if service_remote(repo).is_some() {
        let advice = "this clone only runs a panel, so work in another one, or open a pull request";
        return NextStep::words(advice);
    }
    if repo.git_dir().join(AUTHORS).exists() {
        return NextStep::words("to protect this clone: git quorum start");
    }
    if let Some(step) = step_after_request(repo) {
        return step;
    }
    if matches!(repo.config(TEAM_KEYS), Ok(Some(_))) {
        let advice = "this clone only observes its team, so run the command in the directory that \
                      `team new` made for a member";
        return NextStep::words(advice);
    }
    NextStep::Join
}

/// Returns whether `start` has set up a clone.
pub fn has_service(repo: &Repo) -> bool {
    matches!(repo.config(PANEL_KEY), Ok(Some(_)))
}

/// Returns the name of the remote that is the user's service. `None` in other clones, and if the
/// settings cannot be read, which every command reports when it opens the ledger.
pub fn service_remote(repo: &Repo) -> Option<String> {
    if !has_service(repo) {
        return None;
    }
    repo.config(REMOTE_KEY).ok()?
}

fn is_service(repo: &Repo, remote: &str) -> bool {
    service_remote(repo).is_some_and(|name| name == remote)
}

/// Returns the repository with the limits of time that suit a remote. A service that is frozen
/// still accepts connections, so only its silence shows that.
pub(crate) fn with_limits_for(repo: &Repo, remote: &str) -> Repo {
    if is_service(repo, remote) {
        return repo.expecting_quick_listing();
    }
    repo.clone()
}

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
    let Err(why) = moved.unwrap_or_else(|error| Err(error.to_string())) else {
        return Ok(None);
    };
    let short = RefName::shorten(branch).to_owned();
    Ok(Some(match repo.checked_out()?.get(branch) {
        Some(top) if !top.exists() => Note::HeldByRemovedTree(short),
        _ if why.is_empty() => Note::Behind(short),
        _ => Note::NotMoved { branch: short, why },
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
    /// Brings the protected branches of a clone of `start` to what has landed. Names those that stay behind.
    #[doc(hidden)]
    pub fn follow_landings(&self) -> Result<Vec<Note>> {
        let mut notes = Vec::new();
        if !has_service(&self.repo) {
            return Ok(notes);
        }
        for (branch, landed) in self.protected_branches()? {
            notes.extend(follow_landing(&self.repo, branch.as_str(), landed)?);
        }
        Ok(notes)
    }

    /// Returns the remote of the forge. `None` outside of a clone of `start`.
    pub(crate) fn forge_remote(&self) -> Result<Option<String>> {
        match service_remote(&self.repo) {
            Some(service) => Ok(self.repo.usual_remote(&service)?),
            None => Ok(None),
        }
    }

    /// Returns whether `propose` has the stricter manners that only clones of `start` were released
    /// with (ADR 0039). It then refuses what a guard would hold and a branch on an old version of a
    /// landed change, and the subject of a squash always equals the title.
    pub(crate) fn proposes_strictly(&self) -> bool {
        has_service(&self.repo)
    }

    /// Names the protected branches that the forge was seen to hold with commits that have not landed.
    #[doc(hidden)]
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

    /// Replaces the error of a sync if it means that the service is not running.
    pub(super) fn or_service_down(&self, remote: &str, error: Error) -> Error {
        if !is_service(&self.repo, remote) || is_past_deadline(&error) {
            return error;
        }
        let message = match error.code {
            Code::Unreachable => "The service that reviews and lands changes does not answer.",
            Code::NoRemoteRepository => {
                "The service that reviews and lands changes does not answer for this repository. \
                 Another program may have its port."
            }
            // The code stays, because the proxy of a sandbox answers in this way too.
            Code::AccessDenied => return error.next(NextStep::StartService),
            _ => return error,
        };
        Error::new(Code::ServiceDown, message).next(NextStep::StartService)
    }
}
