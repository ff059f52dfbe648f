//! Which commit of a renewal or batch brings which change. A cherry-pick does not name its first
//! version, so its position does (`ledger-spec/change.md`).

use std::collections::BTreeMap;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, RepoError};
use git_quorum_repository::store::picked_versions;

use super::decisions::{DecisionAudit, ObjectCheck};

/// A commit that a tool made for one change: a merge or a cherry-pick.
#[derive(Debug, Clone, Copy)]
pub struct ToolCommit {
    pub commit: Oid,
    /// The first parent.
    pub onto: Oid,
    is_merge: bool,
}

/// Returns the commits of a renewal or batch, by the first versions of their changes. Empty for
/// other proposals. Leaves out commits that cannot be read.
pub fn tool_commits(
    tally: &Tally,
    objects: &Objects,
    id: EntryId,
) -> BTreeMap<EntryId, ToolCommit> {
    let mut commits = BTreeMap::new();
    let Some(proposal) = tally.ref_change(id) else {
        return commits;
    };
    let Some(last) = proposal.to else {
        return commits;
    };
    let changes = proposal.renews.iter().chain(&proposal.carries).rev();
    let readable = objects.first_parent_line(last).map_while(Result::ok);
    for (change, (commit, parents)) in changes.zip(readable) {
        let Some(&onto) = parents.first() else {
            break;
        };
        let is_merge = parents.len() > 1;
        commits.insert(
            *change,
            ToolCommit {
                commit,
                onto,
                is_merge,
            },
        );
    }
    commits
}

/// The same as [`tool_commits`], without merges.
pub fn cherry_picks(
    tally: &Tally,
    objects: &Objects,
    id: EntryId,
) -> BTreeMap<EntryId, ToolCommit> {
    if picked_versions(tally, id).is_empty() {
        return BTreeMap::new();
    }
    let mut commits = tool_commits(tally, objects, id);
    commits.retain(|_, commit| !commit.is_merge);
    commits
}

/// Returns the cherry-picked change whose first commit is missing, if that keeps a decision from
/// being compared. No protected ref leads to such a commit, so a whole clone can lack it.
pub fn missing_first_version(
    tally: &Tally,
    objects: &Objects,
    audit: &DecisionAudit,
) -> Option<EntryId> {
    let ObjectCheck::Unreadable(why) = &audit.objects else {
        return None;
    };
    let RepoError::Missing(missing) = **why else {
        return None;
    };
    cherry_picks(tally, objects, audit.proposal)
        .into_keys()
        .find(|first| {
            tally
                .ref_change(*first)
                .is_some_and(|it| it.to == Some(missing))
        })
}
