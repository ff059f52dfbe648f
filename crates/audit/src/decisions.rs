//! Compares every decision with its commits. Reads entries and objects, no refs.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;

use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::parallel;
use git_quorum_repository::repo::{Objects, RepoError};
use git_quorum_repository::store::{BindingError, BoundField, check_binding};

use super::in_parts;

/// How the commits of a decision compare with what was decided.
#[derive(Debug, Clone)]
pub enum ObjectCheck {
    /// The commits are what was decided. A decision without commits is always this.
    Same,
    /// A field of the proposal is not what its commits say, or they are malformed or exceed a limit.
    Differs(BoundField),
    /// Objects are missing or damaged here. After a rewrite or a deletion, old commits may be gone.
    Unreadable(Arc<RepoError>),
}

/// A decision, compared with the commits that it is about.
#[derive(Debug, Clone)]
pub struct DecisionAudit {
    /// The proposal.
    pub proposal: EntryId,
    /// How the commits compare with what was decided.
    pub objects: ObjectCheck,
}

/// How many decisions of a long ledger are checked before the memory for them is freed.
pub const DECISIONS_AT_ONCE: usize = 4096;

/// Checks every decision.
///
/// The decisions of the chains of `subjects` come first, in order. All others follow: those of
/// chains that have ended, and those of slots with several decisions. Works on all processors.
/// Before each decision, `progress` gets the number of decisions begun so far, and the total.
pub fn audit_decisions(
    tally: &Tally,
    objects: &Objects,
    subjects: &[Subject],
    progress: impl Fn(usize, usize) + Sync,
) -> Vec<DecisionAudit> {
    let ids = decisions(tally.reopened().as_ref().unwrap_or(tally), subjects);
    let hashing_once = objects.hashing_once();
    let mut audits = Vec::with_capacity(ids.len());
    let Ok(()) = in_parts::<_, Infallible>(tally, &ids, DECISIONS_AT_ONCE, |tally, part| {
        let done = audits.len();
        audits.extend(parallel::map(part, |index, id| {
            progress(done + index, ids.len());
            audit_decision(tally, &hashing_once, *id)
        }));
        Ok(())
    });
    audits
}

/// Returns all decisions in the order of [`audit_decisions`].
fn decisions(tally: &Tally, subjects: &[Subject]) -> Vec<EntryId> {
    let chains = subjects.iter().filter_map(|subject| tally.chain(subject));
    let mut ids: Vec<EntryId> = chains.flat_map(|chain| chain.decided).collect();
    let of_chains: BTreeSet<EntryId> = ids.iter().copied().collect();
    let decided = tally
        .proposals()
        .map(|proposal| proposal.id)
        .filter(|id| tally.is_decided(*id));
    ids.extend(decided.filter(|id| !of_chains.contains(id)));
    ids
}

/// Compares one decision with its commits (`ledger-spec/comparison.md`, section 1).
pub fn audit_decision(tally: &Tally, objects: &Objects, proposal: EntryId) -> DecisionAudit {
    let objects = match differing_field(tally, objects, proposal) {
        Ok(None) => ObjectCheck::Same,
        Ok(Some(field)) => ObjectCheck::Differs(field),
        Err(error) => ObjectCheck::Unreadable(Arc::new(error)),
    };
    DecisionAudit { proposal, objects }
}

/// Returns the field in which a decision differs from its commits, or `None` if it matches. Fails if an
/// object is missing or damaged here.
pub fn differing_field(
    tally: &Tally,
    objects: &Objects,
    proposal: EntryId,
) -> Result<Option<BoundField>, RepoError> {
    match check_binding(tally, objects, proposal) {
        Ok(()) => Ok(None),
        Err(BindingError::Differs(field)) => Ok(Some(field)),
        // Every reader gets this error, so its voters could otherwise escape the comparison.
        Err(BindingError::Objects(error)) if error.is_about_content() => {
            Ok(Some(match tally.ref_change(proposal) {
                Some(change) if change.is_batch() => BoundField::Batch,
                Some(change) if change.renews.is_some() => BoundField::Renewal,
                _ => BoundField::Change,
            }))
        }
        Err(BindingError::Objects(error)) => Err(error),
    }
}
