//! The rules of a charter: the quorum, requirements and checks, and settings of voting.

use serde::{Deserialize, Serialize};

use super::Condition;

/// The rules by which the members of a charter decide.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CharterRules {
    /// Whether one fault domain may hold more than max(f, 1) votes.
    pub allow_concentrated_domains: bool,
    /// Whether approvals of a proposal count for the same change on a later decision.
    pub carry_over: bool,
    /// The checks that must have passed, by name.
    pub checks: Vec<Condition>,
    /// Whether approvals from the proposer's own fault domain count.
    pub own_approval_counts: bool,
    /// The round timeout: how long tools wait in round 0, in seconds.
    pub patience_seconds: u64,
    /// The number of members that make a quorum.
    pub quorum: usize,
    /// The approvals that are required in addition to the quorum, by name.
    pub requirements: Vec<Condition>,
}

impl CharterRules {
    /// The round timeout if a charter file names none, in seconds.
    pub const PATIENCE_SECONDS: u64 = 10;

    /// Returns rules that ask for this quorum and nothing else.
    pub fn with_quorum(quorum: usize) -> Self {
        Self {
            allow_concentrated_domains: false,
            carry_over: true,
            checks: Vec::new(),
            own_approval_counts: true,
            patience_seconds: Self::PATIENCE_SECONDS,
            quorum,
            requirements: Vec::new(),
        }
    }

    /// Returns the requirements, and then the checks.
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        self.requirements.iter().chain(&self.checks)
    }
}
