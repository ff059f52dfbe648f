//! Parses and writes notices, the comments that tools read (`ledger-spec/steps.md`, "Panels").
//!
//! Any member can sign any text. This module does not know whose notices count.

use std::fmt;

use git_quorum_forge_types::Account;
use serde::{Deserialize, Serialize};
use toml_edit::DocumentMut;

pub use git_quorum_audit::notice_kind::NoticeKind;
use git_quorum_core::charter::{CheckName, MemberName};
use git_quorum_core::consensus::parse_early_success;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Comment, Statement};

use super::relayed::Relayed;

/// How the last line of a notice about a check begins.
const TESTED: &str = "\nTested: ";

/// A well-formed notice. Its texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Notice<'a> {
    /// No program takes the change further, for this reason.
    NeedsPerson(CallReason<'a>),
    /// The signer's earlier calls for a person have ended, for this reason.
    NeedsNoPerson(&'a str),
    /// A reviewer program had no result, for this reason.
    CouldNotReview(&'a str),
    /// A check had no result.
    CouldNotCheck {
        /// `None` if the signer has named no valid check.
        check: Option<CheckName>,
        cause: &'a str,
        /// The version or the batch.
        tested: EntryId,
    },
    /// A run has succeeded before the approvals, and is no pass. The text says how it ended.
    EarlySuccess { check: CheckName, text: &'a str },
    /// An exempt change needs its approvals all the same, for this reason.
    NeedsApproval(&'a str),
    /// A reviewer program approves with this text, but another one rejects.
    HoldsApproval(&'a str),
    /// The program of this reviewer does not run.
    Pause(MemberName),
    /// The program of this reviewer runs again.
    Resume(MemberName),
    /// The author asks for one more run of the failed checks.
    Retry,
    /// The request is merged.
    SawMerge(Box<Observation>),
    /// A panel has waited in vain for this machine.
    Misses(MemberName),
    /// A machine runs, although it has had nothing else to sign.
    IsPresent,
    /// A machine wants the speaker of this term.
    AsksForTerm(u32),
    /// A panel no longer waits for the verdicts of these machines.
    GoesOnWithout(Vec<MemberName>),
    /// A voter overrules another machine for maintainers.
    Overrules(OverrulingReason),
    /// An owner sets what all machines share.
    TeamSettings(TeamSettings),
    /// An owner names the maintainers of a single panel.
    Maintainers(Vec<Account>),
    /// The author says where her change comes from.
    FromBranch(Claim<'a>),
    /// An owner carries a rejection over from the ledger that this one continues.
    Inherits(InheritedRejection),
    /// The requests up to this number may have had rejections that are lost.
    LacksHistory(u64),
}

/// Where an author says that her change comes from, as in `topic with claude`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Claim<'a> {
    pub branch: Option<&'a str>,
    /// The program of her agent.
    pub program: Option<&'a str>,
}

impl<'a> Claim<'a> {
    /// Stands for no branch. Git allows none of this name.
    const NO_BRANCH: &'static str = "HEAD";

    /// No name of a branch has a space.
    const BEFORE_PROGRAM: &'static str = " with ";

    fn parse(text: &'a str) -> Self {
        match text.split_once(Self::BEFORE_PROGRAM) {
            Some((branch, program)) => Self {
                branch: (branch != Self::NO_BRANCH).then_some(branch),
                program: Some(program),
            },
            None => Self::of_branch(text),
        }
    }

    pub fn of_branch(name: &'a str) -> Self {
        Self {
            branch: Some(name),
            program: None,
        }
    }
}

impl fmt::Display for Claim<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.branch.unwrap_or(Self::NO_BRANCH))?;
        match self.program {
            Some(program) => write!(f, "{}{program}", Self::BEFORE_PROGRAM),
            None => Ok(()),
        }
    }
}

/// Why a member calls for a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CallReason<'a> {
    /// The author has had all reviews of a day. The signer retracts this call when there are more.
    DailyLimit { author: &'a str, limit: u32 },
    /// A reason that only people read.
    Other(&'a str),
}

impl<'a> CallReason<'a> {
    /// Parses a reason. The whole text must match, because other reasons quote what programs wrote.
    fn parse(text: &'a str) -> Self {
        if let Some((author, rest)) = text.split_once(' ')
            && let Some(rest) = rest.strip_prefix("has had the ")
            && let Some(limit) = rest.strip_suffix(" reviews of a day")
            && let Ok(limit) = limit.parse()
        {
            return Self::DailyLimit { author, limit };
        }
        Self::Other(text)
    }
}

impl fmt::Display for CallReason<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DailyLimit { author, limit } => {
                write!(f, "{author} has had the {limit} reviews of a day")
            }
            Self::Other(text) => f.write_str(text),
        }
    }
}

/// A rejection that stood when its ledger was replaced. Ledgers hold the names of its fields.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InheritedRejection {
    pub request: u64,
    /// The name that its member had in that ledger.
    pub member: MemberName,
    pub by_owner: bool,
    /// The digest of the rejected version.
    pub change: Digest,
    /// An owner's reason, or a reviewer's open findings. Untrusted. It follows the line of JSON.
    #[serde(skip)]
    pub text: String,
}

/// A merged request. Its texts are untrusted, and ledgers hold the names of its fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    pub number: u64,
    pub url: String,
    pub author: Account,
    /// The branch from which the request came. Older panels do not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    pub head: Oid,
    /// The commit that the merge left on the branch.
    pub commit: Oid,
    /// `None` if the forge did not tell.
    pub merged_by: Option<Account>,
    /// `None` if they could not be read.
    pub reviews: Option<Vec<ObservedReview>>,
    /// How many reviews did not fit into the comment.
    pub omitted: usize,
}

/// A person's last verdict on a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObservedReview {
    pub by: Account,
    /// If not, it requests changes.
    pub approves: bool,
    /// Whether it is about the merged head.
    pub is_on_head: bool,
}

/// A maintainers' command that an objector has not passed on itself.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OverrulingReason {
    /// Its `member` is the objector.
    #[serde(flatten)]
    pub ruling: Relayed,
    /// Untrusted.
    pub reason: String,
}

/// One version of the team's settings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TeamSettings {
    pub version: u32,
    /// A part of a panel's settings, in TOML.
    pub text: String,
}

impl<'a> Notice<'a> {
    /// Parses the text of a comment. Returns `None` for an ordinary comment or a malformed notice.
    pub fn parse(text: &'a str) -> Option<Self> {
        let kind = NoticeKind::of(text)?;
        let rest = text.strip_prefix(kind.label())?;
        Some(match kind {
            NoticeKind::NeedsPerson => Self::NeedsPerson(CallReason::parse(rest)),
            NoticeKind::NeedsNoPerson => Self::NeedsNoPerson(rest),
            NoticeKind::CouldNotReview => Self::CouldNotReview(rest),
            NoticeKind::CouldNotCheck => Self::parse_could_not_check(rest)?,
            NoticeKind::EarlySuccess => {
                let (check, text) = parse_early_success(text)?;
                Self::EarlySuccess { check, text }
            }
            NoticeKind::NeedsApproval => Self::NeedsApproval(rest),
            NoticeKind::HoldsApproval => Self::HoldsApproval(rest),
            NoticeKind::Pause => Self::Pause(rest.parse().ok()?),
            NoticeKind::Resume => Self::Resume(rest.parse().ok()?),
            NoticeKind::Retry => Self::Retry,
            NoticeKind::SawMerge => Self::SawMerge(serde_json::from_str(rest).ok()?),
            NoticeKind::Misses => Self::Misses(rest.parse().ok()?),
            NoticeKind::IsPresent => Self::IsPresent,
            NoticeKind::AsksForTerm => Self::AsksForTerm(rest.parse().ok()?),
            // An invalid name must not hide the other absent machines from an audit.
            NoticeKind::GoesOnWithout => {
                Self::GoesOnWithout(rest.split(' ').filter_map(|it| it.parse().ok()).collect())
            }
            NoticeKind::Overrules => Self::Overrules(serde_json::from_str(rest).ok()?),
            NoticeKind::Maintainers => Self::Maintainers(serde_json::from_str(rest).ok()?),
            NoticeKind::FromBranch => Self::FromBranch(Claim::parse(rest)),
            NoticeKind::Inherits => {
                let (json, text) = rest.split_once('\n')?;
                let mut rejection: InheritedRejection = serde_json::from_str(json).ok()?;
                text.clone_into(&mut rejection.text);
                Self::Inherits(rejection)
            }
            NoticeKind::LacksHistory => Self::LacksHistory(rest.parse().ok()?),
            NoticeKind::Start
            | NoticeKind::Sighting
            | NoticeKind::AcceptsMove
            | NoticeKind::AcceptsDecision => return None,
            NoticeKind::TeamSettings => {
                let (version, toml) = rest.split_once('\n')?;
                toml.parse::<DocumentMut>().ok()?;
                Self::TeamSettings(TeamSettings {
                    version: version.parse().ok()?,
                    text: toml.to_owned(),
                })
            }
        })
    }

    fn parse_could_not_check(rest: &'a str) -> Option<Self> {
        let (words, id) = rest.rsplit_once(TESTED)?;
        let tested = id.parse().ok()?;
        if let Some((name, cause)) = words.split_once(": ")
            && let Ok(check) = name.parse()
        {
            return Some(Self::CouldNotCheck {
                check: Some(check),
                cause,
                tested,
            });
        }
        Some(Self::CouldNotCheck {
            check: None,
            cause: words,
            tested,
        })
    }

    /// Returns the text of the comment.
    pub fn text(&self) -> String {
        let rest = match self {
            Self::NeedsPerson(reason) => reason.to_string(),
            Self::NeedsNoPerson(text)
            | Self::CouldNotReview(text)
            | Self::NeedsApproval(text)
            | Self::HoldsApproval(text) => (*text).to_owned(),
            Self::FromBranch(claim) => claim.to_string(),
            Self::CouldNotCheck {
                check,
                cause,
                tested,
            } => match check {
                Some(check) => format!("{check}: {cause}{TESTED}{tested}"),
                None => format!("{cause}{TESTED}{tested}"),
            },
            Self::EarlySuccess { check, text } => format!("{check}: {text}"),
            Self::Pause(name) | Self::Resume(name) | Self::Misses(name) => name.to_string(),
            Self::Retry => "of the failed checks".to_owned(),
            Self::SawMerge(observation) => json_of(observation),
            Self::IsPresent => String::new(),
            Self::AsksForTerm(term) => term.to_string(),
            Self::GoesOnWithout(names) => {
                Vec::from_iter(names.iter().map(MemberName::as_str)).join(" ")
            }
            Self::Overrules(reason) => json_of(reason),
            Self::Maintainers(accounts) => json_of(accounts),
            Self::TeamSettings(TeamSettings { version, text }) => format!("{version}\n{text}"),
            Self::Inherits(rejection) => format!("{}\n{}", json_of(rejection), rejection.text),
            Self::LacksHistory(number) => number.to_string(),
        };
        format!("{}{rest}", self.kind().label())
    }

    /// Returns the notice as a comment on a proposal.
    pub fn on(&self, proposal: EntryId) -> Statement {
        let text = self.text();
        Statement::Comment(Comment { proposal, text })
    }

    fn kind(&self) -> NoticeKind {
        match self {
            Self::NeedsPerson(_) => NoticeKind::NeedsPerson,
            Self::NeedsNoPerson(_) => NoticeKind::NeedsNoPerson,
            Self::CouldNotReview(_) => NoticeKind::CouldNotReview,
            Self::CouldNotCheck { .. } => NoticeKind::CouldNotCheck,
            Self::EarlySuccess { .. } => NoticeKind::EarlySuccess,
            Self::NeedsApproval(_) => NoticeKind::NeedsApproval,
            Self::HoldsApproval(_) => NoticeKind::HoldsApproval,
            Self::Pause(_) => NoticeKind::Pause,
            Self::Resume(_) => NoticeKind::Resume,
            Self::Retry => NoticeKind::Retry,
            Self::SawMerge(_) => NoticeKind::SawMerge,
            Self::Misses(_) => NoticeKind::Misses,
            Self::IsPresent => NoticeKind::IsPresent,
            Self::AsksForTerm(_) => NoticeKind::AsksForTerm,
            Self::GoesOnWithout(_) => NoticeKind::GoesOnWithout,
            Self::Overrules(_) => NoticeKind::Overrules,
            Self::TeamSettings(_) => NoticeKind::TeamSettings,
            Self::Maintainers(_) => NoticeKind::Maintainers,
            Self::FromBranch(_) => NoticeKind::FromBranch,
            Self::Inherits(_) => NoticeKind::Inherits,
            Self::LacksHistory(_) => NoticeKind::LacksHistory,
        }
    }
}

/// Returns the JSON that a notice holds for a value: one line, with sorted keys.
pub(crate) fn json_of(value: &impl Serialize) -> String {
    serde_json::json!(value).to_string()
}

#[cfg(test)]
mod tests;
