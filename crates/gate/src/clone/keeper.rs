//! What the hooks do differently in the clone of a panel (spec, "Clones").

use git_quorum_repository::repo::{Keeper, Repo};

use super::state::{ledger_remote, unreadable};
use crate::commands::PushedRef;
use crate::refusal::{Refusal, RefusalCode};

/// The provided methods are those of a team.
pub(super) trait Rules {
    /// Names who lands decisions.
    fn lander(&self) -> &'static str {
        "`git quorum team watch`"
    }

    /// Returns the remote to which landings are mirrored.
    fn forge(&self, _: &Repo) -> Result<Option<String>, Refusal> {
        Ok(None)
    }

    /// Returns the remotes without a gate, which may get only decided values of these refs.
    fn guarded_remotes(&self, _: &Repo, _: &[PushedRef]) -> Result<Vec<String>, Refusal> {
        Ok(Vec::new())
    }

    /// Fits the refusal of a local move to the person who reads it.
    fn explain(&self, _: &Repo, refusal: Refusal, _: &PushedRef) -> Refusal {
        refusal
    }
}

pub(super) fn rules(repo: &Repo) -> Result<&'static dyn Rules, Refusal> {
    Ok(match repo.kind().map_err(unreadable)?.keeper {
        Keeper::Team => &Team,
        Keeper::Panel { .. } => &Panel,
    })
}

struct Team;

impl Rules for Team {}

struct Panel;

impl Rules for Panel {
    fn lander(&self) -> &'static str {
        "the panel"
    }

    fn forge(&self, repo: &Repo) -> Result<Option<String>, Refusal> {
        repo.usual_remote(&ledger_remote(repo)?).map_err(unreadable)
    }

    /// These are the remotes that the settings choose for the refs, and the forge.
    fn guarded_remotes(&self, repo: &Repo, pushed: &[PushedRef]) -> Result<Vec<String>, Refusal> {
        let mut remotes = Vec::new();
        for moved in pushed {
            if let Some(remote) = repo.push_remote(&moved.name).map_err(unreadable)?
                && !remotes.contains(&remote)
            {
                remotes.push(remote);
            }
        }
        remotes.extend(self.forge(repo)?);
        Ok(remotes)
    }

    /// Whoever resets or deletes the branch here wants a clean copy of it. So no hint proposes to
    /// drop what has landed.
    fn explain(&self, repo: &Repo, refusal: Refusal, moved: &PushedRef) -> Refusal {
        const HELP: &str = "the branch holds only what has landed, so it needs no reset";
        if refusal.code == RefusalCode::WentBack || moved.new.is_none() {
            return refusal.with_help(HELP);
        }
        // No decision names a commit from before `start`.
        if let (Some(old), Some(new)) = (moved.old, moved.new)
            && let Ok(objects) = repo.objects()
            && objects.is_ancestor(new, old).unwrap_or(false)
        {
            let reason = format!("{} only moves forward", moved.name);
            return Refusal::new(RefusalCode::WentBack, reason, HELP);
        }
        refusal
    }
}
