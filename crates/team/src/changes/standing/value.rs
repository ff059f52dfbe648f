//! Where a change stands, and the plain names that the JSON has for that.

use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::Serialize;

use super::blocker::Blocker;
use crate::Code;

/// Where a change stands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(into = "StandingFields")]
#[non_exhaustive]
pub enum Standing {
    /// Approvals are missing.
    Reviews,
    /// Passed checks are missing.
    Checks,
    /// Votes are missing.
    Votes,
    /// It has all approvals, and waits for its renewal.
    Queued,
    /// An open batch carries it.
    Batched,
    /// It is built on a change that is not decided yet.
    Stacked {
        /// Whether a change below it cannot land as it is.
        is_stuck: bool,
    },
    /// It is approved, and a panel has not opened its pull request yet.
    Request,
    /// It is cleared, and the forge has not merged its pull request yet.
    Merge,
    /// It is decided, and its ref has not moved yet.
    Landing {
        /// Whether the ref can move to this very decision, or only to a later one.
        is_direct: bool,
    },
    /// It is decided, but its ref has a value from which no decision leads to it.
    CannotLand,
    /// A member rejects it.
    Rejected(Rejection),
    /// A check cannot pass.
    FailedCheck {
        /// Whether the author has asked for one more run, which has no result yet.
        is_retried: bool,
    },
    /// It conflicts with a change that was decided first.
    Conflict,
    /// The charter now asks it to cite a decided answer.
    MissingAnswer,
    /// Its ref has moved on, and the rules permit no renewal.
    Outdated,
    /// No program takes it further. The text says who leaves it to a person, and why.
    NeedsPerson(String),
    /// It has had its effect: its ref has all of it, or it is a decided charter or answer.
    Done,
    /// This member does not want it.
    Closed(MemberName),
    /// Its author has withdrawn or replaced it.
    Withdrawn,
    /// It has lost, and nobody takes it up: it was repeated, it is a batch, or its author has left.
    Lapsed,
}

/// What a rejection means for its change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rejection {
    /// The change goes no further without its author.
    Stops,
    /// The author disputes it, and the panel has yet to hear her.
    Disputed,
    /// Other members can still approve the change.
    Outvotable,
}

impl Standing {
    /// Returns what keeps the change from landing. `None` if it is done, or nobody works on it.
    pub fn blocker(&self) -> Option<Blocker> {
        Some(match self {
            Self::Reviews => Blocker::Reviews,
            Self::Checks => Blocker::Checks,
            Self::Votes => Blocker::Votes,
            Self::Queued => Blocker::Queue,
            Self::Batched => Blocker::Batch,
            Self::Stacked { .. } => Blocker::Stack,
            Self::Request => Blocker::Request,
            Self::Merge => Blocker::Merge,
            Self::Landing { .. } => Blocker::Landing,
            Self::CannotLand => Blocker::CannotLand,
            Self::Rejected(_) | Self::Closed(_) => Blocker::Objection,
            Self::FailedCheck { .. } => Blocker::FailedCheck,
            Self::Conflict => Blocker::Conflict,
            Self::MissingAnswer => Blocker::MissingAnswer,
            Self::Outdated => Blocker::Outdated,
            Self::NeedsPerson(_) => Blocker::Person,
            Self::Done | Self::Withdrawn | Self::Lapsed => return None,
        })
    }

    /// Returns the member who has closed the change.
    pub fn closed_by(&self) -> Option<&MemberName> {
        match self {
            Self::Closed(member) => Some(member),
            _ => None,
        }
    }

    /// Returns who leaves the change to a person, and why.
    pub fn needs_person(&self) -> Option<&String> {
        match self {
            Self::NeedsPerson(why) => Some(why),
            _ => None,
        }
    }

    /// Returns whether nobody has a turn any more.
    pub fn has_ended(&self) -> bool {
        matches!(
            self,
            Self::Done | Self::Closed(_) | Self::Withdrawn | Self::Lapsed
        )
    }
}

/// The fields with which the JSON renders a standing.
#[derive(Serialize, JsonSchema)]
pub(super) struct StandingFields {
    /// What keeps it from landing. Absent if it has landed, or if nobody works on it any more.
    #[serde(skip_serializing_if = "Option::is_none")]
    blocker: Option<Blocker>,
    /// The member who has closed it, because it is not wanted.
    #[serde(skip_serializing_if = "Option::is_none")]
    closed_by: Option<MemberName>,
    /// Who leaves it to the person, and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs_person: Option<String>,
}

impl From<Standing> for StandingFields {
    fn from(standing: Standing) -> Self {
        Self {
            blocker: standing.blocker(),
            closed_by: standing.closed_by().cloned(),
            needs_person: standing.needs_person().cloned(),
        }
    }
}

/// How far a change has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    /// Its ref has it.
    Landed,
    /// A member rejects it.
    Objection,
    /// A check failed.
    FailedCheck,
    /// No program takes it further.
    NeedsPerson,
    /// Its ref or the change below it has moved on, and it must be proposed again.
    Outdated,
    /// It is withdrawn, or it is decided and cannot land.
    Ended,
    /// It waits for reviews, checks or its turn.
    Pending,
}

impl Stage {
    /// Every way in which the wait of an author can end.
    pub const ALL: [Self; 7] = [
        Self::Landed,
        Self::Outdated,
        Self::Objection,
        Self::FailedCheck,
        Self::Ended,
        Self::Pending,
        Self::NeedsPerson,
    ];

    /// Returns the code of the answer. `None` for a success.
    pub fn code(self) -> Option<Code> {
        match self {
            Self::Landed => None,
            Self::Objection => Some(Code::Objected),
            Self::FailedCheck => Some(Code::CheckFailed),
            Self::NeedsPerson => Some(Code::NeedsPerson),
            Self::Outdated => Some(Code::NotDescendant),
            Self::Ended => Some(Code::NotDecided),
            Self::Pending => Some(Code::Pending),
        }
    }
}
