//! The requirement and the role through which a trusted model's approval counts (`ledger-spec/trust.md`,
//! "Trust in a model").

use git_quorum_core::charter::{Charter, Condition, Holders, Member, Policy};

/// How the name of both begins.
pub(super) const READ_BY: &str = "read-by-";

/// Returns whether `charter trust --reviewer` has made a requirement.
pub(super) fn is_for_model(requirement: &Condition) -> bool {
    requirement.name.as_str().starts_with(READ_BY)
        && requirement.by == Holders::Role(requirement.name.clone())
        && !requirement.paths.is_empty()
}

/// Lets exactly the approvers stand in for each trusted model, and ends the roles of the models that are
/// no longer trusted. `before` is the charter that is being changed.
pub(super) fn share_roles_of_models(
    before: &Charter,
    members: &mut [Member],
    requirements: &[Condition],
    policy: &Policy,
) {
    if before.trust().is_empty() && policy.trust.is_empty() {
        return;
    }
    let rule = policy.approval.changes.as_ref();
    for requirement in before.rules().requirements.iter().chain(requirements) {
        if !is_for_model(requirement) {
            continue;
        }
        let role = &requirement.name;
        let is_kept = requirements.iter().any(|kept| kept.by == requirement.by);
        for member in members.iter_mut() {
            let should_hold = rule.is_some_and(|rule| rule.is_held_by(member))
                || (member.is_model() && member.roles.contains(role));
            member.roles.retain(|held| held != role);
            if is_kept && should_hold {
                member.roles.push(role.clone());
            }
        }
    }
}
