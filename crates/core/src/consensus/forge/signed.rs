//! Statements with their signers, and how signers are counted.

use std::collections::{BTreeMap, BTreeSet};

use crate::charter::{MemberName, Threshold};
use crate::consensus::tally::Tally;
use crate::id::EntryId;
use crate::ledger::Place;

/// A statement that counts, and who signed it.
#[derive(Debug)]
#[non_exhaustive]
pub struct Signed<'a, T> {
    /// The member that signed.
    pub member: &'a MemberName,
    /// The charter under which the member signed.
    pub charter: EntryId,
    /// The position of the statement in the ledger.
    pub place: Place,
    /// The statement.
    pub statement: &'a T,
}

// A derived implementation would ask for `T: Copy`.
impl<T> Clone for Signed<'_, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Signed<'_, T> {}

impl Tally {
    /// Returns whether q members have signed these statements under one charter.
    pub fn are_from_quorum<'a, T: 'a>(
        &self,
        statements: impl IntoIterator<Item = Signed<'a, T>>,
    ) -> bool {
        self.have_signers(statements, |threshold| threshold.q)
    }

    /// Returns whether a least quorum has signed these statements under one charter.
    pub fn are_from_least_quorum<'a, T: 'a>(
        &self,
        statements: impl IntoIterator<Item = Signed<'a, T>>,
    ) -> bool {
        self.have_signers(statements, |threshold| Threshold::of(threshold.n).q)
    }

    /// Returns whether more than f members have signed these statements under one charter. One of
    /// them is honest.
    pub fn are_from_more_than_f<'a, T: 'a>(
        &self,
        statements: impl IntoIterator<Item = Signed<'a, T>>,
    ) -> bool {
        self.have_signers(statements, |threshold| threshold.f + 1)
    }

    fn have_signers<'a, T: 'a>(
        &self,
        statements: impl IntoIterator<Item = Signed<'a, T>>,
        needed: impl Fn(Threshold) -> usize,
    ) -> bool {
        let mut signers: BTreeMap<EntryId, BTreeSet<&MemberName>> = BTreeMap::new();
        for signed in statements {
            let members = signers.entry(signed.charter).or_default();
            members.insert(signed.member);
        }
        signers.iter().any(|(charter, members)| {
            let node = self.dag.charter(*charter);
            node.is_some_and(|node| members.len() >= needed(node.charter.threshold()))
        })
    }
}
