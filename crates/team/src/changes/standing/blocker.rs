//! What keeps a change from landing.

use schemars::JsonSchema;
use serde::Serialize;

/// What keeps a change from landing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Blocker {
    /// Approvals are missing.
    Reviews,
    /// Passed checks are missing.
    Checks,
    /// Votes are missing.
    Votes,
    /// The ref has not moved to the decision.
    Landing,
    /// It is decided, and cannot land. Somebody moved its ref without a decision, agreement is
    /// broken, or the ref is no longer protected.
    CannotLand,
    /// It has all approvals, and waits for its turn.
    Queue,
    /// An open batch carries it.
    Batch,
    /// A member rejects it.
    Objection,
    /// A check cannot pass.
    FailedCheck,
    /// It conflicts with a change that was decided first.
    Conflict,
    /// The charter now asks it to cite a decided answer.
    MissingAnswer,
    /// Its ref has moved on, and the rules permit no renewal.
    Outdated,
    /// No program takes it further: a person must judge it.
    Person,
    /// It is built on a change that is not decided yet.
    Stack,
    /// It is approved, and a panel has not opened its pull request yet.
    Request,
    /// It is cleared, and the forge has not merged its pull request yet.
    Merge,
}

impl Blocker {
    /// Returns the blocker in a word or two.
    pub fn label(self) -> &'static str {
        match self {
            Self::Reviews => "Awaits reviews",
            Self::Checks => "Awaits checks",
            Self::Votes => "Approved",
            Self::Queue | Self::Batch => "Queued",
            Self::Landing => "Landing",
            Self::Request => "Awaits its request",
            Self::Merge => "Ready to merge",
            Self::Stack => "Stacked",
            Self::Person => "Needs the owner",
            Self::CannotLand => "Cannot land",
            Self::Objection => "Objection",
            Self::FailedCheck => "Check failed",
            Self::Conflict => "Conflict",
            Self::MissingAnswer | Self::Outdated => "Outdated",
        }
    }
}
