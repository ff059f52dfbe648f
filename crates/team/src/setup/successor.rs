//! What the first charter of a successor takes over from the charter of the old ledger.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, Member, MemberName, Policy, Workflow};

use super::handover::inherited_forge;
use crate::charter::file::{RulesInput, assemble_in, broken_rule};
use crate::charter::roles::roles_of_new_voter;
use crate::error::Result;

/// Returns `new` with the policy and the forge branches of `old`. From format version 5 it also gets
/// that version, the approval rules and the protected refs. It gets the checks and the requirements
/// unless it has some of its own.
pub fn inherit(old: &Charter, new: Charter) -> Result<Charter> {
    if !old.version().has_policy {
        return Ok(new);
    }
    let charter = if !old.version().has_approval {
        with_policy_of(old, new)?
    } else if old.policy().approval.is_quorum() && old.rules().requirements.is_empty() {
        // Those who are left may be too few for the old checks, and must be able to go on.
        with_rules_of(old, &new, &old.rules().checks).or_else(|_| with_rules_of(old, &new, &[]))?
    } else {
        with_rules_of(old, &new, &old.rules().checks).map_err(|error| {
            error.hint(
                "name the members as the old charter does, each with its key or a new one; for other \
                 rules, edit the output of `git quorum charter show --toml`, and pass it to --charter",
            )
        })?
    };
    let forge = inherited_forge(old, &charter);
    if forge.branches.is_empty() {
        return Ok(charter);
    }
    charter
        .with_forge(forge)
        .map_err(|error| broken_rule(&error))
}

fn with_policy_of(old: &Charter, new: Charter) -> Result<Charter> {
    let policy = inherited_policy(old, new.members());
    new.with_policy(policy).map_err(|error| broken_rule(&error))
}

/// Returns the policy of `old` for these members. `override` ends if no holder is left.
fn inherited_policy(old: &Charter, members: &[Member]) -> Policy {
    let mut policy = old.policy().clone();
    if !members.iter().any(|it| policy.may_override(it)) {
        policy.overriders = None;
    }
    policy
}

fn with_rules_of(old: &Charter, new: &Charter, checks: &[Condition]) -> Result<Charter> {
    let members = Vec::from_iter(new.members().iter().map(|it| in_old_place(old, it)));
    let mut rules = RulesInput::of(new);
    let mut workflow = new.workflow().clone();
    if rules.requirements.is_empty() {
        rules.requirements.clone_from(&old.rules().requirements);
    }
    if rules.checks.is_empty() && !checks.is_empty() {
        rules.checks = checks.to_vec();
        workflow = workflow_for(old, &rules);
    }
    let policy = inherited_policy(old, &members);
    let protected = BTreeSet::from_iter(new.protected().iter().chain(old.protected()).cloned());
    let parts = (members, Vec::from_iter(protected), Vec::new());
    assemble_in(old.version(), parts, (rules, workflow, policy))
        .map_err(|error| broken_rule(&error))
}

/// Gives a member the roles that the rules need. One that has the key or the name of an old member
/// keeps its roles. Where approvals follow a rule, it also keeps its kind and its vote.
fn in_old_place(old: &Charter, member: &Member) -> Member {
    let mut member = member.clone();
    let (stem, _) = MemberName::split_number(member.name.as_str());
    let same_key = old.members().iter().find(|it| it.key == member.key);
    let same_name = || {
        let mut members = old.members().iter();
        members.find(|it| MemberName::split_number(it.name.as_str()).0 == stem)
    };
    let before = same_key.or_else(same_name);
    member
        .roles
        .extend(before.iter().flat_map(|it| it.roles.clone()));
    match before {
        Some(before) if !old.policy().approval.is_quorum() => {
            member.kind = before.kind;
            member.vote &= before.vote;
        }
        _ if member.vote => member.roles.extend(roles_of_new_voter(old)),
        _ => {}
    }
    member
}

/// Returns the workflow of a charter without the steps that these rules lack.
fn workflow_for(charter: &Charter, rules: &RulesInput) -> Workflow {
    let conditions = rules.checks.iter().chain(&rules.requirements);
    let known = Vec::from_iter(conditions.map(|it| &it.name));
    let mut workflow = charter.workflow().clone();
    workflow.review_after.retain(|it| known.contains(&it));
    workflow.steps.retain(|it| known.contains(&&it.name));
    for step in &mut workflow.steps {
        step.after.retain(|it| known.contains(&it));
    }
    workflow
}
