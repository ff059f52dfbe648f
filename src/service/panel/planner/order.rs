//! The order of open changes, and which of them conflict.

use super::situation::OpenChange;
use crate::consensus::Tally;
use crate::id::EntryId;

/// With how many older changes of the same files a change is compared.
const COMPARED: usize = 4;

/// Sorts changes, the oldest first, and fills in their conflicts with older ones.
///
/// `conflicts_after(older, newer)` returns whether `newer` would conflict once `older` has landed.
/// That takes a trial merge, so it is only called for the nearest changes that share a file.
pub(crate) fn order_changes(
    tally: &Tally,
    changes: &mut [OpenChange],
    mut conflicts_after: impl FnMut(EntryId, EntryId) -> bool,
) {
    // Of two changes in one second, the one that arrived first may be under review already.
    changes.sort_by_cached_key(|change| {
        let (height, second, first_version) = tally.age(change.version);
        (height, second, tally.dag().find(first_version))
    });
    let mut older: Vec<&OpenChange> = Vec::new();
    for change in changes {
        let sharing = older
            .iter()
            .filter(|it| !it.paths.is_disjoint(&change.paths));
        for other in sharing.rev().take(COMPARED) {
            if conflicts_after(other.id, change.id) {
                change.conflicts.insert(other.id);
            }
        }
        older.push(change);
    }
}
