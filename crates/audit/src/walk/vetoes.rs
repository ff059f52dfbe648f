//! Finds the vetoes that apply to a receipt, or stop a follow-up.

use std::collections::{BTreeSet, HashMap};

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Place, Revoke};

use super::line::Line;

/// The entry of a veto, and the position of its commit.
pub(super) type PlacedVeto = (EntryId, Option<usize>);

#[derive(Clone)]
struct Veto {
    place: Place,
    statement: Revoke,
    position: Option<usize>,
}

impl Veto {
    fn is_too_late(&self, after: usize) -> bool {
        self.position.is_some_and(|position| position >= after)
    }
}

/// The vetoes that have an owner's authority. They are indexed, so that a receipt costs the same
/// however many there are.
#[derive(Default)]
pub(super) struct Vetoes {
    by_change: HashMap<Digest, Vec<Veto>>,
    by_request: HashMap<u64, Vec<Veto>>,
    pub placed: BTreeSet<PlacedVeto>,
}

impl Vetoes {
    pub(crate) fn of(tally: &Tally, period: &Period, line: &Line) -> Self {
        let mut vetoes = Self::default();
        for signed in tally.vetoes(period) {
            let veto = Veto {
                place: signed.place,
                statement: signed.statement.clone(),
                position: line.position(signed.statement.commit),
            };
            let entry = tally.dag().entry(veto.place.entry).id;
            vetoes.placed.insert((entry, veto.position));
            if let Some(request) = tally.named_request(veto.statement.proposal) {
                let same = vetoes.by_request.entry(request.number).or_default();
                same.push(veto.clone());
            }
            if let Some(change) = tally.ref_change(veto.statement.proposal) {
                let same = vetoes.by_change.entry(change.change).or_default();
                same.push(veto);
            }
        }
        vetoes
    }

    /// Returns the vetoes that apply to a merge of a proposal that ends at position `after`.
    pub(crate) fn applying(&self, tally: &Tally, id: EntryId, after: usize) -> Vec<Place> {
        let request = tally.named_request(id);
        let of_request = request.and_then(|it| self.by_request.get(&it.number));
        self.of_change(tally, id)
            .chain(of_request.into_iter().flatten())
            .filter(|veto| !veto.is_too_late(after) && tally.is_veto_about(&veto.statement, id))
            .map(|veto| veto.place)
            .collect()
    }

    /// Returns the vetoes that stop the follow-up of a merge that ends at position `after`.
    pub(crate) fn stopping(&self, tally: &Tally, follow_up: EntryId, after: usize) -> Vec<Place> {
        let from = |id| tally.ref_change(id).map(|change| change.from);
        let mut stopping = Vec::new();
        for veto in self.of_change(tally, follow_up) {
            let vetoed = veto.statement.proposal;
            let is_in_time = !veto.is_too_late(after) && tally.is_same_change(vetoed, follow_up);
            if is_in_time || from(vetoed) == from(follow_up) {
                stopping.push(veto.place);
            }
        }
        stopping
    }

    /// Returns the vetoes of all proposals that have the change digest of this one.
    fn of_change(&self, tally: &Tally, id: EntryId) -> impl Iterator<Item = &Veto> {
        let change = tally.ref_change(id);
        let same = change.and_then(|it| self.by_change.get(&it.change));
        same.into_iter().flatten()
    }
}
