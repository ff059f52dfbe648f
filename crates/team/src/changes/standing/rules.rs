//! Works out where a change stands. The rules are pure: they read the ledger and plain facts.

use std::collections::BTreeMap;
use std::iter::once;

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::consensus::{ConditionKind, Proposal, ProposalReport, State, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::store::charter_in_force;

use super::dues::{
    add_open_dues, add_rejection_or_failure, add_stack, add_vote, ask_for_own_review,
};
use super::facts::{ChangeFacts, MachineFacts};
use super::forge_status::{forge_status, request_view};
use super::state::closer;
use super::status::{Status, rejecters, renewer};
use super::turn::Duty;
use super::turn_rules::add_turns;
use super::value::{Rejection, Standing};
use crate::changes::checks::retry::due_retries;
use crate::changes::discussion::findings::latest_reviews;
use crate::changes::discussion::former_members::{is_closed, is_given_up_by, present_name};
use crate::changes::forge::request::RequestView;
use crate::changes::refs::ref_standing::Route;
use crate::changes::refs::renewable::NotRenewable;
use crate::changes::versions::clearance::{forge_state, objecting_owners, present_report};
use crate::changes::versions::model_reviews::is_rejected_by_model;
use crate::changes::versions::notices::{could_not_review, is_disputed, needs_person};
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::replacements::replaced_unchanged;

/// Returns where a change stands, and whose turn it is. Every list, task, hint and wait renders this.
pub(super) fn status_of(
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
    facts: &ChangeFacts,
    machine: &MachineFacts,
) -> Status {
    let id = proposal.id;
    let mut status = if proposal.is_for_forge() {
        forge_status(tally, proposal, report, facts)
    } else {
        direct_status(tally, proposal, report, facts)
    };
    // Each of these overrules the standing so far. For example, a model rejects a change, its
    // panel then leaves the dispute to the owner, and she closes the change.
    weigh_setback(&mut status, tally, report, machine);
    if let Some(why) = call_for_person(&status, tally, id) {
        status.standing = Standing::NeedsPerson(why);
    } else if status.standing == Standing::Reviews && status.no_result.is_none() {
        status.no_result = could_not_review(tally, id);
    }
    if status.replaced_by.is_none()
        && let Some(member) = closer(tally, id, status.state)
    {
        status.close(member);
    }
    if status.is_for_forge {
        status.request = request_view(tally, id, &status);
    }
    if let Some(queue) = &machine.conflict_queue {
        status.set_place(tally, queue, tally.first_version(id));
    }
    add_turns(&mut status, tally, proposal, facts, machine);
    status
}

/// Returns where a change in this state stands, as far as the ledger alone says.
pub fn status_in_ledger(
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
    state: ProposalState,
) -> Status {
    let facts = ChangeFacts::of(state);
    status_of(tally, proposal, report, &facts, &MachineFacts::default())
}

/// Returns the pull request of a forge proposal, as far as the ledger alone says.
pub fn request_in_ledger(tally: &Tally, proposal: &Proposal) -> Option<RequestView> {
    let report = present_report(tally, proposal.id)?;
    status_in_ledger(tally, proposal, &report, forge_state(tally, proposal)).request
}

/// Returns the status of a change that members land themselves.
fn direct_status(
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
    facts: &ChangeFacts,
) -> Status {
    let overriders = tally.overriders(report.charter, proposal.id);
    let mut status = Status::new(facts.state, Standing::Done);
    status.overridden_by = overriders.into_keys().cloned().collect();
    status.replaced_by = facts.successor;
    status.renewed_by = renewer(proposal);
    status.standing = match facts.state {
        ProposalState::Open | ProposalState::Queued => {
            // A setback comes first, but the other steps stay due: a rejection may be outvoted.
            let setback = add_rejection_or_failure(&mut status, tally, proposal, report);
            let next = add_open_dues(&mut status, tally, report);
            ask_for_own_review(&mut status, proposal, facts);
            setback.unwrap_or(next)
        }
        ProposalState::Stacked => add_stack(&mut status, tally, proposal, report, facts),
        ProposalState::Approved => add_vote(&mut status, report),
        ProposalState::Decided => match facts.route {
            Some(Route::Direct) => Standing::Landing { is_direct: true },
            Some(Route::Later) => Standing::Landing { is_direct: false },
            Some(Route::Closed) => Standing::CannotLand,
            // A charter or an answer moves no ref.
            None => Standing::Done,
        },
        ProposalState::Landed | ProposalState::Contained => Standing::Done,
        ProposalState::Withdrawn => Standing::Withdrawn,
        ProposalState::Rejected | ProposalState::Stale | ProposalState::Superseded => {
            status.has_lost_author = is_closed(tally, proposal.id, report.state);
            return_to_author(&mut status, tally, proposal, report, facts)
        }
    };
    status
}

/// Asks the author of a lost change to take it up again, or the member that has replaced her.
fn return_to_author(
    status: &mut Status,
    tally: &Tally,
    proposal: &Proposal,
    report: &ProposalReport,
    facts: &ChangeFacts,
) -> Standing {
    // No work is lost with a batch, or with an answer: its question is answered, whoever has won.
    let is_answer = matches!(proposal.slot.subject, Subject::Question(_));
    if facts.successor.is_some() || is_answer || !tally.parts(proposal.id).is_empty() {
        return Standing::Lapsed;
    }
    match present_name(tally, &proposal.author) {
        Some(author) if *author == proposal.author => {
            // This comes before a conflict, because members would reject the same edits again.
            if let Some(setback) = add_rejection_or_failure(status, tally, proposal, report) {
                return setback;
            }
            status.ask([author.clone()], &Duty::ProposeAgain);
            match facts.not_renewable {
                Some(NotRenewable::Conflict) => Standing::Conflict,
                Some(NotRenewable::MissingAnswer) => Standing::MissingAnswer,
                Some(NotRenewable::Outdated) | None => Standing::Outdated,
            }
        }
        Some(new) if !is_given_up_by(tally, proposal.id, new) => {
            status.ask([new.clone()], &Duty::ProposeAgain);
            Standing::Outdated
        }
        _ => Standing::Lapsed,
    }
}

/// Finds out whether a change may still get past its rejection or its failed check.
fn weigh_setback(
    status: &mut Status,
    tally: &Tally,
    report: &ProposalReport,
    machine: &MachineFacts,
) {
    let id = report.id;
    status.standing = match status.standing {
        Standing::FailedCheck { .. } => Standing::FailedCheck {
            is_retried: status.state.is_open() && !due_retries(tally, id).is_empty(),
        },
        // A disputed rejection stops the change too, but its author has nothing to do yet.
        Standing::Rejected(_)
            if (machine.has_panel || is_rejected_by_model(tally, id))
                && is_under_dispute(tally, id) =>
        {
            Standing::Rejected(Rejection::Disputed)
        }
        Standing::Rejected(_) if !rejection_stops(status, tally, report) => {
            Standing::Rejected(Rejection::Outvotable)
        }
        _ => return,
    };
}

fn rejection_stops(status: &Status, tally: &Tally, report: &ProposalReport) -> bool {
    let id = report.id;
    // A panel does not outvote one of its own programs.
    if status.state.is_lost()
        || status.has_objection()
        || is_rejected_by_program(tally, id)
        || is_rejected_by_model(tally, id)
    {
        return true;
    }
    if status.is_for_forge {
        return report.state == State::Rejected
            || tally.is_rejected(tally.charter_in_force(), id)
            || !objecting_owners(tally, id).is_empty();
    }
    // With Ann as the only approver, for example, a quorum of agents cannot outvote her.
    let rejecters = rejecters(&report.opinions);
    report.conditions.iter().any(|condition| {
        let willing = condition.missing.difference(&rejecters).count();
        !condition.satisfied
            && condition.kind != ConditionKind::Check
            && condition.by.len() + willing < condition.needed
    })
}

fn is_rejected_by_program(tally: &Tally, id: EntryId) -> bool {
    latest_reviews(tally, id).iter().any(|(_, review)| {
        review.verdict == Verdict::Reject && Provenance::of(&review.evidence).is_some()
    })
}

/// Returns whether the author disputes the rejection of a program, and the owner has not answered.
fn is_under_dispute(tally: &Tally, id: EntryId) -> bool {
    // A panel may not have repeated its rejection of a replaced proposal yet.
    let proposals = Vec::from_iter(once(id).chain(replaced_unchanged(tally, id)));
    let mut opinions = BTreeMap::new();
    for opinion in proposals.iter().flat_map(|id| tally.opinions(*id)) {
        opinions.entry(opinion.member.clone()).or_insert(opinion);
    }
    opinions.retain(|_, opinion| opinion.verdict == Verdict::Reject);
    // A rejection by the person is her answer.
    let charter = charter_in_force(tally);
    if charter.is_some_and(|charter| opinions.keys().any(|name| charter.may_override(name))) {
        return false;
    }
    let change = tally.first_version(id);
    let mut entries = opinions.values().map(|opinion| opinion.entry);
    entries.any(|entry| is_disputed(tally, change, entry))
        && proposals
            .iter()
            .any(|id| is_rejected_by_program(tally, *id))
}

/// Returns the notice with which a panel leaves a change to a person, if that still matters.
fn call_for_person(status: &Status, tally: &Tally, id: EntryId) -> Option<String> {
    let matters = if status.is_for_forge {
        // A pull request can need the owner at any step, such as a merge that the forge refuses.
        status.is_live_on_forge() && status.standing != Standing::Conflict
    } else {
        // After a failed check or a conflict, the author revises the change whatever a person says.
        matches!(status.standing, Standing::Reviews | Standing::Rejected(_))
            && status.stack.is_none()
    };
    if !matters {
        return None;
    }
    needs_person(tally, id)
}
