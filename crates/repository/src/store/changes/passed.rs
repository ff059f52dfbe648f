//! The decisions that a first version has passed on its way to a renewal or batch, as moves from one
//! commit to another (`ledger-spec/merging.md`, and `ledger-spec/stacks.md`, sections 3 and 4).

use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;

use crate::repo::{Objects, RepoError};

/// The values of a ref before and after a decision, or one commit of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Move {
    pub from: Option<Oid>,
    pub to: Option<Oid>,
}

impl Move {
    fn of(change: &RefProposal) -> Self {
        Self {
            from: change.from,
            to: change.to,
        }
    }
}

/// What a first version must be merged with.
#[derive(Debug, Default)]
pub(super) struct Passed {
    /// The decisions since, in order. For a stacked proposal they start after its lower change.
    pub since: Vec<Move>,
    /// What others did between the ground of a stacked proposal and its lower change.
    pub by_others: Vec<Move>,
}

impl Passed {
    /// Returns the decisions from the slot of a change up to the decision `last`. Returns `None` if all
    /// paths count as changed.
    pub(crate) fn by_ordinary(tally: &Tally, change: &RefProposal, last: EntryId) -> Option<Self> {
        let decisions = decisions_between(tally, change.base, last)?;
        Some(Self {
            since: decisions.iter().map(|it| Move::of(it.change)).collect(),
            by_others: Vec::new(),
        })
    }

    /// The same for a stacked proposal. Also returns `None` if no decision brings its lower change.
    pub(crate) fn by_stacked(
        tally: &Tally,
        objects: &Objects,
        stacked: &Proposal,
        last: EntryId,
    ) -> Result<Option<Self>, RepoError> {
        let ground = stacked.first_slot().base;
        let Some(lower) = decision_of_lower(tally, stacked, last) else {
            return Ok(None);
        };
        let Some(decisions) = decisions_between(tally, ground, last) else {
            return Ok(None);
        };
        let position = decisions.iter().position(|it| it.id == lower.id);
        let (before, since) = decisions.split_at(position.map_or(0, |index| index + 1));
        if since
            .first()
            .is_some_and(|next| next.change.from != lower.change.to)
        {
            return Ok(None);
        }
        let below = Vec::from_iter(tally.changes_below(stacked.id));
        let mut by_others = Vec::new();
        for decided in before {
            let Some(moves) = moves_of(objects, decided.change)? else {
                return Ok(None);
            };
            for (part, step) in tally.parts_or_itself(decided.id).into_iter().zip(moves) {
                if !below.contains(&tally.first_version(part)) {
                    by_others.push(step);
                }
            }
        }
        Ok(Some(Self {
            since: since.iter().map(|it| Move::of(it.change)).collect(),
            by_others,
        }))
    }
}

/// A decision about a ref.
pub(super) struct Decided<'a> {
    id: EntryId,
    pub change: &'a RefProposal,
}

/// Returns the decision that brings the lower change of a stacked proposal. Looks from the decision
/// `last` back to the base of the ground.
pub(super) fn decision_of_lower<'a>(
    tally: &'a Tally,
    stacked: &Proposal,
    last: EntryId,
) -> Option<Decided<'a>> {
    let lower = tally.lower_change(stacked.id)?;
    let mut id = last;
    loop {
        let change = tally.ref_change(id)?;
        if tally.brings(id, lower) {
            return Some(Decided { id, change });
        }
        if tally.proposal(id)?.height < stacked.height {
            return None;
        }
        id = change.base;
    }
}

/// Returns the decisions after `start` up to `last`, in order. Returns `None` if one of them is a
/// rewrite, or if the ref was moved around the gate between two of them.
fn decisions_between(tally: &Tally, start: EntryId, last: EntryId) -> Option<Vec<Decided<'_>>> {
    let mut decisions: Vec<Decided<'_>> = Vec::new();
    let mut id = last;
    while id != start {
        let change = tally.ref_change(id)?;
        let next = decisions.last();
        if change.rewrite || next.is_some_and(|next| next.change.from != change.to) {
            return None;
        }
        decisions.push(Decided { id, change });
        id = change.base;
    }
    decisions.reverse();
    Some(decisions)
}

/// Returns the move of a decision, or one for each part of a batch. Returns `None` if the first
/// parents of a batch do not lead to its `from`.
fn moves_of(objects: &Objects, decided: &RefProposal) -> Result<Option<Vec<Move>>, RepoError> {
    if !decided.is_batch() {
        return Ok(Some(vec![Move::of(decided)]));
    }
    let mut moves = Vec::new();
    let mut to = decided.to;
    for _ in &decided.carries {
        let Some(commit) = to else {
            return Ok(None);
        };
        let from = objects.parents(commit)?.first().copied();
        moves.push(Move { from, to });
        to = from;
    }
    moves.reverse();
    Ok((to == decided.from).then_some(moves))
}
