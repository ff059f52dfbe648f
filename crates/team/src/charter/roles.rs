//! The roles that a member gets and loses.

use git_quorum_core::charter::{Charter, Holders, Member, MemberName, READS_FIRST, RoleName};
use git_quorum_repository::hint::Hint;

use super::edit::{CharterEdit, no_such_member};
use crate::hints;
use crate::session::machines::MACHINE_ROLE;
use crate::{Code, Error, Note, Result};

/// Returns the roles for a new voter: those of checks that all voters hold. A role that also gives
/// `override`, or a say in approvals, is never given unasked.
pub fn roles_of_new_voter(charter: &Charter) -> Vec<RoleName> {
    let rules = charter.rules();
    let mut roles = Vec::new();
    for check in &rules.checks {
        if let Holders::Role(role) = &check.by
            && charter.voters().all(|voter| check.by.include(voter))
            && charter.policy().overriders.as_ref() != Some(&check.by)
            && !holds_approval_rule(charter, &check.by)
            && rules.requirements.iter().all(|it| it.by != check.by)
        {
            roles.push(role.clone());
        }
    }
    roles
}

/// Returns whether a role means anything: a rule, a check or `override` names it, or it marks a
/// machine or a model.
pub fn is_role_used(charter: &Charter, role: &RoleName) -> bool {
    let holders = Holders::Role(role.clone());
    charter.rules().conditions().any(|it| it.by == holders)
        || holds_approval_rule(charter, &holders)
        || charter.policy().overriders == Some(holders)
        || [MACHINE_ROLE, READS_FIRST].contains(&role.as_str())
}

fn holds_approval_rule(charter: &Charter, holders: &Holders) -> bool {
    let approval = &charter.policy().approval;
    let mut rules = approval.changes.iter().chain(&approval.charter);
    rules.any(|it| it.by.as_ref() == Some(holders))
}

/// Returns a note for each role that the next charter gives to a member, and that no rule uses.
pub(super) fn notes_on_unused_roles(in_force: &Charter, next: &Charter) -> Vec<Note> {
    let mut notes = Vec::new();
    for Member { name, roles, .. } in next.members() {
        for role in roles.iter().filter(|it| !is_role_used(next, it)) {
            if in_force
                .member(name)
                .is_none_or(|it| !it.roles.contains(role))
            {
                notes.push(Note::ToDo(format!(
                    "No rule uses the role {role}, so it gives {name} nothing yet."
                )));
            }
        }
    }
    notes
}

/// Returns the change that gives a member some roles, and takes others away.
pub fn change_roles(
    charter: &Charter,
    name: &MemberName,
    given: &[RoleName],
    taken: &[RoleName],
) -> Result<CharterEdit> {
    let mut member = charter
        .member(name)
        .ok_or_else(|| no_such_member(name))?
        .clone();
    if let Some(role) = taken.iter().find(|it| !member.roles.contains(it)) {
        let message = format!("{name} does not have the role {role}.");
        return Err(Error::new(Code::NotFound, message).hint(hints::show_charter()));
    }
    if given
        .iter()
        .any(|it| it.as_str() == "override" && !is_role_used(charter, it))
    {
        let message = "No rule uses the role override, so it would not give the right to override.";
        return Err(Error::new(Code::Usage, message).hint(how_to_give_override(charter, name)));
    }
    member.roles.retain(|role| !taken.contains(role));
    member.roles.extend_from_slice(given);
    // Only the result counts, so this does not list the member as removed.
    Ok(CharterEdit::Several(vec![
        CharterEdit::RemoveMember(name.clone()),
        CharterEdit::AddMember(member),
    ]))
}

fn how_to_give_override(charter: &Charter, name: &MemberName) -> Hint {
    let set = format!("git quorum charter set --override {name}");
    match &charter.policy().overriders {
        Some(Holders::Role(role)) => Hint::after(
            "to give that right",
            format!("git quorum charter role {name} --give {role}"),
        ),
        Some(_) => Hint::after("to move that right from its present holders", set),
        None => Hint::after("to give that right", set),
    }
}
