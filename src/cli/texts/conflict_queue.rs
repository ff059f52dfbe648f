//! The conflict queue, in words.

use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::refs::conflict_queue::{Ahead, QueuePlace};
use git_quorum_team::changes::standing::proposal::ProposalView;

/// What the author of a change in the conflict queue must know. An agent may have read nothing else
/// about it.
pub(crate) const DO_NOT_MERGE: &str = "do not merge or rebase yet; keep waiting, and you are told if and \
                                when to resolve a conflict";

/// Says where a change stands, in words that follow "it". `None` if it is not in the conflict
/// queue.
pub(crate) fn place(view: &ProposalView) -> Option<String> {
    Some(match view.status.line? {
        QueuePlace::Turn => "has its turn: its author resolves a conflict".to_owned(),
        QueuePlace::Ready => {
            "is in the conflict queue, and gets its turn while its author waits".to_owned()
        }
        QueuePlace::Behind(other) => {
            let id = other.short();
            match &view.status.ahead {
                Some(Ahead { title, count }) => format!(
                    "waits in the conflict queue for {id} {}, which changes the same lines \
                     ({} ahead)",
                    Untrusted(title).quoted(),
                    counted(*count, "change")
                ),
                None => {
                    format!("waits in the conflict queue for {id}, which changes the same lines")
                }
            }
        }
    })
}
