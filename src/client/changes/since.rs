//! What changed between two versions of a proposal.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::diff::step_after_look;
use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;
use crate::client::{Code, NextStep};
use crate::id::{EntryId, Oid};
use crate::ledger::RefProposal;
use crate::repo::Printed;

/// The longest difference that is shown by default, in bytes.
const DIFFERENCE_BYTES: usize = 12_000;

/// What changed between two versions of a proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Since {
    /// The newer proposal.
    pub id: EntryId,
    /// The older proposal.
    pub since: EntryId,
    /// The later value of the ref that the newer proposal starts from. The older one was merged with it
    /// before the comparison. Absent if the two were compared as they are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merged_with: Option<Oid>,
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
    since_up_to(session, typed, since, DIFFERENCE_BYTES)
}

/// Does what [`since`] does, and cuts the difference after `limit` bytes.
///
/// # Errors
/// As for [`since`].
pub fn since_up_to(
    session: &Session,
    typed: &str,
    since: &str,
    limit: usize,
) -> Result<Answer<Since>> {
    let (new, old) = (session.proposal(typed)?, session.proposal(since)?);
    let (after, before) = (change(session, new)?, change(session, old)?);
    let merged_with = later_start(session, before, after)?;
    let (files, difference) = match (merged_with, before.to, after.to) {
        (Some(onto), Some(old), Some(new)) => beyond_merge(session, onto, old, new, limit)?,
        (_, old, new) => {
            let files = changed_files(session, before, after)?;
            if files.is_empty() || old.is_none() || new.is_none() {
                (files, None)
            } else {
                let difference = compare(session, before, after, &files, limit)?;
                (files, Some(difference))
            }
        }
    };
    let view = Since {
        id: new,
        since: old,
        merged_with,
        files: Bounded::first(files, SHOWN),
        difference,
    };
    let next = step_after_look(session, session.latest_version(new))?;
    Ok(Answer::yes(view).next(next).notes(session.notes.clone()))
}

/// The value that the newer proposal starts from, if the ref has moved forward to it since the older
/// one, and both move the ref forward.
fn later_start(
    session: &Session,
    before: &RefProposal,
    after: &RefProposal,
) -> Result<Option<Oid>> {
    let (Some(old), Some(new), Some(_), Some(_)) = (before.from, after.from, before.to, after.to)
    else {
        return Ok(None);
    };
    if old == new
        || before.rewrite
        || after.rewrite
        || !session.loaded.objects().is_ancestor(old, new)?
    {
        return Ok(None);
    }
    Ok(Some(new))
}

/// The files and lines in which `new` differs from Git's own merge of `old` into `onto`. Only files
/// count, so it does not matter whether the author merged or rebased.
fn beyond_merge(
    session: &Session,
    onto: Oid,
    old: Oid,
    new: Oid,
    limit: usize,
) -> Result<(Vec<String>, Option<Difference>)> {
    let merge = session.repo.try_merge(onto, old)?;
    let edited = merge
        .repo
        .objects()?
        .changed_paths(Some(merge.commit), Some(new))?;
    // To leave a conflict as Git left it is a choice too, such as keeping a file that the ref has
    // removed. These files are compared with the ref.
    let mut left = merge.conflicts;
    left.retain(|path| edited.binary_search(path).is_err());

    let mut files = Vec::new();
    let mut all = Printed {
        text: String::new(),
        is_cut: false,
    };
    for (start, paths) in [(merge.commit, edited), (onto, left)] {
        let names: Vec<_> = paths
            .iter()
            .map(|path| String::from_utf8_lossy(path).into_owned())
            .collect();
        if let Some(shown) = names.chunks(SHOWN).next() {
            let room = limit.saturating_sub(all.text.len());
            let printed = merge.repo.diff_text(start, new, shown, room)?;
            all.text.push_str(&printed.text);
            all.is_cut |= printed.is_cut || names.len() > SHOWN;
        }
        files.extend(names);
    }
    if files.is_empty() {
        return Ok((files, None));
    }
    Ok((files, Some(Difference::of(Comparison::Diff, all))))
}

/// What a proposal asks of a ref, if its commits are here.
fn change(session: &Session, id: EntryId) -> Result<&RefProposal> {
    let change = session.loaded.tally.ref_change(id).ok_or_else(|| {
        let message = format!("Proposal {} changes no files.", id.short());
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
    session.check_bound(id)?;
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
    limit: usize,
) -> Result<Difference> {
    let (Some(old), Some(new)) = (before.to, after.to) else {
        return Err(Error::internal(
            "A proposal without a commit cannot be compared.",
        ));
    };
    if let (Some(old_base), Some(new_base)) = (before.from, after.from)
        && let Some(printed) = session
            .repo
            .range_diff(old_base..old, new_base..new, limit)?
    {
        return Ok(Difference::of(Comparison::RangeDiff, printed));
    }
    let shown = files.get(..files.len().min(SHOWN)).unwrap_or_default();
    let printed = session.repo.diff_text(old, new, shown, limit)?;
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
