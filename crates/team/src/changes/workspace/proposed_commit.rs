//! Finds a proposal by the id of its commit (`ledger-spec/view.md`, "Which proposal a commit names").

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Ancestry;

use crate::session::{CANDIDATES_SHOWN, Session};
use crate::{Code, Error, Result, SHOWN, hints};

/// The fewest digits that are taken for a commit. Git prints no fewer.
pub(crate) const COMMIT_DIGITS: usize = 7;

/// Returns the change that proposes the commit with these digits. `error` says that no proposal
/// has them, and is returned if no commit has them either.
pub(crate) fn proposal_of_commit(session: &Session, typed: &str, error: Error) -> Result<EntryId> {
    if error.code != Code::NotFound || typed.len() < COMMIT_DIGITS {
        return Err(error);
    }
    let changes = changes_of_commit(session, &typed.to_ascii_lowercase())?;
    match (changes.first(), changes.len()) {
        (None, _) => Err(as_part_of_change(session, typed).unwrap_or(error)),
        (Some(only), 1) => Ok(*only),
        (Some(_), count) => {
            let ids = quote::first_few(changes.iter().map(|id| id.short()), CANDIDATES_SHOWN);
            let message = format!("{count} proposals have the commit {typed}: {ids}.");
            let advice = "use the id of one of these proposals".to_owned();
            Err(Error::new(Code::Ambiguous, message).hint(advice))
        }
    }
}

/// Names an unsettled change that has a commit below its last one. It is an error, because a
/// verdict on that commit would be about more than the member has named.
fn as_part_of_change(session: &Session, typed: &str) -> Option<Error> {
    let tally = &session.loaded.tally;
    let digits = typed.to_ascii_lowercase();
    let mut ancestry = Ancestry::new(session.loaded.objects());
    for id in tally.unsettled().map(|it| it.id) {
        if let Some(change) = tally.ref_change(id)
            && let (Some(from), Some(to)) = (change.from, change.to)
            && !change.is_renewal_or_batch()
            && let Ok((commits, _)) = ancestry.latest_new(to, Some(from), SHOWN)
            && commits.iter().any(|it| it.to_string().starts_with(&digits))
        {
            let message = format!("Commit {typed} is only a part of proposal {}.", id.short());
            return Some(Error::new(Code::NotFound, message).hint(hints::show(id)));
        }
    }
    None
}

fn changes_of_commit(session: &Session, digits: &str) -> Result<BTreeSet<EntryId>> {
    let tally = &session.loaded.tally;
    let has_digits = |commit: &Oid| commit.to_string().starts_with(digits);
    let mut changes = BTreeSet::new();
    let width = 2 * tally.dag().format().id_bytes();
    if let Ok(lowest) = format!("{digits:0<width$}").parse() {
        let values = tally.proposed_values_from(lowest);
        for (_, id) in values.take_while(|(value, _)| has_digits(value)) {
            changes.insert(tally.first_version(id));
        }
    }
    // A tool may have proposed a squash or a merge of the author's commit.
    for id in tally.unsettled().map(|it| it.id) {
        if let Some(change) = tally.ref_change(id)
            && !change.is_renewal_or_batch()
            && !changes.contains(&id)
            && let Some(commit) = session.commits_of(id)?.into_iter().find(has_digits)
            // A change that cannot be compared is named only by its id.
            && has_only_edits_of(session, change, commit).unwrap_or(false)
        {
            changes.insert(id);
        }
    }
    Ok(changes)
}

/// Returns whether a proposal has exactly the files of a clean merge of `commit` into its ref.
fn has_only_edits_of(session: &Session, change: &RefProposal, commit: Oid) -> Result<bool> {
    let objects = session.loaded.objects();
    let (Some(from), Some(to)) = (change.from, change.to) else {
        return Ok(false);
    };
    let proposed = objects.tree_of(to)?;
    if objects.is_ancestor(from, commit)? {
        return Ok(objects.tree_of(commit)? == proposed);
    }
    let merge = session.repo.try_merge(from, commit)?;
    Ok(merge.conflicts.is_empty() && merge.repo.objects()?.tree_of(merge.commit)? == proposed)
}
