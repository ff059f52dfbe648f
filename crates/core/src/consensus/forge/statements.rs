//! Finds the tips, revocations, receipts and acknowledgements that count.
//!
//! Each list has only statements that were signed under a charter of the period concerned. Their
//! order depends on the order in which entries arrived, so no result may depend on it.

use super::period::Period;
use super::signed::Signed;
use crate::consensus::tally::Tally;
use crate::id::{EntryId, Oid};
use crate::ledger::{
    Acknowledge, ForgeStatement, Place, PullRequest, Receipt, Revoke, Statement, Tip,
};

impl Tally {
    /// Returns the tips for a proposal.
    pub fn tips_for(&self, proposal: EntryId) -> Vec<Signed<'_, Tip>> {
        self.signed(self.about_forge_proposals.get(&proposal), as_tip)
    }

    /// Returns the tips that name a commit, with or without a proposal.
    pub fn tips_at(&self, period: &Period, commit: Oid) -> Vec<Signed<'_, Tip>> {
        self.signed(self.tips.get(&(period.key(), Some(commit))), as_tip)
    }

    /// Returns each commit that a tip names, once.
    pub fn commits_of_tips(&self, period: &Period) -> impl Iterator<Item = Oid> {
        let key = period.key();
        let keys = self.tips.iter_from(&(key.clone(), None));
        keys.take_while(move |((other, _), _)| *other == key)
            .filter_map(|((_, commit), _)| *commit)
    }

    /// Returns whether a least quorum has signed that the branch had this value.
    pub fn is_seen(&self, period: &Period, commit: Oid) -> bool {
        self.are_from_least_quorum(self.tips_at(period, commit))
    }

    /// Returns the voters' revocations of a proposal. Leaves out vetoes.
    pub fn revocations(&self, proposal: EntryId) -> Vec<Signed<'_, Revoke>> {
        let mut revocations = self.signed(self.about_forge_proposals.get(&proposal), as_revoke);
        revocations.retain(|it| !it.statement.veto);
        revocations
    }

    /// Returns the receipts for a proposal.
    pub fn receipts_for(&self, proposal: EntryId) -> Vec<Signed<'_, Receipt>> {
        self.signed(self.about_forge_proposals.get(&proposal), as_receipt)
    }

    /// Returns the receipts whose range ends at a commit.
    pub fn receipts_at(&self, period: &Period, after: Oid) -> Vec<Signed<'_, Receipt>> {
        self.signed(self.receipts.get(&(period.key(), Some(after))), as_receipt)
    }

    /// Returns each commit at which the range of a receipt ends, once.
    pub fn commits_of_receipts(&self, period: &Period) -> impl Iterator<Item = Oid> {
        let key = period.key();
        let keys = self.receipts.iter_from(&(key.clone(), None));
        keys.take_while(move |((other, _), _)| *other == key)
            .filter_map(|((_, after), _)| *after)
    }

    /// Returns the vetoes that have an owner's authority.
    pub fn vetoes(&self, period: &Period) -> Vec<Signed<'_, Revoke>> {
        let mut vetoes = self.signed(self.by_owners.get(&period.key()), as_revoke);
        vetoes.retain(|it| self.has_owners_authority(it.place));
        vetoes
    }

    /// Returns the acknowledgements that have an owner's authority. Some standing rules among them
    /// may have ended.
    pub fn acknowledgements(&self, period: &Period) -> Vec<Signed<'_, Acknowledge>> {
        let mut found = self.signed(self.by_owners.get(&period.key()), as_acknowledge);
        found.retain(|it| self.has_owners_authority(it.place));
        found
    }

    /// Returns the `request` statements about a proposal. Only the one in the proposal's own entry
    /// is confirmed by a quorum.
    pub fn requests_for(&self, proposal: EntryId) -> Vec<Signed<'_, PullRequest>> {
        self.signed(self.about_forge_proposals.get(&proposal), as_request)
    }

    /// Returns all statements about forge branches that count, in the order in which they were
    /// inserted. A cache can read the end of this list to learn what is new.
    pub fn forge_statements_from(&self, first: usize) -> Vec<Signed<'_, ForgeStatement>> {
        let places = (first..self.forge_log.len()).filter_map(|index| self.forge_log.get(index));
        places
            .filter_map(|place| self.signed_at(*place, Some))
            .collect()
    }

    /// Returns how many statements about forge branches count.
    pub fn forge_statement_count(&self) -> usize {
        self.forge_log.len()
    }

    fn signed<'a, T>(
        &'a self,
        places: Option<&Vec<Place>>,
        kind: fn(&'a ForgeStatement) -> Option<&'a T>,
    ) -> Vec<Signed<'a, T>> {
        let places = places.into_iter().flatten();
        places
            .filter_map(|place| self.signed_at(*place, kind))
            .collect()
    }

    fn signed_at<'a, T>(
        &'a self,
        place: Place,
        kind: fn(&'a ForgeStatement) -> Option<&'a T>,
    ) -> Option<Signed<'a, T>> {
        let entry = self.dag.entry(place.entry);
        let Statement::Forge(statement) = entry.statements.get(place.statement)? else {
            return None;
        };
        Some(Signed {
            member: &entry.member,
            charter: entry.charter,
            place,
            statement: kind(statement)?,
        })
    }
}

/// Defines a function that returns a statement if it is of one kind.
macro_rules! of_kind {
    ($($function:ident: $kind:ident($form:ident),)*) => {
        $(fn $function(statement: &ForgeStatement) -> Option<&$form> {
            match statement {
                ForgeStatement::$kind(form) => Some(form),
                _ => None,
            }
        })*
    };
}

of_kind! {
    as_request: Request(PullRequest),
    as_tip: Tip(Tip),
    as_revoke: Revoke(Revoke),
    as_receipt: Receipt(Receipt),
    as_acknowledge: Acknowledge(Acknowledge),
}
