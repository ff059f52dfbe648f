//! The states of a proposal.

use schemars::JsonSchema;
use serde::Serialize;

/// The state of a proposal, according to the ledger and to the value of its ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ProposalState {
    /// It needs approvals.
    Open,
    /// A quorum approves it, and votes are under way.
    Approved,
    /// It is decided, and its ref does not hold it yet. If a forge merges the ref, an objection or
    /// a failed check can still stop it.
    Decided,
    /// Its ref holds it, or a later decision.
    Landed,
    /// So many members reject it that a quorum cannot approve it.
    Rejected,
    /// Its proposer withdrew or replaced it.
    Withdrawn,
    /// Its ref has moved on or is no longer protected, or its author is no longer a member.
    Stale,
    /// Everybody has approved it who must, and a rival was decided. Tools renew it when its
    /// turn comes.
    Queued,
    /// Another change was decided first, and no renewal can follow. `blocker` says why.
    Superseded,
    /// It was not decided, and its ref has everything that it would bring. Its commit came in with
    /// another change, or its files have these contents already.
    Contained,
    /// It is built on a change that is not decided yet. From format 5 on, members review it
    /// meanwhile. Otherwise only its author's clone knows it, and proposes it after that decision.
    Stacked,
}

impl ProposalState {
    /// The name of the state in JSON and in text.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Approved => "approved",
            Self::Decided => "decided",
            Self::Landed => "landed",
            Self::Rejected => "rejected",
            Self::Withdrawn => "withdrawn",
            Self::Stale => "stale",
            Self::Queued => "queued",
            Self::Superseded => "superseded",
            Self::Contained => "contained",
            Self::Stacked => "stacked",
        }
    }

    /// Whether it is decided.
    pub fn is_decided(self) -> bool {
        matches!(self, Self::Decided | Self::Landed)
    }

    /// Returns whether the change is decided, or its ref has all of it already.
    pub fn is_done(self) -> bool {
        self.is_decided() || self == Self::Contained
    }

    /// Whether it lost: members rejected it, a rival was decided, or its ref has moved on.
    pub(crate) fn is_lost(self) -> bool {
        matches!(self, Self::Rejected | Self::Superseded | Self::Stale)
    }

    /// Whether it can still be decided, as it is or renewed.
    pub fn is_open(self) -> bool {
        matches!(
            self,
            Self::Open | Self::Approved | Self::Queued | Self::Stacked
        )
    }
}

impl std::fmt::Display for ProposalState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(self.as_str())
    }
}
