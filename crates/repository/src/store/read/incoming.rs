//! Reads a ledger together with lanes that a plain `git fetch` brought.

use std::collections::BTreeSet;

use git_quorum_core::consensus::Admission;
use git_quorum_core::id::EntryId;

use super::load::{LoadError, load};
use super::loaded::Loaded;
use crate::repo::{Repo, RepoError};
use crate::store::caches::cache::Trust;

/// Reads the ledger with this id, and adds fetched lanes that were not synced yet. They are
/// added in memory only. Lanes that do not lead to an entry are listed among the problems. As in an
/// sync, entries of a removed member after its last one that counts are left out.
pub fn load_with_incoming(repo: &Repo, ledger: EntryId) -> Result<Loaded, LoadError> {
    let mut loaded = load(repo, ledger, Trust::Cache)?;
    let refused = add_fetched_lanes(&mut loaded, &BTreeSet::new())?;
    if !refused.is_empty() {
        loaded = load(repo, ledger, Trust::Cache)?;
        add_fetched_lanes(&mut loaded, &refused)?;
    }
    if let Some(version) = loaded.tally.upgrade_needed() {
        return Err(LoadError::UpgradeNeeded(version));
    }
    loaded.save_cache();
    Ok(loaded)
}

/// Adds all fetched lanes, except for those in `without`. Returns the names of lanes whose tip is
/// not admitted.
fn add_fetched_lanes(
    loaded: &mut Loaded,
    without: &BTreeSet<String>,
) -> Result<BTreeSet<String>, RepoError> {
    let mut added = Vec::new();
    for (name, tip) in loaded.tips.clone() {
        let Some(owner) = loaded.refs.read_incoming_lane(&name) else {
            continue;
        };
        if without.contains(&name) {
            continue;
        }
        match loaded.load_lane(&name, tip, &owner)? {
            Ok(index) => added.push((name, index)),
            Err(problem) => loaded.problems.push(problem),
        }
    }
    // The added entries can remove members. So all lanes are added before any tip is checked.
    let admission = Admission::of(&loaded.tally);
    added.retain(|(_, index)| !admission.admits(*index));
    Ok(added.into_iter().map(|(name, _)| name).collect())
}
