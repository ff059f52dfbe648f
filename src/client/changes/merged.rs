//! What a tool merged line by line, whose approvals that rests on, and which checks looked at it.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use crate::charter::MemberName;
use crate::client::list::{Bounded, SHOWN};
use crate::consensus::{ConditionKind, Tally};
use crate::id::EntryId;
use crate::repo::Objects;
use crate::store::merged_paths;

/// A change whose files a tool merged line by line with other changes.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MergeFact {
    /// The first version of the change.
    pub change_id: EntryId,
    /// The renewal or batch that has the merged files.
    pub result: EntryId,
    /// The merged files.
    pub files: Bounded<String>,
    /// The members whose approvals of the change count.
    pub approvals: BTreeSet<MemberName>,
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
    let made_under = tally.dag().charter(tally.proposal(result)?.charter)?;
    if made_under.charter.workflow().lines.is_empty() {
        return None;
    }
    let paths = merged_paths(tally, objects, tally.ref_change(result)?, change_id).ok()?;
    if paths.is_empty() {
        return None;
    }
    let report = tally.report(result)?;
    let mut checks = BTreeMap::new();
    for condition in report.conditions {
        if condition.kind == ConditionKind::Check && condition.satisfied {
            checks.insert(condition.name?, condition.by);
        }
    }
    let files = paths
        .iter()
        .map(|path| String::from_utf8_lossy(path).into_owned());
    let approvals = tally.approvers(report.charter, change_id);
    Some(MergeFact {
        change_id,
        result,
        files: Bounded::first(files.collect(), SHOWN),
        approvals: approvals.into_iter().cloned().collect(),
        checks,
    })
}
