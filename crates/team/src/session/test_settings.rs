//! How a clone runs tests: the settings that keep proposed code away from the keys, and the options
//! of a member's last watcher (ADR 0060).

use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;
use serde::{Deserialize, Serialize};

use super::settings_record::{Setting, TestSettings};
use super::watch_mark::file_of;
use crate::error::{Error, Result};
use crate::file::{json_line, replace};

/// What keeps a watcher from testing approved code, and what its operator can do.
pub const UNCONFINED_TESTS: &str = "This machine cannot confine tests, and fewer than a quorum approve \
    a change here. So the watcher runs no tests, which could read its key. Set quorum.runner, or trust \
    each approval with that key: git config quorum.unconfined true";

/// Returns whether the approvals that a proposal needs, or has, are those of a quorum. Such code may run
/// on a machine that cannot confine it (`ledger-spec/approvals.md`, "Tests").
pub(crate) fn has_approvals_of_quorum(tally: &Tally, id: EntryId) -> bool {
    // A stacked proposal also has the code of the changes below it.
    tally.undecided_below(id).chain([id]).all(|proposal| {
        let threshold = tally.approval_threshold(tally.charter_in_force(), proposal);
        threshold.is_some_and(|it| it.is_quorum()) || tally.is_approved_by_quorum(proposal)
    })
}

/// The shell command that keeps proposed code away from the user's files. `None` if none is set.
pub fn runner(repo: &Repo) -> Result<Option<String>> {
    Ok(TestSettings::of(repo)?.runner().map(str::to_owned))
}

/// The options with which a member's watcher runs tests.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatcherTests {
    /// The arguments of `--env`. Their values may be secrets.
    pub environment: Vec<String>,
    /// How many seconds a command may run.
    pub timeout: u64,
    /// Whether it runs them in a confinement that also keeps them from sockets and local services.
    pub blocks_sockets: bool,
    /// Whether its machine cannot confine them, and nobody has accepted that.
    #[serde(default)]
    pub is_unprotected: bool,
    /// Whether it has `--warm`.
    #[serde(default)]
    pub is_warm: bool,
}

impl WatcherTests {
    /// Returns `None` if the file is missing or damaged. That takes no protection away, and the next
    /// watcher writes the file again.
    pub fn read(repo: &Repo, member: &MemberName) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(path(repo, member)).ok()?).ok()
    }

    /// The same for running tests with these options. An author may have edited the file, so the
    /// clone's record must have them too.
    pub fn read_confirmed(repo: &Repo, member: &MemberName) -> Result<Option<Self>> {
        let Some(mut tests) = Self::read(repo, member) else {
            return Ok(None);
        };
        if let Some(recorded) = TestSettings::recorded(repo)? {
            tests.is_warm &= recorded.has(&Setting::Warm);
            tests
                .environment
                .retain(|given| recorded.has(&Setting::Variable(given.clone())));
        }
        Ok(Some(tests))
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

/// Returns whether a member's watcher works in this clone, and may run code without approvals.
pub(crate) fn tests_unapproved_here(repo: &Repo, member: &MemberName) -> bool {
    WatcherTests::read(repo, member).is_some() && !watcher_refuses(repo, member, false, false)
}

/// Returns whether a member has a watcher, running or not, that would refuse to test a proposal.
/// `is_approved` says whether that lacks only checks.
pub(crate) fn watcher_refuses(
    repo: &Repo,
    member: &MemberName,
    is_approved: bool,
    has_approvals_of_quorum: bool,
) -> bool {
    let Some(tests) = WatcherTests::read(repo, member) else {
        return false;
    };
    // This only chooses tasks. A setting that cannot be read stops the command of such a task.
    let settings = TestSettings::of(repo).unwrap_or_default();
    let has_runner = settings.runner().is_some();
    let is_waived = settings.waives_confinement();
    if is_approved {
        return tests.is_unprotected && !(has_runner || is_waived || has_approvals_of_quorum);
    }
    let is_isolated = has_runner || (tests.blocks_sockets && !is_waived);
    !is_isolated || !tests.environment.is_empty()
}
