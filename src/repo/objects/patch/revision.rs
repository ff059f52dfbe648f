//! Compares two versions of a change, without what their ref has gained between them.

use std::collections::BTreeSet;

use super::files::{Patch, Pathspecs};
use crate::id::Oid;
use crate::repo::{Repo, RepoError};

/// The values of a ref before and after a change. `None` means that the ref does not exist.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Span {
    pub from: Option<Oid>,
    pub to: Option<Oid>,
}

impl Repo {
    /// Returns the patch from an older version of a change to a newer one.
    ///
    /// # Errors
    /// As for [`Repo::patch`].
    pub(crate) fn patch_of_revision(
        &self,
        older: Span,
        newer: Span,
        pathspecs: Pathspecs<'_>,
    ) -> Result<Patch, RepoError> {
        let mut patch = Patch::empty(self)?;
        let objects = &patch.objects;
        if let (Some(old_base), Some(old)) = (older.from, older.to)
            && let (Some(new_base), Some(new)) = (newer.from, newer.to)
            && old_base != new_base
            && objects.is_ancestor(old_base, new_base)?
            && objects.is_ancestor(old_base, old)?
            && objects.is_ancestor(new_base, new)?
        {
            return self.patch_beyond_merge(new_base, old, new, pathspecs);
        }
        // Where the bases differ, equal contents are not the same change: the newer version may
        // undo what its base has gained. So these files show what the newer version does to them.
        let moved = BTreeSet::from_iter(objects.changed_paths(older.from, newer.from)?);
        let of_older = BTreeSet::from_iter(objects.changed_paths(older.from, older.to)?);
        patch.add(older.to, newer.to, pathspecs, |it| !moved.contains(it))?;
        if !moved.is_empty() {
            patch.add(newer.from, newer.to, pathspecs, |it| moved.contains(it))?;
            patch.add(older.to, newer.to, pathspecs, |it| of_older.contains(it))?;
        }
        Ok(patch)
    }

    /// Returns the patch from Git's own merge of `old` into `base`, to `new`. Only files count, so it
    /// does not matter whether the author merged or rebased.
    fn patch_beyond_merge(
        &self,
        base: Oid,
        old: Oid,
        new: Oid,
        pathspecs: Pathspecs<'_>,
    ) -> Result<Patch, RepoError> {
        let merge = self.try_merge(base, old)?;
        let mut patch = Patch::empty(&merge.repo)?;
        patch.merged_with = Some(base);
        patch.add(Some(merge.commit), Some(new), pathspecs, |_| true)?;
        // To leave a conflict as Git left it is a choice too, such as keeping a file that the ref
        // has removed. Such a file is compared with the side from which it differs.
        let conflicts: BTreeSet<_> = merge.conflicts.into_iter().collect();
        for side in [base, old] {
            if !conflicts.is_subset(&patch.paths) {
                patch.add(Some(side), Some(new), pathspecs, |it| {
                    conflicts.contains(it)
                })?;
            }
        }
        Ok(patch)
    }
}
