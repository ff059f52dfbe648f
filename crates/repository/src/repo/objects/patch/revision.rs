//! Compares two versions of a change, without what their ref has gained between them
//! (`ledger-spec/view.md`, "A shortened patch").
//!
//! The comparison goes path by path, and never asks how the commits are related: an author chooses
//! her ancestors, and with them what a merge of whole commits would take for unchanged.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use git_quorum_core::id::Oid;

use super::files::{Patch, Pathspecs};
use crate::repo::objects::changed_lines::surplus;
use crate::repo::objects::text_merge::merge_with_markers;
use crate::repo::{ChangedFile, ObjectKind, Objects, Repo, RepoError, TreeFile};

/// How many bytes all merges of one comparison read. Beyond that, files get their whole patches.
const MERGED_BYTES: u64 = 32 << 20;

/// What a merge counts beside its files, because storing its result starts a process.
const BYTES_OF_A_MERGE: u64 = 64 << 10;

/// The values of a ref before and after a change. `None` means that the ref does not exist.
#[derive(Debug, Clone, Copy)]
pub struct Span {
    pub from: Option<Oid>,
    pub to: Option<Oid>,
}

impl Repo {
    /// Returns the patch from an older version of a change to a newer one.
    ///
    /// A file that has changed below the change gets the newer version's whole patch, unless
    /// `merges_lines` accepts its path.
    ///
    /// # Errors
    /// As for [`Repo::patch`].
    pub fn patch_of_revision(
        &self,
        older: Span,
        newer: Span,
        merges_lines: impl Fn(&[u8]) -> bool,
        pathspecs: Pathspecs<'_>,
    ) -> Result<Patch, RepoError> {
        if older.from == newer.from {
            return self.patch(older.to, newer.to, pathspecs);
        }
        let mut patch = Patch::empty(&self.with_scratch_objects()?)?;
        patch.merged_with = older.from.and(newer.from);
        let gained = by_path(patch.objects.changed_files(older.from, newer.from)?);
        let own = by_path(patch.objects.changed_files(newer.from, newer.to)?);
        let moved = self.with_renamed(gained.keys().cloned().collect(), [older, newer])?;

        let mut merger = Merger::new(&patch.objects, older, newer);
        let mut earlier = patch.objects.changed_files(older.from, older.to)?;
        earlier.retain(|it| moved.contains(&it.path));
        let mut starts = BTreeMap::new();
        let mut unchanged = BTreeSet::new();
        let mut gone = BTreeSet::new();
        for file in &earlier {
            let path = file.path.as_slice();
            let base = gained.get(path).map_or(file.old, |it| it.new);
            let result = own.get(path).map_or(base, |it| it.new);
            // If the newer version leaves the file alone, no line of the merge can land.
            let may_merge = result == base || merges_lines(path);
            if may_merge && let Some(start) = merger.merge(file, base, result)? {
                starts.insert(path, start);
                if Some(start) == result {
                    unchanged.insert(path);
                }
            } else if base.is_none() && result.is_none() && file.new.is_some() {
                gone.insert(path);
            }
        }

        patch.add(older.to, newer.to, pathspecs, |it| !moved.contains(it))?;
        patch.add(newer.from, newer.to, pathspecs, |it| {
            moved.contains(it) && !unchanged.contains(it)
        })?;
        // What remains are the edits that only the older version makes.
        patch.add(older.to, older.from, pathspecs, |it| gone.contains(it))?;
        let of_older = BTreeSet::from_iter(earlier.iter().map(|it| it.path.as_slice()));
        patch.add(older.to, newer.to, pathspecs, |it| {
            of_older.contains(it) && !unchanged.contains(it)
        })?;
        for file in &mut patch.files {
            if let Some(start) = starts.get(file.path.as_slice()) {
                file.old = Some(*start);
            }
        }
        Ok(patch)
    }

    /// Adds to some paths the other names that these changes give to their files. The patch of a
    /// rename leaves out lines, which are known only as long as both its paths stay as they were.
    fn with_renamed(
        &self,
        mut paths: BTreeSet<Vec<u8>>,
        changes: [Span; 2],
    ) -> Result<BTreeSet<Vec<u8>>, RepoError> {
        for change in changes {
            for file in self
                .patch(change.from, change.to, Pathspecs::default())?
                .files
            {
                if paths.contains(&file.path) || paths.contains(file.old_path()) {
                    paths.insert(file.old_path().to_vec());
                    paths.insert(file.path);
                }
            }
        }
        Ok(paths)
    }
}

fn by_path(files: Vec<ChangedFile>) -> BTreeMap<Vec<u8>, ChangedFile> {
    files.into_iter().map(|it| (it.path.clone(), it)).collect()
}

/// Carries the edits of the older version to the base of the newer one.
struct Merger<'a> {
    objects: &'a Objects,
    /// The names of the two sides in conflict markers.
    labels: [String; 2],
    bytes_left: u64,
}

impl<'a> Merger<'a> {
    fn new(objects: &'a Objects, older: Span, newer: Span) -> Self {
        // Otherwise a reader takes the markers for lines that the author has committed.
        let label = |value: Option<Oid>| {
            let name = value.map_or(String::new(), |it| it.to_string());
            format!("{name} (marker made by git-quorum for this comparison)")
        };
        Self {
            objects,
            labels: [label(newer.from), label(older.to)],
            bytes_left: MERGED_BYTES,
        }
    }

    /// Returns the file at which a shortened patch to `result` starts: `base` with the `earlier` edit,
    /// and with markers where they conflict. `None` if the file needs its whole patch.
    fn merge(
        &mut self,
        earlier: &ChangedFile,
        base: Option<TreeFile>,
        result: Option<TreeFile>,
    ) -> Result<Option<TreeFile>, RepoError> {
        let (Some(old), Some(edited), Some(base), Some(result)) =
            (earlier.old, earlier.new, base, result)
        else {
            return Ok(None);
        };
        let files = [old, edited, base, result];
        if !files.iter().all(|it| it.is_regular()) || !self.pay_for(&files)? {
            return Ok(None);
        }
        let read = |file: TreeFile| self.objects.expect(file.oid, ObjectKind::Blob);
        let old_text = read(old)?;
        let edited_text = read(edited)?;
        let base_text = read(base)?;
        let result_text = read(result)?;
        let Some(merged) = merge_with_markers(&old_text, &base_text, &edited_text, &self.labels)
        else {
            return Ok(None);
        };
        // A conflict can hold lines that neither patch would show, such as those that the ref has
        // removed. The markers are such lines too.
        let known = surplus(&old_text, &edited_text);
        let printed = surplus(&merged, &result_text);
        if !is_covered(&surplus(&base_text, &result_text), [&known, &printed]) {
            return Ok(None);
        }
        let oid = if merged == result_text {
            result.oid
        } else {
            self.objects.write_blob(&merged)?
        };
        let mode = if edited.mode == old.mode {
            base.mode
        } else {
            edited.mode
        };
        Ok(Some(TreeFile { mode, oid }))
    }

    /// Returns `false` if the files exceed what is left of [`MERGED_BYTES`].
    fn pay_for(&mut self, files: &[TreeFile]) -> Result<bool, RepoError> {
        let mut cost = BYTES_OF_A_MERGE;
        for file in files {
            cost = cost.saturating_add(self.objects.size_of(file.oid)?);
        }
        let Some(left) = self.bytes_left.checked_sub(cost) else {
            return Ok(false);
        };
        self.bytes_left = left;
        Ok(true)
    }
}

/// Returns whether two patches together add and remove each line as often as `whole` does.
fn is_covered(whole: &HashMap<&[u8], isize>, parts: [&HashMap<&[u8], isize>; 2]) -> bool {
    whole.iter().all(|(line, count)| {
        let counts = parts.iter().filter_map(|part| part.get(line));
        let same_way = counts.filter(|it| it.signum() == count.signum());
        same_way.sum::<isize>().abs() >= count.abs()
    })
}
