//! Asks the service for its conflict queue before a command depends on it.

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;

use crate::Result;
use crate::changes::refs::known_queue::ask_for_queue;
use crate::changes::workspace::commits::changes_below;
use crate::changes::workspace::stack_files::StackFiles;
use crate::session::Session;

/// Updates the queue for a command that lists changes. That counts as a poll for the change of
/// the branch that is checked out.
pub fn refresh_queue(session: &Session) -> Result<()> {
    if session.loaded.tally.unsettled().all(|it| it.is_for_forge()) {
        return Ok(());
    }
    let record = match session.repo.head()? {
        Some(branch) => StackFiles::of(session).branch(&branch)?,
        None => None,
    };
    let lowest = match record {
        Some(record) => changes_below(session, record.change)?.pop(),
        None => None,
    };
    if let Err(error) = ask_for_queue(&session.repo, lowest) {
        // A list must also work in a clone that cannot be written.
        tracing::info!(%error, "the queue is not known");
    }
    Ok(())
}

/// Updates the queue for a command that waits for a change, if the result depends on it: the
/// change conflicts, or the wait `is_over` and must say why. `repo` must have no deadline.
pub(crate) fn refresh_queue_for(
    session: &Session,
    repo: &Repo,
    id: EntryId,
    is_over: bool,
) -> Result<()> {
    let lowest = changes_below(session, id)?.pop().unwrap_or(id);
    let view = session.change_view(lowest)?;
    if view.status.needs_turn() || (is_over && view.status.can_be_in_conflict_queue()) {
        ask_for_queue(repo, Some(view.change_id))?;
    }
    Ok(())
}
