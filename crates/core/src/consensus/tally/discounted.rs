//! Statements that do not count.

use super::Tally;
use super::items::Discounted;
use crate::consensus::discount::Discount;
use crate::lazy_table::LazyList;
use crate::ledger::EntryIndex;

impl Tally {
    /// Returns the statements that do not count, in the order in which they were judged.
    pub fn discounted(&self) -> &LazyList<Discounted> {
        &self.discounted
    }

    /// Returns the statements of this entry and of later ones that do not count, the last one first.
    pub(in crate::consensus) fn discounted_from(
        &self,
        entry: EntryIndex,
    ) -> impl Iterator<Item = &Discounted> {
        // They are in the order in which the entries were judged.
        let discounted = self.discounted.iter().rev();
        discounted.take_while(move |d| d.place.entry >= entry)
    }

    /// Returns whether the entry has a precommit that does not count because of its agreement
    /// signature.
    pub fn has_bad_agreement_signature(&self, entry: EntryIndex) -> bool {
        let discounted = self.discounted_from(entry);
        let mut of_entry = discounted.filter(|d| d.place.entry == entry);
        of_entry.any(|d| d.discount == Discount::BadAgreementSignature)
    }
}
