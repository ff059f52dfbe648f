//! Views of proposals with their rivals, alone and in lists.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Proposal;
use git_quorum_core::id::EntryId;

use super::conflicts::{conflict_ahead, lost_to};
use super::dormant::{Dormant, own_clearances, undecided_changes};
use super::origins::Origins;
use super::proposal::ProposalView;
use super::reader::StatusReader;
use super::state::{obstacle_below, state_of};
use super::view::{open_ids_with, view_with};
use super::way_back::way_back;
use crate::changes::discussion::former_members::present_name;
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::rivals::{KnownRivals, conflicting_rivals};
use crate::changes::versions::stacks::{waiting_in_stacks, waits_for_lower};
use crate::changes::workspace::deliveries::Deliveries;
use crate::error::Result;
use crate::list::Bounded;
use crate::session::Session;

impl Session {
    /// A proposal in a few fields.
    pub fn view(&self, id: EntryId) -> Result<ProposalView> {
        Ok(with_rivals(
            self,
            self.view_without_rivals(id)?,
            &mut KnownRivals::default(),
        ))
    }

    /// The same for several proposals, in their order.
    pub(crate) fn views(&self, ids: Vec<EntryId>) -> Result<Vec<ProposalView>> {
        let reader = StatusReader::for_changes(self, ids.iter().copied())?;
        Ok(views(&reader, ids, usize::MAX)?.shown)
    }

    /// Proposals that are not settled, or that have not landed.
    pub fn open_proposals(&self, limit: usize) -> Result<Bounded<ProposalView>> {
        let reader = StatusReader::for_all(self)?;
        views(&reader, open_ids_with(self, &reader.refs), limit)
    }
}

/// The same as [`Session::view`], for one of many proposals.
pub(super) fn view_in(reader: &StatusReader<'_>, id: EntryId) -> Result<ProposalView> {
    let view = view_with(reader, id)?;
    Ok(with_rivals(
        reader.session,
        view,
        &mut KnownRivals::default(),
    ))
}

/// `known` has the rivals of proposals that were viewed before.
fn with_rivals(session: &Session, mut view: ProposalView, known: &mut KnownRivals) -> ProposalView {
    if let Some(proposal) = session.loaded.tally.proposal(view.id) {
        view.rivals = conflicting_rivals(session, proposal, known);
        view.rival_changes = view.rivals.clone().map(|rival| session.change_id(rival));
    }
    view.status.lost_to = lost_to(session, &view);
    view.status.conflict_ahead = conflict_ahead(session, &view);
    // Advice must not fail its command, and the usual step leads to the change below.
    if let Ok(Some(step)) = way_back(session, &view)
        && let Some(stack) = &mut view.status.stack
    {
        stack.step = step;
    }
    view
}

fn views(
    reader: &StatusReader<'_>,
    ids: Vec<EntryId>,
    limit: usize,
) -> Result<Bounded<ProposalView>> {
    let Bounded { shown: ids, more } = Bounded::first(ids, limit);
    let mut known = KnownRivals::default();
    let mut shown = Vec::new();
    for id in ids {
        shown.push(with_rivals(
            reader.session,
            view_with(reader, id)?,
            &mut known,
        ));
    }
    Ok(Bounded { shown, more })
}

/// The same, without those that wait for their lower changes.
pub(crate) fn open_below_stacks(session: &Session, limit: usize) -> Result<Bounded<ProposalView>> {
    let tally = &session.loaded.tally;
    let reader = StatusReader::for_all(session)?;
    let mut ids = open_ids_with(session, &reader.refs);
    ids.retain(|id| !waits_for_lower(tally, *id));
    views(&reader, ids, limit)
}

/// Returns the wanted changes that are rejected, stale or superseded, the oldest first. Each stays
/// until its author replaces or withdraws it.
pub fn lost_changes(
    session: &Session,
    limit: usize,
    dormant: Dormant,
    is_wanted: impl Fn(&Proposal) -> bool,
) -> Result<Bounded<ProposalView>> {
    let reader = StatusReader::for_all(session)?;
    views(&reader, lost_ids(&reader, dormant, is_wanted)?, limit)
}

/// Returns the changes that are not among the open ones, and have not ended: the lost ones, and the
/// levels of stacks above a change that cannot land. Their views have no rivals.
pub fn held_up_changes(session: &Session) -> Result<Vec<ProposalView>> {
    let reader = StatusReader::for_all(session)?;
    let mut ids = lost_ids(&reader, Dormant::Hidden, |_| true)?;
    for level in waiting_in_stacks(&session.loaded.tally, |_| true) {
        if state_of(session, level.id, &reader.refs) == Some(ProposalState::Stacked)
            && obstacle_below(session, level.id, &reader.refs).is_some()
        {
            ids.push(level.id);
        }
    }
    let mut views = Vec::new();
    for id in ids {
        views.push(view_with(&reader, id)?);
    }
    views.retain(|view| !view.status.standing.has_ended());
    Ok(views)
}

/// Returns the changes whose agents have been told or started, and have yet to revise them.
pub fn changes_with_agents(session: &Session) -> Result<Vec<ProposalView>> {
    let mut views = Vec::new();
    // The watcher reports a file that it cannot read.
    for (change, delivery) in Deliveries::read(&session.repo).unwrap_or_default().0 {
        if delivery.is_due && session.loaded.tally.proposal(change).is_some() {
            views.push(session.view_without_rivals(session.latest_version(change))?);
        }
    }
    views.retain(|view| view.status.agent.is_some());
    Ok(views)
}

fn lost_ids(
    reader: &StatusReader<'_>,
    dormant: Dormant,
    is_wanted: impl Fn(&Proposal) -> bool,
) -> Result<Vec<EntryId>> {
    let session = reader.session;
    let tally = &session.loaded.tally;
    let mut candidates = undecided_changes(session, dormant, &is_wanted);
    let clearances = own_clearances(session)?.into_iter();
    candidates.extend(clearances.filter(|clearance| is_wanted(clearance)));
    let mut lost = Vec::new();
    for proposal in candidates {
        let id = proposal.id;
        // The state costs less than the whole status, and most candidates are open.
        if state_of(session, id, &reader.refs).is_some_and(ProposalState::is_lost)
            && reader
                .status(proposal, &session.report(id)?)?
                .waits_for_author()
        {
            lost.push(id);
        }
    }
    // Times have whole seconds, so the order of a lane breaks ties.
    lost.sort_by_cached_key(|id| {
        let first = tally.proposal(tally.first_version(*id));
        let entry = first.map(|first| tally.dag().entry(first.place.entry));
        entry.map(|entry| (entry.time, entry.seq, entry.id))
    });
    Ok(lost)
}

/// Returns the rejected, stale and superseded changes that a member should take up here.
pub(crate) fn lost_here(
    session: &Session,
    origins: &Origins,
    member: &MemberName,
    limit: usize,
    dormant: Dormant,
) -> Result<Bounded<ProposalView>> {
    lost_changes(session, limit, dormant, |it| {
        present_name(&session.loaded.tally, &it.author) == Some(member)
            && !origins.is_elsewhere(session.change_id(it.id))
    })
}
