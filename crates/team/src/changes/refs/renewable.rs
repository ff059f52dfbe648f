//! What becomes of a proposal that lost its slot: the ref has its change already, a tool
//! carries it to the latest decision, or its author must propose it again.

use git_quorum_core::charter::{History, MemberName, RefName};
use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::repo::{Carried, RepoError};
use git_quorum_repository::store::{
    Carrier, Carrying, Claim, FileConflict, Fit, charter_in_force, has_effect, lacks_edits,
};

use crate::error::Error;
use crate::session::Session;

/// Why no tool carries a proposal to the latest decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NotRenewable {
    /// It conflicts with a change that was decided first.
    Conflict,
    /// The charter now asks it to cite a decided answer.
    MissingAnswer,
    /// The rules permit no renewal on the ref's present value.
    Outdated,
}

/// What the next proposal about a ref builds on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NextMove {
    /// The last decision, or the root of the chain.
    pub base: EntryId,
    /// The value that the ref will have by then. `None` if it will be absent.
    pub from: Option<Oid>,
}

/// Returns what the next proposal about a ref with this value builds on. Returns `None` if the
/// charter does not protect the ref, or if one slot has two decisions.
pub(crate) fn next_move(tally: &Tally, name: &RefName, now: Option<Oid>) -> Option<NextMove> {
    let progress = tally.ref_progress(name, now)?;
    let next = tally.next_slot(&Subject::Ref(name.clone()))?;
    if !progress.rivals.is_empty() {
        return None;
    }
    let moves = &progress.moves;
    let can_land = progress.landed > 0 || moves.iter().any(|m| m.from == now);
    let from = match moves.last() {
        // A decision that can still land will have landed by then. One that never can is ignored.
        Some(last) if can_land => last.to,
        _ => now,
    };
    Some(NextMove {
        base: next.base,
        from,
    })
}

impl Session {
    /// Starts a renewal or batch on the decision `base`, under the charter in force.
    pub(crate) fn carrier(&self, base: EntryId) -> Result<Carrier<'_>, Error> {
        let (_, charter) = self.charter()?;
        Ok(Carrier::new(&self.loaded.tally, self.loaded.objects(), charter, base).guarded())
    }
}

/// Returns what keeps a proposal from being carried to the latest decision. `None` if tools
/// carry it when its turn comes. `value` is the value of its ref. Missing commits count as free
/// of conflicts.
pub fn why_not_renewed(session: &Session, id: EntryId, value: Option<Oid>) -> Option<NotRenewable> {
    let tally = &session.loaded.tally;
    let Some(slot) = tally.slot_for_renewal(id) else {
        return Some(NotRenewable::Outdated);
    };
    let Some(base) = tally.ref_change(slot.base).filter(|base| base.to.is_some()) else {
        return Some(NotRenewable::Outdated);
    };
    // If somebody moved the ref around the gate, people must look at what it holds.
    let as_decided = NextMove {
        base: slot.base,
        from: base.to,
    };
    if lacks_answer_for(session, id).is_some() {
        return Some(NotRenewable::MissingAnswer);
    }
    let fit = fit(session, id, slot.base);
    if fit == Some(Fit::Conflicts) {
        Some(NotRenewable::Conflict)
    } else if next_move(tally, &base.name, value) != Some(as_decided)
        || matches!(history_permits_renewal(session, id, base), Ok(false))
        || has_nothing_left(session, fit)
        || !session.loaded.dates_permit_renewal(id, base.to)
    {
        Some(NotRenewable::Outdated)
    } else {
        None
    }
}

/// Returns whether later decisions have made each edit of a change with this fit.
fn has_nothing_left(session: &Session, fit: Option<Fit>) -> bool {
    let tally = &session.loaded.tally;
    let version = tally.dag().version(tally.charter_in_force());
    version.merges_equal_edits && fit == Some(Fit::NothingLeft)
}

/// Returns whether the commits are here that it takes to carry a change into a slot.
pub(crate) fn has_commits_for(session: &Session, id: EntryId, slot: &Slot) -> bool {
    [id, slot.base].into_iter().all(|id| {
        let commit = session.loaded.tally.ref_change(id).and_then(|it| it.to);
        commit.is_some_and(|to| matches!(session.loaded.objects().contains(to), Ok(true)))
    })
}

/// Returns whether the history of a decided value permits a renewal on it: it contains the start
/// of the change, and not the change itself. Otherwise a renewal could restore a reverted
/// change without a review.
fn history_permits_renewal(
    session: &Session,
    id: EntryId,
    base: &RefProposal,
) -> Result<bool, RepoError> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let first = tally.first_version(id);
    let (Some(decided), Some(change)) = (base.to, tally.ref_change(first)) else {
        return Ok(false);
    };
    let (Some(from), Some(to)) = (change.from, change.to) else {
        return Ok(false);
    };
    // Under linear history, the ref has only a cherry-pick of the change below a stacked one.
    if let Some(lower) = tally.lower_change(first)
        && charter_in_force(tally).is_some_and(|it| it.policy().history == History::Linear)
    {
        let Some(start) = session.decided_value(lower) else {
            return Ok(false);
        };
        return Ok(objects.is_ancestor(start, decided)? && !objects.is_ancestor(to, decided)?);
    }
    session
        .loaded
        .recall_or(Claim::Diverges(decided, first), || {
            Ok(objects.is_ancestor(from, decided)? && !objects.is_ancestor(to, decided)?)
        })
}

/// Returns how a change fits on the decision `base`. Later runs remember the result, because
/// merges take time. `None` if commits are not here.
fn fit(session: &Session, id: EntryId, base: EntryId) -> Option<Fit> {
    let tally = &session.loaded.tally;
    let first = tally.first_version(id);
    let charter = tally.charter_in_force();
    let carrying = Carrying {
        first,
        base,
        charter,
    };
    let conflicts = Claim::Conflicts(carrying);
    let nothing_left = Claim::NothingLeft(carrying);
    match (
        session.loaded.recall(conflicts),
        session.loaded.recall(nothing_left),
    ) {
        (Some(true), _) => return Some(Fit::Conflicts),
        (_, Some(true)) => return Some(Fit::NothingLeft),
        (Some(false), Some(false)) => return Some(Fit::Clean),
        _ => {}
    }
    let fit = session
        .carrier(base)
        .ok()?
        .fit(tally.ref_change(first)?)
        .ok()?;
    session.loaded.remember(conflicts, fit == Fit::Conflicts);
    session
        .loaded
        .remember(nothing_left, fit == Fit::NothingLeft);
    Some(fit)
}

/// Returns the files that keep a proposal from being renewed. `None` if no renewal is due, or if
/// commits are not here.
pub(crate) fn conflicts_since(session: &Session, id: EntryId) -> Option<Vec<FileConflict>> {
    let tally = &session.loaded.tally;
    let slot = tally.slot_for_renewal(id)?;
    let first = tally.ref_change(tally.first_version(id))?;
    session.carrier(slot.base).ok()?.conflicts(first).ok()
}

/// Returns a requirement of the charter in force that asks a proposal for a cited answer, if the
/// proposal cites none. A renewal cannot add one.
pub(crate) fn lacks_answer_for(session: &Session, id: EntryId) -> Option<&MemberName> {
    let (_, charter) = session.charter().ok()?;
    let change = session.loaded.tally.ref_change(id)?;
    let mut asking = charter.workflow().asking_for_answer().peekable();
    if asking.peek().is_none() || !change.because.is_empty() {
        return None;
    }
    let objects = session.loaded.objects();
    // Without the commits this is unknown. The tally still refuses such a renewal.
    let touched = charter
        .touched(&change.name, || {
            objects.changed_paths(change.from, change.to)
        })
        .ok()?;
    asking.find(|name| touched.contains(name))
}

/// Returns whether a ref has what an undecided proposal would bring. `value` is the value of the
/// ref. If decisions will still land, the value after them counts instead. Returns `false` if
/// commits are missing.
pub(crate) fn is_contained(session: &Session, id: EntryId, value: Option<Oid>) -> bool {
    let tally = &session.loaded.tally;
    let first = tally.first_version(id);
    let Some(change) = tally.ref_change(first) else {
        return false;
    };
    let expected = next_move(tally, &change.name, value).map_or(value, |next| next.from);
    if let Some(value) = expected
        && let claim = Claim::Includes(value, first)
        && let Ok(true) = session
            .loaded
            .recall_or(claim, || brings_nothing(session, change, value))
    {
        return true;
    }
    tally
        .slot_for_renewal(id)
        .is_some_and(|slot| has_nothing_left(session, fit(session, id, slot.base)))
}

/// Returns whether a ref with this value has everything that a change would bring.
///
/// Each file of the change must have all of its edits. If the value also
/// contains the commit, others may have gone on from there. Then it is enough that nothing is as
/// it was before the change: that would mean that somebody reverted it, or merged it in vain.
fn brings_nothing(session: &Session, change: &RefProposal, value: Oid) -> Result<bool, RepoError> {
    let objects = session.loaded.objects();
    // A rewrite removes history, so it never counts as contained.
    let (Some(from), Some(to), false) = (change.from, change.to, change.rewrite) else {
        return Ok(false);
    };
    if !objects.is_ancestor(objects.behind_plain_merge(Some(from), to), value)? {
        return has_effect(objects, value, Carried { from, to });
    }
    Ok(!lacks_edits(objects, value, Carried { from, to })?)
}
