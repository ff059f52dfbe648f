//! What the first charter of a successor takes over from the charter of the old ledger.

use git_quorum_core::charter::{Charter, Member, MemberName, Policy, Workflow};

use super::handover::inherited_forge;
use crate::client::charter::file::{RulesInput, assemble_in, broken_rule, in_version};
use crate::client::charter::roles::roles_of_new_voter;
use crate::client::error::Result;

/// Returns `new` with the policy and the forge branches of `old`. From format version 5 it also gets
/// that version, the approval rules, and the checks unless it has some of its own.
pub fn inherit(old: &Charter, new: Charter) -> Result<Charter> {
    if !old.version().has_policy {
        return Ok(new);
    }
    let charter = if !old.version().has_approval {
        with_policy_of(old, new)?
    } else if old.policy().approval.is_quorum() {
        // Those who are left may be too few for the old checks, and must be able to go on.
        with_rules_of(old, &new)
            .or_else(|_| in_version(with_policy_of(old, new)?, old.version()))?
    } else {
        with_rules_of(old, &new).map_err(|error| {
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

fn with_rules_of(old: &Charter, new: &Charter) -> Result<Charter> {
    let members = Vec::from_iter(new.members().iter().map(|it| in_old_place(old, it)));
    let mut rules = RulesInput::of(new);
    let mut workflow = new.workflow().clone();
    if rules.checks.is_empty() {
        rules.checks.clone_from(&old.rules().checks);
        workflow = workflow_of_checks(old);
    }
    let policy = inherited_policy(old, &members);
    let parts = (members, new.protected().to_vec(), Vec::new());
    assemble_in(old.version(), parts, (rules, workflow, policy))
        .map_err(|error| broken_rule(&error))
}

/// Gives a member the roles that the rules need. Where approvals follow a rule, one that has the key or
/// the name of an old member also keeps its kind and its vote.
fn in_old_place(old: &Charter, member: &Member) -> Member {
    let mut member = member.clone();
    let (stem, _) = MemberName::split_number(member.name.as_str());
    let same_key = old.members().iter().find(|it| it.key == member.key);
    let same_name = || {
        let mut members = old.members().iter();
        members.find(|it| MemberName::split_number(it.name.as_str()).0 == stem)
    };
    match same_key.or_else(same_name) {
        Some(before) if !old.policy().approval.is_quorum() => {
            member.kind = before.kind;
            member.vote &= before.vote;
            member.roles.extend_from_slice(&before.roles);
        }
        _ if member.vote => member.roles.extend(roles_of_new_voter(old)),
        _ => {}
    }
    member
}

/// Returns the workflow of a charter without what it says about requirements.
fn workflow_of_checks(charter: &Charter) -> Workflow {
    let is_check = |name: &MemberName| charter.rules().checks.iter().any(|it| it.name == *name);
    let mut workflow = charter.workflow().clone();
    workflow.review_after.retain(is_check);
    workflow.steps.retain(|it| is_check(&it.name));
    for step in &mut workflow.steps {
        step.after.retain(is_check);
    }
    workflow
}
