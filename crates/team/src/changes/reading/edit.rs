//! What a change does to the lines of one file, wherever in the file they are.

use std::collections::BTreeSet;

use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::objects::patch::FileChange;

use crate::Result;

/// The largest file whose lines are compared, in bytes.
const FILE_BYTES: u64 = 1 << 20;

/// The lines that a change of one file adds and removes, without blank ones and indentation.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edit {
    pub added: BTreeSet<String>,
    pub removed: BTreeSet<String>,
}

impl Edit {
    /// Returns no lines for a link, a submodule or a large file.
    pub(crate) fn of(objects: &Objects, file: &FileChange) -> Result<Self> {
        let mut edit = Self::default();
        for side in [file.old, file.new].into_iter().flatten() {
            if !side.is_regular() || objects.size_of(side.oid)? > FILE_BYTES {
                return Ok(edit);
            }
        }
        let patch = file.as_lines(objects)?;
        for line in patch.lines().skip_while(|it| !it.starts_with("@@ ")) {
            let (lines, text) = match line.split_at_checked(1) {
                Some(("+", text)) => (&mut edit.added, text.trim()),
                Some(("-", text)) => (&mut edit.removed, text.trim()),
                _ => continue,
            };
            if !text.is_empty() {
                lines.insert(text.to_owned());
            }
        }
        // A line that has only moved is on both sides.
        Ok(Self {
            added: &edit.added - &edit.removed,
            removed: &edit.removed - &edit.added,
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.added.is_empty() && self.removed.is_empty()
    }
}
