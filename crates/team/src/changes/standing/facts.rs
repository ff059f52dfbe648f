//! All that a standing depends on beside the ledger, as plain data.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use crate::changes::refs::conflict_queue::ConflictQueue;
use crate::changes::refs::ref_standing::Route;
use crate::changes::refs::renewable::NotRenewable;
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::workspace::attendance::AgentState;
use crate::session::blocked_landing::BlockedLanding;
use crate::session::watch_mark::GivenUp;

/// What the refs, commits and records of this clone say about one change. A fact that does not
/// matter in the change's state keeps its default.
pub(super) struct ChangeFacts {
    pub state: ProposalState,
    /// How its ref can reach it, if it is decided.
    pub route: Option<Route>,
    /// Whether a member of this clone may move that ref.
    pub may_land: bool,
    /// The change that its author has made in its place.
    pub successor: Option<EntryId>,
    /// Why no tool carries it on, if it has lost.
    pub not_renewable: Option<NotRenewable>,
    /// The nearest change below it that cannot land as it is.
    pub obstacle: Option<Obstacle>,
    /// Another member's change whose work it has, so that its author has not approved it.
    pub others_work: Option<EntryId>,
    /// Whether it does not merge onto a branch that a forge merges.
    pub conflicts_on_forge: bool,
    /// Whether nobody can read it until its author renews it, because servers drop its commit.
    pub is_unreadable: bool,
    /// Whether it has lost its slot, and a watcher of this clone will renew it for its tests.
    pub awaits_renewal: bool,
    /// What has become of its agent, if it waits for that.
    pub agent: AgentState,
}

impl ChangeFacts {
    pub(super) fn of(state: ProposalState) -> Self {
        Self {
            state,
            route: None,
            may_land: true,
            successor: None,
            not_renewable: None,
            obstacle: None,
            others_work: None,
            conflicts_on_forge: false,
            is_unreadable: false,
            awaits_renewal: false,
            agent: AgentState::Unknown,
        }
    }
}

/// An undecided change that cannot land as it is, and so holds up the changes above it.
pub(super) struct Obstacle {
    pub change: EntryId,
    pub why: String,
    /// Whether it will never land. Otherwise the changes above it wait for what its author does.
    pub is_gone: bool,
}

/// Who and what works in this clone.
#[derive(Default)]
pub(super) struct MachineFacts {
    /// The approvers and the owner who work here.
    pub people: Vec<MemberName>,
    /// The watchers that run here, or whose keys are here.
    pub watchers: BTreeMap<MemberName, Watcher>,
    /// The models whose programs a watcher of this clone runs, without a failure.
    pub running_models: BTreeSet<MemberName>,
    /// The models that a person has paused.
    pub paused_models: BTreeSet<MemberName>,
    /// Whether a panel reviews the changes of this clone's member.
    pub has_panel: bool,
    /// The order in which that panel lets authors resolve conflicts.
    pub conflict_queue: Option<ConflictQueue>,
    pub blocked_landings: Vec<BlockedLanding>,
}

/// The watcher of one member.
pub(super) struct Watcher {
    /// Whether this clone should run it, and does not.
    pub is_stopped: bool,
    /// Whether it has ever run here.
    pub has_run: bool,
    /// Whether it runs and syncs, without a failure.
    pub syncs: bool,
    /// Whether it runs and lands, without a failure.
    pub lands: bool,
    /// Whether it runs, and runs checks.
    pub tests: bool,
    /// Whether it has been set up to run code that nobody has approved.
    pub takes_unapproved: bool,
    /// Whether it would refuse to run such code.
    pub refuses_unapproved: bool,
    /// Whether it would refuse approved code, unless a quorum has approved that.
    pub refuses_without_quorum: bool,
    pub given_up: GivenUp,
}
