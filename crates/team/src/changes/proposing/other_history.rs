//! Stops before a squash of history that the branch has merged from elsewhere.
//!
//! Why: the next merge from there would conflict with its own work, or delete the author's edits.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::history::CommitText;

use crate::changes::planning::branch::Branch;
use crate::{Code, Error, Result, Session};

/// Fails if the branch has merged other history. `keeping` has the options that keep its commits.
pub(super) fn check_has_no_other_history(
    session: &Session,
    protected: &RefName,
    branch: &Branch,
    keeping: &str,
) -> Result<()> {
    let Some(source) = other_history(session, protected, branch)? else {
        return Ok(());
    };
    let message = format!(
        "The branch has merged commits of {source}. If they became one commit, the next merge from \
         there would conflict with them. Nothing was proposed."
    );
    let mut hint = "to make one commit anyway, run the same command with --squash".to_owned();
    if session.loaded.tally.period(protected).is_none() {
        hint = format!("to keep all commits, run the same command with {keeping}\n{hint}");
    }
    Err(Error::new(Code::BadInput, message).hint(hint))
}

/// Says whose commits the branch has merged. `None` if they are only topics of the author's own.
fn other_history(
    session: &Session,
    protected: &RefName,
    branch: &Branch,
) -> Result<Option<String>> {
    let objects = session.loaded.objects();
    let new = BTreeSet::from_iter(&branch.commits);
    for &commit in &branch.commits {
        let text = CommitText::as_stored(objects, commit)?;
        if text.message.contains("\ngit-subtree-dir: ") {
            return Ok(Some("git subtree".to_owned()));
        }
        let parents = objects.parents(commit)?;
        let Some((&first, others)) = parents.split_first() else {
            continue;
        };
        for &merged in others.iter().filter(|it| new.contains(it)) {
            if let Some(name) = session.repo.main_line_with(merged, protected.short())? {
                return Ok(Some(quote::line(&name)));
            }
            let mut brought = session.repo.commits_between(&[first], merged)?;
            brought.retain(|it| new.contains(it));
            if let Some(source) = foreign_source(session, &text, &brought)? {
                return Ok(Some(source.to_owned()));
            }
        }
    }
    Ok(None)
}

/// Says where the commits that a merge has brought come from. `None` if its author wrote them here.
fn foreign_source(
    session: &Session,
    merge: &CommitText,
    brought: &[Oid],
) -> Result<Option<&'static str>> {
    let objects = session.loaded.objects();
    for &commit in brought {
        if objects.parents(commit)?.is_empty() {
            return Ok(Some("another project"));
        }
        if address_of_author(&CommitText::as_stored(objects, commit)?) != address_of_author(merge) {
            return Ok(Some("another author"));
        }
    }
    Ok(None)
}

fn address_of_author(commit: &CommitText) -> Option<String> {
    let address = commit.header("author")?.split(['<', '>']).nth(1)?;
    Some(address.to_lowercase())
}
