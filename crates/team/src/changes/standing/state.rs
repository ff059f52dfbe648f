//! What the refs and commits of this clone make of a proposal's state in the ledger.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;

use super::facts::Obstacle;
use super::status::is_rejected;
use crate::Session;
use crate::changes::discussion::closing::closed_by;
use crate::changes::discussion::former_members::{has_lost_its_author, is_closed};
use crate::changes::refs::ref_standing::{RefStanding, is_overtaken};
use crate::changes::refs::renewable::{NotRenewable, is_contained, why_not_renewed};
use crate::changes::versions::clearance::forge_state;
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::stacks::waits_for_lower;
use crate::changes::workspace::same_work::repetition;

impl Session {
    /// Returns the state of a proposal, from its state in the ledger and the value of its ref.
    pub fn proposal_state(
        &self,
        id: EntryId,
        in_ledger: State,
        standing: &RefStanding<'_>,
    ) -> ProposalState {
        let tally = &self.loaded.tally;
        if let Some(proposal) = tally.proposal(id).filter(|it| it.is_for_forge()) {
            return forge_state(tally, proposal);
        }
        // What becomes of a change shows in its latest version, or in the batch that brought it.
        let latest = self.loaded.current_version(id);
        if latest != id
            && let Some(state) = tally.state(latest)
        {
            return self.proposal_state(latest, state, standing);
        }
        match in_ledger {
            // The ledger does not know that a ref has moved, or that an author has left.
            State::Open | State::Approved if is_overtaken(self, id, standing) => {}
            State::Open if is_closed(tally, id, in_ledger) => {}
            State::Open => return ProposalState::Open,
            State::Approved => return ProposalState::Approved,
            State::Decided if self.has_landed(id, standing) => return ProposalState::Landed,
            State::Decided => return ProposalState::Decided,
            State::Rejected => return ProposalState::Rejected,
            State::Withdrawn => return ProposalState::Withdrawn,
            State::Stale | State::Queued | State::Superseded => {}
        }
        let value = tally.proposal(id).and_then(|it| standing.value(it));
        // A stacked change may only undo a part of a lower one, which the ref lacks so far.
        let mut with_lower = tally.undecided_below(id).chain([id]);
        if with_lower.all(|it| is_contained(self, it, value)) {
            return ProposalState::Contained;
        }
        // It has lost its slot. What its author and the members have said since then decides whether
        // any tool looks at it again, so that comes before the question whether it still fits.
        if tally.is_withdrawn(id) {
            return ProposalState::Withdrawn;
        }
        if tally.is_rejected(tally.charter_in_force(), id) {
            return ProposalState::Rejected;
        }
        if is_closed(tally, id, in_ledger) {
            return ProposalState::Stale;
        }
        if waits_for_lower(tally, id) {
            return if tally.decisions_since(id) > RENEWAL_DISTANCE {
                ProposalState::Stale
            } else {
                ProposalState::Stacked
            };
        }
        match (in_ledger, why_not_renewed(self, id, value)) {
            (_, None) if tally.is_reviewed(id) => ProposalState::Queued,
            (_, None) => ProposalState::Open,
            (State::Superseded, _) | (State::Queued, Some(NotRenewable::Conflict)) => {
                ProposalState::Superseded
            }
            _ => ProposalState::Stale,
        }
    }
}

/// Returns the member who has closed a change in this state. `None` if that came too late, or if others
/// have overruled her.
pub(super) fn closer(tally: &Tally, id: EntryId, state: ProposalState) -> Option<MemberName> {
    if state.is_done() || state == ProposalState::Approved {
        return None;
    }
    let member = closed_by(tally, id)?;
    // The watcher withdraws a closed change, and its author must still hear why it has ended.
    let stands = matches!(state, ProposalState::Withdrawn | ProposalState::Rejected)
        || is_rejected(tally, &tally.report(id)?);
    stands.then_some(member)
}

/// Returns the nearest undecided change below a proposal that cannot land as it is.
pub(super) fn obstacle_below(
    session: &Session,
    id: EntryId,
    standing: &RefStanding<'_>,
) -> Option<Obstacle> {
    for lower in session.loaded.tally.undecided_below(id) {
        let state = state_of(session, lower, standing)?;
        if !state.is_open() || closer(&session.loaded.tally, lower, state).is_some() {
            return Some(obstacle(session, lower, state));
        }
    }
    None
}

fn obstacle(session: &Session, change: EntryId, state: ProposalState) -> Obstacle {
    let tally = &session.loaded.tally;
    let short = change.short();
    let why = if let Some(new) = revision(session, change, state) {
        format!("{short} was replaced by {}", session.change_id(new).short())
    } else if let Some(member) = closer(tally, change, state) {
        format!("{member} has closed {short}")
    } else if state == ProposalState::Withdrawn {
        format!("{short} was withdrawn")
    } else if state == ProposalState::Contained {
        format!("another change has brought the edits of {short}")
    } else if has_lost_its_author(tally, change) {
        format!("{short} is closed, because its author has left")
    } else {
        return Obstacle {
            change,
            why: format!("{short} is {state}, and needs a revision"),
            is_gone: false,
        };
    };
    Obstacle {
        change,
        why,
        is_gone: true,
    }
}

/// Returns the change that has taken the place of one in this state, unless it is withdrawn too.
pub(crate) fn revision(
    session: &Session,
    change: EntryId,
    state: ProposalState,
) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let mut new = session.successor(change);
    if new.is_none() && state.is_lost() {
        let repeated = repetition(session, tally.proposal(change)?)?;
        new = Some(session.successor(repeated).unwrap_or(repeated));
    }
    new.filter(|it| !tally.is_withdrawn(*it))
}

pub(crate) fn state_of(
    session: &Session,
    id: EntryId,
    standing: &RefStanding<'_>,
) -> Option<ProposalState> {
    let in_ledger = session.loaded.tally.state(id)?;
    Some(session.proposal_state(id, in_ledger, standing))
}
