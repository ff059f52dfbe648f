//! What approvers add to a charter, and what they leave open (`ledger-spec/duties.md`, "Approvers").

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, Holders, Member, MemberKind};
use git_quorum_repository::wording::counted;

use super::approvals::{Approvals, is_by_approvers};
use super::edit::CharterEdit;
use crate::approver::{APPROVER, approvers};
use crate::error::Result;
use crate::input::parse_name;

/// The name of the requirement that asks for an approver on changes of the charter.
const GUARD: &str = "approver-for-charter";

/// Returns the change that adds these members as approvers, and the requirements that are missing.
/// Approvers that take the place of the quorum need none.
pub fn add_approvers(charter: &Charter, people: Vec<Member>) -> Result<CharterEdit> {
    let role = parse_name(APPROVER)?;
    let mut edits = Vec::new();
    if Approvals::of(charter).is_none() && !is_by_approvers(&charter.policy().approval) {
        edits.extend(missing_requirements(charter, &people)?);
    }
    for mut person in people {
        person.kind = MemberKind::Human;
        person.vote = false;
        person.roles.push(role.clone());
        edits.insert(0, CharterEdit::AddMember(person));
    }
    Ok(CharterEdit::Several(edits))
}

/// Returns the changes that go with other approvals: approvers hold either requirements or the rule.
pub fn requirements_for(charter: &Charter, approvals: Approvals) -> Result<Vec<CharterEdit>> {
    if approvals == Approvals::Quorum {
        return missing_requirements(charter, &[]);
    }
    let by = Holders::Role(parse_name(APPROVER)?);
    let mut edits = Vec::new();
    for requirement in &charter.rules().requirements {
        if requirement.by == by && [APPROVER, GUARD].contains(&requirement.name.as_str()) {
            edits.push(CharterEdit::Drop(requirement.name.clone()));
        }
    }
    Ok(edits)
}

/// Returns the requirements that the approvers of a charter and these further ones lack.
fn missing_requirements(charter: &Charter, people: &[Member]) -> Result<Vec<CharterEdit>> {
    let role = parse_name(APPROVER)?;
    let members = charter.members().iter();
    let holders = members.filter(|it| it.roles.contains(&role)).chain(people);
    let domains = BTreeSet::from_iter(holders.map(|it| &it.domain));
    let mut edits = Vec::new();
    for (name, fewest) in [(APPROVER, 1), (GUARD, fewest_guards(charter))] {
        if domains.len() >= fewest && !has_condition(charter, name) {
            edits.push(CharterEdit::Require(Condition {
                by: Holders::Role(role.clone()),
                charter: name == GUARD,
                count: 1,
                name: parse_name(name)?,
                not_author: false,
                paths: Vec::new(),
                refs: Vec::new(),
            }));
        }
    }
    Ok(edits)
}

/// Says what a team lacks whose approvers come on top of the quorum. Empty for any other team.
pub(crate) fn limits_of_approvers(charter: &Charter) -> Vec<String> {
    let mut limits = Vec::new();
    if approvers(charter).is_empty() || !charter.policy().approval.is_quorum() {
        return limits;
    }
    let threshold = charter.threshold();
    if threshold.f == 0 {
        limits.push(format!(
            "Approvers do not vote, which leaves {}. With fewer than four, one faulty voter can \
             stop the team or break its agreement.",
            counted(threshold.n, "voter")
        ));
    }
    if !charter.rules().requirements.iter().any(|it| it.charter) {
        limits.push(format!(
            "Approvers do not guard the charter, so the voters can remove them without their \
             consent. Guarding it takes {} approvers: git quorum charter add-member NAME KEY --approver",
            fewest_guards(charter)
        ));
    }
    limits
}

/// Returns whether a team has people, so that a new member may be one. A panel's owner does not count.
pub fn has_people(charter: &Charter) -> bool {
    let mut voters = charter.voters();
    voters.any(|it| it.kind == MemberKind::Human) || !approvers(charter).is_empty()
}

/// With fewer approvers, a silent one could keep herself from being removed.
fn fewest_guards(charter: &Charter) -> usize {
    charter.threshold().f.max(1) + 1
}

fn has_condition(charter: &Charter, name: &str) -> bool {
    let mut conditions = charter.rules().conditions();
    conditions.any(|it| it.name.as_str() == name)
}
