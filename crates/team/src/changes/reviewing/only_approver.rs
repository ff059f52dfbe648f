//! Keeps voters from replacing a team's only approver in passing (`ledger-spec/keys.md`).

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_repository::wording::charter_changes;

use crate::approver::approvers;
use crate::{Code, Error, Result, Writer};

/// Asks a person before a voter approves a charter that removes or replaces the only approver, or
/// that lets somebody else approve in her place. `consenting` are those who have agreed to it.
///
/// The rules must allow such a charter, because she may have lost her key.
pub(crate) fn confirm_without_her(
    writer: &Writer,
    next: &Charter,
    consenting: &BTreeSet<&MemberName>,
) -> Result<()> {
    let (_, in_force) = writer.session().charter()?;
    let voter = writer.member();
    let [approver] = approvers(in_force)[..] else {
        return Ok(());
    };
    let counts = in_force.votes(voter) && in_force.approval_of_charters().has_holder(voter);
    if !counts || approvers(next) == [approver] || consenting.contains(approver) {
        return Ok(());
    }
    let fact = format!(
        "With this charter, changes can land without {approver}, who is the only approver and has \
         not agreed to it."
    );
    let Some(terminal) = writer.terminal() else {
        let message = format!("{fact} Only a person may approve that, so nothing was signed.");
        let hint = format!(
            "let {approver} propose it, or approve it first; --no-approve proposes a charter \
             without your approval\n\
             if the key of {approver} is lost, a person must run this command in a terminal"
        );
        return Err(Error::new(Code::NotConfirmed, message).hint(hint));
    };
    let mut lines = vec![fact];
    let changes = charter_changes(in_force, next);
    lines.extend(changes.iter().map(|change| format!("    {change}")));
    if terminal.confirm(&lines, &format!("Approve it as {voter}?"))? {
        return Ok(());
    }
    let hint = format!("let {approver} propose it, or approve it first");
    Err(Error::new(Code::NotConfirmed, "Nothing was signed.").hint(hint))
}
