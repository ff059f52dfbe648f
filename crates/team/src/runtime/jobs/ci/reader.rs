//! What a tester needs to know from the forge. The crate `panel` has the implementation.

use git_quorum_core::charter::{CiName, CiNames, RefName};
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use crate::Code;
use crate::changes::checks::ci_cause::unchecked;
use crate::ci_change::CiChange;
use crate::error::{Error, Result};

/// Returns the reader for the forge of a remote. It may use the network.
pub(crate) type ConnectCi = fn(&Repo, &str) -> Result<Box<dyn CiReader>>;

/// The `ConnectCi` of a program that has no clients for forges.
pub fn without_forges(_repo: &Repo, _remote: &str) -> Result<Box<dyn CiReader>> {
    let message =
        "This build of git-quorum cannot read a forge's CI, because it has no HTTP client.";
    let hint = "install it again without --no-default-features: cargo install --locked --path .";
    let error = Error::new(Code::NoCommand, message).hint(hint);
    Err(unchecked(
        error,
        "the tester's build cannot read a forge's CI.",
    ))
}

/// Reads the CI of one repository. Calls block. The caller repeats those that fail for now.
pub trait CiReader: Send {
    /// Fails if the named workflows would not test a change as they should. Uses no network.
    fn examine(&self, change: &CiChange) -> Result<()>;

    /// Returns what the push of a commit to a branch has led to. `branch` lacks `refs/heads/`.
    fn read(&self, names: &CiNames, branch: &str, commit: Oid) -> Result<CiReading>;

    /// Returns the page of a failure, if that is the latest result of `name` for a commit which has
    /// landed on the ref `target`. Starts nothing.
    fn known_failure(&self, name: &CiName, target: &RefName, commit: Oid)
    -> Result<Option<String>>;
}

/// The CI of one commit on one branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CiReading {
    /// Whether a named workflow has a run there.
    pub has_runs: bool,
    pub state: CiState,
}

/// How far the named results are. All texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CiState {
    /// These have not appeared, and none has failed.
    Missing(Vec<String>),
    /// All have appeared. These have not ended, and none has failed.
    Running(Vec<String>),
    Passed(CiPass),
    /// The change is at fault.
    Failed(CiFailure),
    /// One has ended, and says nothing about the change.
    NoResult(CiFailure),
}

/// Every named result is a success.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CiPass {
    /// The pages of the results.
    pub links: Vec<String>,
    /// The jobs that the named runs have skipped, each with the file of its workflow.
    pub skipped_jobs: Vec<String>,
}

/// A named result has failed, or was cancelled or skipped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CiFailure {
    pub name: CiName,
    /// What has happened to it, as in "was cancelled".
    pub ending: String,
    /// Its page.
    pub link: Option<String>,
    /// The lines that lead up to the error of the job that is the cause. Empty if there is no log.
    pub log: String,
}
