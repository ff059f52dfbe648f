//! How a commit came into a ref, as plain data.

use std::collections::HashMap;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

/// The status of a commit in the account of one ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CommitStatus {
    /// A decision, a part of a batch or a clearance brought it.
    Approved,
    /// It came in without a decision.
    Bypass,
    /// It came in while no charter protected the ref.
    Unprotected,
    /// Commits or entries are missing, or the decision that brought it differs from its commits.
    Unknown,
    /// The ref had it when its protection first began.
    BeforeLedger,
}

impl CommitStatus {
    /// Returns the name that JSON has.
    pub fn code(self) -> &'static str {
        match self {
            Self::Approved => "approved",
            Self::Bypass => "bypass",
            Self::Unprotected => "unprotected",
            Self::Unknown => "unknown",
            Self::BeforeLedger => "before-ledger",
        }
    }

    pub fn needs_attention(self) -> bool {
        !matches!(self, Self::Approved | Self::BeforeLedger)
    }
}

/// The move that brought a commit, as far as it is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    Decision,
    /// The merge or the gap that left this commit on a forge branch.
    Forge(Oid),
    /// The merge of a pull request that never had the commit.
    BesideRequest,
    /// A push to the forge, which a panel's mirror has merged.
    Mirror,
    Undecided,
    /// An undecided move that the next decision has accepted.
    Accepted,
    /// An undecided move that only the commit's date puts after the start.
    ByDate,
    /// An undecided move after a protection whose end nobody has recorded.
    AfterUnknownEnd,
}

/// A status with its grounds.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cause {
    pub status: CommitStatus,
    pub way: Way,
    /// The change that brought the commit, or else the first decision after it came in.
    pub decision: Option<EntryId>,
    /// The ref from whose account the status comes. `None` if it is this ref's own.
    pub inherited_from: Option<RefName>,
    /// Whether the ref has had the commit from its creation on, so that it can inherit a status.
    pub(super) may_inherit: bool,
}

pub type Causes = HashMap<Oid, Cause>;

impl Cause {
    pub(crate) const UNKNOWN: Self = Self::new(CommitStatus::Unknown, Way::Undecided, None);

    pub const fn new(status: CommitStatus, way: Way, decision: Option<EntryId>) -> Self {
        Self {
            status,
            way,
            decision,
            inherited_from: None,
            may_inherit: false,
        }
    }

    /// Returns the cause of a commit that the merge of a cleared request brought beside it.
    pub fn beside_request(clearance: Option<EntryId>) -> Self {
        Self::new(CommitStatus::Bypass, Way::BesideRequest, clearance)
    }

    /// Returns the decision that has accepted a bypass in direct mode.
    pub fn accepted_in(&self) -> Option<EntryId> {
        match self.way {
            Way::Accepted | Way::Mirror => self.decision,
            _ => None,
        }
    }

    /// Returns whether a change of the ref itself brought the commit. No other account and no
    /// earlier ledger can then alter its status.
    pub fn is_own_change(&self) -> bool {
        self.way == Way::Decision && !self.may_inherit && self.inherited_from.is_none()
    }

    /// Returns the ref on which it happened, for a commit in the account of `name`.
    pub fn origin<'a>(&'a self, name: &'a RefName) -> &'a RefName {
        self.inherited_from.as_ref().unwrap_or(name)
    }

    /// Returns what other refs inherit from the account of `name`.
    pub(super) fn passed_on_by(&self, name: &RefName) -> Self {
        Self {
            inherited_from: Some(name.clone()),
            ..self.clone()
        }
    }
}
