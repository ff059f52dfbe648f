//! When a `kept/` ref may move, and which first versions it has taken over. Pure: the findings
//! about its commits are made before the lock.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::EntryId;
use git_quorum_repository::store::KeptError;

use super::commands::PushedRef;
use super::refusal::{Refusal, RefusalCode};
use super::settings::MAX_PUSH_KEY;

/// What the gate has found in the commits of `kept/` refs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct KeptFindings {
    /// For each pushed ref the decisions that its move adds, or why the move is refused.
    pub moves: BTreeMap<String, Result<Vec<EntryId>, Refusal>>,
    /// Decisions that the server's refs have. The gate looks only at the members whose `kept/` ref
    /// the push moves, or of whose decisions it names a first version.
    pub held: BTreeSet<EntryId>,
}

impl KeptFindings {
    /// Judges a push to a `kept/` ref, which names the present value.
    pub(super) fn judge(&self, pushed: &PushedRef) -> Result<(), Refusal> {
        if pushed.new.is_none() {
            let reason = "a kept ref is never deleted";
            let help = "verify needs the commits that it reaches";
            return Err(Refusal::new(RefusalCode::Immutable, reason, help));
        }
        match self.moves.get(&pushed.name) {
            Some(Ok(_)) => Ok(()),
            Some(Err(refusal)) => Err(refusal.clone()),
            None => Err(Refusal::stale("the ref has moved since this push began")),
        }
    }

    /// Returns whether a `kept/` ref has a decision after the push. `is_moved` names its moves.
    pub(super) fn has(&self, decision: EntryId, is_moved: impl Fn(&str) -> bool) -> bool {
        self.held.contains(&decision)
            || self.moves.iter().any(|(name, added)| {
                is_moved(name) && added.as_ref().is_ok_and(|added| added.contains(&decision))
            })
    }
}

/// Returns the refusal of a move whose commits are wrong.
pub(super) fn refusal(error: &KeptError) -> Refusal {
    if matches!(error, KeptError::TooMuch) {
        let help = format!("ask the server's operator to raise {MAX_PUSH_KEY}");
        return Refusal::new(RefusalCode::TooMuch, error.to_string(), help);
    }
    let help = "a kept ref gains one commit of a fixed form for each decision; tools make them";
    Refusal::new(RefusalCode::BadKept, error.to_string(), help).then("git quorum sync")
}
