//! Whether a commit has all edits of a change, whichever commits have brought them. Stores nothing.

use super::overlap::text_of;
use crate::id::Oid;
use crate::lines::{self, Merging};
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
        && let Some(old) = text_of(objects, file.old)?
        && let Some(new) = text_of(objects, file.new)?
        && let Some(latest) = text_of(objects, now)?
    {
        let merged = lines::merge_as(Merging::EqualEdits, &old, &new, &[&latest]);
        return Ok(merged.is_ok_and(|it| it == latest));
    }
    Ok(false)
}
