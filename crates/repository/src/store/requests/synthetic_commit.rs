//! The commit of a forge proposal (`ledger-spec/pull-requests.md`, "Matching").
//!
//! The rules determine every byte of the commit for a request. So it holds nothing that reviewers
//! did not read.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::RefProposal;

use crate::repo::{ObjectKind, Objects, RepoError};

const PERSON: &str = "git-quorum <request@git-quorum.invalid>";

/// Returns the bytes of the synthetic commit. Fails if `from` has no committer's time.
pub(in crate::store) fn synthetic_commit(
    objects: &Objects,
    from: Oid,
    tree: Oid,
    title: &str,
) -> Result<String, RepoError> {
    let time = u128::from(objects.commit_time(from)?) + 1;
    let person = format!("{PERSON} {time} +0000");
    Ok(format!(
        "tree {tree}\nparent {from}\nauthor {person}\ncommitter {person}\n\n{title}\n"
    ))
}

/// Returns whether a forge proposal has one commit on top of `from`. If the proposal's entry names
/// a request, that must be the synthetic commit.
pub(in crate::store) fn has_permitted_commit(
    objects: &Objects,
    change: &RefProposal,
    names_request: bool,
) -> Result<bool, RepoError> {
    let (Some(from), Some(to)) = (change.from, change.to) else {
        return Ok(false);
    };
    if objects.parents(to)? != [from] {
        return Ok(false);
    }
    // A digest would also accept a tag in place of a commit.
    objects.expect(from, ObjectKind::Commit)?;
    if !names_request {
        return Ok(true);
    }
    match synthetic_commit(objects, from, objects.tree_of(to)?, &change.title) {
        Ok(expected) => Ok(objects.expect(to, ObjectKind::Commit)? == expected.as_bytes()),
        Err(error) if error.is_about_content() => Ok(false),
        Err(error) => Err(error),
    }
}
