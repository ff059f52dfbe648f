//! Checks agreement signatures after all votes are judged.
//!
//! The check of a signature needs nothing but the proposal and the charter. So many signatures can
//! be checked in parallel. Until then the precommits provisionally count.

use std::collections::BTreeSet;

use super::agreement::{agreement_statement, pre_authentication_encoding};
use super::tally::Tally;
use crate::id::EntryId;
use crate::ledger::{EntryIndex, Place, Precommit, Round, Statement};

/// The bytes that all precommits of one round sign.
struct Agreement {
    charter: EntryId,
    proposal: EntryId,
    round: Round,
    /// `None` if the proposal or the charter is not known.
    signed_bytes: Option<Vec<u8>>,
}

impl Tally {
    /// Returns the places of the precommits in these entries that count. The entries are sorted.
    pub fn counting_precommits(&self, entries: &[EntryIndex]) -> Vec<Place> {
        let Some(first) = entries.first() else {
            return Vec::new();
        };
        let discounted: BTreeSet<_> = self.discounted_from(*first).map(|it| it.place).collect();
        let mut found = Vec::new();
        for entry in entries {
            let statements = &self.dag().entry(*entry).statements;
            for (statement, said) in statements.iter().enumerate() {
                let place = Place {
                    entry: *entry,
                    statement,
                };
                if matches!(said, Statement::Precommit(_)) && !discounted.contains(&place) {
                    found.push(place);
                }
            }
        }
        found
    }

    /// Returns whether the agreement signatures of these precommits verify.
    pub fn has_good_agreement_signatures(&self, precommits: &[Place]) -> bool {
        // Precommits of one round stand close to each other, and sign the same bytes.
        let mut last: Option<Agreement> = None;
        precommits.iter().all(|place| {
            let entry = self.dag().entry(place.entry);
            let Some(Statement::Precommit(vote)) = entry.statements.get(place.statement) else {
                return false;
            };
            let agreement = match last.take() {
                Some(cached) if cached.is_of(entry.charter, vote) => cached,
                _ => Agreement::of(self, entry.charter, vote),
            };
            let node = self.dag().charter(entry.charter);
            let author = node.and_then(|node| node.charter.member(&entry.member));
            let signed_bytes = agreement.signed_bytes.as_ref();
            let verifies = author
                .zip(signed_bytes)
                .is_some_and(|(author, bytes)| author.key.verifies(bytes, &vote.signature));
            last = Some(agreement);
            verifies
        })
    }
}

impl Agreement {
    fn of(tally: &Tally, charter: EntryId, vote: &Precommit) -> Self {
        let statement = agreement_statement(tally, charter, vote.proposal, vote.round);
        Self {
            charter,
            proposal: vote.proposal,
            round: vote.round,
            signed_bytes: statement.map(|body| pre_authentication_encoding(&body)),
        }
    }

    fn is_of(&self, charter: EntryId, vote: &Precommit) -> bool {
        (self.charter, self.proposal, self.round) == (charter, vote.proposal, vote.round)
    }
}
