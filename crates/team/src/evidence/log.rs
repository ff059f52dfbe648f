//! The entries of the ledger, newest first.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::entry::{EntryView, view_entries};
use crate::error::Result;
use crate::input::known_author;
use crate::session::Session;

/// Which entries to list.
#[derive(Debug, Clone)]
pub struct Log {
    /// How many entries at most.
    pub count: usize,
    /// Only entries of this member.
    pub member: Option<String>,
    /// Only entries that say something about the proposal whose id begins with these digits.
    pub proposal: Option<String>,
    /// Only entries whose proposals were decided.
    pub decisions: bool,
}

/// Entries of the ledger.
///
/// An entry stands before everything that it cites. Entries that do not cite each other are in the
/// order of the times that their authors claim, the newest first.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LogView {
    /// The entries.
    pub entries: Vec<EntryView>,
    /// How many older ones were left out.
    pub more: usize,
}

/// Lists entries, newest first.
pub fn log(session: &Session, request: &Log) -> Result<Answer<LogView>> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    // With a filter, only all entries show how many were left out.
    let has_filter = request.member.is_some() || request.proposal.is_some() || request.decisions;
    let needed = if has_filter {
        usize::MAX
    } else {
        request.count
    };
    let mut indices = Vec::from_iter(dag.history_back().take(needed));
    let unread = dag.entries().len() - indices.len();
    if let Some(typed) = &request.member {
        let name = known_author(dag, typed)?;
        indices.retain(|index| dag.entry(*index).member == name);
    }
    if let Some(typed) = &request.proposal {
        let versions: Vec<_> = tally.versions(session.proposal(typed)?).collect();
        indices.retain(|index| {
            let entry = dag.entry(*index);
            let mut statements = entry.statements.iter();
            statements.any(|statement| {
                let about = statement.proposal_in(entry.id);
                about.is_some_and(|id| versions.contains(&id))
            })
        });
    }
    if request.decisions {
        indices.retain(|index| was_decided(tally, dag.entry(*index).id));
    }
    let more = unread + indices.len().saturating_sub(request.count);
    indices.truncate(request.count);
    let view = LogView {
        entries: view_entries(tally, &indices),
        more,
    };
    Ok(Answer::yes(view).notes(session.daily_notes(None)))
}

/// Whether a proposal was decided, by votes for itself or as a part of a batch.
fn was_decided(tally: &Tally, id: EntryId) -> bool {
    let is_part = tally.first_version(id) == id && tally.deciding_batch(id).is_some();
    tally.is_decided(id) || is_part
}
