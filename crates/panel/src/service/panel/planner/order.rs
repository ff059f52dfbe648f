//! The order in which open changes get their jobs.

use git_quorum_core::consensus::Tally;

use super::situation::OpenChange;

/// Sorts changes, the oldest first.
pub(crate) fn order_changes(tally: &Tally, changes: &mut [OpenChange]) {
    // Of two changes in one second, the one that arrived first may be under review already.
    changes.sort_by_cached_key(|change| {
        let (height, second, first_version) = tally.age(change.version);
        (height, second, tally.dag().find(first_version))
    });
}
