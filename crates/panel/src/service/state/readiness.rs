//! The one value for a panel's health, which `doctor`, `status`, `notify` and `/healthz` show.

use std::fmt;

use git_quorum_repository::wording::counted;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Whether a panel can clear changes now.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Readiness {
    /// The verdict. Only `failing` makes a health check fail.
    pub status: HealthStatus,
    /// How many more machines may fail. Absent unless a running panel is one of several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spare_machines: Option<usize>,
    /// What is wrong, in untrusted sentences.
    pub problems: Vec<String>,
}

/// The verdict on a panel.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum HealthStatus {
    /// Nothing is known to be down.
    #[default]
    Healthy,
    /// A reviewer or a machine is down, and the others make a quorum.
    Degraded,
    /// Changes wait until the problems are solved.
    Failing,
    /// The panel has not begun to work yet.
    Starting,
    /// Its owner has stopped it.
    Stopped,
}

impl Readiness {
    pub fn of(status: HealthStatus) -> Self {
        Self {
            status,
            ..Self::default()
        }
    }

    pub(crate) fn failing(problem: &str) -> Self {
        let mut readiness = Self::default();
        readiness.fail(problem.to_owned());
        readiness
    }

    pub fn is_failing(&self) -> bool {
        self.status == HealthStatus::Failing
    }

    /// Adds a problem that holds changes up.
    pub(crate) fn fail(&mut self, problem: String) {
        self.status = HealthStatus::Failing;
        self.problems.push(problem);
    }

    /// Adds a problem that a quorum can tolerate.
    pub(crate) fn degrade(&mut self, problem: String) {
        if !self.is_failing() {
            self.status = HealthStatus::Degraded;
        }
        self.problems.push(problem);
    }
}

impl fmt::Display for Readiness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.status {
            HealthStatus::Healthy => "The panel is healthy.",
            HealthStatus::Degraded => "The panel still has a quorum.",
            HealthStatus::Failing => "The panel cannot get changes through.",
            HealthStatus::Starting => "The panel has not begun to work yet.",
            HealthStatus::Stopped => "The panel is stopped.",
        })?;
        for problem in &self.problems {
            write!(f, " {problem}")?;
        }
        match self.spare_machines {
            _ if self.is_failing() => Ok(()),
            None => Ok(()),
            Some(0) => f.write_str(" No further machine may fail."),
            Some(count) => write!(f, " {} may fail.", counted(count, "more machine")),
        }
    }
}
