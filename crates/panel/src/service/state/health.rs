//! What a panel knows and its ledger does not: how its reviewers are doing, which jobs run, and
//! whether the checks pass on the main branch.
//!
//! The file is for people. No verdict and no signature depends on it.

use std::collections::BTreeMap;
use std::fmt;
use std::num::NonZeroU16;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_team::changes::refs::conflict_queue::ConflictQueue;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::request::OpenRequest;

/// The state of a panel. It holds no time that moves, so an idle panel never rewrites it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Health {
    /// The reviewers, by name.
    pub reviewers: BTreeMap<MemberName, ReviewerHealth>,
    /// The reviews and checks that run now.
    pub jobs: Vec<RunningJob>,
    /// The checks whose result on the main branch is known.
    pub main: Vec<MainCheck>,
    /// The changes that are not reviewed yet because of another change, each with that change.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub waiting: BTreeMap<EntryId, EntryId>,
    /// The changes that wait for a turn or resolve a conflict, in their order. Absent if there are none.
    #[serde(default, skip_serializing_if = "ConflictQueue::is_empty")]
    pub line: ConflictQueue,
    /// What reviewers have used for the changes that they read in the last seven days.
    #[serde(default)]
    pub week: Usage,
    /// The limits on reviews. Absent unless the panel runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<Limits>,
    /// The open pull requests. Absent in direct mode, and while the forge cannot be read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requests: Vec<OpenRequest>,
    /// Which reviewed commits the forge refuses, and its untrusted words. Absent if it takes all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unpublished: Option<String>,
    /// The first few ledgers on the forge that claim to continue this one. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rival_ledgers: Vec<EntryId>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ReviewerHealth {
    pub state: ReviewerState,
    /// Why its last run had no result. `None` after a verdict.
    pub cause: Option<String>,
    /// What its program said about that, shortened and without secrets. Untrusted. Absent after a
    /// verdict, and if it said nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// When it may run again after a lack of quota or of a login, in seconds since 1970.
    pub retry_at: Option<u64>,
    /// What it has used today, in UTC.
    pub today: Usage,
    /// Whether `start --login` can log it in.
    #[serde(default)]
    pub has_login: bool,
    /// Whether no verdict can be expected from it, or from a stand-in.
    #[serde(skip)]
    pub is_down: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReviewerState {
    Ready,
    Reviewing,
    /// The owner has paused it.
    Paused,
    OutOfQuota,
    NeedsLogin,
    CannotStart,
}

/// The owner's limits on reviews, and how many changes each of them holds up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Limits {
    /// How many reviews run at once. `None` if they share the jobs of the service.
    pub parallel_reviews: Option<NonZeroU16>,
    /// How many runs of reviewers each author gets in a day.
    pub reviews_per_day: u32,
    /// How many changes have a review that waits for another job to end.
    pub held_by_parallel_reviews: usize,
    /// How many changes get no review today.
    pub held_by_reviews_per_day: usize,
}

/// The runs of a reviewer, and what its program reports about them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Usage {
    pub runs: u32,
    /// How many of the runs have reported a cost.
    #[serde(default)]
    pub priced_runs: u32,
    pub input_tokens: u64,
    pub output_tokens: u64,
    /// In US dollars. `None` if the program reports none.
    pub cost: Option<f64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunningJob {
    /// The reviewer or tester.
    pub member: MemberName,
    /// `None` for a review.
    pub check: Option<MemberName>,
    /// The change id. `None` for a check of the main branch.
    pub change: Option<EntryId>,
    /// When it started, in seconds since 1970.
    pub since: u64,
    /// The file that grows while a check runs.
    pub log: Option<PathBuf>,
}

/// The result of a check on the main branch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MainCheck {
    pub check: MemberName,
    /// The short name of the branch.
    pub branch: String,
    pub commit: Oid,
    pub passed: bool,
    /// How the command ended. After a failure, the end of its output follows. Untrusted.
    pub text: String,
    /// The whole output of the run.
    pub log: Option<PathBuf>,
    /// How long a run on this branch takes at most. `None` if that is not known.
    #[serde(skip)]
    pub longest_run: Option<Duration>,
    /// What a trial that has passed tells the owner, in sentences.
    #[serde(skip)]
    pub findings: Vec<String>,
}

impl Health {
    /// Returns the open request whose head has this proposal.
    pub fn request_of(&self, proposal: EntryId) -> Option<&OpenRequest> {
        self.requests
            .iter()
            .find(|it| it.proposals.contains(&proposal))
    }

    /// Returns the open requests of which the ledger says nothing, such as drafts.
    pub fn unproposed_requests(&self) -> impl Iterator<Item = &OpenRequest> {
        self.requests.iter().filter(|it| it.proposals.is_empty())
    }

    /// Returns the checks that fail on the main branch.
    pub fn red_checks(&self) -> impl Iterator<Item = &MainCheck> {
        self.main.iter().filter(|check| !check.passed)
    }
}

impl fmt::Display for MainCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.passed { "passes" } else { "fails" };
        let (branch, commit) = (quote::line(&self.branch), self.commit.short());
        write!(f, "the check {} {verb} on {branch} at {commit}", self.check)?;
        match &self.log {
            Some(log) if !self.passed => write!(f, "; its log is {}", quote::path(log)),
            _ => Ok(()),
        }
    }
}

impl std::iter::Sum for Usage {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, it| Self {
            runs: sum.runs.saturating_add(it.runs),
            priced_runs: sum.priced_runs.saturating_add(it.priced_runs),
            input_tokens: sum.input_tokens.saturating_add(it.input_tokens),
            output_tokens: sum.output_tokens.saturating_add(it.output_tokens),
            cost: sum.cost.into_iter().chain(it.cost).reduce(|a, b| a + b),
        })
    }
}

impl Usage {
    /// Adds what a program reports about one run.
    pub(crate) fn add(&mut self, reported: &Value) {
        let count = |field| reported.get(field).and_then(Value::as_f64).unwrap_or(0.0) as u64;
        // Claude Code leaves cached tokens out of `input_tokens`.
        for field in [
            "input_tokens",
            "cache_creation_input_tokens",
            "cache_read_input_tokens",
        ] {
            self.input_tokens = self.input_tokens.saturating_add(count(field));
        }
        self.output_tokens = self.output_tokens.saturating_add(count("output_tokens"));
        if let Some(cost) = reported.get("cost_usd").and_then(Value::as_f64) {
            *self.cost.get_or_insert(0.0) += cost;
            self.priced_runs = self.priced_runs.saturating_add(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn usage_counts_each_token_once_and_has_a_cost_only_if_one_is_reported() {
        let mut usage = Usage::default();
        usage.add(&json!({"input_tokens": 10, "cached_input_tokens": 4, "output_tokens": 1}));
        assert_eq!((usage.input_tokens, usage.cost), (10, None));
        usage.add(&json!({"input_tokens": 5, "cache_read_input_tokens": 20, "cost_usd": 0.25}));
        usage.add(&json!({"output_tokens": "many", "cost_usd": 0.5}));
        assert_eq!((usage.input_tokens, usage.output_tokens), (35, 1));
        assert_eq!((usage.cost, usage.priced_runs), (Some(0.75), 2));
    }
}
