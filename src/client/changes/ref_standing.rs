//! What protected refs hold, and how far each one follows its decisions.

use std::collections::{BTreeMap, BTreeSet};

use crate::charter::RefName;
use crate::client::error::Result;
use crate::client::session::Session;
use crate::consensus::Proposal;
use crate::consensus::landing::{RefProgress, path};
use crate::id::{EntryId, Oid};

/// What refs hold, and how far each one follows its decisions.
pub(crate) struct RefStanding<'a>(BTreeMap<&'a RefName, Standing>);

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

    /// The decisions that have not landed.
    pub(super) fn ahead(&self) -> impl Iterator<Item = EntryId> {
        let progress = self.0.values().filter_map(|it| it.progress.as_ref());
        progress.flat_map(|progress| progress.ahead.iter().copied())
    }

    /// The ref that a proposal is about. `None` if it is about something else.
    fn of(&self, proposal: &Proposal) -> Option<&Standing> {
        self.0.get(proposal.slot.subject.ref_name()?)
    }
}

impl Session {
    /// Looks up the refs of these proposals once for all, and how far each ref follows its
    /// decisions.
    pub(crate) fn ref_standing(
        &self,
        ids: impl IntoIterator<Item = EntryId>,
    ) -> Result<RefStanding<'_>> {
        let tally = &self.loaded.tally;
        let proposals = ids.into_iter().filter_map(|id| tally.proposal(id));
        self.standing_of(proposals.filter_map(|proposal| proposal.slot.subject.ref_name()))
    }

    /// Looks up the values of these refs, and how far each ref follows its decisions.
    pub(super) fn standing_of<'a>(
        &'a self,
        names: impl Iterator<Item = &'a RefName>,
    ) -> Result<RefStanding<'a>> {
        let names: BTreeSet<_> = names.collect();
        let values = self.ref_values(names.iter().map(|name| name.as_str()))?;
        let standing = names.into_iter().map(|name| {
            let value = values.get(name.as_str()).copied();
            let progress = self.loaded.tally.ref_progress(name, value);
            (name, Standing { value, progress })
        });
        Ok(RefStanding(standing.collect()))
    }

    /// Whether the ref holds the decision or a later one.
    pub(super) fn has_landed(&self, id: EntryId, standing: &RefStanding<'_>) -> bool {
        let proposal = self.loaded.tally.proposal(id);
        proposal.is_some_and(|proposal| {
            let progress = standing
                .of(proposal)
                .and_then(|ref_| ref_.progress.as_ref());
            progress.is_some_and(|progress| progress.has_landed(proposal))
        })
    }

    /// Whether an undecided proposal expects a value that the ref neither has nor will have.
    pub(super) fn is_overtaken(&self, id: EntryId, standing: &RefStanding<'_>) -> bool {
        let tally = &self.loaded.tally;
        let Some(proposal) = tally.proposal(id) else {
            return false;
        };
        let Some(change) = tally.ref_change(id) else {
            return false;
        };
        let standing = standing.of(proposal);
        let value = standing.and_then(|standing| standing.value);
        let progress = standing.and_then(|standing| standing.progress.as_ref());
        let ahead = progress.map_or(&[][..], |progress| &progress.moves);
        value != change.from
            && path(ahead, value, change.from).is_none()
            && !self.is_fetched_before_votes(proposal, value)
    }

    /// Whether the ref already has what an open proposal of this slot wants. Then a fetch brought
    /// the ref before the votes, and only the votes show what becomes of the other proposals.
    fn is_fetched_before_votes(&self, proposal: &Proposal, value: Option<Oid>) -> bool {
        let tally = &self.loaded.tally;
        if tally.has_decision(&proposal.slot) {
            return false;
        }
        tally
            .rivals(&proposal.slot)
            .filter_map(|rival| tally.ref_change(rival.id))
            .any(|change| change.to == value)
    }
}
