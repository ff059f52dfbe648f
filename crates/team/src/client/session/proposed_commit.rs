//! Finds a proposal by the id of its commit.

use std::collections::BTreeSet;

use super::{CANDIDATES_SHOWN, Session};
use crate::client::{Code, Error, NextStep, Result, SHOWN};
use crate::id::{EntryId, Oid};
use crate::quote;
use crate::repo::Ancestry;

/// The fewest digits that are taken for a commit. Git prints no fewer.
const COMMIT_DIGITS: usize = 7;

impl Session {
    /// Returns the change that proposes the commit with these digits. `error` says that no proposal
    /// has them, and is returned if no commit has them either.
    pub(crate) fn proposal_of_commit(&self, typed: &str, error: Error) -> Result<EntryId> {
        if error.code != Code::NotFound || typed.len() < COMMIT_DIGITS {
            return Err(error);
        }
        let changes = self.changes_of_commit(&typed.to_ascii_lowercase());
        match (changes.first(), changes.len()) {
            (None, _) => Err(self.as_part_of_change(typed).unwrap_or(error)),
            (Some(only), 1) => Ok(*only),
            (Some(_), count) => {
                let ids = quote::first_few(changes.iter().map(|id| id.short()), CANDIDATES_SHOWN);
                let message = format!("{count} proposals have the commit {typed}: {ids}.");
                let advice = "use the id of one of these proposals".to_owned();
                Err(Error::new(Code::Ambiguous, message).hint(advice))
            }
        }
    }

    /// Names an unsettled change that has a commit below its last one. It is an error, because a
    /// verdict on that commit would be about more than the member has named.
    fn as_part_of_change(&self, typed: &str) -> Option<Error> {
        let tally = &self.loaded.tally;
        let digits = typed.to_ascii_lowercase();
        let mut ancestry = Ancestry::new(self.loaded.objects());
        for id in tally.unsettled().map(|it| it.id) {
            if let Some(change) = tally.ref_change(id)
                && let (Some(from), Some(to)) = (change.from, change.to)
                && !change.is_renewal_or_batch()
                && let Ok((commits, _)) = ancestry.latest_new(to, Some(from), SHOWN)
                && commits.iter().any(|it| it.to_string().starts_with(&digits))
            {
                let message = format!("Commit {typed} is only a part of proposal {}.", id.short());
                return Some(Error::new(Code::NotFound, message).next(NextStep::Show(id)));
            }
        }
        None
    }

    fn changes_of_commit(&self, digits: &str) -> BTreeSet<EntryId> {
        let tally = &self.loaded.tally;
        let has_digits = |commit: &Oid| commit.to_string().starts_with(digits);
        let mut changes = BTreeSet::new();
        let width = 2 * tally.dag().format().id_bytes();
        if let Ok(lowest) = format!("{digits:0<width$}").parse() {
            let values = tally.proposed_values_from(lowest);
            for (_, id) in values.take_while(|(value, _)| has_digits(value)) {
                changes.insert(tally.first_version(id));
            }
        }
        // A tool may have proposed a merge of the author's commit. Only its object shows that.
        for id in tally.unsettled().map(|it| it.id) {
            if let Some(change) = tally.ref_change(id)
                && !change.is_renewal_or_batch()
                && self.loaded.last_commits(change).iter().any(has_digits)
            {
                changes.insert(id);
            }
        }
        changes
    }
}
