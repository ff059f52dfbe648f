//! Views of proposals with their rivals, alone and in lists.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Proposal;
use git_quorum_core::id::EntryId;

use super::conflicts::{conflict_ahead, lost_to};
use super::dormant::{Dormant, own_clearances, undecided_changes};
use super::origins::Origins;
use super::proposal::ProposalView;
use super::view::{open_ids_with, view_with};
use super::way_back::way_back;
use crate::changes::discussion::former_members::present_name;
use crate::changes::refs::ref_standing::{RefStanding, ref_standing, standing_of};
use crate::changes::versions::rivals::{KnownRivals, conflicting_rivals};
use crate::changes::versions::stacks::waits_for_lower;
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

    /// Proposals that are not settled, or that have not landed.
    pub fn open_proposals(&self, limit: usize) -> Result<Bounded<ProposalView>> {
        let standing = standing_of(self, self.loaded.tally.proposed_refs())?;
        views(self, open_ids_with(self, &standing), &standing, limit)
    }
}

/// The same as [`Session::view`], with the value of its ref at hand.
pub(crate) fn view_in(
    session: &Session,
    id: EntryId,
    standing: &RefStanding<'_>,
) -> Result<ProposalView> {
    Ok(with_rivals(
        session,
        view_with(session, id, standing)?,
        &mut KnownRivals::default(),
    ))
}

/// `known` has the rivals of proposals that were viewed before.
pub(crate) fn with_rivals(
    session: &Session,
    mut view: ProposalView,
    known: &mut KnownRivals,
) -> ProposalView {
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

pub(crate) fn views(
    session: &Session,
    ids: Vec<EntryId>,
    standing: &RefStanding<'_>,
    limit: usize,
) -> Result<Bounded<ProposalView>> {
    let Bounded { shown, more } = Bounded::first(ids, limit);
    let mut known = KnownRivals::default();
    let views = shown.iter().map(|id| {
        Ok(with_rivals(
            session,
            view_with(session, *id, standing)?,
            &mut known,
        ))
    });
    let shown = views.collect::<Result<_>>()?;
    Ok(Bounded { shown, more })
}

/// The same, without those that wait for their lower changes.
pub(crate) fn open_below_stacks(session: &Session, limit: usize) -> Result<Bounded<ProposalView>> {
    let tally = &session.loaded.tally;
    let standing = standing_of(session, tally.proposed_refs())?;
    let mut ids = open_ids_with(session, &standing);
    ids.retain(|id| !waits_for_lower(tally, *id));
    views(session, ids, &standing, limit)
}

/// Returns the wanted changes that are rejected, stale or superseded, the oldest first. Each stays
/// until its author replaces or withdraws it.
pub fn lost_changes(
    session: &Session,
    limit: usize,
    dormant: Dormant,
    is_wanted: impl Fn(&Proposal) -> bool,
) -> Result<Bounded<ProposalView>> {
    let tally = &session.loaded.tally;
    let mut candidates = undecided_changes(session, dormant, &is_wanted);
    candidates.extend(
        own_clearances(session)?
            .into_iter()
            .filter(|it| is_wanted(it)),
    );
    let standing = ref_standing(session, candidates.iter().map(|it| it.id))?;
    let mut lost = Vec::new();
    for proposal in candidates {
        let status = session.status(proposal, &session.report(proposal.id)?, &standing);
        if status.state.is_lost() && status.waits_for_author() {
            lost.push(proposal.id);
        }
    }
    // Times have whole seconds, so the order of a lane breaks ties.
    lost.sort_by_cached_key(|id| {
        let first = tally.proposal(tally.first_version(*id));
        let entry = first.map(|first| tally.dag().entry(first.place.entry));
        entry.map(|entry| (entry.time, entry.seq, entry.id))
    });
    views(session, lost, &standing, limit)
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
