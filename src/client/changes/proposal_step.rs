//! The step that takes a proposal further.

use super::open_steps::OpenCheck;
use super::proposal::{ProposalState, ProposalView};
use crate::charter::MemberName;
use crate::client::{NextStep, Repeat, Replacement};
use crate::consensus::Need;

/// Returns the next step for a proposal in this state. `member` is the member of the clone, or
/// `None` for an observer.
pub(crate) fn next_for(proposal: &ProposalView, member: Option<&MemberName>) -> Option<NextStep> {
    let is_for_checks = proposal.needs == Need::Checks.name();
    let waits_for_member = member.is_some_and(|member| {
        proposal.missing.contains(member) && !proposal.rejections.contains(member)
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
        (ProposalState::Open, Some(member)) => Some(review_or_check(proposal, member)),
        (ProposalState::Open, _) => Some(NextStep::OthersReview(proposal.change_id)),
        (ProposalState::Approved, _) if waits_for_member => Some(NextStep::Sync),
        (ProposalState::Approved, _) => Some(NextStep::OthersSync(proposal.change_id)),
        (ProposalState::Queued, Some(member)) if *member == proposal.proposer => {
            Some(NextStep::Sync)
        }
        (ProposalState::Queued, _) => Some(NextStep::OthersSync(proposal.change_id)),
        (ProposalState::Decided, _) if proposal.to.is_some() || proposal.from.is_some() => {
            Some(NextStep::Land(Some(proposal.change_id)))
        }
        _ => None,
    }
}

/// Returns what a member can do for an open proposal.
fn review_or_check(proposal: &ProposalView, member: &MemberName) -> NextStep {
    let steps = &proposal.open_steps;
    if steps.reviewers.contains(member) {
        return NextStep::Review(proposal.change_id);
    }
    match steps.checks_of(member).next() {
        Some(check) if steps.reviewers.is_empty() => check_step(proposal, check),
        _ => NextStep::OthersReview(proposal.change_id),
    }
}

/// Returns the step that runs a due check. It names the version, because checks do not carry over.
pub(crate) fn check_step(view: &ProposalView, check: &OpenCheck) -> NextStep {
    let (proposal, name) = (view.id, check.name.clone());
    if check.has_command {
        NextStep::RunCheck { proposal, name }
    } else {
        NextStep::Check { proposal, name }
    }
}

/// What to do about an objection that a new version of the proposal has to answer. `member` is who
/// asks, or `None` for an observer.
pub(crate) fn after_objection(proposal: &ProposalView, member: Option<&MemberName>) -> NextStep {
    let id = proposal.change_id;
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
