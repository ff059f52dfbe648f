//! How a clone runs tests: the settings that keep proposed code away from the keys, and the options
//! of a member's last watcher (ADR 0060).

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::watch_mark::{file_of, has_checked};
use crate::charter::MemberName;
use crate::client::error::{Error, Result};
use crate::client::file::{json_line, replace};
use crate::repo::{RUNNER, Repo};

/// The setting that says that watchers and `check` confine the commands of the charter.
pub const CONFINE_KEY: &str = "quorum.confine";

/// The shell command that keeps proposed code away from the user's files. `None` if none is set.
pub fn runner(repo: &Repo) -> Result<Option<String>> {
    // After a final line break, the shell would run the arguments without the runner.
    let setting = repo.config(RUNNER)?.map(|text| text.trim().to_owned());
    Ok(setting.filter(|text| !text.is_empty()))
}

/// Returns whether a clone confines its tests without `--confine`. A runner takes the place of that.
pub fn confines_tests(repo: &Repo) -> Result<bool> {
    Ok(repo.is_on(CONFINE_KEY)? && runner(repo)?.is_none())
}

/// The options with which a member's watcher runs tests.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatcherTests {
    /// The arguments of `--env`. Their values may be secrets.
    pub environment: Vec<String>,
    /// How many seconds a command may run.
    pub timeout: u64,
    /// Whether it runs them in a confinement that also blocks sockets.
    pub blocks_sockets: bool,
}

impl WatcherTests {
    /// Returns `None` if the file is missing or damaged. That takes no protection away, and the next
    /// watcher writes the file again.
    pub fn read(repo: &Repo, member: &MemberName) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(path(repo, member)).ok()?).ok()
    }

    /// Saves the options in a file that only the user may read.
    pub fn save(&self, repo: &Repo, member: &MemberName) -> Result<()> {
        if Self::read(repo, member).as_ref() == Some(self) {
            return Ok(());
        }
        let directory = repo.quorum_dir();
        repo.sharing()?
            .create_own_folder(&directory)
            .map_err(|error| Error::file(&directory, error))?;
        replace(&path(repo, member), json_line(self)?.as_bytes())
    }
}

fn path(repo: &Repo, member: &MemberName) -> PathBuf {
    file_of(repo, "tests", Some(member))
}

/// Returns whether a member has a watcher, running or not, that tests only code which a quorum has
/// approved. If the settings cannot be read, it is taken to be such a watcher.
pub(crate) fn tests_only_approved(repo: &Repo, member: &MemberName) -> bool {
    let Some(tests) = WatcherTests::read(repo, member) else {
        // The watcher of an earlier release has left only its mark.
        return has_checked(repo, member);
    };
    let is_isolated = matches!(runner(repo), Ok(Some(_)))
        || (tests.blocks_sockets && matches!(confines_tests(repo), Ok(true)));
    !is_isolated || !tests.environment.is_empty()
}
