//! Members without a vote: approvers (ADR 0055), authors, and the models that read first (ADR 0085).

use git_quorum_core::charter::{Charter, Condition, Member, MemberKind, MemberName};

/// The role of approvers, and the name of the requirement that asks for one of them.
pub(crate) const APPROVER: &str = "approver";

/// Returns whether a member is a person without a vote, whom the charter asks for approvals: in place
/// of the quorum, by a role that each change needs, or as an approver for some changes.
pub(crate) fn is_approver(charter: &Charter, name: &MemberName) -> bool {
    let Some(member) = charter.member(name) else {
        return false;
    };
    let mut requirements = charter.rules().requirements.iter();
    !member.vote
        && member.kind == MemberKind::Human
        && (charter.approval_of_changes().is_held_by(member)
            || requirements.any(|requirement| asks_approver(requirement, member)))
}

/// Returns whether the charter never asks a member for a vote, an approval or a check.
pub fn only_proposes(charter: &Charter, name: &MemberName) -> bool {
    let Some(member) = charter.member(name) else {
        return false;
    };
    let mut conditions = charter.rules().conditions();
    !member.vote
        && !is_model(charter, name)
        && !charter.may_approve(name)
        && !charter.may_override(name)
        && !conditions.any(|condition| condition.by.include(member))
}

/// Returns whether a member is a program without a vote that reads changes before the others do.
pub fn is_model(charter: &Charter, name: &MemberName) -> bool {
    charter.member(name).is_some_and(Member::is_model)
}

/// Returns the models of a charter.
pub fn models(charter: &Charter) -> Vec<&MemberName> {
    let names = charter.members().iter().map(|member| &member.name);
    names.filter(|name| is_model(charter, name)).collect()
}

/// Returns the people whose signature confirms settings: those who approve charters. Where only
/// programs do that, the approvers take their place.
pub(crate) fn confirmers(charter: &Charter) -> Vec<&Member> {
    let mut people = Vec::from_iter(charter.members());
    people.retain(|member| member.kind == MemberKind::Human);
    let rule = charter.approval_of_charters();
    if people.iter().any(|person| rule.is_held_by(person)) {
        people.retain(|person| rule.is_held_by(person));
    } else {
        people.retain(|person| is_approver(charter, &person.name));
    }
    people
}

/// Returns whether a member may pause reviewer programs and dismiss their findings.
pub fn directs_reviewers(charter: &Charter, name: &MemberName) -> bool {
    let is_confirmer = !models(charter).is_empty()
        && confirmers(charter)
            .iter()
            .any(|person| person.name == *name);
    is_confirmer || charter.is_owner(name)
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

fn asks_approver(requirement: &Condition, member: &Member) -> bool {
    let has_role = member.roles.iter().any(|role| role.as_str() == APPROVER);
    has_role && !requirement.charter && requirement.by.include(member)
}
