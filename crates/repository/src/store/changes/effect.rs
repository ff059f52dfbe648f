//! Whether a commit has the edits of a change, whichever commits have brought them. Stores nothing.

use std::collections::BTreeMap;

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
