//! Whether a commit has the edits of a change, whichever commits have brought them. Stores nothing.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_core::lines::{self, Merging};

use super::overlap::text_of;
use crate::repo::{Carried, ChangedFile, Objects, RepoError, TreeFile};

/// Returns whether merging a change into `value` would alter no file. Edits of other lines do not
/// matter. A change without files has no effect.
pub fn has_effect(objects: &Objects, value: Oid, change: Carried) -> Result<bool, RepoError> {
    let files = objects.changed_files(Some(change.from), Some(change.to))?;
    for file in &files {
        if !has_edits(objects, objects.entry_at(value, &file.path)?, file)? {
            return Ok(false);
        }
    }
    Ok(!files.is_empty())
}

/// Returns whether `value` still has something that a change edits, as it was before the change.
/// A file whose later edits conflict with the change does not count: somebody went on from there.
pub fn lacks_edits(objects: &Objects, value: Oid, change: Carried) -> Result<bool, RepoError> {
    for file in objects.changed_files(Some(change.from), Some(change.to))? {
        let now = objects.entry_at(value, &file.path)?;
        if now == file.old {
            return Ok(true);
        }
        if now != file.new
            && let Some(merged) = edited(objects, now, &file)?
            && Some(merged) != text_of(objects, now)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether `copy` makes exactly the edits of `change`, perhaps on other versions of its files.
pub fn has_same_edits(
    objects: &Objects,
    change: Carried,
    copy: Carried,
) -> Result<bool, RepoError> {
    let files = objects.changed_files(Some(change.from), Some(change.to))?;
    let copies = objects.changed_files(Some(copy.from), Some(copy.to))?;
    if files.len() != copies.len() {
        return Ok(false);
    }
    let outline = |it: &ChangedFile| [it.old, it.new].map(|side| Some(side?.mode));
    for (file, copy) in files.iter().zip(&copies) {
        if file == copy {
            continue;
        }
        if file.path != copy.path || outline(file) != outline(copy) {
            return Ok(false);
        }
        let merged = edited(objects, copy.old, file)?;
        if merged.is_none() || merged != text_of(objects, copy.new)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns whether two changes make one and the same edit, whatever else they do.
pub fn share_an_edit(objects: &Objects, one: Carried, other: Carried) -> Result<bool, RepoError> {
    let others = objects.changed_files(Some(other.from), Some(other.to))?;
    let others = BTreeMap::from_iter(others.iter().map(|it| (&it.path, it)));
    for file in objects.changed_files(Some(one.from), Some(one.to))? {
        let Some(other) = others.get(&file.path) else {
            continue;
        };
        if file.new == other.new {
            return Ok(true);
        }
        // Only the rule for equal edits lets them merge.
        if file.old == other.old
            && let Some(old) = text_of(objects, file.old)?
            && let Some(new) = text_of(objects, file.new)?
            && let Some(theirs) = text_of(objects, other.new)?
            && lines::merge(&old, &new, &[&theirs]).is_err()
            && lines::merge_as(Merging::EqualEdits, &old, &new, &[&theirs]).is_ok()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether a change adds, anywhere, more than half of the lines that `other` adds to one file.
pub fn repeats_added_lines(
    objects: &Objects,
    change: Carried,
    other: Carried,
) -> Result<bool, RepoError> {
    let mut own = BTreeSet::new();
    for file in objects.changed_files(Some(change.from), Some(change.to))? {
        own.extend(added_lines(objects, &file)?);
    }
    for file in objects.changed_files(Some(other.from), Some(other.to))? {
        let theirs = added_lines(objects, &file)?;
        if 2 * theirs.intersection(&own).count() > theirs.len() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Leaves out empty lines, and the lines of a file that is no text.
fn added_lines(objects: &Objects, file: &ChangedFile) -> Result<BTreeSet<Vec<u8>>, RepoError> {
    let old = text_of(objects, file.old)?.unwrap_or_default();
    let new = text_of(objects, file.new)?.unwrap_or_default();
    let added = lines::added(&old, &new).into_iter();
    Ok(added
        .filter(|line| !line.is_empty())
        .map(<[u8]>::to_vec)
        .collect())
}

/// Returns whether merging the change of one file into `now` would leave it as it is.
pub fn has_edits(
    objects: &Objects,
    now: Option<TreeFile>,
    file: &ChangedFile,
) -> Result<bool, RepoError> {
    if now == file.new {
        return Ok(true);
    }
    let [old_mode, new_mode, mode_now] = [file.old, file.new, now].map(|it| Some(it?.mode));
    if (old_mode == new_mode || mode_now == new_mode)
        && let Some(merged) = edited(objects, now, file)?
    {
        return Ok(Some(merged) == text_of(objects, now)?);
    }
    Ok(false)
}

/// Returns the text of `now` with the edits of a file. `None` if they conflict, or if a side is no text.
fn edited(
    objects: &Objects,
    now: Option<TreeFile>,
    file: &ChangedFile,
) -> Result<Option<Vec<u8>>, RepoError> {
    if let Some(old) = text_of(objects, file.old)?
        && let Some(new) = text_of(objects, file.new)?
        && let Some(latest) = text_of(objects, now)?
    {
        return Ok(lines::merge_as(Merging::EqualEdits, &old, &new, &[&latest]).ok());
    }
    Ok(None)
}
