//! The line for conflicts, in words.

use crate::client::changes::line::LinePlace;
use crate::client::changes::proposal::ProposalView;

/// What the author of a change in line must know. An agent may have read nothing else about it.
pub const DO_NOT_MERGE: &str = "do not merge or rebase yet; keep waiting, and you are told if and \
                                when to resolve a conflict";

/// Says where a change stands, in words that follow "it". `None` if it is not in line.
pub fn place(view: &ProposalView) -> Option<String> {
    Some(match view.status.line? {
        LinePlace::Turn => "has its turn: its author resolves a conflict".to_owned(),
        LinePlace::Ready => {
            "is in line to resolve a conflict, and gets its turn while its author waits".to_owned()
        }
        LinePlace::Behind(other) => {
            format!(
                "waits in line for {}, which changes the same lines",
                other.short()
            )
        }
    })
}
