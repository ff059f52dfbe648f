//! Leads a member who has signed a review back into her loop.

use super::inbox::identify;
use super::inbox_memory::InboxMemory;
use crate::charter::MemberName;
use crate::client::changes::next::{Task, TaskKind};
use crate::client::session::Session;
use crate::client::session::watch_mark::{Mark, is_watching};
use crate::client::{NextStep, Result, SeenTasks};

/// What a reviewer does next.
pub(crate) enum AfterReview {
    Task(Box<Task>),
    /// Nothing is due, so she waits for new tasks.
    Wait(NextStep),
}

/// Returns the first task that the member has to work on, or else the command that waits for one.
pub(crate) fn after_review(session: &Session, member: &MemberName) -> Result<AfterReview> {
    let open = session.open_without_rivals()?;
    let tasks = session.agenda(member, &open, usize::MAX)?.tasks.shown;
    let shown_before = InboxMemory::read(session, member).seen();
    let has_watcher = is_watching(&session.repo, member, Mark::Exchanges);
    let mut seen = SeenTasks::default();
    for mut task in tasks {
        let is_skipped = match identify(session, member, &task) {
            None => has_watcher,
            // These stay on the list after she has read them, because they need no reply.
            Some(digest) if is_for_reading(task.kind) && shown_before.contains(digest) => {
                seen.insert(digest);
                true
            }
            Some(_) => is_for_reading(task.kind),
        };
        if !is_skipped {
            session.describe_reviews(member, std::slice::from_mut(&mut task));
            return Ok(AfterReview::Task(Box::new(task)));
        }
    }
    let token = (seen != SeenTasks::default()).then(|| seen.to_string());
    Ok(AfterReview::Wait(NextStep::AwaitTasks(token)))
}

/// The wait shows each of these once.
fn is_for_reading(kind: TaskKind) -> bool {
    matches!(kind, TaskKind::Comment | TaskKind::Question)
}
