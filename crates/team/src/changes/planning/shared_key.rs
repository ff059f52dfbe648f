//! Keeps agents that share a key from answering for each other (`ledger-spec/duties.md`, "Authors
//! that share a key").

use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::shell_path;

use crate::approver::only_proposes;
use crate::changes::standing::origins::Origins;
use crate::{Code, Error, Result, Writer};

/// Refuses to let an agent of a team speak for the change of another agent with the same key.
/// `command` is the one that would, such as `withdraw`.
///
/// The owner of a panel works under her agents' name, so she may speak for all of them.
pub fn check_speaks_for(writer: &Writer, id: EntryId, command: &str) -> Result<()> {
    let session = writer.session();
    if session.is_author_of_panel() || !only_proposes(session.charter()?.1, writer.member()) {
        return Ok(());
    }
    let change = session.change_id(id);
    let origins = Origins::of(session)?;
    let Some(top) = origins.other_worktree(change) else {
        return Ok(());
    };
    if session.change_view(change)?.proposer != *writer.member() {
        return Ok(());
    }
    let message = format!(
        "{} belongs to the agent in {}, which also signs as {}. Readers would take `{command}` for \
         that agent's own word, so nothing was signed.",
        change.short(),
        shell_path(top),
        writer.member()
    );
    let hint =
        "leave the change to that agent; a reviewer speaks under her own name, with --as NAME";
    Err(Error::new(Code::BadInput, message).hint(hint))
}
