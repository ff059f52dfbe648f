//! Describes the head of a pull request, as a tip names it (`ledger-spec/pull-requests.md`,
//! section 3).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Head, Tip, limits};

use crate::repo::{Objects, RepoError};

/// Returns the values that a tip signs for a head. `merge_base` is the head's merge base with the
/// branch.
pub fn describe_head(objects: &Objects, head: Oid, merge_base: Oid) -> Result<Head, RepoError> {
    let mut authors = Vec::new();
    for commit in objects.repo().commits_between(&[merge_base], head)? {
        authors.extend(objects.outline(commit)?.author);
        if authors.len() > limits::AUTHORS {
            authors.clear();
            break;
        }
    }
    authors.sort();
    Ok(Head {
        authors,
        commit: head,
        tree: objects.outline(head)?.tree,
    })
}

/// Returns whether a head contains a merge commit that this value of the branch does not contain.
pub fn brings_merge_commit(objects: &Objects, head: Oid, branch: Oid) -> Result<bool, RepoError> {
    for commit in objects.repo().commits_between(&[branch], head)? {
        if objects.outline(commit)?.parents.len() > 1 {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether a tip lists each of these author digests, at least as often as it occurs here.
/// `digests` must be sorted.
pub fn lists_authors(tip: &Tip, digests: &[Digest]) -> bool {
    let mut listed = tip.head.iter().flat_map(|head| &head.authors);
    digests.iter().all(|digest| listed.any(|it| it == digest))
}

/// Returns the heads for which more than f voters have signed tips for a proposal. Only these can
/// have been green, whatever commits a faulty voter names.
pub fn supported_heads(tally: &Tally, proposal: EntryId) -> BTreeSet<Oid> {
    let mut by_head: BTreeMap<Oid, Vec<_>> = BTreeMap::new();
    for tip in tally.tips_for(proposal) {
        if let Some(head) = &tip.statement.head {
            by_head.entry(head.commit).or_default().push(tip);
        }
    }
    by_head.retain(|_, tips| tally.are_from_more_than_f(tips.iter().copied()));
    by_head.into_keys().collect()
}
