//! What protected refs hold, and how far each one follows its decisions.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::left_out::is_left_out;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Proposal;
use git_quorum_core::consensus::landing::{RefProgress, furthest, path};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Ancestry;

use crate::error::Result;
use crate::session::Session;

/// How many decisions are looked for in a value that nobody decided, from the latest one back.
const DECISIONS_SEARCHED: usize = 64;

/// How a decision that has not landed can land.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Route {
    /// The ref can move to its value.
    Direct,
    /// The ref can move only to a later decision.
    Later,
    /// No landing takes the ref there or past it.
    Closed,
}

/// What refs hold, and how far each one follows its decisions.
pub struct RefStanding<'a>(BTreeMap<&'a RefName, Standing>);

/// What one ref holds.
struct Standing {
    value: Option<Oid>,
    /// `None` if the charter in force does not protect the ref.
    progress: Option<RefProgress>,
}

impl RefStanding<'_> {
    /// The value of the ref that a proposal is about. `None` if it is absent.
    pub(crate) fn value(&self, proposal: &Proposal) -> Option<Oid> {
        self.of(proposal)?.value
    }

    /// Whether the charter in force protects that ref.
    pub(crate) fn is_protected(&self, proposal: &Proposal) -> bool {
        self.progress(proposal).is_some()
    }

    /// How far that ref follows its decisions. `None` if it is not protected.
    fn progress(&self, proposal: &Proposal) -> Option<&RefProgress> {
        self.of(proposal)?.progress.as_ref()
    }

    /// The decisions that have not landed.
    pub(crate) fn ahead(&self) -> impl Iterator<Item = EntryId> {
        let progress = self.0.values().filter_map(|it| it.progress.as_ref());
        progress.flat_map(|progress| progress.ahead.iter().copied())
    }

    /// Returns how a decision that has not landed can land.
    pub(crate) fn route(&self, proposal: &Proposal) -> Route {
        let Some(progress) = self.progress(proposal) else {
            return Route::Closed;
        };
        let Some(index) = progress.ahead.iter().position(|id| *id == proposal.id) else {
            return Route::Closed;
        };
        let moves = &progress.moves;
        let value = self.value(proposal);
        let own = moves.get(index);
        if own.is_some_and(|own| path(moves, value, own.to).is_some()) {
            Route::Direct
        } else if furthest(moves, value).is_some_and(|run| index < run.end) {
            Route::Later
        } else {
            Route::Closed
        }
    }

    /// The ref that a proposal is about. `None` if it is about something else.
    fn of(&self, proposal: &Proposal) -> Option<&Standing> {
        self.0.get(proposal.slot.subject.ref_name()?)
    }
}

impl Session {
    /// Whether the ref holds the decision or a later one that builds on it.
    pub(crate) fn has_landed(&self, id: EntryId, standing: &RefStanding<'_>) -> bool {
        let tally = &self.loaded.tally;
        let Some(proposal) = tally.proposal(id) else {
            return false;
        };
        let progress = standing.progress(proposal);
        let value = standing.value(proposal);
        match progress {
            Some(progress) if progress.root == proposal.root => {
                progress.has_landed(proposal)
                    && !is_left_out(tally, self.loaded.objects(), id, value)
            }
            _ => is_in_history(self, id, value),
        }
    }
}

/// Looks up the refs of these proposals once for all, and how far each ref follows its
/// decisions.
pub fn ref_standing(
    session: &Session,
    ids: impl IntoIterator<Item = EntryId>,
) -> Result<RefStanding<'_>> {
    let tally = &session.loaded.tally;
    let proposals = ids.into_iter().filter_map(|id| tally.proposal(id));
    standing_of(
        session,
        proposals.filter_map(|proposal| proposal.slot.subject.ref_name()),
    )
}

/// Looks up the values of these refs, and how far each ref follows its decisions.
pub(crate) fn standing_of<'a>(
    session: &'a Session,
    names: impl Iterator<Item = &'a RefName>,
) -> Result<RefStanding<'a>> {
    let names: BTreeSet<_> = names.collect();
    let values = session.ref_values(names.iter().map(|name| name.as_str()))?;
    let standing = names.into_iter().map(|name| {
        let value = values.get(name.as_str()).copied();
        let progress = progress_of(session, name, value);
        (name, Standing { value, progress })
    });
    Ok(RefStanding(standing.collect()))
}

/// Returns how far a ref follows its decisions. A value that nobody decided still holds the
/// decisions that it was built on. `None` if the charter in force does not protect the ref.
pub(crate) fn progress_of(
    session: &Session,
    name: &RefName,
    value: Option<Oid>,
) -> Option<RefProgress> {
    let mut progress = session.loaded.tally.ref_progress(name, value)?;
    if progress.landed == 0
        && let Some(value) = value
        && let Some(last) = last_contained(session, &progress, value)
    {
        progress.landed = last + 1;
        progress.last_landed = progress.ahead.drain(..=last).next_back();
        progress.moves.drain(..=last);
    }
    Some(progress)
}

/// Returns the index of the last decision that `value` contains. Decisions that start at the
/// value, and those after them, are still to land.
fn last_contained(session: &Session, progress: &RefProgress, value: Oid) -> Option<usize> {
    let mut ancestry = Ancestry::new(session.loaded.objects());
    let mut contains = |commit: Option<Oid>| {
        commit.is_some_and(|commit| matches!(ancestry.contains(value, commit), Ok(true)))
    };
    let earlier = progress
        .moves
        .iter()
        .take_while(|it| it.from != Some(value));
    let end = earlier.count();
    (0..end).rev().take(DECISIONS_SEARCHED).find(|index| {
        let id = progress.ahead.get(*index);
        let change = id.and_then(|id| session.loaded.tally.ref_change(*id));
        // A rewrite has not landed while the ref has the commits that it removes.
        change.is_some_and(|it| contains(it.to) && !(it.rewrite && contains(it.from)))
    })
}

/// Whether the history of a ref with this value shows a decision. Only the history can answer
/// for a chain that has ended, because its ref has changed its mode or lost its protection.
/// Returns `false` if commits or refs cannot be read.
fn is_in_history(session: &Session, id: EntryId, value: Option<Oid>) -> bool {
    let Some(change) = session.loaded.tally.ref_change(id) else {
        return false;
    };
    let Some(to) = change.to else {
        return value.is_none();
    };
    let tips = match value {
        Some(value) => vec![value],
        // A renamed branch has its history under another name.
        None => match session.protected_values() {
            Ok(values) => Vec::from_iter(values.into_values()),
            Err(_) => return false,
        },
    };
    let mut ancestry = Ancestry::new(session.loaded.objects());
    for tip in tips {
        // A rewrite has not landed while the ref has the commits that it removes.
        if change.rewrite
            && let Some(from) = change.from
            && matches!(ancestry.contains(tip, from), Ok(true))
        {
            continue;
        }
        if matches!(ancestry.contains(tip, to), Ok(true)) {
            return true;
        }
    }
    false
}

/// Returns the decisions that are on no chain of the charter in force and have not landed,
/// although their refs are protected.
pub(crate) fn stranded_decisions(session: &Session, standing: &RefStanding<'_>) -> Vec<EntryId> {
    let tally = &session.loaded.tally;
    let mut landed = BTreeSet::new();
    let mut stranded = Vec::new();
    for id in tally.decided_elsewhere() {
        let Some(proposal) = tally.proposal(id) else {
            continue;
        };
        if !standing.is_protected(proposal) {
            continue;
        }
        // The latest decision of a chain comes first. Those before a landed one have landed
        // too, which saves a walk through the history for each of them.
        if landed.contains(&id) || session.has_landed(id, standing) {
            landed.insert(proposal.slot.base);
        } else {
            stranded.push(id);
        }
    }
    stranded
}

/// Whether an undecided proposal expects a value that the ref neither has nor will have.
pub(crate) fn is_overtaken(session: &Session, id: EntryId, standing: &RefStanding<'_>) -> bool {
    let tally = &session.loaded.tally;
    let (Some(proposal), Some(change)) = (tally.proposal(id), tally.ref_change(id)) else {
        return false;
    };
    let progress = standing.progress(proposal);
    let value = standing.value(proposal);
    let ahead = progress.map_or(&[][..], |progress| &progress.moves);
    value != change.from
        && path(ahead, value, change.from).is_none()
        && !is_fetched_before_votes(session, proposal, value)
}

/// Whether the ref already has what an open proposal of this slot wants. Then a fetch brought
/// the ref before the votes, and only the votes show what becomes of the other proposals.
fn is_fetched_before_votes(session: &Session, proposal: &Proposal, value: Option<Oid>) -> bool {
    let tally = &session.loaded.tally;
    if tally.has_decision(&proposal.slot) {
        return false;
    }
    tally
        .rivals(&proposal.slot)
        .filter_map(|rival| tally.ref_change(rival.id))
        .any(|change| change.to == value)
}
