//! The messages of the commits that a change brings in. They land with its files.

use schemars::JsonSchema;
use serde::Serialize;

use crate::client::Result;
use crate::client::list::Bounded;
use crate::id::Oid;
use crate::repo::objects::history::CommitText;
use crate::repo::{Ancestry, ObjectKind, Objects};

/// A commit, with what its author claims.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct CommitMessage {
    /// The commit.
    pub commit: Oid,
    /// The name and address that it gives for its author. Nobody has verified them.
    pub author: String,
    /// Whether it has several parents.
    pub is_merge: bool,
    /// The whole message.
    pub message: String,
}

/// Returns the last `limit` commits that `to` has and `from` lacks, the oldest first.
pub(super) fn commit_messages(
    objects: &Objects,
    from: Option<Oid>,
    to: Oid,
    limit: usize,
) -> Result<Bounded<CommitMessage>> {
    let (commits, more) = Ancestry::new(objects).latest_new(to, from, limit)?;
    let mut shown = Vec::new();
    for commit in commits.into_iter().rev() {
        shown.push(CommitMessage {
            commit,
            author: objects.commit_head(commit)?.author,
            is_merge: objects.parents(commit)?.len() > 1,
            message: CommitText::read(objects, commit)?.message,
        });
    }
    Ok(Bounded { shown, more })
}

/// Returns the message of an annotated tag. `None` for any other object.
pub(super) fn tag_message(objects: &Objects, value: Oid) -> Result<Option<String>> {
    if !matches!(objects.read_header(value)?, Some((ObjectKind::Tag, _))) {
        return Ok(None);
    }
    let raw = objects.expect(value, ObjectKind::Tag)?;
    let text = String::from_utf8_lossy(&raw);
    Ok(text
        .split_once("\n\n")
        .map(|(_, message)| message.to_owned()))
}
