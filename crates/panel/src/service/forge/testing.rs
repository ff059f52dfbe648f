//! What the tests with real repositories share.

use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};

pub(crate) const MAIN: &str = "refs/heads/main";

/// Proposes the commit `to`, which adds `file` to main. The digests do not match the objects,
/// because these tests never compare them.
pub(crate) fn proposal_of_file(file: &str, charter: EntryId, from: Oid, to: Oid) -> Statement {
    Statement::Propose(RefProposal {
        base: charter,
        because: vec![],
        carries: vec![],
        change: Digest::of(file.as_bytes()),
        from: Some(from),
        name: MAIN.parse().unwrap(),
        renews: None,
        rewrite: false,
        state: Digest::of(file.as_bytes()),
        text: String::new(),
        title: file.to_owned(),
        to: Some(to),
        touches: vec![],
    })
}
