//! What a tool merged line by line, whose approvals that rests on, and which checks looked at it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::cherry_picks::tool_commits;
use git_quorum_audit::grounds::grounds;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::lines::Merging;
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::merged_paths;
use schemars::JsonSchema;
use serde::Serialize;

use crate::list::{Bounded, SHOWN};

/// A change whose files a tool merged line by line with other changes, or left out.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MergeFact {
    /// The first version of the change.
    pub change_id: EntryId,
    /// The renewal or batch that has the merged files.
    pub result: EntryId,
    /// The merged files.
    pub files: Bounded<String>,
    /// The shown files that are lists: two insertions at one place both stay. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lists: Vec<String>,
    /// The files that were left out, because the ref had their edits already. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_out: Option<Bounded<String>>,
    /// The members whose approvals of the change count.
    pub approvals: BTreeSet<MemberName>,
    /// The members whose override replaced the approvals of a quorum. Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub overridden_by: BTreeSet<MemberName>,
    /// Whether it has needed no approval, because it changes only trusted paths. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
    /// The checks that passed on the result, each with the members that say so.
    pub checks: BTreeMap<MemberName, BTreeSet<MemberName>>,
}

/// Returns the merges in a renewal or batch: one at most for each change, of which a batch has 64 at
/// most. For a part of a decided batch, returns its own. Leaves out those whose commits are not here.
pub(crate) fn merges(tally: &Tally, objects: &Objects, id: EntryId) -> Vec<MergeFact> {
    let (result, changes) = match (tally.deciding_batch(id), tally.first_version(id)) {
        (Some(batch), first) => (batch, vec![first]),
        (None, first) if first != id => (id, vec![first]),
        (None, _) => (id, tally.parts(id).to_vec()),
    };
    changes
        .into_iter()
        .filter_map(|change| merge_of(tally, objects, result, change))
        .collect()
}

fn merge_of(
    tally: &Tally,
    objects: &Objects,
    result: EntryId,
    change_id: EntryId,
) -> Option<MergeFact> {
    let charter = &tally
        .dag()
        .charter(tally.proposal(result)?.charter)?
        .charter;
    // Without the commits there is no fact to show. `verify` reports missing objects.
    let (mut paths, mut left_out) = (Vec::new(), Vec::new());
    if !charter.workflow().lines.is_empty() {
        paths = merged_paths(tally, objects, tally.ref_change(result)?, change_id).ok()?;
    }
    if charter.version().merges_equal_edits {
        left_out = left_out_paths(tally, objects, result, change_id)?;
    }
    if paths.is_empty() && left_out.is_empty() {
        return None;
    }
    let report = tally.report(result)?;
    let mut checks = BTreeMap::new();
    for condition in report.conditions {
        if condition.kind == ConditionKind::Check && condition.satisfied {
            checks.insert(condition.name?, condition.by);
        }
    }
    let mut lists: Vec<_> = paths.iter().take(SHOWN).cloned().collect();
    lists.retain(|path| charter.merging_of(path).is_some_and(Merging::is_list));
    let grounds = grounds(tally, report.charter, change_id);
    Some(MergeFact {
        change_id,
        result,
        files: shown_paths(&paths),
        lists: shown_paths(&lists).shown,
        left_out: (!left_out.is_empty()).then(|| shown_paths(&left_out)),
        approvals: grounds.approvers,
        overridden_by: grounds.overriders,
        trusted: grounds.trusted,
        checks,
    })
}

/// Returns the paths of a change that its commit in a renewal or batch does not change. Returns
/// `None` if commits are missing.
fn left_out_paths(
    tally: &Tally,
    objects: &Objects,
    result: EntryId,
    change_id: EntryId,
) -> Option<Vec<Vec<u8>>> {
    let change = tally.ref_change(change_id)?;
    let made = tool_commits(tally, objects, result).remove(&change_id)?;
    let brought = objects
        .changed_paths(Some(made.onto), Some(made.commit))
        .ok()?;
    let brought = BTreeSet::from_iter(brought);
    let mut paths = objects.changed_paths(change.from, change.to).ok()?;
    paths.retain(|path| !brought.contains(path));
    Some(paths)
}

pub(crate) fn shown_paths(paths: &[Vec<u8>]) -> Bounded<String> {
    let texts = paths
        .iter()
        .map(|path| String::from_utf8_lossy(path).into_owned());
    Bounded::first(texts.collect(), SHOWN)
}
