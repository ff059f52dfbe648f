//! Leads a member who has signed a review back into her loop.

use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::EntryIndex;
use git_quorum_repository::hint::Hint;

use super::inbox::identify;
use super::inbox_memory::InboxMemory;
use crate::approver::only_proposes;
use crate::changes::agenda::next::describe_reviews;
use crate::changes::agenda::task::{Task, TaskKind};
use crate::changes::discussion::comments::comments_on;
use crate::changes::standing::conflicts::reviews_behind_approved;
use crate::session::Session;
use crate::{Result, SeenTasks, hints};

/// What a reviewer does next.
pub enum AfterReview {
    Task(Box<Task>),
    /// Nothing is due, so she waits for new tasks.
    Wait(Hint),
}

/// Returns the first task that the member has to work on, or else the command that waits for one.
/// `None` if she has no such loop.
pub fn after_review(session: &Session, member: &MemberName) -> Result<Option<AfterReview>> {
    let (_, charter) = session.charter()?;
    // The commands of the loop act for the member of the clone.
    let is_guest = session.member()?.is_some_and(|own| own != *member);
    if is_guest || charter.is_owner(member) || only_proposes(charter, member) {
        return Ok(None);
    }
    let open = session.open_without_rivals()?;
    let tasks = session.agenda(member, &open)?.tasks.shown;
    let shown_before = InboxMemory::read(session, member)?.seen();
    let behind = reviews_behind_approved(session, member, &open)?;
    let mut seen = SeenTasks::default();
    for mut task in tasks {
        let is_skipped = match identify(session, member, &task) {
            None => false,
            // These stay on the list after she has read them, because they need no reply. The wait
            // shows each of them once.
            Some(digest) if matches!(task.kind, TaskKind::Comment | TaskKind::Question) => {
                if shown_before.contains(digest) {
                    seen.insert(digest);
                }
                true
            }
            Some(digest) if awaits_reply(session, member, &task) => {
                seen.insert(digest);
                true
            }
            // The wait knows for how long to hold such a review back.
            Some(_) => task.kind == TaskKind::Review && behind.contains_key(&task.change_id),
        };
        if !is_skipped {
            describe_reviews(session, member, std::slice::from_mut(&mut task));
            return Ok(Some(AfterReview::Task(Box::new(task))));
        }
    }
    let token = (seen != SeenTasks::default()).then(|| seen.to_string());
    Ok(Some(AfterReview::Wait(hints::await_tasks(
        token.as_deref(),
    ))))
}

/// Returns whether a member has commented in place of a review, and the author has not replied.
fn awaits_reply(session: &Session, member: &MemberName, task: &Task) -> bool {
    if task.kind != TaskKind::Review {
        return false;
    }
    let dag = session.loaded.tally.dag();
    let Some(question) = last_comment(session, task, member) else {
        return false;
    };
    last_comment(session, task, &task.proposer).is_none_or(|reply| !dag.reaches(question, reply))
}

/// Returns the entry with a member's last comment on the proposal of a task.
fn last_comment(session: &Session, task: &Task, member: &MemberName) -> Option<EntryIndex> {
    let comments = comments_on(session, task.proposal);
    let last = comments
        .iter()
        .map(|it| it.entry)
        .filter(|it| it.member == *member)
        .max_by_key(|it| it.seq)?;
    session.loaded.tally.dag().find(last.id)
}
