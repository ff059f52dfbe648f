//! A closing is a rejection which says that the change is not wanted
//! (`ledger-spec/view.md`, "Closing a change").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, Proposal, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::charter_in_force;

use crate::changes::versions::request_versions::{CLOSING_LABEL, closings_of_version};
use crate::{Code, Error, Result};

/// Returns whether the rejection of this member alone stops a change of another member.
pub fn may_close(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    let (Some(charter), Some(proposal)) = (charter_in_force(tally), tally.proposal(id)) else {
        return false;
    };
    if proposal.is_for_forge() || proposal.author == *member || tally.ref_change(id).is_none() {
        return false;
    }
    if charter.policy().objections && charter.may_approve(member) {
        return true;
    }
    let conditions = tally.report(id).into_iter().flat_map(|it| it.conditions);
    conditions
        .filter(|it| it.kind != ConditionKind::Check)
        .any(|it| {
            let holders = Vec::from_iter(it.by.iter().chain(&it.missing));
            holders.contains(&member) && holders.len() <= it.needed
        })
}

/// Returns the member who has closed a change, also after its withdrawal. `None` if it is not closed.
pub(crate) fn closed_by(tally: &Tally, id: EntryId) -> Option<MemberName> {
    let closings = closings_of_version(tally, id);
    let mut members = closings.iter().map(|signed| &signed.entry.member);
    let closer = members.find(|member| may_close(tally, id, member))?;
    // A closing can come after the votes, and others can overrule it.
    let is_outweighed = tally.was_decided(id) || tally.is_reviewed(id);
    (!is_outweighed).then(|| closer.clone())
}

/// Returns the first versions of the closed changes that are not withdrawn yet.
pub(crate) fn closed_changes(tally: &Tally) -> impl Iterator<Item = &Proposal> {
    tally.unsettled().filter(|proposal| {
        let id = proposal.id;
        tally.first_version(id) == id && !tally.is_withdrawn(id) && closed_by(tally, id).is_some()
    })
}

/// Returns the text of the rejection with which a member closes a change.
///
/// # Errors
/// If the reason is blank, or if the change could land despite her rejection.
pub fn closing_text(
    tally: &Tally,
    id: EntryId,
    member: &MemberName,
    reason: &str,
) -> Result<String> {
    if !may_close(tally, id, member) {
        let message = "You can close only another member's change that your rejection stops, and \
                       no pull request. Nothing was signed.";
        let hint = "reject it with your reason, or withdraw it if it is yours";
        return Err(Error::new(Code::WouldNotCount, message).hint(hint));
    }
    if reason.trim().is_empty() {
        let message = "Closing a change needs a reason. Nothing was signed.";
        return Err(Error::new(Code::BadInput, message).hint("say why it is not wanted"));
    }
    Ok(format!("{CLOSING_LABEL}{reason}"))
}
