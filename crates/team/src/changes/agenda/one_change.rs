//! `next ID`: what one change asks of its author, from anywhere in the clone.
//!
//! Subagents share a conversation, so the agent that is told of a change may work in another worktree.

use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use schemars::JsonSchema;
use serde::Serialize;

use super::feedback::Feedback;
use super::progress::Progress;
use super::task::TaskKind;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::value::Stage;
use crate::changes::workspace::agent_records::AgentRecord;
use crate::{Answer, Context, Result, Session};

/// What one change asks of its author.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ChangeTask {
    /// The id of the change, or of the revision that has replaced it.
    pub id: EntryId,
    /// The top directory of the working tree in which to work on it.
    pub worktree: PathBuf,
    /// Whether that is not the caller's.
    #[serde(skip)]
    is_elsewhere: bool,
    #[serde(flatten)]
    pub progress: Progress,
    #[serde(flatten)]
    pub feedback: Feedback,
}

impl ChangeTask {
    /// Makes a step for the change's working tree work in the caller's.
    pub fn for_caller(&self, hint: Hint) -> Hint {
        let (true, Some(command)) = (self.is_elsewhere, &hint.command) else {
            return hint;
        };
        let directory = shell_path(&self.worktree);
        Hint {
            text: format!("cd {directory}, and there: {}", hint.text),
            command: Some(format!("cd {directory} && {command}")),
            ..hint
        }
    }
}

/// Reads what a change asks of its author. The agent that asks looks after the change from now on.
pub fn next_of_change(
    here: &Session,
    context: &Context,
    typed: &str,
) -> Result<Answer<ChangeTask>> {
    let named = match here.stacked(typed)? {
        Some(stacked) => stacked.id,
        None => here.proposal(typed)?,
    };
    let id = here.change_view(named)?.change_id;
    let mut there = None;
    if let Some(top) = Origins::of(here)?.other_worktree(id)
        && let Some(tree) = here.repo.working_tree_at(top)?
    {
        there = Some(Session::open(tree, context)?);
    }
    let session = there.as_ref().unwrap_or(here);
    let view = session.change_view(id)?;
    let author = view.proposer.clone();
    if let Some(agent) = &context.coding_agent
        && let Some(conversation) = &agent.conversation
        && view.status.needs_revision_now()
        && session.member()?.as_ref() == Some(&author)
    {
        AgentRecord::write(&session.repo, id, conversation);
    }
    let progress = Progress::of(session, view)?;
    let mut feedback = Feedback::on(session, &author, &[id])?;
    feedback.leave_out(&progress.complaints);
    let next = step_of_author(session, &progress)?;
    let task = ChangeTask {
        id,
        worktree: session.repo.work_dir().to_owned(),
        is_elsewhere: there.is_some(),
        progress,
        feedback,
    };
    let next = next.map(|hint| task.for_caller(hint));
    Ok(Answer::yes(task).next(next))
}

/// Prefers the step of a task, which also leads to a branch that is not checked out.
fn step_of_author(session: &Session, progress: &Progress) -> Result<Option<Hint>> {
    let view = &progress.proposal;
    if progress.stage == Stage::Pending {
        return Ok(None);
    }
    for task in session
        .agenda(&view.proposer, std::slice::from_ref(view))?
        .tasks
        .shown
    {
        if task.change_id == view.change_id
            && matches!(task.kind, TaskKind::Revise | TaskKind::ProposeAgain)
        {
            return Ok(Some(task.hint()));
        }
    }
    Ok(progress.next(session).map(|step| step.hint()))
}
