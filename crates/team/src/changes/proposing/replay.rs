//! Copies commits to another base, as `git cherry-pick` does, without a working tree.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Carried, Objects};

use crate::changes::planning::squash::with_edits;
use crate::{Result, Session};

/// The headers that a copy keeps, so that it is the same work as its original.
const KEPT_HEADERS: [&str; 3] = ["author", "committer", "change-id"];

/// Returns a commit with these edits on top of `onto`, in the words of `original`. `None` if they
/// conflict, or if `onto` has their commit. Another change has brought it then, perhaps without its
/// edits, and a copy would be empty.
pub(super) fn replay(
    session: &Session,
    edits: Carried,
    original: &CommitText,
    onto: Oid,
) -> Result<Option<Oid>> {
    if session.has_ancestor(onto, edits.to)? {
        return Ok(None);
    }
    match with_edits(session, onto, &[edits.from], edits.to)? {
        Ok(tree) => store_like(session.loaded.objects(), original, tree, onto).map(Some),
        Err(_) => Ok(None),
    }
}

/// Stores a commit that has the author and the message of another one.
pub(super) fn store_like(
    objects: &Objects,
    original: &CommitText,
    tree: Oid,
    parent: Oid,
) -> Result<Oid> {
    let mut raw = format!("tree {tree}\nparent {parent}\n");
    for name in KEPT_HEADERS {
        if let Some(value) = original.header(name) {
            raw += &format!("{name} {value}\n");
        }
    }
    raw += &format!("\n{}", original.message);
    Ok(objects.write_commit(raw.as_bytes())?)
}
