//! A rejection that other members can outvote, so that the author may wait instead of revising.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use super::proposal::{ProposalState, ProposalView};
use super::turn::Duty;
use super::value::{Rejection, Standing};
use crate::note::Note;
use crate::session::Session;

/// A rejection that does not stop its change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Outvotable {
    /// Who rejects the change, and the start of the reason.
    pub reason: String,
    /// The members whose approvals can still bring it in.
    pub can_approve: BTreeSet<MemberName>,
    #[serde(skip)]
    has_commit: bool,
}

impl Outvotable {
    /// Says what the author can do.
    pub fn choice(&self) -> String {
        let members = with_and(&self.can_approve);
        let otherwise = if self.has_commit {
            "or revise it on its branch, which drops its approvals"
        } else {
            "or withdraw it"
        };
        format!("{members} can still approve it, so you may wait; {otherwise}")
    }
}

impl Session {
    /// Returns `None` if nobody rejects a change, or if it cannot go on without its author.
    pub(crate) fn outvotable(&self, view: &ProposalView) -> Option<Outvotable> {
        let status = &view.status;
        if !matches!(view.state, ProposalState::Open | ProposalState::Stacked)
            || status.standing != Standing::Rejected(Rejection::Outvotable)
            || status.is_for_forge
            || !status.objections.is_empty()
        {
            return None;
        }
        let can_approve = BTreeSet::from_iter(status.due_from(&Duty::Review).cloned());
        if can_approve.is_empty() {
            return None;
        }
        Some(Outvotable {
            reason: self.objection(view.id),
            can_approve,
            has_commit: view.to.is_some(),
        })
    }
}

/// Tells the author of a change that she may wait or revise. `None` for any other reader.
pub(crate) fn note_on_choice(
    session: &Session,
    view: &ProposalView,
    reader: Option<&MemberName>,
) -> Option<Note> {
    if reader != Some(&view.proposer) {
        return None;
    }
    Some(Note::ToDo(session.outvotable(view)?.choice()))
}
