//! Changes that their authors have left behind. Daily lists only count them, so that neither their
//! length nor their cost grows with the ledger.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;
use git_quorum_repository::repo::RepoError;

use crate::changes::discussion::former_members::present_name;
use crate::changes::workspace::stack_files::StackFiles;
use crate::error::Result;
use crate::session::Session;

/// Whether a list has the dormant changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dormant {
    Listed,
    Hidden,
}

/// Returns the current versions of the wanted changes that nobody has decided.
pub(super) fn undecided_changes(
    session: &Session,
    dormant: Dormant,
    is_wanted: impl Fn(&Proposal) -> bool,
) -> Vec<&Proposal> {
    let tally = &session.loaded.tally;
    let mut changes = Vec::from_iter(tally.unsettled());
    if dormant == Dormant::Listed {
        for first in tally.dormant() {
            changes.extend(tally.proposal(tally.current_version(first.id)));
        }
        let subjects = BTreeSet::from_iter(tally.dormant().map(|it| &it.slot.subject));
        for value in subjects.into_iter().filter_map(|it| last_value(tally, it)) {
            // If this fails, the status of each change takes a walk of its own.
            let _ = session.loaded.objects().remember_history(value);
        }
    }
    changes.retain(|it| {
        is_wanted(it)
            && tally.parts(it.id).is_empty()
            && session.loaded.current_version(it.id) == it.id
            && (dormant == Dormant::Listed || !is_dormant_early(session, it.id))
    });
    changes
}

/// Returns how many changes are dormant: those of one member, or all.
pub fn dormant_count(session: &Session, member: Option<&MemberName>) -> usize {
    let tally = &session.loaded.tally;
    let is_wanted = |author: &MemberName| member.is_none() || present_name(tally, author) == member;
    let early = tally.unsettled().filter(|it| {
        is_wanted(&it.author)
            && tally
                .ref_change(it.id)
                .is_some_and(|it| !it.is_renewal_or_batch())
            && is_dormant_early(session, it.id)
    });
    let authors = tally.dag().authors().filter(|it| is_wanted(it));
    early.count() + authors.map(|it| tally.dormant_count(it)).sum::<usize>()
}

/// Returns whether an unsettled change is past renewal, and was rejected or overtaken before.
/// Any other change has only waited so far, and its author has yet to hear that it is lost.
fn is_dormant_early(session: &Session, id: EntryId) -> bool {
    let tally = &session.loaded.tally;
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
        || has_outdated_file(session, change).unwrap_or(true)
}

/// Returns whether later decisions have changed a file of a change.
fn has_outdated_file(
    session: &Session,
    change: &RefProposal,
) -> std::result::Result<bool, RepoError> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    if let Some(value) = last_value(tally, &Subject::Ref(change.name.clone())) {
        for file in objects.changed_files(change.from, change.to)? {
            if objects.entry_at(value, &file.path)? != file.old {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Returns the clearances that were last proposed from the branches of this clone. A revoked one
/// waits for its author, although the ledger has settled it.
pub(crate) fn own_clearances(session: &Session) -> Result<Vec<&Proposal>> {
    let tally = &session.loaded.tally;
    if tally.periods().is_empty() {
        return Ok(Vec::new());
    }
    let records = StackFiles::of(session).branches()?;
    let ids = BTreeSet::from_iter(records.iter().map(|record| record.change));
    let proposals = ids.into_iter().filter_map(|id| tally.proposal(id));
    Ok(proposals
        .filter(|it| it.is_for_forge() && tally.is_decided(it.id))
        .collect())
}

/// Returns the value that the last decision gives a ref.
fn last_value(tally: &Tally, subject: &Subject) -> Option<Oid> {
    tally.ref_change(tally.next_slot(subject)?.base)?.to
}
