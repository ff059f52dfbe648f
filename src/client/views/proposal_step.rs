//! The step that takes a proposal further.

use super::proposal::{ProposalState, ProposalView};
use crate::charter::MemberName;
use crate::client::{NextStep, Repeat, Replacement};
use crate::consensus::{ConditionKind, Need};

/// Returns the next step for a proposal in this state. `member` is the member of the clone, or
/// `None` for an observer.
pub(in crate::client) fn next_for(
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> Option<NextStep> {
    let is_for_checks = proposal.needs == Need::Checks.name();
    // A member that rejected the proposal or reported a failed check is still listed as missing.
    // But that member has answered, so the proposal does not wait for it.
    let waits_for_member = member.is_some_and(|member| {
        proposal.missing.contains(member)
            && !proposal.rejections.contains(member)
            && !(is_for_checks && proposal.has_failed_at(member))
    });
    let mut missing = proposal.missing.iter();
    let has_only_failed = is_for_checks
        && !proposal.failures.is_empty()
        && missing.all(|member| proposal.has_failed_at(member));
    match (proposal.state, member) {
        (ProposalState::Open, Some(author))
            if *author == proposal.proposer
                && proposal.to.is_some()
                && proposal.has_objection() =>
        {
            Some(after_objection(proposal, member))
        }
        (ProposalState::Open, _) if has_only_failed => Some(after_objection(proposal, member)),
        (ProposalState::Open, Some(member)) if waits_for_member => {
            Some(review_or_check(proposal, member))
        }
        (ProposalState::Open, _) => Some(NextStep::OthersReview(proposal.id)),
        (ProposalState::Approved, _) if waits_for_member => Some(NextStep::Sync),
        (ProposalState::Approved, _) => Some(NextStep::OthersSync(proposal.id)),
        (ProposalState::Queued, Some(member)) if *member == proposal.proposer => {
            Some(NextStep::Sync)
        }
        (ProposalState::Queued, _) => Some(NextStep::OthersSync(proposal.id)),
        (ProposalState::Decided, _) if proposal.to.is_some() || proposal.from.is_some() => {
            Some(NextStep::Land(Some(proposal.id)))
        }
        _ => None,
    }
}

/// Returns the step for a member that an open proposal waits for.
fn review_or_check(proposal: &ProposalView, member: &MemberName) -> NextStep {
    if proposal.needs != Need::Checks.name() {
        return NextStep::Review(proposal.id);
    }
    for condition in &proposal.conditions {
        let is_open = condition.kind == ConditionKind::Check && !condition.satisfied;
        if is_open
            && condition.missing.contains(member)
            && let Some(name) = &condition.name
        {
            return NextStep::Check {
                proposal: proposal.id,
                name: name.clone(),
            };
        }
    }
    NextStep::Review(proposal.id)
}

/// What to do about an objection that a new version of the proposal has to answer. `member` is who
/// asks, or `None` for an observer.
pub(in crate::client) fn after_objection(
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> NextStep {
    let id = proposal.id;
    if member != Some(&proposal.proposer) {
        let author = proposal.proposer.clone();
        return NextStep::AuthorRevises {
            proposal: id,
            author,
        };
    }
    if proposal.to.is_none() {
        return NextStep::Withdraw(id);
    }
    NextStep::Repeat(Repeat {
        proposal: id,
        with: Replacement::Revised,
    })
}
