//! How a clone runs tests: the settings that keep proposed code away from the keys, and the options
//! of a member's last watcher (ADR 0060).

use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{RUNNER, Repo};
use serde::{Deserialize, Serialize};

use super::watch_mark::{file_of, has_checked};
use crate::client::error::{Error, Result};
use crate::client::file::{json_line, replace};

/// The setting that says that watchers and `check` confine the commands of the charter.
pub const CONFINE_KEY: &str = "quorum.confine";

/// The setting with which an operator lets code reach her key that fewer than a quorum have approved.
pub const UNCONFINED_KEY: &str = "quorum.unconfined";

/// What keeps a watcher from running such code, and what its operator can do.
pub const UNCONFINED_TESTS: &str = "Fewer than a quorum approve a change here, so the watcher runs no \
    tests that could read its key. Start it with --confine, or set quorum.runner. If the machine has \
    nothing else to protect and you trust each approval with that key: git config quorum.unconfined true";

/// Returns whether the code of a proposal may run with neither confinement nor a runner
/// (`ledger-spec/approvals.md`, "Tests"). Under the quorum, that is a question of approvals alone.
pub(crate) fn may_reach_keys(repo: &Repo, tally: &Tally, id: EntryId) -> Result<bool> {
    let has_enough = |proposal| {
        let threshold = tally.approval_threshold(tally.charter_in_force(), proposal);
        threshold.is_some_and(|it| it.is_quorum()) || tally.is_approved_by_quorum(proposal)
    };
    // A stacked proposal also has the code of the changes below it.
    Ok(tally.undecided_below(id).chain([id]).all(has_enough) || repo.is_on(UNCONFINED_KEY)?)
}

/// Returns whether a clone's watcher runs only code that a quorum approves, whatever the approval rule
/// asks for.
pub fn waits_for_quorum(repo: &Repo) -> Result<bool> {
    Ok(runner(repo)?.is_none() && !repo.is_on(CONFINE_KEY)? && !repo.is_on(UNCONFINED_KEY)?)
}

/// Returns whether the settings of a clone keep its watcher from testing an approved proposal. If they
/// cannot be read, they do.
pub(crate) fn lacks_protection_for(repo: &Repo, tally: &Tally, id: EntryId) -> bool {
    !matches!(may_reach_keys(repo, tally, id), Ok(true)) && waits_for_quorum(repo).unwrap_or(true)
}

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
