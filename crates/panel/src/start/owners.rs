//! The edits with which a charter gets further owners.
//!
//! The first owner is named in the rules. With a second one, a role takes the place of that name.

use git_quorum_core::charter::{Charter, Holders, Member, MemberKind, MemberName, PublicKey};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::session::machines::witnesses;
use git_quorum_team::session::service::FORGE_MEMBER;
use git_quorum_team::{Result, parse_name};

use super::document::TESTER;
use super::names::{AUTHOR, OWNER};
use super::request::usage;

/// Returns the members that hold `override`.
pub(super) fn owners_of(charter: &Charter) -> impl Iterator<Item = &Member> {
    let members = charter.members().iter();
    members.filter(|member| charter.may_override(&member.name))
}

/// Returns the owners whose keys a successor keeps. `start` did not create those keys, so they were
/// not on the panel's machine.
pub(super) fn further_owners(charter: &Charter) -> Vec<(MemberName, PublicKey)> {
    let further = owners_of(charter).filter(|it| it.name.as_str() != OWNER && !it.vote);
    further.map(|it| (it.name.clone(), it.key)).collect()
}

/// Adds the edits that make these people owners, after all other `edits`.
pub(super) fn add_edits(
    charter: &Charter,
    owners: &[(MemberName, PublicKey)],
    edits: &mut Vec<CharterEdit>,
) -> Result<()> {
    let mut new = Vec::new();
    for (name, key) in owners {
        check_name(charter, name, key)?;
        if !charter.may_override(name) {
            new.push((name, key));
        }
    }
    if new.is_empty() {
        return Ok(());
    }
    let role = share_rights(charter, edits)?;
    // The other roles let an owner waive the checks.
    let mut roles = roles_of_owners(charter, edits);
    roles.retain(|it| *it != role);
    roles.push(role);
    for (name, key) in new {
        if charter.member(name).is_none() {
            edits.push(CharterEdit::AddMember(Member {
                domain: name.clone(),
                key: *key,
                kind: MemberKind::Human,
                name: name.clone(),
                roles: roles.clone(),
                vote: false,
            }));
            continue;
        }
        for role in &roles {
            give_role(charter, name, role, edits);
        }
    }
    Ok(())
}

/// Gives a role to the members that report what the forge shows, and to the owners, who can act in
/// their place. Later owners get the roles of the first.
pub(super) fn give_role_to_owners_and_forge(
    charter: &Charter,
    role: &MemberName,
    edits: &mut Vec<CharterEdit>,
) -> Result<()> {
    for member in owners_of(charter).chain(witnesses(charter)) {
        give_role(charter, &member.name, role, edits);
    }
    give_role(charter, &parse_name(FORGE_MEMBER)?, role, edits);
    Ok(())
}

/// Gives a role to a member that the edits add, or else to one of the charter.
fn give_role(
    charter: &Charter,
    name: &MemberName,
    role: &MemberName,
    edits: &mut Vec<CharterEdit>,
) {
    for edit in edits.iter_mut() {
        if let CharterEdit::AddMember(added) = edit
            && added.name == *name
        {
            if !added.roles.contains(role) {
                added.roles.push(role.clone());
            }
            return;
        }
    }
    if let Some(old) = charter.member(name)
        && !old.roles.contains(role)
    {
        let mut changed = old.clone();
        changed.roles.push(role.clone());
        edits.push(CharterEdit::RemoveMember(name.clone()));
        edits.push(CharterEdit::AddMember(changed));
    }
}

fn check_name(charter: &Charter, name: &MemberName, key: &PublicKey) -> Result<()> {
    let message = if [AUTHOR, TESTER, FORGE_MEMBER].contains(&name.as_str()) || charter.votes(name)
    {
        format!("The name {name} belongs to another member of the panel.")
    } else if charter.member(name).is_some_and(|old| old.key != *key) {
        format!("The charter lists {name} with another key.")
    } else {
        return Ok(());
    };
    Err(usage(message, "give the owner another name"))
}

/// Returns the role that holds `override`. If one member holds it, moves her rights to a new role.
fn share_rights(charter: &Charter, edits: &mut Vec<CharterEdit>) -> Result<MemberName> {
    let first = match &charter.policy().overriders {
        Some(Holders::Role(role)) => return Ok(role.clone()),
        Some(Holders::Member(first)) => first,
        Some(Holders::Kind(_)) | None => {
            let message = "The charter gives `override` neither to one member nor to a role.";
            return Err(usage(
                message,
                "edit the charter: git quorum charter edit -m TITLE",
            ));
        }
    };
    let role = parse_name(OWNER)?;
    give_role(charter, first, &role, edits);
    for old in &charter.rules().requirements {
        if old.by != Holders::Member(first.clone()) {
            continue;
        }
        let edited = edits.iter().find_map(|edit| match edit {
            CharterEdit::Require(edited) if edited.name == old.name => Some(edited),
            _ => None,
        });
        let mut shared = edited.unwrap_or(old).clone();
        shared.by = Holders::Role(role.clone());
        edits.push(CharterEdit::Require(shared));
    }
    edits.push(CharterEdit::Override(Some(Holders::Role(role.clone()))));
    Ok(role)
}

/// Returns the roles that the first owner has after the edits.
fn roles_of_owners(charter: &Charter, edits: &[CharterEdit]) -> Vec<MemberName> {
    let Some(first) = owners_of(charter).next() else {
        return Vec::new();
    };
    let edited = edits.iter().find_map(|edit| match edit {
        CharterEdit::AddMember(edited) if edited.name == first.name => Some(edited),
        _ => None,
    });
    edited.unwrap_or(first).roles.clone()
}
