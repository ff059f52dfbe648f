//! Why a panel leaves a change to the owner. The planner decides on these values, and turns one
//! into words only when it signs the notice.

use std::fmt;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::changes::hazards::guards::Hazard;
use git_quorum_team::changes::messages::notice_format::{CallReason, Notice};
use git_quorum_team::changes::versions::request_versions::VERSIONS;

/// Why no program takes a change further.
pub(super) enum Referral {
    /// Only a person may judge a proposal of this kind, such as "a charter".
    KindForPerson(&'static str),
    /// It does the same as this change, which the owner has rejected.
    RepeatsRejected(EntryId),
    /// It would break other clones.
    Hazard(Hazard),
    /// No program can read it, for this cause.
    Unreadable(String),
    /// It needs reviewers that have no result. Each comes with the cause.
    NoQuorumWithout(Vec<String>),
    /// Only these owners can give the approvals that it lacks.
    NeedsApprovalOf(Vec<MemberName>),
    /// Its author has had all reviews of a day.
    DailyLimit {
        author: MemberName,
        limit: u32,
    },
    TooManyVersions,
    /// Each of its blocking findings is dismissed, or repeats a dismissed one.
    FindingsDismissed,
    /// The author disputes a rejection that the panel may not hear.
    Disputed,
    /// The author has disputed such a finding in an earlier version.
    DisputedAgain,
    /// A hearing did not settle the dispute, because of this reviewer.
    Unsettled(MemberName, Obstacle),
}

/// How a reviewer keeps a disputed finding from being retracted.
pub(super) enum Obstacle {
    Upholds,
    /// It reports this blocking finding.
    Reports(Finding),
    IsPaused,
    /// Its run had no result. Holds the cause, if that is known.
    NoJudgement(Option<String>),
}

impl Referral {
    /// Returns the notice that calls the owner to a change.
    pub(crate) fn on(self, change: EntryId) -> Statement {
        // The text is all that the ledger keeps, and `CallReason` finds a daily limit in it again.
        Notice::NeedsPerson(CallReason::Other(&self.to_string())).on(change)
    }
}

impl fmt::Display for Referral {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const DISPUTED: &str = "the author disputes a finding";
        match self {
            Self::DailyLimit { author, limit } => {
                let reason = CallReason::DailyLimit {
                    author: author.as_str(),
                    limit: *limit,
                };
                reason.fmt(f)
            }
            Self::KindForPerson(kind) => write!(f, "programs never judge {kind}"),
            Self::RepeatsRejected(old) => {
                write!(
                    f,
                    "it repeats {}, which the owner has rejected",
                    old.short()
                )
            }
            Self::Hazard(hazard) => hazard.fmt(f),
            Self::Unreadable(cause) => f.write_str(cause),
            Self::NoQuorumWithout(absent) => write!(f, "no quorum without {}", with_commas(absent)),
            Self::NeedsApprovalOf(owners) => write!(f, "{} must approve it", with_commas(owners)),
            Self::TooManyVersions => write!(f, "{VERSIONS} versions were rejected"),
            Self::FindingsDismissed => {
                f.write_str("the owner has dismissed findings with these words or lines")
            }
            Self::Disputed => f.write_str(DISPUTED),
            Self::DisputedAgain => write!(f, "{DISPUTED} again"),
            Self::Unsettled(reviewer, obstacle) => {
                write!(f, "{DISPUTED}, and {reviewer} {obstacle}")
            }
        }
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Upholds => f.write_str("upholds it"),
            Self::Reports(finding) => write!(f, "reports this as {finding}"),
            Self::IsPaused => f.write_str("is paused"),
            Self::NoJudgement(None) => f.write_str("gave no judgement"),
            Self::NoJudgement(Some(cause)) => write!(f, "gave no judgement ({cause})"),
        }
    }
}
