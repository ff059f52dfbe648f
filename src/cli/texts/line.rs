//! The line for conflicts, in words.

use crate::client::changes::line::{Ahead, LinePlace};
use crate::client::changes::proposal::ProposalView;
use crate::quote;
use crate::wording::counted;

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
            let id = other.short();
            match &view.status.ahead {
                Some(Ahead { title, count }) => format!(
                    "waits in line for {id} \"{}\", which changes the same lines ({} ahead)",
                    quote::line(title),
                    counted(*count, "change")
                ),
                None => format!("waits in line for {id}, which changes the same lines"),
            }
        }
    })
}
