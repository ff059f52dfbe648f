//! Changes that their authors have left behind. Daily lists only count them, so that neither their
//! length nor their cost grows with the ledger.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;
use git_quorum_repository::repo::RepoError;

use super::former_members::present_name;
use crate::session::Session;

/// Whether a list has the dormant changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dormant {
    Listed,
    Hidden,
}

impl Session {
    /// Returns the current versions of the wanted changes that nobody has decided.
    pub(super) fn undecided_changes(
        &self,
        dormant: Dormant,
        is_wanted: impl Fn(&Proposal) -> bool,
    ) -> Vec<&Proposal> {
        let tally = &self.loaded.tally;
        let mut changes = Vec::from_iter(tally.unsettled());
        if dormant == Dormant::Listed {
            for first in tally.dormant() {
                changes.extend(tally.proposal(tally.current_version(first.id)));
            }
            let subjects = BTreeSet::from_iter(tally.dormant().map(|it| &it.slot.subject));
            for value in subjects.into_iter().filter_map(|it| last_value(tally, it)) {
                // If this fails, the status of each change takes a walk of its own.
                let _ = self.loaded.objects().remember_history(value);
            }
        }
        changes.retain(|it| {
            is_wanted(it)
                && tally.parts(it.id).is_empty()
                && self.loaded.current_version(it.id) == it.id
                && (dormant == Dormant::Listed || !self.is_dormant_early(it.id))
        });
        changes
    }

    /// Returns how many changes are dormant: those of one member, or all.
    pub fn dormant_count(&self, member: Option<&MemberName>) -> usize {
        let tally = &self.loaded.tally;
        let is_wanted =
            |author: &MemberName| member.is_none() || present_name(tally, author) == member;
        let early = tally.unsettled().filter(|it| {
            is_wanted(&it.author)
                && tally
                    .ref_change(it.id)
                    .is_some_and(|it| !it.is_renewal_or_batch())
                && self.is_dormant_early(it.id)
        });
        let authors = tally.dag().authors().filter(|it| is_wanted(it));
        early.count() + authors.map(|it| tally.dormant_count(it)).sum::<usize>()
    }

    /// Returns whether an unsettled change is past renewal, and was rejected or overtaken before.
    /// Any other change has only waited so far, and its author has yet to hear that it is lost.
    fn is_dormant_early(&self, id: EntryId) -> bool {
        let tally = &self.loaded.tally;
        let first = tally.first_version(id);
        let Some(change) = tally.ref_change(first) else {
            return false;
        };
        if tally.decisions_since(id) <= RENEWAL_DISTANCE {
            return false;
        }
        // Without its commit, nobody can take the change up in this clone.
        tally
            .rejected_with_change(change.change)
            .any(|it| it == first)
            || self.has_outdated_file(change).unwrap_or(true)
    }

    /// Returns whether later decisions have changed a file of a change.
    fn has_outdated_file(&self, change: &RefProposal) -> Result<bool, RepoError> {
        let tally = &self.loaded.tally;
        let objects = self.loaded.objects();
        if let Some(value) = last_value(tally, &Subject::Ref(change.name.clone())) {
            for file in objects.changed_files(change.from, change.to)? {
                if objects.entry_at(value, &file.path)? != file.old {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}

/// Returns the value that the last decision gives a ref.
fn last_value(tally: &Tally, subject: &Subject) -> Option<Oid> {
    tally.ref_change(tally.next_slot(subject)?.base)?.to
}
