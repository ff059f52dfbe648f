//! A watcher withdraws closed changes, so that the server drops their commits although no agent waits
//! (`ledger-spec/view.md`, "Closing a change").

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;

use super::member_loop::CloneNode;
use crate::approver::{is_approver, only_proposes};
use crate::changes::discussion::closing::closed_changes;
use crate::changes::reviewing::review::withdraw_closed;
use crate::session::settings::team_author;
use crate::{Result, WriteOptions};

/// Withdraws the closed changes of the watcher's member, and those of the author that its clone implies.
/// `options` are those of the watcher, which must not hold its key.
pub(super) fn withdraw_closed_changes(node: &CloneNode<'_>, options: &WriteOptions) -> Result<()> {
    let closed = closed_changes(&node.session.loaded.tally);
    for author in BTreeSet::from_iter(closed.map(|change| &change.author)) {
        if let Some(options) = options_to_sign_as(node, options, author)? {
            withdraw_closed(&mut node.open_writer(&options)?)?;
        }
    }
    Ok(())
}

/// Returns `None` if the watcher must not sign for this author. It never does for a person who approves.
fn options_to_sign_as(
    node: &CloneNode<'_>,
    options: &WriteOptions,
    author: &MemberName,
) -> Result<Option<WriteOptions>> {
    let (_, charter) = node.session.charter()?;
    if node.name.as_ref() == Some(author) && !is_approver(charter, author) {
        return Ok(Some(options.clone()));
    }
    let is_implied = team_author(&node.session.repo)?.as_ref() == Some(author);
    if !is_implied || !only_proposes(charter, author) {
        return Ok(None);
    }
    Ok(Some(WriteOptions {
        member: Some(author.to_string()),
        key: None,
        agent: false,
        ..options.clone()
    }))
}
