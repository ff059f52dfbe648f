//! Ends the output of a command with the member's next task, or with the command that waits for one.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_team::changes::agenda::next::outvotable_among;
use git_quorum_team::runtime::after_review::{AfterReview, after_review};
use git_quorum_team::{Result, Session};

use super::next::{self, ListedTask};
use crate::cli::Reply;
use crate::cli::output::NextLine;

/// Where a member's loop goes on. The default is a command outside of any loop.
#[derive(Default)]
pub(crate) struct NextInLoop {
    hint: Option<Hint>,
    /// The task that the step begins. `None` if the step waits for one.
    pub task: Option<ListedTask>,
}

impl NextInLoop {
    pub(crate) fn of(session: &Session, member: &MemberName) -> Self {
        // Advice must not fail a command that has done its work, and `next` reports the cause.
        Self::read(session, member).unwrap_or_default()
    }

    fn read(session: &Session, member: &MemberName) -> Result<Self> {
        let (hint, task) = match after_review(session, member)? {
            None => return Ok(Self::default()),
            Some(AfterReview::Wait(wait)) => (wait, None),
            Some(AfterReview::Task(task)) => {
                let hint = task.hint();
                let outvotable = outvotable_among(session, std::slice::from_ref(&task))?;
                let listed = next::with_command(*task, &outvotable);
                let text = next::advice(&listed);
                (Hint { text, ..hint }, Some(listed))
            }
        };
        Ok(Self {
            hint: Some(hint),
            task,
        })
    }

    /// Ends a reply with the task and its step.
    pub(crate) fn end(self, reply: Reply) -> Reply {
        let reply = reply.with_next(self.hint);
        let Some(task) = &self.task else {
            return reply;
        };
        let summary = next::summary(task, usize::MAX);
        reply
            .with_more_text(&format!(
                "\nyour next task: {summary}{}",
                next::details(task)
            ))
            .showing_next(NextLine::Words)
    }
}
