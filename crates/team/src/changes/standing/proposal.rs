//! One proposal in a few fields, and the lists of proposals that are on their way.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionReport, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::Serialize;

use super::open_steps::OpenSteps;
pub use super::status::ProposalState;
use super::status::Status;
use crate::changes::checks::failures::FailedCheck;
use crate::list::Bounded;

/// A proposal in a few fields.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ProposalView {
    /// The id of this version.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The ref that it moves, or `charter`.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// Its author: who proposed its first version.
    pub proposer: MemberName,
    /// The branch that its author has named, to tell the agents that share its key apart.
    #[serde(skip)]
    pub branch: Option<String>,
    /// How far it is.
    pub state: ProposalState,
    /// What blocks it, and whose turn it is.
    #[serde(flatten)]
    pub status: Status,
    /// The value that the ref is expected to have. `None` if absent, or for a charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Oid>,
    /// The proposed value. `None` to delete the ref, or for a charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Oid>,
    /// The first version of the proposal, if this one renews it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renews: Option<EntryId>,
    /// The proposals that it carries, if it is a batch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<EntryId>,
    /// The decided batch that carries it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<EntryId>,
    /// A move of the ref that nobody decided, if the proposal accepts one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepts: Option<ForcedMove>,
    /// How many members make a quorum.
    pub quorum: usize,
    /// Voting members whose approvals count.
    pub approvals: BTreeSet<MemberName>,
    /// Members whose latest review rejects it.
    pub rejections: BTreeSet<MemberName>,
    /// Checks that the proposal needs and that failed, with who reported that.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<FailedCheck>,
    /// The requirements and checks that the change touches, and how far they are satisfied.
    pub conditions: Vec<ConditionReport>,
    /// What is missing.
    pub needs: &'static str,
    /// The members from whom it is missing.
    pub missing: BTreeSet<MemberName>,
    /// Other proposals for the same slot that change the same files, in the order of their ids.
    /// Leaves out those that their author withdrew or replaced.
    pub rivals: Bounded<EntryId>,
    /// The change ids of the rivals.
    #[serde(skip)]
    pub rival_changes: Bounded<EntryId>,
    /// The reviews and checks that are due. Empty unless the state is open.
    #[serde(skip)]
    pub open_steps: OpenSteps,
}

impl ProposalView {
    /// Returns who wrote the change, quoted for a line: an agent's branch, the login for a pull
    /// request, and otherwise the proposer.
    pub fn author(&self) -> String {
        match (&self.status.origin, &self.status.request) {
            (Some(origin), _) => format!("branch {}", quote::line(&origin.branch)),
            (None, Some(request)) => request.real_author(&self.proposer),
            // Any member can name any branch, so the signer stays beside it.
            (None, None) => match &self.branch {
                Some(branch) => format!("branch {} ({})", quote::line(branch), self.proposer),
                None => self.proposer.to_string(),
            },
        }
    }

    /// Returns whether its origin is known, and is another working tree.
    pub fn is_elsewhere(&self) -> bool {
        self.status
            .origin
            .as_ref()
            .is_some_and(|it| it.other_worktree.is_some())
    }

    /// Returns whether the change can still land without a new proposal, and needs more than `land`
    /// for that. A clearance is under way until the forge merges it, and a conflicting change
    /// until its turn comes.
    pub fn is_under_way(&self) -> bool {
        (self.state.is_open() && !self.status.standing.has_ended())
            || self.status.waits_for_turn()
            || (self.status.is_for_forge && self.state == ProposalState::Decided)
    }

    /// Returns whether nothing can stop the change any more.
    pub(crate) fn is_done(&self) -> bool {
        self.state.is_done() && !self.is_under_way()
    }
}

/// A move of a ref that nobody decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ForcedMove {
    /// The value that was decided last. `None` if the ref was deleted.
    pub decided: Option<Oid>,
    /// The value that the ref had instead.
    pub found: Option<Oid>,
}
