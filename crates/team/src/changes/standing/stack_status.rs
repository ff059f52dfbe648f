//! The status of a stacked proposal while its lower change is undecided.

use git_quorum_core::consensus::{Need, Proposal, ProposalReport, Tally};
use git_quorum_core::id::EntryId;

use super::status::{Duty, ProposalState, StackStatus, Status, missing_approvers};
use crate::Session;
use crate::change_step::ChangeStep;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::discussion::former_members::has_lost_its_author;
use crate::changes::refs::ref_standing::RefStanding;
use crate::changes::versions::blocker::Blocker;
use crate::changes::versions::stacks::{has_closed_review, is_stopped_below};
use crate::changes::workspace::same_work::repetition;

/// An undecided change that cannot land as it is, and so holds up the changes above it.
pub(crate) struct Obstacle {
    change: EntryId,
    why: String,
    /// Whether it will never land. Otherwise the changes above it wait for what its author does.
    is_gone: bool,
}

impl Session {
    /// Completes the status of a proposal whose state is [`ProposalState::Stacked`].
    pub(super) fn add_stack(
        &self,
        status: &mut Status,
        proposal: &Proposal,
        report: &ProposalReport,
        standing: &RefStanding<'_>,
    ) {
        let tally = &self.loaded.tally;
        let id = proposal.id;
        let Some(waits_for) = tally.lower_change(id) else {
            return;
        };
        let mut stack = StackStatus {
            waits_for,
            obstacle: None,
            is_public: true,
            step: ChangeStep::OthersSync(id),
            is_stuck_below: false,
            gone: None,
        };
        if let Some(obstacle) = obstacle_below(self, id, standing) {
            let lower_author = tally.proposal(waits_for).map(|it| &it.author);
            let is_lower = obstacle.change == waits_for;
            // An author who must revise the lower change has that task already.
            stack.is_stuck_below =
                !is_lower || (!obstacle.is_gone && lower_author == Some(&proposal.author));
            stack.obstacle = Some(if is_lower {
                obstacle.why
            } else {
                let lower = waits_for.short();
                format!("{lower} below it must go first: {}", obstacle.why)
            });
            stack.step = ChangeStep::Status(obstacle.change);
            stack.gone = obstacle.is_gone.then_some(obstacle.change);
            status.ask([proposal.author.clone()], &Duty::ProposeAgain);
        } else {
            status.add_objection(tally, proposal, report);
            if !is_stopped_below(tally, id) {
                ask_reviewers(status, tally, report);
                self.ask_for_own_review(status, proposal, report);
            }
        }
        status.blocker.get_or_insert(Blocker::Stack);
        status.stack = Some(stack);
    }
}

/// Returns the nearest undecided change below a proposal that cannot land as it is.
pub(super) fn obstacle_below(
    session: &Session,
    id: EntryId,
    standing: &RefStanding<'_>,
) -> Option<Obstacle> {
    for lower in session.loaded.tally.undecided_below(id) {
        let state = state_of(session, lower, standing)?;
        if !state.is_open() {
            return Some(obstacle(session, lower, state));
        }
    }
    None
}

fn obstacle(session: &Session, change: EntryId, state: ProposalState) -> Obstacle {
    let tally = &session.loaded.tally;
    let short = change.short();
    let why = if let Some(new) = revision(session, change, state) {
        format!("{short} was replaced by {}", session.change_id(new).short())
    } else if state == ProposalState::Withdrawn {
        format!("{short} was withdrawn")
    } else if state == ProposalState::Contained {
        format!("another change has brought the edits of {short}")
    } else if has_lost_its_author(tally, change) {
        format!("{short} is closed, because its author has left")
    } else {
        return Obstacle {
            change,
            why: format!("{short} is {state}, and needs a revision"),
            is_gone: false,
        };
    };
    Obstacle {
        change,
        why,
        is_gone: true,
    }
}

/// Returns the change that has taken the place of one in this state, unless it is withdrawn too.
pub(crate) fn revision(
    session: &Session,
    change: EntryId,
    state: ProposalState,
) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let mut new = session.successor(change);
    if new.is_none() && state.is_lost() {
        let repeated = repetition(session, tally.proposal(change)?)?;
        new = Some(session.successor(repeated).unwrap_or(repeated));
    }
    new.filter(|it| !tally.is_withdrawn(*it))
}

pub(crate) fn state_of(
    session: &Session,
    id: EntryId,
    standing: &RefStanding<'_>,
) -> Option<ProposalState> {
    let in_ledger = session.loaded.tally.state(id)?;
    Some(session.proposal_state(id, in_ledger, standing))
}

/// Asks for the reviews that are due, and for the checks that come before reviews.
fn ask_reviewers(status: &mut Status, tally: &Tally, report: &ProposalReport) {
    if tally.is_reviewed(report.id) {
        return;
    }
    status.ask(tally.due_reviewers(report), &Duty::Review);
    let mut missing = missing_approvers(report);
    missing.extend(status.objections.iter().map(|it| it.member.clone()));
    status.lacks = (Need::Approvals, missing);
    if !has_closed_review(tally, report) {
        return;
    }
    let checks = tally.due_checks(report);
    if status.due_from(&Duty::Review).next().is_none() && !checks.is_empty() {
        let holders = checks.iter().flat_map(|it| it.holders.iter().cloned());
        status.lacks = (Need::Checks, holders.collect());
    }
    status.no_result = could_not_check(tally, report.id, report);
    for check in checks {
        let duty = Duty::Check {
            name: check.name,
            has_command: check.has_command,
        };
        status.ask(check.holders, &duty);
    }
}
