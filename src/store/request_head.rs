//! Describes the head of a pull request, as a tip names it (`ledger-spec/pull-requests.md`,
//! section 3).

use crate::id::{Digest, Oid};
use crate::ledger::{Head, Tip, limits};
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
pub(crate) fn lists_authors(tip: &Tip, digests: &[Digest]) -> bool {
    let mut listed = tip.head.iter().flat_map(|head| &head.authors);
    digests.iter().all(|digest| listed.any(|it| it == digest))
}
