//! The commits that a change brings in, and what they add to the history alone.

use std::collections::HashSet;

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Ancestry;
use git_quorum_repository::repo::objects::patch::{HistoryLimits, HistoryOnly, Span};

use crate::Result;
use crate::session::Session;

/// How many files a sentence names.
const NAMED_FILES: usize = 5;

/// Returns the commits that a change brings in, the latest first. A new ref brings in only those that
/// no protected branch has.
pub(crate) fn new_commits(session: &Session, change: Span) -> Result<Vec<Oid>> {
    let Some(to) = change.to else {
        return Ok(Vec::new());
    };
    let objects = session.loaded.objects();
    if change.from.is_some() {
        return Ok(Ancestry::new(objects)
            .latest_new(to, change.from, usize::MAX)?
            .0);
    }
    let landed = Vec::from_iter(session.protected_branches()?.into_values());
    Ok(session.repo.commits_between(&landed, objects.peel(to)?)?)
}

/// Returns what enters only the history with a change. Leaves out the commits of `approved`, an
/// earlier version whose lines the reader has been shown.
pub fn history_only(
    session: &Session,
    change: Span,
    approved: Option<Span>,
    limits: HistoryLimits,
) -> Result<HistoryOnly> {
    let mut commits = new_commits(session, change)?;
    if let Some(approved) = approved {
        let known = HashSet::<Oid>::from_iter(new_commits(session, approved)?);
        commits.retain(|it| !known.contains(it));
    }
    commits.reverse();
    Ok(session
        .loaded
        .objects()
        .history_only(&commits, change, limits)?)
}

/// Names the first of the files. `None` if there are none.
pub(crate) fn named_files(history: &HistoryOnly) -> Option<String> {
    let labels = history.files.iter().map(|it| it.label.clone());
    (!history.files.is_empty()).then(|| quote::first_few(labels, NAMED_FILES))
}
