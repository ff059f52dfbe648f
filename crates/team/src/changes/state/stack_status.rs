//! The status of a stacked proposal while its lower change is undecided.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Need, Proposal, ProposalReport, Tally};
use git_quorum_core::id::EntryId;

use super::former_members::has_lost_its_author;
use super::proposal::ProposalView;
use super::stacks::{has_closed_review, is_stopped_below, waiting_in_stacks};
use super::status::{Blocker, Duty, ProposalState, StackStatus, Status, missing_approvers};
use crate::change_step::ChangeStep;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::landing::ref_standing::RefStanding;
use crate::{Bounded, Result, Session};

/// An undecided change that cannot land as it is, and so holds up the changes above it.
pub(crate) struct Obstacle {
    change: EntryId,
    why: String,
    /// Whether it will never land. Otherwise the changes above it wait for what its author does.
    is_gone: bool,
}

impl Session {
    /// Returns the stacked changes that wait, each after its lower change: those of one author, or
    /// all. `limit` bounds only the proposals of members other than `reader`.
    pub(crate) fn stacks(
        &self,
        author: Option<&MemberName>,
        reader: Option<&MemberName>,
        limit: usize,
    ) -> Result<Bounded<ProposalView>> {
        let tally = &self.loaded.tally;
        let waiting = waiting_in_stacks(tally, |it| author.is_none_or(|only| *only == it.author));
        let standing = self.ref_standing(waiting.iter().map(|it| it.id))?;
        let mut found = Bounded::default();
        let mut room = limit;
        for proposal in waiting {
            if self.state_of(proposal.id, &standing) != Some(ProposalState::Stacked) {
                continue;
            }
            if reader == Some(&proposal.author) {
                found.shown.push(self.view_in(proposal.id, &standing)?);
            } else if room > 0 {
                room -= 1;
                found.shown.push(self.view_in(proposal.id, &standing)?);
            } else {
                found.more += 1;
            }
        }
        found.shown.extend(self.stacked_changes(author)?);
        Ok(found)
    }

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
        if let Some(obstacle) = self.obstacle_below(id, standing) {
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

    /// Returns the nearest undecided change below a proposal that cannot land as it is.
    pub(super) fn obstacle_below(
        &self,
        id: EntryId,
        standing: &RefStanding<'_>,
    ) -> Option<Obstacle> {
        for lower in self.loaded.tally.undecided_below(id) {
            let state = self.state_of(lower, standing)?;
            if !state.is_open() {
                return Some(self.obstacle(lower, state));
            }
        }
        None
    }

    fn obstacle(&self, change: EntryId, state: ProposalState) -> Obstacle {
        let tally = &self.loaded.tally;
        let short = change.short();
        let why = if let Some(new) = self.revision(change, state) {
            format!("{short} was replaced by {}", self.change_id(new).short())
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
    pub(crate) fn revision(&self, change: EntryId, state: ProposalState) -> Option<EntryId> {
        let tally = &self.loaded.tally;
        let mut new = self.successor(change);
        if new.is_none() && state.is_lost() {
            let repeated = self.repetition(tally.proposal(change)?)?;
            new = Some(self.successor(repeated).unwrap_or(repeated));
        }
        new.filter(|it| !tally.is_withdrawn(*it))
    }

    fn state_of(&self, id: EntryId, standing: &RefStanding<'_>) -> Option<ProposalState> {
        let in_ledger = self.loaded.tally.state(id)?;
        Some(self.proposal_state(id, in_ledger, standing))
    }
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
