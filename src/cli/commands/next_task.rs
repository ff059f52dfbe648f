//! Ends the output of a command with the member's next task, or with the command that waits for one.

use super::next::{self, ListedTask};
use crate::charter::MemberName;
use crate::cli::shell;
use crate::client::runtime::after_review::{AfterReview, after_review};
use crate::client::{NextStep, Session};

/// Replaces a step by the next one of the member's loop. Returns the task that it begins.
pub fn lead_into_loop(
    session: &Session,
    member: &MemberName,
    step: &mut Option<NextStep>,
) -> Option<ListedTask> {
    // Advice must not fail a command that has done its work, and `next` reports the cause.
    match after_review(session, member).ok()?? {
        AfterReview::Wait(wait) => {
            *step = Some(wait);
            None
        }
        AfterReview::Task(task) => {
            let own_step = task.step.clone();
            let outvotable = session.outvotable_among(std::slice::from_ref(&task)).ok()?;
            let listed = next::with_command(*task, &outvotable);
            *step = Some(if shell::is_json() {
                own_step
            } else {
                NextStep::Do(next::advice(&listed))
            });
            Some(listed)
        }
    }
}

/// Returns whether a step only waits for one change, which would keep a member from her reviews.
pub fn waits_for_others(step: Option<&NextStep>) -> bool {
    matches!(
        step,
        Some(
            NextStep::OthersReview(_)
                | NextStep::OthersCheck(_)
                | NextStep::OthersSync(_)
                | NextStep::AuthorRevises { .. }
        )
    )
}

/// The lines that say what the next task is. Empty if there is none.
pub fn lines(task: Option<&ListedTask>) -> String {
    let Some(task) = task else {
        return String::new();
    };
    let summary = next::summary(task, usize::MAX);
    format!("\nyour next task: {summary}{}", next::details(task))
}
