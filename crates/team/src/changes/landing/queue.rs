//! The queued changes for each protected ref, and which of them touch the same files.

use std::collections::BTreeMap;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::RepoError;
use git_quorum_repository::store::{ChangedPaths, fitting_parts};
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::changes::refs::known_queue::known_queue;
use crate::changes::refs::renewable::has_commits_for;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::dormant::Dormant;
use crate::changes::standing::lists::lost_changes;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::stacks::is_below;
use crate::error::Result;
use crate::list::Bounded;
use crate::session::Session;

/// How many files of a conflict are named.
const PATHS_SHOWN: usize = 8;

/// How many conflicts a change names. All changes of one file conflict with each other.
const CONFLICTS_SHOWN: usize = 8;

/// The queued changes for all protected refs.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Queue {
    /// The refs for which a change is queued, in the order of their names.
    pub refs: Vec<RefQueue>,
    /// How many changes were left out.
    pub more: usize,
    /// Changes that conflict, are rejected or are stale, until their authors replace or withdraw them.
    pub waiting_for_authors: Bounded<ProposalView>,
}

/// The queued changes for one ref.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RefQueue {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The changes: decided ones first, then those under vote, those that wait for their turn, and
    /// those that need approvals. The earliest first.
    pub changes: Vec<QueuedChange>,
    /// The changes that the next batch would carry, if none is under vote before. Empty unless two
    /// or more wait that can go in together.
    pub batch: Vec<EntryId>,
}

/// A queued change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct QueuedChange {
    /// The proposal.
    pub proposal: ProposalView,
    /// The first eight changes before this one that touch the same files. If one of them is decided,
    /// the author must propose this change again. `None` if the commits are not in this clone.
    pub conflicts: Option<Vec<Conflict>>,
    /// How many more changes before this one touch the same files.
    pub more_conflicts: usize,
}

/// An earlier change that touches the same files.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Conflict {
    /// The other proposal.
    pub with: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The files.
    pub paths: Bounded<String>,
}

/// Lists what is queued for each protected ref. `limit` bounds the number of changes.
pub fn queue(session: &Session, limit: usize) -> Result<Answer<Queue>> {
    let Bounded { shown, more } = session.open_proposals(limit)?;
    let origins = Origins::of(session)?;
    let mut by_ref: BTreeMap<RefName, Vec<ProposalView>> = BTreeMap::new();
    for proposal in shown {
        if let Some(name) = proposal.subject.ref_name() {
            by_ref
                .entry(name.clone())
                .or_default()
                .push(origins.label(proposal));
        }
    }
    let mut refs = Vec::new();
    for (name, proposals) in by_ref {
        refs.push(RefQueue {
            batch: next_batch(session, &name, &proposals)?,
            changes: queued_changes(session, proposals)?,
            name,
        });
    }
    let mut lost = lost_changes(session, limit, Dormant::Hidden, |it| {
        it.slot.subject.ref_name().is_some()
    })?;
    if let Some(conflicts) = known_queue(&session.repo) {
        lost.shown
            .sort_by_key(|it| conflicts.position(it.change_id).unwrap_or(usize::MAX));
    }
    let view = Queue {
        refs,
        more,
        waiting_for_authors: lost.map(|it| origins.label(it)),
    };
    Ok(session.daily_answer(view, None))
}

/// What the next batch for a ref would carry. Changes whose commits are not here are left out.
fn next_batch(session: &Session, name: &RefName, changes: &[ProposalView]) -> Result<Vec<EntryId>> {
    let tally = &session.loaded.tally;
    let Some(slot) = tally.next_slot(&Subject::Ref(name.clone())) else {
        return Ok(Vec::new());
    };
    let queued = changes
        .iter()
        .filter(|it| it.status.blocker() == Some(Blocker::Queue));
    let mut waiting: Vec<_> = queued.map(|proposal| proposal.change_id).collect();
    waiting.retain(|id| has_commits_for(session, *id, &slot));
    waiting.sort_by_cached_key(|id| tally.age(*id));
    for group in tally.groups(&slot, &waiting) {
        let parts = fitting_parts(session.carrier(slot.base)?, &group.parts)?;
        if parts.len() > 1 {
            return Ok(parts);
        }
    }
    Ok(Vec::new())
}

/// Sorts the changes of one ref, and looks for conflicts with those before.
fn queued_changes(
    session: &Session,
    mut proposals: Vec<ProposalView>,
) -> Result<Vec<QueuedChange>> {
    let tally = &session.loaded.tally;
    proposals.sort_by_cached_key(|proposal| (turn(proposal), tally.age(proposal.id)));
    let mut before: Vec<(EntryId, ChangedPaths)> = Vec::new();
    let mut changes = Vec::new();
    let stacks = session
        .loaded
        .stacks(proposals.iter().map(|proposal| proposal.id));
    for proposal in proposals {
        let paths = ChangedPaths::between(session.loaded.objects(), proposal.from, proposal.to);
        let conflicts = match paths {
            // A batch has the files of its parts, which are queued themselves.
            Ok(_) if !proposal.parts.is_empty() => Some(Bounded::default()),
            // The forge merges by lines, so a common file is no conflict.
            Ok(_) if proposal.status.is_for_forge => Some(Bounded::default()),
            Ok(all) => {
                let paths = all.without_edits_merged_under(session.charter()?.1);
                let apart = before
                    .iter()
                    .filter(|(id, _)| !stacks.are_stacked(id, &proposal.id))
                    .filter(|(id, _)| !is_below(tally, *id, proposal.id));
                let found = conflicts(session, &paths, apart);
                before.push((proposal.id, paths));
                Some(found)
            }
            Err(RepoError::Missing(_)) => None,
            Err(error) => return Err(error.into()),
        };
        changes.push(QueuedChange {
            proposal,
            more_conflicts: conflicts.as_ref().map_or(0, |found| found.more),
            conflicts: conflicts.map(|found| found.shown),
        });
    }
    Ok(changes)
}

/// Returns the rank of a change in the queue. Lower numbers come first.
fn turn(proposal: &ProposalView) -> usize {
    match proposal.status.blocker() {
        Some(Blocker::Landing | Blocker::Merge) => 0,
        Some(Blocker::Votes) => 1,
        _ if !proposal.parts.is_empty() => 2,
        Some(Blocker::Batch) => 3,
        Some(Blocker::Queue) => 4,
        _ if proposal.status.stack.is_some() => 6,
        _ => 5,
    }
}

fn conflicts<'a>(
    session: &Session,
    paths: &ChangedPaths,
    before: impl Iterator<Item = &'a (EntryId, ChangedPaths)>,
) -> Bounded<Conflict> {
    let mut conflicts = Bounded::default();
    for (with, others) in before.filter(|(_, others)| paths.meets_any(others)) {
        if conflicts.shown.len() == CONFLICTS_SHOWN {
            conflicts.more += 1;
            continue;
        }
        conflicts.shown.push(Conflict {
            with: *with,
            change_id: session.change_id(*with),
            paths: Bounded::first(paths.meeting(others), PATHS_SHOWN),
        });
    }
    conflicts
}
