//! What a proposed charter changes.

use git_quorum_core::charter::ProposedCharter;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::charter_changes;

/// What a charter proposal changes. A charter of a newer format version cannot be compared.
pub fn charter_difference(tally: &Tally, id: EntryId) -> Vec<String> {
    let Some(change) = tally.charter_change(id) else {
        return Vec::new();
    };
    match (tally.dag().charter(change.base), &change.charter) {
        (Some(before), ProposedCharter::Known(after))
            if after.version() > before.charter.version() && tally.dag().charter(id).is_none() =>
        {
            vec!["ENDS the ledger: an upgrade must change the format version alone".to_owned()]
        }
        (Some(before), ProposedCharter::Known(after)) => charter_changes(&before.charter, after),
        _ => vec!["this program cannot read the proposed charter".to_owned()],
    }
}
