//! What the rules still ask of each member before a change can land, if members land it themselves.

use std::collections::BTreeSet;

use git_quorum_core::consensus::{Need, Proposal, ProposalReport, State, Tally};
use git_quorum_core::id::EntryId;

use super::facts::ChangeFacts;
use super::status::{StackStatus, Status, missing_approvers, missing_members, rejecters};
use super::turn::Duty;
use super::value::{Rejection, Standing};
use crate::change_step::ChangeStep;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::versions::open::is_pending;
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::stacks::{has_closed_review, is_stopped_below};

/// Asks the author for a revision if a check cannot pass, or if a member rejects the change.
pub(super) fn add_rejection_or_failure(
    status: &mut Status,
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
) -> Option<Standing> {
    let is_rejected = status.record_objections(tally, report);
    // The failure comes first, because no approval and no overruling gets a change past it.
    let standing = if tally.version_that_cannot_pass(proposal.id).is_some() {
        Standing::FailedCheck { is_retried: false }
    } else if is_rejected || status.state == ProposalState::Rejected {
        Standing::Rejected(Rejection::Stops)
    } else {
        return None;
    };
    // Nobody revises a batch: its parts go on without it.
    if tally.parts(proposal.id).is_empty() {
        status.ask([proposal.author.clone()], &Duty::Revise);
    }
    Some(standing)
}

/// Adds what a change needs that can still be decided, as it is or carried over.
pub(super) fn add_open_dues(
    status: &mut Status,
    tally: &Tally,
    report: &ProposalReport,
) -> Standing {
    if status.state == ProposalState::Queued {
        return add_renewal(status, tally, report.id);
    }
    status.ask(tally.due_reviewers(report), &Duty::Review);
    // A review counts on any version, but a check only on the one that lands. So a version that has
    // lost its slot is tested after its renewal.
    if report.state != State::Open {
        lack_approvals(status, report);
        return Standing::Reviews;
    }
    status.lacks = (report.needs, missing_members(tally, report));
    ask_testers(status, tally, report);
    if report.needs == Need::Checks {
        Standing::Checks
    } else {
        Standing::Reviews
    }
}

/// Adds what an approved change needs after it has lost its slot.
fn add_renewal(status: &mut Status, tally: &Tally, id: EntryId) -> Standing {
    if let Some(batch) = open_batch(tally, id) {
        status.open_batch = Some(batch.id);
        status.no_result = could_not_check(tally, id, &batch);
        status.lacks = (batch.needs, missing_members(tally, &batch));
        return Standing::Batched;
    }
    let mut renewers = BTreeSet::from_iter(tally.proposal(id).map(|own| own.author.clone()));
    if let Some(slot) = tally.slot_for_renewal(id) {
        renewers.extend(tally.renewers(&slot).into_iter().cloned());
    }
    status.lacks = (Need::Renewal, renewers.clone());
    status.ask(renewers, &Duty::Renew);
    Standing::Queued
}

/// Returns the report on a batch that carries a change and can still be decided.
fn open_batch(tally: &Tally, id: EntryId) -> Option<ProposalReport> {
    tally
        .batches_with(tally.first_version(id))
        .filter(|batch| is_pending(tally, *batch))
        .filter(|batch| tally.version_that_cannot_pass(*batch).is_none())
        .min_by_key(|batch| tally.has_failed(*batch))
        .and_then(|batch| tally.report(batch))
}

/// Asks for the votes on an approved change. A tool does not vote for what its member rejects.
pub(super) fn add_vote(status: &mut Status, report: &ProposalReport) -> Standing {
    status.lacks = (report.needs, report.missing.clone());
    status.ask(&report.missing - &rejecters(&report.opinions), &Duty::Vote);
    Standing::Votes
}

/// Asks an author for the approval that her tool has withheld.
pub(super) fn ask_for_own_review(status: &mut Status, proposal: &Proposal, facts: &ChangeFacts) {
    let author = &proposal.author;
    status.others_work = facts.others_work;
    if status.others_work.is_some() && !status.duties_of(author).any(|duty| *duty == Duty::Review) {
        status.ask([author.clone()], &Duty::Review);
    }
}

/// Adds what a change needs while the one below it is undecided.
pub(super) fn add_stack(
    status: &mut Status,
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
    facts: &ChangeFacts,
) -> Standing {
    let id = proposal.id;
    let Some(waits_for) = tally.lower_change(id) else {
        return Standing::Lapsed;
    };
    let stack = status.stack.insert(StackStatus {
        waits_for,
        obstacle: None,
        is_public: true,
        step: ChangeStep::OthersSync(id),
        is_stuck_below: false,
        gone: None,
    });
    let Some(obstacle) = &facts.obstacle else {
        let setback = add_rejection_or_failure(status, tally, proposal, report);
        // The revision of a lower change revises this one too, and would end its reviews.
        if !is_stopped_below(tally, id) {
            ask_reviewers_of_level(status, tally, report);
            ask_for_own_review(status, proposal, facts);
        }
        return setback.unwrap_or(Standing::Stacked { is_stuck: false });
    };
    let lower_author = tally.proposal(waits_for).map(|lower| &lower.author);
    let is_lower = obstacle.change == waits_for;
    // An author who must revise the lower change has that task already.
    stack.is_stuck_below =
        !is_lower || (!obstacle.is_gone && lower_author == Some(&proposal.author));
    stack.obstacle = Some(if is_lower {
        obstacle.why.clone()
    } else {
        let lower = waits_for.short();
        format!("{lower} below it must go first: {}", obstacle.why)
    });
    stack.step = ChangeStep::Status(obstacle.change);
    stack.gone = obstacle.is_gone.then_some(obstacle.change);
    status.ask([proposal.author.clone()], &Duty::ProposeAgain);
    Standing::Stacked { is_stuck: true }
}

/// Asks for the reviews of a stacked change, and for the checks that come before reviews.
fn ask_reviewers_of_level(status: &mut Status, tally: &Tally, report: &ProposalReport) {
    if tally.is_reviewed(report.id) {
        return;
    }
    status.ask(tally.due_reviewers(report), &Duty::Review);
    lack_approvals(status, report);
    if !has_closed_review(tally, report) {
        return;
    }
    let checks = tally.due_checks(report);
    if !status.is_due(&Duty::Review) && !checks.is_empty() {
        let holders = checks.into_iter().flat_map(|check| check.holders);
        status.lacks = (Need::Checks, holders.collect());
    }
    ask_testers(status, tally, report);
}

fn lack_approvals(status: &mut Status, report: &ProposalReport) {
    let mut missing = missing_approvers(report);
    let objections = status.objections.iter();
    missing.extend(objections.map(|objection| objection.member.clone()));
    status.lacks = (Need::Approvals, missing);
}

fn ask_testers(status: &mut Status, tally: &Tally, report: &ProposalReport) {
    status.no_result = could_not_check(tally, report.id, report);
    for check in tally.due_checks(report) {
        let duty = Duty::Check {
            name: check.name,
            has_command: check.has_command,
        };
        status.ask(check.holders, &duty);
    }
}
