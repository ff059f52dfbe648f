//! The messages of the commits that a change brings in. They land with its files.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Ancestry, Objects};
use schemars::JsonSchema;
use serde::Serialize;

use crate::Result;
use crate::list::Bounded;

/// A commit, with what its author claims.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CommitMessage {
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
        let stored = CommitText::as_stored(objects, commit)?;
        let decoded = stored.decoded(objects, commit)?;
        let text = decoded.as_ref().unwrap_or(&stored);
        shown.push(CommitMessage {
            commit,
            author: text.author(),
            is_merge: objects.parents(commit)?.len() > 1,
            message: whole_message(&text.message, &stored.message),
        });
    }
    Ok(Bounded { shown, more })
}

/// Returns a message as Git decodes it. An encoding can hide text, so the stored bytes follow if they
/// have other ASCII characters than that.
fn whole_message(decoded: &str, stored: &str) -> String {
    if ascii_of(decoded).eq(ascii_of(stored)) {
        return decoded.to_owned();
    }
    format!("{decoded}\n(as stored, before decoding:)\n{stored}")
}

fn ascii_of(text: &str) -> impl Iterator<Item = u8> {
    text.trim_end().bytes().filter(u8::is_ascii)
}

/// Returns the message of an annotated tag, and those of the tags that it names. `None` for any other
/// object.
pub(super) fn tag_message(objects: &Objects, value: Oid) -> Result<Option<String>> {
    let mut messages = Vec::new();
    objects.peel_with(value, |tag| messages.push(CommitText::parse(tag).message))?;
    if messages.is_empty() {
        return Ok(None);
    }
    Ok(Some(messages.join("\n(it names a further tag:)\n")))
}
