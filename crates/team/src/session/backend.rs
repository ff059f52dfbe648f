//! What a session does differently if the user's own panel keeps the ledger (ADR 0053).

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io;
use std::path::Path;

use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{Environment, Keeper, Repo, is_past_deadline};
use git_quorum_repository::store::Trust;

use super::own_key::step_after_request;
use super::project::{no_ledger, no_ledger_to_audit};
use super::remote_choice::usual_remote;
use super::settings::{AUTHORS, TEAM_KEYS, team_author};
use crate::{Code, Error, Result, hints};

/// The side of a clone's keeper that the client sees. The provided methods are those of a team.
pub trait Backend: Send + Sync {
    /// Explains why a clone has no ledger.
    fn no_ledger(&self, repo: &Repo, trust: Trust) -> Error {
        match trust {
            Trust::Nothing => no_ledger_to_audit(repo),
            _ => no_ledger(repo),
        }
    }

    /// Returns how a clone gets a member. After `stop --remove`, the author's key is still there.
    fn step_to_a_member(&self, repo: &Repo) -> Hint {
        if repo.git_dir().join(AUTHORS).exists() {
            return Hint::words("to protect this clone: git quorum start");
        }
        if let Some(step) = step_after_request(repo) {
            return step;
        }
        if matches!(repo.config(TEAM_KEYS), Ok(Some(_))) {
            let advice = "this clone only observes its team, so run the command in the directory \
                          that `team new` made for a member";
            return Hint::words(advice);
        }
        hints::join()
    }

    /// Fails if something else does the work of `team watch`.
    fn check_needs_watcher(&self) -> Result<()> {
        Ok(())
    }

    /// Fails if a panel still needs this clone's ledger and settings.
    fn check_may_leave(&self) -> Result<()> {
        Ok(())
    }

    /// Returns the remote to which landings are mirrored.
    fn forge(&self, _: &Repo) -> Result<Option<String>> {
        Ok(None)
    }

    /// Returns the remote by which other people know the repository.
    fn public_remote(&self, repo: &Repo) -> Result<Option<String>> {
        usual_remote(repo)
    }

    /// Returns the repository with the limits of time that suit a remote.
    fn with_limits_for(&self, repo: &Repo, _remote: &str) -> Repo {
        repo.clone()
    }

    /// Returns the repository in which a command that waits works.
    fn for_waiting(&self, repo: &Repo) -> Repo {
        repo.yielding_to_fetches()
    }

    /// Opens the repository at `start` again, if its remote needs the proxy that leads out of a
    /// sandbox.
    fn with_proxy(
        &self,
        repo: Repo,
        _start: &Path,
        _proxy: &OsStr,
        _: Environment,
    ) -> Result<Repo> {
        Ok(repo)
    }

    /// Adds what is known about a remote to the error of a sync.
    fn explain(&self, _remote: &str, error: Error) -> Error {
        error
    }

    /// Returns whether a service of this clone's owner keeps the ledger.
    fn has_panel(&self) -> bool {
        false
    }

    /// Returns whether the user's own branches follow the landings. She runs no `git pull` where her
    /// agents and her tester work in her clone.
    fn follows_landings(&self, repo: &Repo) -> Result<bool> {
        Ok(team_author(repo)?.is_some() && repo.has_remotes()?)
    }

    /// Sends a request to the service. Returns `None` if nobody answers.
    fn ask(&self, _: &Repo, _header: &str) -> Option<BTreeMap<String, Oid>> {
        None
    }

    /// Reads a saved answer to [`Backend::ask`]. `None` without a service, even if a former one
    /// has left an answer.
    fn saved_answer(&self, _: &Path) -> Option<io::Result<String>> {
        None
    }
}

pub fn of(repo: &Repo) -> Result<Box<dyn Backend>> {
    Ok(match &repo.kind()?.keeper {
        Keeper::Team => Box::new(Team),
        Keeper::Panel { remote } => Box::new(Panel {
            remote: remote.clone(),
        }),
    })
}

struct Team;

impl Backend for Team {}

struct Panel {
    /// The remote of the service. `None` until `start` has connected the clone.
    remote: Option<String>,
}

impl Backend for Panel {
    fn no_ledger(&self, _: &Repo, _: Trust) -> Error {
        let message =
            "Nothing is protected here, because `git quorum start` has not succeeded yet.";
        Error::new(Code::NoLedger, message).hint(hints::owner_starts())
    }

    fn step_to_a_member(&self, repo: &Repo) -> Hint {
        if self.remote.is_none() {
            return Team.step_to_a_member(repo);
        }
        let advice = "this clone only runs a panel, so work in another one, or open a pull request";
        Hint::words(advice)
    }

    fn check_may_leave(&self) -> Result<()> {
        let hint = Hint::after("first remove the panel", "git quorum stop --remove");
        Err(Error::new(Code::Usage, "This clone has a panel.").hint(hint))
    }

    fn check_needs_watcher(&self) -> Result<()> {
        let message = "This clone needs no `team watch`, because the service of `git quorum start` \
                       votes, tests and lands.";
        let hint = Hint::after("see whether it runs", "git quorum status");
        Err(Error::new(Code::NotFound, message).hint(hint))
    }

    fn forge(&self, repo: &Repo) -> Result<Option<String>> {
        match &self.remote {
            Some(service) => Ok(repo.usual_remote(service)?),
            None => Ok(None),
        }
    }

    fn public_remote(&self, repo: &Repo) -> Result<Option<String>> {
        self.forge(repo)
    }

    /// A service that is frozen still accepts connections, so only its silence shows that.
    fn with_limits_for(&self, repo: &Repo, remote: &str) -> Repo {
        if self.remote.as_deref() == Some(remote) {
            return repo.expecting_quick_listing();
        }
        repo.clone()
    }

    fn with_proxy(
        &self,
        repo: Repo,
        start: &Path,
        proxy: &OsStr,
        mut git: Environment,
    ) -> Result<Repo> {
        let Some(remote) = &self.remote else {
            return Ok(repo);
        };
        git.set("GIT_CONFIG_COUNT", "1");
        git.set("GIT_CONFIG_KEY_0", format!("remote.{remote}.proxy"));
        git.set("GIT_CONFIG_VALUE_0", proxy);
        git.set("NO_PROXY", "");
        git.set("no_proxy", "");
        Ok(Repo::of_user(start, git)?)
    }

    fn explain(&self, remote: &str, error: Error) -> Error {
        if self.remote.as_deref() != Some(remote) || is_past_deadline(&error) {
            return error;
        }
        let message = match error.code {
            Code::Unreachable => "The service that reviews and lands changes does not answer.",
            Code::NoRemoteRepository => {
                "The service that reviews and lands changes does not answer for this repository. \
                 Another program may have its port."
            }
            // The code stays, because the proxy of a sandbox answers in this way too.
            Code::AccessDenied => return error.hint(hints::start_service()),
            _ => return error,
        };
        Error::new(Code::ServiceDown, message).hint(hints::start_service())
    }

    fn has_panel(&self) -> bool {
        true
    }

    /// Authors share their fetches under a lock, so one that waits for a `git pull` would hold up all.
    fn for_waiting(&self, repo: &Repo) -> Repo {
        repo.clone()
    }

    fn follows_landings(&self, _: &Repo) -> Result<bool> {
        Ok(true)
    }

    fn ask(&self, repo: &Repo, header: &str) -> Option<BTreeMap<String, Oid>> {
        let remote = self.remote.as_deref()?;
        // Callers also sync, which reports a service that is away.
        repo.expecting_quick_listing()
            .ask_service(remote, header)
            .ok()
    }

    fn saved_answer(&self, path: &Path) -> Option<io::Result<String>> {
        self.remote.is_some().then(|| std::fs::read_to_string(path))
    }
}
