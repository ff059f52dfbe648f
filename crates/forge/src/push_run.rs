//! The workflow runs that a push starts, and their jobs.

use crate::{CheckState, Run};

/// A run that a push has started.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PushRun {
    /// The branch that was pushed. GitHub names a tag in the same way.
    pub branch: String,
    /// The path of the workflow below the forge's directory. Gitea also runs those in subdirectories.
    pub path: String,
    /// The run.
    pub run: Run,
}

/// One job of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Job {
    /// The id, which leads to its log.
    pub id: u64,
    /// The name, which the workflow chooses.
    pub name: String,
    /// How far the job is.
    pub state: CheckState,
    /// Whether a runner has taken it.
    pub has_started: bool,
    /// Whether one of its steps has failed. A job also fails if its runner is lost.
    pub has_failed_step: bool,
    /// When it began, in seconds since 1970.
    pub started_at: Option<u64>,
    /// When it ended.
    pub completed_at: Option<u64>,
}
