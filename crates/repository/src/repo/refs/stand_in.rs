//! Stands in for our `reference-transaction` hook while this program moves its own refs
//! (`ledger-spec/clone.md`, section 3).
//!
//! For those refs the hook only sets the stale mark, and Git would start it twice for each of them.

use std::io::{self, Write as _};
use std::path::PathBuf;

use crate::repo::settings::present_hooks::Hooks;
use crate::repo::{HOOKS_PATH, Repo, RepoError, Sharing, hook_name};

const EVENT: &str = "reference-transaction";

/// The directory of the temporary refs of a fetch.
pub(in crate::repo) const ARRIVALS: &str = "refs/git-quorum-fetch/";

/// The directories of the refs that only this program uses.
const OWN_REFS: [&str; 2] = ["refs/quorum/", ARRIVALS];

/// Must live until Git has ended. The default leaves everything to the hooks.
#[derive(Default)]
pub(in crate::repo) struct StandIn {
    mark: Option<Mark>,
}

struct Mark {
    path: PathBuf,
    sharing: Sharing,
}

impl Repo {
    /// Returns the file that marks the list of protected patterns as out of date.
    pub fn stale_mark(&self) -> PathBuf {
        self.quorum_dir().join("protected.stale")
    }

    /// Prepares a command that moves the refs of these names.
    ///
    /// Git cannot skip one hook of a chain, so all hooks run if the user has one of her own.
    pub(in crate::repo) fn stand_in_for_hook<'a>(
        &self,
        mut names: impl Iterator<Item = &'a str>,
    ) -> Result<StandIn, RepoError> {
        let is_own = |name: &str| OWN_REFS.iter().any(|prefix| name.starts_with(prefix));
        if !names.all(is_own) || self.hooks_for(EVENT)? != Hooks::OnlyOurs {
            return Ok(StandIn::default());
        }
        let mark = Mark {
            path: self.stale_mark(),
            sharing: self.sharing()?,
        };
        Ok(match mark.set() {
            Ok(()) => StandIn { mark: Some(mark) },
            // The hook tries again.
            Err(_) => StandIn::default(),
        })
    }
}

impl StandIn {
    /// Returns the settings for the command.
    pub(crate) fn settings(&self) -> Vec<(String, &'static str)> {
        match self.mark {
            Some(_) => vec![
                (HOOKS_PATH.to_owned(), "/dev/null"),
                (format!("hook.{}.enabled", hook_name(EVENT)), "false"),
            ],
            None => Vec::new(),
        }
    }
}

impl Drop for StandIn {
    /// Sets the mark again, because a hook removes it after two seconds, and Git may have taken longer.
    fn drop(&mut self) {
        if let Some(mark) = &self.mark {
            // The next move of these refs sets the mark too.
            let _ = mark.set();
        }
    }
}

impl Mark {
    fn set(&self) -> io::Result<()> {
        // Only the time of the file counts, and only its owner could set that directly.
        self.sharing.open(&self.path)?.write_all(b"\n")
    }
}
