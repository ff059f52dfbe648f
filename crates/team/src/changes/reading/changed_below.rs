//! What has happened below a stacked change between two of its versions (`ledger-spec/view.md`, "A
//! stacked proposal"). Its reviewers have read its lines in the files of the lower changes.

use std::collections::BTreeSet;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::versions::replacements::{replaced_changes, successor};
use crate::session::Session;

/// A lower change that only one of two versions builds on.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ChangeBelow {
    /// The id of its first version.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// What has happened to it.
    pub event: EventBelow,
    /// Its revision, if the later version builds on that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<EntryId>,
}

/// What has happened to a lower change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum EventBelow {
    /// The later version builds on a revision of it.
    Revised,
    /// The later version no longer builds on it.
    Dropped,
    /// Only the later version builds on it.
    Added,
}

/// Returns the lower changes in which two versions differ. One that has landed is no difference, because
/// it is then a move of the ref like any other.
pub(super) fn changed_below(tally: &Tally, old: EntryId, new: EntryId) -> Vec<ChangeBelow> {
    let before = Vec::from_iter(tally.changes_below(tally.first_version(old)));
    let after = Vec::from_iter(tally.changes_below(tally.first_version(new)));
    let mut added = Vec::from_iter(after.iter().copied().filter(|it| !before.contains(it)));
    let mut changes = Vec::new();
    for &id in before.iter().rev() {
        if after.contains(&id) || tally.was_decided(id) {
            continue;
        }
        let revises = |other: &EntryId| replaced_changes(tally, *other).any(|it| it == id);
        let revision = match added.iter().position(revises) {
            Some(index) => Some(added.remove(index)),
            None => landed_revision(tally, id),
        };
        let event = match revision {
            Some(_) => EventBelow::Revised,
            None => EventBelow::Dropped,
        };
        changes.extend(ChangeBelow::of(tally, id, event, revision));
    }
    for id in added.into_iter().rev() {
        changes.extend(ChangeBelow::of(tally, id, EventBelow::Added, None));
    }
    changes
}

fn landed_revision(tally: &Tally, id: EntryId) -> Option<EntryId> {
    let revision = tally.first_version(successor(tally, id)?);
    tally.was_decided(revision).then_some(revision)
}

impl ChangeBelow {
    fn of(
        tally: &Tally,
        id: EntryId,
        event: EventBelow,
        revision: Option<EntryId>,
    ) -> Option<Self> {
        Some(Self {
            change_id: id,
            title: tally.ref_change(id)?.title.clone(),
            event,
            revision,
        })
    }
}

/// Returns the paths that these changes and their revisions edit. `None` if one of them cannot be read,
/// so that it may edit any path.
pub(super) fn paths_below(session: &Session, changes: &[ChangeBelow]) -> Option<BTreeSet<Vec<u8>>> {
    let mut paths = BTreeSet::new();
    for id in changes
        .iter()
        .flat_map(|it| it.revision.into_iter().chain([it.change_id]))
    {
        let change = session.loaded.tally.ref_change(id)?;
        let edited = session
            .loaded
            .objects()
            .changed_paths(change.from, change.to);
        paths.extend(edited.ok()?);
    }
    Some(paths)
}
