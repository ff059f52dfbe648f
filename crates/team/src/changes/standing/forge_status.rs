//! The part of a [`Status`] that differs for a forge proposal.
//!
//! A forge proposal is never renewed, batched or landed by a member. Its decision is not final
//! either: an objection or a failed check still stops it until the forge has merged it.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Need, Proposal, ProposalReport, State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::store::charter_in_force;

use super::facts::ChangeFacts;
use super::status::{ProposalState, Status, missing_members};
use super::turn::Duty;
use super::value::{Rejection, Standing};
use crate::changes::checks::failures::failed_version;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::forge::request::{RequestStage, RequestView, is_web_address};
use crate::changes::messages::relayed::Relayed;
use crate::changes::versions::clearance::{has_tips, objecting_owners, present_head};
use crate::changes::versions::replacements::successor;

/// Returns the status of a forge proposal.
pub(super) fn forge_status(
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
    facts: &ChangeFacts,
) -> Status {
    let id = proposal.id;
    let overriders = tally.overriders(report.charter, id).into_keys();
    let mut status = Status::new(facts.state, Standing::Done);
    status.is_for_forge = true;
    status.relayed = Relayed::with_overrulings_on(tally, id);
    status.overridden_by = overriders.cloned().collect();
    status.standing = match facts.state {
        ProposalState::Landed => Standing::Done,
        ProposalState::Withdrawn => {
            status.replaced_by = successor(tally, id);
            Standing::Withdrawn
        }
        ProposalState::Stale if facts.successor.is_some() => {
            status.record_objections(tally, report);
            status.replaced_by = facts.successor;
            Standing::Lapsed
        }
        ProposalState::Stale => match add_stop(&mut status, tally, proposal, report) {
            Some(setback) => setback,
            None => {
                status.ask(local_author(tally, proposal), &Duty::ProposeAgain);
                Standing::Outdated
            }
        },
        _ => match add_stop(&mut status, tally, proposal, report) {
            // Its revision will have to merge anyway, so a conflict is no further news.
            Some(setback) => {
                add_forge_dues(&mut status, tally, report);
                setback
            }
            // Nobody reads or tests what its author must change.
            None if facts.conflicts_on_forge => {
                status.ask([proposal.author.clone()], &Duty::ProposeAgain);
                Standing::Conflict
            }
            None => add_forge_dues(&mut status, tally, report),
        },
    };
    status
}

/// Asks the author for a revision if a check fails, or if a member rejects the change.
fn add_stop(
    status: &mut Status,
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
) -> Option<Standing> {
    let id = proposal.id;
    let has_objection = status.record_objections(tally, report);
    let mut owners = objecting_owners(tally, id).into_iter();
    let is_rejected = (has_objection && report.state != State::Approved)
        || report.state == State::Rejected
        || owners.any(|owner| tally.opinion(&owner, id) == Some(Verdict::Reject));
    let standing = if failed_version(tally, id).is_some() {
        Standing::FailedCheck { is_retried: false }
    } else if is_rejected {
        Standing::Rejected(Rejection::Stops)
    } else {
        return None;
    };
    // The author of a request is a member only if the charter lists the account.
    let author = local_author(tally, proposal).or_else(|| account_holder(tally, id));
    status.ask(author, &Duty::Revise);
    Some(standing)
}

/// Adds the reviews and checks that are due, and returns what the proposal waits for.
///
/// Votes and tips are nobody's task: only a tool that asks the forge signs them.
fn add_forge_dues(status: &mut Status, tally: &Tally, report: &ProposalReport) -> Standing {
    let id = report.id;
    let mut owners = objecting_owners(tally, id);
    owners.retain(|owner| tally.opinion(owner, id) != Some(Verdict::Reject));
    let mut reviewers = owners.clone();
    if report.state == State::Open {
        reviewers.extend(tally.due_reviewers(report));
    }
    status.ask(reviewers, &Duty::Review);

    let has_request = tally.request_of(id).is_some();
    let mut has_due_check = false;
    for mut check in tally.due_checks(report) {
        // The forge's CI has no command, and runs only on a request.
        if report.state != State::Open || !(check.has_command || has_request) {
            continue;
        }
        // An owner holds that check only to waive it.
        if !check.holders.iter().all(|it| is_owner(tally, it)) {
            check.holders.retain(|it| !is_owner(tally, it));
        }
        let duty = Duty::Check {
            name: check.name,
            has_command: check.has_command,
        };
        status.ask(check.holders, &duty);
        has_due_check = true;
    }
    status.no_result = could_not_check(tally, id, report);

    // This is the order in which a panel works: it opens a request only for an approved change, CI
    // runs only on that request, and the voters clear a head only after CI.
    if report.needs == Need::Approvals || report.state == State::Rejected {
        status.lacks = (report.needs, report.missing.clone());
        Standing::Reviews
    } else if report.state == State::Approved && !owners.is_empty() {
        status.lacks = (Need::Approvals, owners);
        Standing::Reviews
    } else if !has_request && !has_due_check {
        Standing::Request
    } else if report.state == State::Open {
        status.lacks = (report.needs, missing_members(tally, report));
        Standing::Checks
    } else if !tally.is_decided(id) {
        status.lacks = (report.needs, report.missing.clone());
        Standing::Votes
    } else if has_tips(tally, id) {
        Standing::Merge
    } else {
        Standing::Votes
    }
}

/// Returns the pull request of a proposal. `None` for a local change that has none yet.
pub(super) fn request_view(tally: &Tally, id: EntryId, status: &Status) -> Option<RequestView> {
    let request = tally.request_of(id)?;
    Some(RequestView {
        number: request.number,
        author: request.login.clone(),
        url: is_web_address(&request.url).then(|| request.url.clone()),
        stage: request_stage(status),
        head: present_head(tally, id),
        is_local: tally.named_request(id).is_none(),
    })
}

fn request_stage(status: &Status) -> RequestStage {
    match status.standing {
        Standing::Done => RequestStage::Merged,
        _ if status.replaced_by.is_some() => RequestStage::Replaced,
        Standing::Withdrawn => RequestStage::Closed,
        Standing::Reviews => RequestStage::Reviews,
        Standing::Checks => RequestStage::Checks,
        Standing::Rejected(_) => RequestStage::Objection,
        Standing::FailedCheck { .. } => RequestStage::FailedCheck,
        Standing::Conflict => RequestStage::Conflict,
        Standing::NeedsPerson(_) => RequestStage::NeedsPerson,
        Standing::Votes => RequestStage::Votes,
        Standing::Merge => RequestStage::Cleared,
        _ => RequestStage::Outdated,
    }
}

/// Returns the author of a local change. Returns `None` for a proposal that names a request.
pub(super) fn local_author(tally: &Tally, proposal: &Proposal) -> Option<MemberName> {
    match tally.named_request(proposal.id) {
        Some(_) => None,
        None => Some(proposal.author.clone()),
    }
}

fn account_holder(tally: &Tally, id: EntryId) -> Option<MemberName> {
    let account = &tally.named_request(id)?.account;
    let holder = charter_in_force(tally)?.forge().member_with(account);
    holder.cloned()
}

fn is_owner(tally: &Tally, member: &MemberName) -> bool {
    charter_in_force(tally).is_some_and(|it| it.is_owner(member))
}
