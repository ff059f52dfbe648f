//! Approvers: people who approve changes, but neither vote nor test (ADR 0055).

use git_quorum_core::charter::{Charter, Condition, Holders, MemberKind, MemberName};

/// The role of approvers, and the name of the requirement that asks for one of them.
pub(crate) const APPROVER: &str = "approver";

/// Returns whether a member is a person without a vote, who approves all changes: by a role that
/// each of them needs, or in place of the quorum.
pub(crate) fn is_approver(charter: &Charter, name: &MemberName) -> bool {
    let Some(member) = charter.member(name) else {
        return false;
    };
    let mut requirements = charter.rules().requirements.iter();
    !member.vote
        && member.kind == MemberKind::Human
        && (charter.approval_of_changes().is_held_by(member)
            || requirements.any(|it| asks_for_approver(it) && it.by.include(member)))
}

/// Returns whether the charter never asks a member for a vote, an approval or a check.
pub fn only_proposes(charter: &Charter, name: &MemberName) -> bool {
    let Some(member) = charter.member(name) else {
        return false;
    };
    let mut conditions = charter.rules().conditions();
    !member.vote
        && !charter.may_approve(name)
        && !charter.may_override(name)
        && !conditions.any(|condition| condition.by.include(member))
}

/// Returns whether a member only approves or proposes, so that nobody waits for her machine.
pub fn needs_no_watcher(charter: &Charter, name: &MemberName) -> bool {
    is_approver(charter, name) || only_proposes(charter, name)
}

/// Returns the approvers of a charter.
pub fn approvers(charter: &Charter) -> Vec<&MemberName> {
    let names = charter.members().iter().map(|it| &it.name);
    names.filter(|it| is_approver(charter, it)).collect()
}

fn asks_for_approver(requirement: &Condition) -> bool {
    matches!(&requirement.by, Holders::Role(role) if role.as_str() == APPROVER)
        && !requirement.charter
        && requirement.paths.is_empty()
        && requirement.refs.is_empty()
}
