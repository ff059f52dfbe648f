//! The roles that a member gets and loses.

use super::edit::{CharterEdit, no_such_member};
use crate::charter::{Charter, Holders, MemberName, RoleName};
use crate::client::{Code, Error, NextStep, Result};

/// Returns the roles for a new voter: those of checks that all voters hold. A role that also gives
/// `override` or meets a requirement is never given unasked.
pub(crate) fn roles_of_new_voter(charter: &Charter) -> Vec<RoleName> {
    let rules = charter.rules();
    let mut roles = Vec::new();
    for check in &rules.checks {
        if let Holders::Role(role) = &check.by
            && charter.voters().all(|voter| check.by.include(voter))
            && charter.policy().overriders.as_ref() != Some(&check.by)
            && rules.requirements.iter().all(|it| it.by != check.by)
        {
            roles.push(role.clone());
        }
    }
    roles
}

/// Returns the change that gives a member some roles, and takes others away.
pub(crate) fn change_roles(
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
        return Err(Error::new(Code::NotFound, message).next(NextStep::ShowCharter));
    }
    member.roles.retain(|role| !taken.contains(role));
    member.roles.extend_from_slice(given);
    // Only the result counts, so this does not list the member as removed.
    Ok(CharterEdit::Several(vec![
        CharterEdit::RemoveMember(name.clone()),
        CharterEdit::AddMember(member),
    ]))
}
