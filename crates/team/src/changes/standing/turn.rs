//! Who must act on a change, and what the step is (`ledger-spec/duties.md`, "Turns").

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::workspace::deliveries::Absence;
use crate::session::blocked_landing::BlockedLanding;

/// What a member does when it is its turn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(into = "StepName")]
#[non_exhaustive]
pub enum Duty {
    /// Answer a rejection or a failed check with a better commit.
    Revise,
    /// Propose the same work on the latest value of the ref.
    ProposeAgain,
    /// Judge the change.
    Review,
    /// Run a check, and report how it ended.
    Check {
        /// The name of the check.
        name: MemberName,
        /// Whether the charter names its command.
        has_command: bool,
    },
    /// Vote. Any sync does that.
    Vote,
    /// Renew the change. Any sync does that.
    Renew,
    /// Move the ref to the decision.
    Land,
    /// Decide whether the change goes on without a check.
    Waive(Waiver),
    /// Remove what keeps another party from taking its turn.
    Unblock(Impediment),
}

/// A check that only an owner's pass by hand can settle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waiver {
    pub(crate) check: MemberName,
    /// The version or batch that would land.
    pub(crate) version: EntryId,
    pub(crate) reason: String,
}

/// What keeps a party from taking its turn.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Impediment {
    /// The watcher of this member belongs to this clone, and does not run.
    WatcherStopped(MemberName),
    /// The change waits for its author, and no agent is there.
    AgentGone(Absence),
    /// A working tree of this clone is in the way of the landing.
    WorkingTree(BlockedLanding),
    /// This ref has a value that nobody decided, or agreement on it is broken.
    RefMoved(RefName),
    /// A tester has no result for an approved change. The text is its notice.
    NoResult(String),
}

impl Impediment {
    /// Returns the cause in one line, with all foreign text quoted.
    pub fn reason(&self) -> String {
        match self {
            Self::WatcherStopped(member) => format!("the watcher of {member} does not run"),
            Self::AgentGone(absence) => match absence.detail() {
                Some(detail) => format!("no agent is listening: {detail}"),
                None => "it waits for its author, and no agent is listening".to_owned(),
            },
            Self::WorkingTree(blocked) => blocked.reason.clone(),
            Self::RefMoved(name) => {
                let name = quote::line(name.short());
                format!("nothing lands, because {name} does not follow its decisions")
            }
            Self::NoResult(notice) => quote::line(notice.lines().next().unwrap_or_default()),
        }
    }
}

/// What the rules ask of one member. It need not be her turn yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Due {
    pub member: MemberName,
    pub duty: Duty,
}

/// Something that a change waits for now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Turn {
    /// Whose turn it is.
    pub member: MemberName,
    /// What is due.
    #[serde(rename = "step")]
    #[schemars(with = "StepName")]
    pub duty: Duty,
    /// Who does it for that member, as far as this clone knows.
    #[serde(rename = "by")]
    pub actor: Actor,
    /// The batch or the lower change on which the step is due. Absent if it is due on this change.
    #[serde(rename = "on", skip_serializing_if = "Option::is_none")]
    pub via: Option<EntryId>,
}

/// Who takes a member's turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Actor {
    /// The member, who finds it among the tasks of `next`.
    Member,
    /// The member's watcher, which runs in this clone.
    Watcher,
    /// The member's watcher, which belongs to this clone and does not run. So it is a task too.
    StoppedWatcher,
    /// No command of this clone: a panel, a forge, a landing account, or a change of mind.
    Other,
}

impl Turn {
    pub(super) fn new(member: &MemberName, duty: Duty, actor: Actor) -> Self {
        Self {
            member: member.clone(),
            duty,
            actor,
            via: None,
        }
    }

    /// Returns it as the turn of a change that waits for `other`, on which it is due.
    pub(super) fn inherited_from(self, other: EntryId) -> Self {
        Self {
            via: self.via.or(Some(other)),
            ..self
        }
    }

    /// Returns whether it is a task of its member on this very change.
    pub fn is_task(&self) -> bool {
        self.via.is_none() && matches!(self.actor, Actor::Member | Actor::StoppedWatcher)
    }
}

/// A step.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum StepName {
    Revise,
    ProposeAgain,
    Review,
    Check,
    Vote,
    Renew,
    Land,
    Waive,
    Unblock,
}

impl From<Duty> for StepName {
    fn from(duty: Duty) -> Self {
        match duty {
            Duty::Revise => Self::Revise,
            Duty::ProposeAgain => Self::ProposeAgain,
            Duty::Review => Self::Review,
            Duty::Check { .. } => Self::Check,
            Duty::Vote => Self::Vote,
            Duty::Renew => Self::Renew,
            Duty::Land => Self::Land,
            Duty::Waive(_) => Self::Waive,
            Duty::Unblock(_) => Self::Unblock,
        }
    }
}
