//! Finds out what has happened between two readings of a ledger (ADR 0061).
//!
//! Proposals and reviews come from new entries, decisions from the proposals that were undecided, and
//! landings from the decisions that were ahead of their refs. So it does not matter how much happens
//! between two readings. Only what has no entry or decision of its own comes from two statuses.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::walk::WalkCache;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::State;
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::Trust;

use super::bookmark::Bookmark;
use super::entry_events::events_of;
use super::events::{Event, EventKind, Happening};
use super::lane_ends::LaneEnds;
use crate::changes::forge::branches::{ForgeBranchView, forge_branches_with};
use crate::changes::forge::request::Requests;
use crate::changes::refs::ref_standing::ref_standing;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::lost::lost_proposal;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::status::ProposalState;
use crate::error::Result;
use crate::session::Session;
use crate::session::machines::Machine;

/// The changes at one moment.
pub struct Moment {
    pub(super) bookmark: Bookmark,
    /// The proposals that are not settled, or that have not landed, by change id and without rivals.
    pub open: BTreeMap<EntryId, ProposalView>,
    /// The changes that have ceased to be open in the last [`Moment::advance`].
    pub(super) closed: Vec<ProposalView>,
    /// The pull requests of the changes that the last [`Moment::advance`] has looked at.
    pub requests: Requests,
    /// The branches that a forge merges.
    branches: Vec<ForgeBranchView>,
    walks: WalkCache,
}

impl Moment {
    pub fn of(session: &Session) -> Result<Self> {
        Self::with_walks(session, WalkCache::new(Trust::Cache))
    }

    fn with_walks(session: &Session, mut walks: WalkCache) -> Result<Self> {
        let tally = &session.loaded.tally;
        let open = session.open_without_rivals()?;
        // The votes alone do not show how far a forge proposal is, so only its status counts.
        let unsettled = tally.unsettled().filter(|it| !it.is_for_forge());
        let mut bookmark = Bookmark {
            lanes: LaneEnds::of(tally.dag()),
            open: open.iter().map(|view| view.change_id).collect(),
            undecided: unsettled.map(|it| it.id).collect(),
            unlanded: BTreeSet::new(),
        };
        for view in &open {
            if view.state.is_decided() {
                bookmark.unlanded.insert(view.id);
            } else {
                bookmark.undecided.insert(view.id);
            }
        }
        Ok(Self {
            bookmark,
            closed: Vec::new(),
            requests: Requests::new(),
            branches: forge_branches_with(session, &mut walks)?,
            walks,
            open: open.into_iter().map(|it| (it.change_id, it)).collect(),
        })
    }

    /// Moves on to the moment that `session` shows, and returns what has happened since. `member`
    /// is who watches. After a failure it has not moved, so no event is lost.
    pub fn advance(
        &mut self,
        session: &Session,
        member: Option<&MemberName>,
    ) -> Result<Vec<Happening>> {
        let walks = std::mem::replace(&mut self.walks, WalkCache::new(Trust::Cache));
        let mut now = Self::with_walks(session, walks)?;
        let events = now.since(self, session, member)?;
        *self = now;
        Ok(events)
    }

    fn since(
        &mut self,
        before: &Self,
        session: &Session,
        member: Option<&MemberName>,
    ) -> Result<Vec<Happening>> {
        let tally = &session.loaded.tally;
        let added = before.bookmark.lanes.added(tally.dag());
        let mut proposed = BTreeSet::from_iter(added.values().map(|entry| entry.id));
        proposed.retain(|id| tally.proposal(*id).is_some());
        let mut events = self.decisions_since(&before.bookmark, &proposed, session)?;
        events.extend(self.statuses_since(before, &proposed, session, member)?);
        events.extend(self.gaps_since(before, session)?);
        let mut all = events_of(session, &added);
        all.extend(events.into_iter().map(Happening::Event));
        Ok(all)
    }

    /// Returns the decisions and landings, in the order of their chains. A batch comes before its parts,
    /// which have events of their own.
    fn decisions_since(
        &mut self,
        before: &Bookmark,
        proposed: &BTreeSet<EntryId>,
        session: &Session,
    ) -> Result<Vec<Event>> {
        let tally = &session.loaded.tally;
        let candidates = &(&before.undecided | &before.unlanded) | proposed;
        let mut decisions = Vec::from_iter(candidates.iter().filter_map(|id| tally.proposal(*id)));
        decisions.retain(|it| tally.is_decided(it.id) || it.is_for_forge());
        decisions.sort_by_key(|it| it.height);
        let standing = ref_standing(session, decisions.iter().map(|it| it.id))?;
        let mut events = Vec::new();
        for decision in decisions {
            let id = decision.id;
            let state = session.proposal_state(id, State::Decided, &standing);
            let mut kinds = Vec::new();
            if state.is_decided() && !before.unlanded.contains(&id) {
                kinds.push(EventKind::Decided);
            }
            if state == ProposalState::Landed {
                kinds.push(EventKind::Landed);
            } else if state == ProposalState::Decided && standing.is_protected(decision) {
                // The open proposals lack the deletion of a ref.
                self.bookmark.unlanded.insert(id);
            }
            for kind in kinds {
                for change in std::iter::once(&id).chain(tally.parts(id)) {
                    events.push(Event::of_proposal(session, *change, kind, String::new()));
                }
            }
        }
        Ok(events)
    }

    /// Returns what only the statuses of the changes show, and remembers their pull requests.
    fn statuses_since(
        &mut self,
        before: &Self,
        proposed: &BTreeSet<EntryId>,
        session: &Session,
        member: Option<&MemberName>,
    ) -> Result<Vec<Event>> {
        let tally = &session.loaded.tally;
        let mut changes = &before.bookmark.open | proposed;
        // A bookmark can name proposals that a restored clone lacks.
        changes.retain(|id| tally.proposal(*id).is_some() && session.change_id(*id) == *id);
        let mut events = Vec::new();
        for id in changes {
            let view = match self.open.get(&id) {
                Some(open) => open,
                None => &session.view_without_rivals(session.latest_version(id))?,
            };
            let old = before.open.get(&id);
            let event =
                |kind, reason: &str| Event::of_proposal(session, view.id, kind, reason.into());
            if let Some(request) = &view.status.request {
                self.requests.insert(id, request.clone());
                if old.is_some_and(|old| old.status.request.is_none()) {
                    events.push(event(EventKind::Proposed, "opened"));
                }
            }
            if view.state == ProposalState::Contained && view.status.replaced_by.is_none() {
                events.push(event(EventKind::Contained, ""));
            }
            if member == Some(&view.proposer) {
                events.extend(setback(session, old, view));
            }
            if !self.open.contains_key(&id) {
                self.closed.push(view.clone());
            }
        }
        Ok(events)
    }

    /// Returns the new gaps and rewrites of the branches that a forge merges.
    fn gaps_since(&mut self, before: &Self, session: &Session) -> Result<Vec<Event>> {
        let mut events = Vec::new();
        for branch in &mut self.branches {
            let earlier = before.branches.iter().find(|it| it.name == branch.name);
            if let Some(earlier) = earlier
                && branch.rewritten
                && may_be_behind(session, earlier, branch)?
            {
                branch.rewritten = earlier.rewritten;
            }
            if let (Some(earlier), Some(_)) = (earlier, &branch.error) {
                // Otherwise the old gaps would be news once the missing commits have arrived.
                branch.clone_from(earlier);
            } else if branch.is_worse_than(earlier) {
                events.extend(gap_event(branch));
            }
        }
        Ok(events)
    }
}

/// Returns whether a branch may only look rewritten, because other machines have signed a newer
/// value. A real rewrite takes a value away that a quorum of them has had.
fn may_be_behind(
    session: &Session,
    earlier: &ForgeBranchView,
    now: &ForgeBranchView,
) -> Result<bool> {
    let (Some(old), Some(new)) = (earlier.value, now.value) else {
        return Ok(false);
    };
    let has_machines = !Machine::all_in(session.charter()?.1).is_empty();
    Ok(has_machines && (old == new || session.loaded.objects().is_ancestor(old, new)?))
}

fn gap_event(branch: &ForgeBranchView) -> Option<Event> {
    let reason = format!("{} {}", branch.short_name(), branch.trouble()?);
    Some(Event::of_remote(EventKind::NeedsPerson, reason))
}

/// What only the author learns: her change has begun to wait for her.
fn setback(session: &Session, old: Option<&ProposalView>, new: &ProposalView) -> Option<Event> {
    let blocker = new.status.blocker();
    let is_known = old.is_some_and(|old| old.status.blocker() == blocker);
    if let Some(stack) = &new.status.stack
        && let Some(why) = &stack.obstacle
    {
        let lost = Event {
            obstacle: Some(format!("cannot go on, because {why}")),
            ..Event::of_proposal(session, new.id, EventKind::Lost, new.state.to_string())
        };
        return (!stack.is_stuck_below).then_some(lost);
    }
    if !new.status.waits_for_author() {
        None
    } else if new.state.is_lost() || (blocker == Some(Blocker::Conflict) && !is_known) {
        Some(Event {
            obstacle: lost_proposal(session, new, true).obstacle_in(new),
            ..Event::of_proposal(session, new.id, EventKind::Lost, new.state.to_string())
        })
    } else if is_known || blocker != Some(Blocker::FailedCheck) {
        None
    } else {
        let reason = session.objection(new.id);
        Some(Event::of_proposal(
            session,
            new.id,
            EventKind::Failing,
            reason,
        ))
    }
}
