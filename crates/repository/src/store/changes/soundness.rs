//! What a tool finds when it looks at a renewal or batch (`ledger-spec/duties.md`,
//! "Looking before voting").

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::binding::{BindingError, check_binding};
use super::carrier::Carrier;
use crate::repo::{Objects, RepoError};

/// How a renewal or batch compares with its objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Soundness {
    /// It has the commits that the rules determine.
    Sound,
    /// It has other commits, or misdescribes them.
    Mismatched,
    /// Objects are missing or cannot be read.
    Unknown,
}

/// Compares a renewal or batch with its objects. If they are missing, makes its merges here.
///
/// Why: otherwise the author of a false merge would only have to hold its objects back.
pub fn examine(tally: &Tally, objects: &Objects, id: EntryId) -> Soundness {
    let found = compare(tally, objects, id);
    if found != Soundness::Unknown {
        return found;
    }
    match remake(tally, objects, id) {
        Ok(true) => compare(tally, objects, id),
        Ok(false) => Soundness::Mismatched,
        Err(_) => Soundness::Unknown,
    }
}

fn compare(tally: &Tally, objects: &Objects, id: EntryId) -> Soundness {
    match check_binding(tally, objects, id) {
        Ok(()) => Soundness::Sound,
        Err(
            BindingError::Differs(_)
            | BindingError::Objects(RepoError::Malformed { .. } | RepoError::TooLarge { .. }),
        ) => Soundness::Mismatched,
        Err(BindingError::Objects(_)) => Soundness::Unknown,
    }
}

/// Stores the merges that the rules determine. Returns whether they end in the proposed commit.
fn remake(tally: &Tally, objects: &Objects, id: EntryId) -> Result<bool, RepoError> {
    let made_under = tally
        .proposal(id)
        .and_then(|proposal| tally.dag().charter(proposal.charter));
    let (Some(node), Some(proposal)) = (made_under, tally.ref_change(id)) else {
        return Ok(false);
    };
    let mut carrier = Carrier::new(tally, objects, &node.charter, proposal.base);
    let mut value = proposal.from;
    for first in proposal.renews.iter().chain(&proposal.carries) {
        let Some(onto) = value else {
            return Ok(false);
        };
        value = carrier.store(*first, onto)?;
    }
    Ok(value == proposal.to)
}
