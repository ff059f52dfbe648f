//! What a tool finds when it looks at a renewal, a batch or an exempt proposal (`ledger-spec/duties.md`,
//! "Looking before voting").

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};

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
pub(crate) fn examine(tally: &Tally, objects: &Objects, id: EntryId) -> Soundness {
    let found = compare(tally, objects, id);
    if found != Soundness::Unknown {
        return found;
    }
    // Nothing determines the commit of an exempt first version.
    let Some(proposal) = tally
        .ref_change(id)
        .filter(|change| change.is_renewal_or_batch())
    else {
        return found;
    };
    let proposed = proposal.to;
    match determined_commit(tally, objects, id) {
        Ok(Some(commit)) if Some(commit) == proposed => compare(tally, objects, id),
        Ok(_) => Soundness::Mismatched,
        Err(_) => Soundness::Unknown,
    }
}

fn compare(tally: &Tally, objects: &Objects, id: EntryId) -> Soundness {
    match check_binding(tally, objects, id) {
        Ok(()) => Soundness::Sound,
        Err(BindingError::Objects(error)) if !error.is_about_content() => Soundness::Unknown,
        Err(_) => Soundness::Mismatched,
    }
}

/// Stores the merges that the rules determine for a renewal or batch, and returns the last one.
/// Returns `None` if they permit none. Any other proposal has no merges, so its `from` is returned.
pub fn determined_commit(
    tally: &Tally,
    objects: &Objects,
    id: EntryId,
) -> Result<Option<Oid>, RepoError> {
    let made_under = tally
        .proposal(id)
        .and_then(|proposal| tally.dag().charter(proposal.charter));
    let (Some(node), Some(proposal)) = (made_under, tally.ref_change(id)) else {
        return Ok(None);
    };
    let mut carrier = Carrier::new(tally, objects, &node.charter, proposal.base);
    let mut value = proposal.from;
    for first in proposal.brings() {
        let Some(onto) = value else {
            return Ok(None);
        };
        value = carrier.store(*first, onto)?;
    }
    Ok(value)
}
