//! Finds protected refs that are behind a decision that had landed. Somebody moved such a ref back,
//! around the gate. Compares what is kept of the past with the present; decides nothing.

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::RepoError;
use git_quorum_repository::store::Loaded;

use super::backing::{Backing, Location, RefAudit};

/// Whose refs are audited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    /// A clone. It knows what its remotes showed before. Its own refs may move back.
    Clone,
    /// A server whose gate moves the refs.
    Server,
}

/// Returns the last decision that had landed and is ahead of the audited value. `None` if nothing
/// shows that there is one, or if no decision leads to the value at all.
///
/// A clone keeps the later value that a remote had shown. A server keeps no such record, but it
/// deletes the ref of a decided proposal only when the proposal has landed. So the commit of a
/// decision without this ref shows that it had landed, or that it came here in another way.
pub fn set_back_from(
    loaded: &Loaded,
    holder: Holder,
    audit: &RefAudit,
) -> Result<Option<EntryId>, RepoError> {
    if !matches!(audit.backing, Backing::Backed | Backing::NothingLanded) {
        return Ok(None);
    }
    let Some(progress) = loaded.tally.ref_progress(&audit.name, audit.value) else {
        return Ok(None);
    };
    for id in progress.ahead.iter().rev() {
        let had_landed = match (&audit.place, holder) {
            (Location::Remote(remote), _) => {
                let kept = loaded.refs.landed(remote, *id);
                loaded.tips.contains_key(&kept)
            }
            (Location::Here, Holder::Server) => is_spent(loaded, *id)?,
            _ => false,
        };
        if had_landed {
            return Ok(Some(*id));
        }
    }
    Ok(None)
}

/// Whether the commit of a decision is here, and its proposal ref is not.
fn is_spent(loaded: &Loaded, id: EntryId) -> Result<bool, RepoError> {
    let to = loaded.tally.ref_change(id).and_then(|change| change.to);
    let has_ref = loaded.tips.contains_key(&loaded.refs.proposal(id));
    match to {
        Some(to) if !has_ref => loaded.objects().contains(to),
        _ => Ok(false),
    }
}
