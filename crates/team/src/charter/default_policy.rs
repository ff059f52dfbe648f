//! The policy that `team new` chooses: linear history, and objections.

use git_quorum_core::charter::{Charter, History};

use super::edit::CharterEdit;
use super::first_check::with_policy_edits;
use crate::approver::approvers;
use crate::error::Result;

/// Returns a first charter with the default policy, except where `chosen` says otherwise.
pub(crate) fn with_default_policy(charter: Charter, chosen: &[CharterEdit]) -> Result<Charter> {
    let mut edits = vec![CharterEdit::History(History::Linear)];
    if lacks_objections(&charter) {
        edits.push(CharterEdit::Objections(true));
    }
    for edit in chosen {
        if matches!(edit, CharterEdit::History(_) | CharterEdit::Objections(_)) {
            edits.push(edit.clone());
        }
    }
    with_policy_edits(charter, &edits)
}

/// Returns whether a few approvals can land a change that more members have rejected.
///
/// A quorum of the voters needs no objections, because it always outnumbers those who reject.
pub fn lacks_objections(charter: &Charter) -> bool {
    let only_quorum_approves =
        charter.approval_of_changes().is_quorum() && approvers(charter).is_empty();
    !charter.policy().objections && !only_quorum_approves
}
