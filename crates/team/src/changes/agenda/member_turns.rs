//! Collects the turns of one member from all changes.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use super::change_tasks::{comment_tasks, lost_task, rerun_tasks, revise_task};
use super::task::{Task, TaskKind};
use crate::changes::planning::proposal_step::{step_for, task_step};
use crate::changes::standing::lost::MERGES_TRIED;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::{Duty, Impediment};
use crate::changes::standing::value::Standing;
use crate::{Result, Session};

/// A member's turns, sorted by how they become tasks.
pub(super) struct MemberTurns<'a> {
    session: &'a Session,
    origins: &'a Origins,
    member: &'a MemberName,
    /// How many of the member's own changes were found to be lost.
    lost: usize,
    pub tasks: Vec<Task>,
    pub comments: Vec<Task>,
    pub to_review: Vec<&'a ProposalView>,
    pub to_vote: Vec<&'a ProposalView>,
    pub to_land: Vec<&'a ProposalView>,
    pub to_unblock: Vec<(&'a ProposalView, &'a Impediment)>,
    /// The changes that she gets once their tests have passed.
    pub untested: BTreeSet<EntryId>,
    /// How many changes wait for others only.
    pub waiting: usize,
}

impl<'a> MemberTurns<'a> {
    pub(super) fn new(session: &'a Session, origins: &'a Origins, member: &'a MemberName) -> Self {
        Self {
            session,
            origins,
            member,
            lost: 0,
            tasks: Vec::new(),
            comments: Vec::new(),
            to_review: Vec::new(),
            to_vote: Vec::new(),
            to_land: Vec::new(),
            to_unblock: Vec::new(),
            untested: BTreeSet::new(),
            waiting: 0,
        }
    }

    pub(super) fn add_open(&mut self, change: &'a ProposalView) -> Result<()> {
        if !self.is_elsewhere(change) {
            let comments = comment_tasks(self.session, change, self.member);
            self.comments.extend(comments);
        }
        let reruns = rerun_tasks(self.session, change, self.member);
        // A decided change waits for no member's judgement.
        let is_decided = matches!(change.status.standing, Standing::Landing { .. });
        if !self.add_turns(change)? && reruns.is_empty() && !is_decided {
            self.waiting += 1;
        }
        self.tasks.extend(reruns);
        Ok(())
    }

    pub(super) fn add_held_up(&mut self, change: &'a ProposalView) -> Result<()> {
        // A rejection takes a change out of the open ones, and its author may still answer it.
        if change.proposer != *self.member && change.rejections.contains(self.member) {
            let comments = comment_tasks(self.session, change, self.member);
            self.comments.extend(comments);
        }
        if !self.add_turns(change)? {
            self.waiting += 1;
        }
        Ok(())
    }

    /// Returns whether the change is that of another agent, which signs as the same member.
    fn is_elsewhere(&self, change: &ProposalView) -> bool {
        change.proposer == *self.member && self.origins.is_elsewhere(change.change_id)
    }

    /// Returns whether the member has a turn on the change in this working tree.
    fn add_turns(&mut self, change: &'a ProposalView) -> Result<bool> {
        let session = self.session;
        let is_elsewhere = self.is_elsewhere(change);
        // Only a voter has duties in the change of another working tree.
        if is_elsewhere && !session.charter()?.1.votes(self.member) {
            return Ok(false);
        }
        if change.status.held_reviews.contains(self.member) {
            self.untested.insert(change.change_id);
        }
        let mut has_turn = false;
        for duty in change.status.tasks_of(self.member) {
            has_turn = true;
            match duty {
                Duty::Review => self.to_review.push(change),
                Duty::Vote | Duty::Renew => self.to_vote.push(change),
                Duty::Land => self.to_land.push(change),
                Duty::Unblock(impediment) => self.to_unblock.push((change, impediment)),
                Duty::Check { .. } => self.add_check(change, duty, String::new()),
                Duty::Waive(waiver) => self.add_check(change, duty, waiver.reason.clone()),
                Duty::Revise | Duty::ProposeAgain => {
                    if !is_elsewhere {
                        self.add_revision(change, duty)?;
                    }
                    // Whatever else is due is about a version that she is to replace.
                    break;
                }
            }
        }
        Ok(has_turn)
    }

    fn add_check(&mut self, change: &ProposalView, duty: &Duty, reason: String) {
        let step = step_for(self.session, change, self.member, duty);
        self.tasks
            .push(Task::of(TaskKind::Check, change, reason, step));
    }

    fn add_revision(&mut self, change: &ProposalView, duty: &Duty) -> Result<()> {
        let session = self.session;
        let task = if change.state.is_lost() {
            self.lost += 1;
            // Only the full view knows the change that this one conflicts with.
            lost_task(
                session,
                &session.view(change.id)?,
                self.lost <= MERGES_TRIED,
            )
        } else if change.status.is_for_forge && *duty == Duty::ProposeAgain {
            lost_task(session, change, true)
        } else if change.status.is_outdated() {
            // `stacked_task` has the step for a level of a stack.
            None
        } else {
            let step = step_for(session, change, self.member, duty);
            task_step(session, step, change).map(|step| revise_task(session, change, step))
        };
        self.tasks.extend(task);
        Ok(())
    }
}
