//! The workflow runs that a push starts, and their jobs.

use crate::{CheckState, Run};

/// A run that a push has started.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PushRun {
    /// The branch that was pushed. GitHub names a tag in the same way.
    pub branch: String,
    /// The run.
    pub run: Run,
}

/// One job of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Job {
    /// The name, which the workflow chooses.
    pub name: String,
    /// How far the job is.
    pub state: CheckState,
}
