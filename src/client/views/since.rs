//! What changed between two versions of a proposal.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;
use crate::client::{Code, NextStep};
use crate::id::EntryId;
use crate::ledger::RefProposal;
use crate::repo::Printed;

/// The longest difference that is shown, in bytes.
const DIFFERENCE: usize = 12_000;

/// What changed between two versions of a proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Since {
    /// The newer proposal.
    pub id: EntryId,
    /// The older proposal.
    pub since: EntryId,
    /// The files for which the two propose other contents.
    pub files: Bounded<String>,
    /// How the two differ. `None` if they propose the same contents, or if one of them deletes the
    /// ref.
    pub difference: Option<Difference>,
}

/// How two versions of a proposal differ, in the words of git.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Difference {
    /// How the versions were compared.
    pub by: Comparison,
    /// The start of what git printed.
    pub text: String,
    /// Whether the rest was left out.
    pub is_cut: bool,
}

/// A way to compare two versions of a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Comparison {
    /// Commit by commit, as `git range-diff` does.
    RangeDiff,
    /// The files of the newer commit with those of the older one.
    Diff,
}

/// Compares a proposal with an earlier version. `typed` and `since` are the first digits of the
/// ids.
///
/// # Errors
/// If one of them changes the charter, or if commits are not in this repository.
pub fn since(session: &Session, typed: &str, since: &str) -> Result<Answer<Since>> {
    let (new, old) = (session.proposal(typed)?, session.proposal(since)?);
    let (after, before) = (change(session, new)?, change(session, old)?);
    let files = changed_files(session, before, after)?;
    let difference = match (before.to, after.to) {
        (Some(_), Some(_)) if !files.is_empty() => Some(compare(session, before, after, &files)?),
        _ => None,
    };
    let view = Since {
        id: new,
        since: old,
        files: Bounded::first(files, SHOWN),
        difference,
    };
    Ok(Answer::yes(view).notes(session.notes.clone()))
}

/// What a proposal asks of a ref, if its commits are here.
fn change(session: &Session, id: EntryId) -> Result<&RefProposal> {
    let change = session.loaded.tally.ref_change(id).ok_or_else(|| {
        let message = format!("Proposal {} changes the charter, not files.", id.short());
        Error::new(Code::BadInput, message).next(NextStep::Show(id))
    })?;
    let objects = session.loaded.objects();
    for commit in [change.from, change.to].into_iter().flatten() {
        if !objects.contains(commit)? {
            let message = format!(
                "Commit {commit} of proposal {} is not in this repository.",
                id.short()
            );
            return Err(Error::new(Code::Incomplete, message).next(NextStep::SyncAndFetch));
        }
    }
    Ok(change)
}

/// The files that at least one of two proposals changes, and that differ between the two.
///
/// Other files can differ too, because the proposals may start from other values of the ref.
fn changed_files(
    session: &Session,
    before: &RefProposal,
    after: &RefProposal,
) -> Result<Vec<String>> {
    let objects = session.loaded.objects();
    let mut proposed = BTreeSet::new();
    for change in [before, after] {
        proposed.extend(objects.changed_paths(change.from, change.to)?);
    }
    let mut files = Vec::new();
    for path in objects.changed_paths(before.to, after.to)? {
        if proposed.contains(&path) {
            files.push(String::from_utf8_lossy(&path).into_owned());
        }
    }
    Ok(files)
}

fn compare(
    session: &Session,
    before: &RefProposal,
    after: &RefProposal,
    files: &[String],
) -> Result<Difference> {
    let (Some(old), Some(new)) = (before.to, after.to) else {
        return Err(Error::internal(
            "A proposal without a commit cannot be compared.",
        ));
    };
    if let (Some(old_base), Some(new_base)) = (before.from, after.from)
        && let Some(printed) = session
            .repo
            .range_diff(old_base..old, new_base..new, DIFFERENCE)?
    {
        return Ok(Difference::of(Comparison::RangeDiff, printed));
    }
    let shown = files.get(..files.len().min(SHOWN)).unwrap_or_default();
    let printed = session.repo.diff_text(old, new, shown, DIFFERENCE)?;
    Ok(Difference::of(Comparison::Diff, printed))
}

impl Difference {
    fn of(by: Comparison, printed: Printed) -> Self {
        Self {
            by,
            text: printed.text,
            is_cut: printed.is_cut,
        }
    }
}
