//! Finds the decided changes that later ones revert.

use std::collections::HashMap;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Objects;

use super::cherry_picks::cherry_picks;

/// Returns each reverted change with the change that reverts it, by their first versions. The oldest
/// of the `decisions` comes first.
///
/// The later change is the exact inverse, or its last commit says `This reverts commit` about the
/// last commit of the earlier one. Skips commits that cannot be read: this decides nothing, and
/// `verify` reports such commits.
pub fn reverts(
    tally: &Tally,
    objects: &Objects,
    decisions: impl Iterator<Item = EntryId>,
) -> HashMap<EntryId, EntryId> {
    let mut reverts = HashMap::new();
    let mut by_inverse = HashMap::new();
    let mut by_commit = HashMap::new();
    for decision in decisions {
        let picks = cherry_picks(tally, objects, decision);
        for id in tally.parts_or_itself(decision) {
            let change_id = tally.first_version(id);
            let (Some(change), Some(first)) = (tally.ref_change(id), tally.ref_change(change_id))
            else {
                continue;
            };
            let name = change.name.as_str();
            let mut reverted = Vec::from_iter(by_inverse.remove(&(name, change.change)));
            let pick = picks.get(&change_id).map(|pick| pick.commit);
            let own = first.to.into_iter().chain(pick);
            for commit in own.flat_map(|to| objects.reverted_by(to)).flatten() {
                reverted.extend(by_commit.remove(&(name, commit)));
            }
            reverts.extend(reverted.into_iter().map(|earlier| (earlier, change_id)));
            // An empty change is its own inverse.
            if let Ok(inverse) = objects.change_digest(change.to, change.from)
                && inverse != change.change
            {
                by_inverse.insert((name, inverse), change_id);
            }
            for commit in [change.to, first.to, pick].into_iter().flatten() {
                by_commit.insert((name, commit), change_id);
            }
        }
    }
    reverts
}
