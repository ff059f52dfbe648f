//! Approvers: people who approve changes, but neither vote nor test (ADR 0055).

use crate::charter::{Charter, Condition, Holders, MemberKind, MemberName};

/// The role of approvers, and the name of the requirement that asks for one of them.
pub(crate) const APPROVER: &str = "approver";

/// Returns whether a member is a person without a vote, whose role every change needs.
pub fn is_approver(charter: &Charter, name: &MemberName) -> bool {
    let Some(member) = charter.member(name) else {
        return false;
    };
    let mut requirements = charter.rules().requirements.iter();
    !member.vote
        && member.kind == MemberKind::Human
        && requirements.any(|it| asks_for_approver(it) && it.by.include(member))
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
