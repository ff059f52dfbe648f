//! Reads and writes single files of a commit, without a walk through its whole tree.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use git_quorum_core::id::Oid;

use super::tree::{TreeEntry, encode_tree, entries, entries_if_any};
use super::{ObjectKind, Objects};
use crate::repo::{Carried, RepoError, TreeFile};

/// The largest file from which a line is read, in bytes. Any member can ask for many lines.
const LINE_FILE_BYTES: u64 = 4 << 20;

impl Objects {
    /// Returns a line of a regular file, without its end. Returns `None` if the commit has no such
    /// line, or if the file is too large.
    pub fn line_at(
        &self,
        commit: Oid,
        path: &[u8],
        number: NonZeroU64,
    ) -> Result<Option<Vec<u8>>, RepoError> {
        let Some(file) = self.entry_at(commit, path)?.filter(|it| it.is_regular()) else {
            return Ok(None);
        };
        let (_, size) = self
            .read_header(file.oid)?
            .ok_or(RepoError::Missing(file.oid))?;
        if size > LINE_FILE_BYTES {
            return Ok(None);
        }
        let bytes = self.expect(file.oid, ObjectKind::Blob)?;
        let index = usize::try_from(number.get() - 1).unwrap_or(usize::MAX);
        let line = bytes.split_inclusive(|byte| *byte == b'\n').nth(index);
        Ok(line.map(|it| it.trim_ascii_end().to_vec()))
    }

    /// Returns what a commit has at a path, which may be a directory. Follows no link.
    pub fn entry_at(&self, commit: Oid, path: &[u8]) -> Result<Option<TreeFile>, RepoError> {
        let (mut tree, mut found) = (Some(self.tree_of(self.peel(commit)?)?), None);
        for name in path.split(|byte| *byte == b'/') {
            let Some(oid) = tree else {
                return Ok(None);
            };
            let raw = self.raw_tree(oid)?;
            let entry = entries(oid, &raw)?.into_iter().find(|it| it.name == name);
            tree = entry.filter(TreeEntry::is_tree).map(|it| it.oid);
            found = entry.map(|TreeEntry { mode, oid, .. }| TreeFile { mode, oid });
        }
        Ok(found)
    }

    /// Returns the regular files with a name, in the top directory of a commit and in the
    /// directories above some paths. Each comes with its path.
    pub(in crate::repo) fn files_above(
        &self,
        commit: Oid,
        paths: &[&[u8]],
        name: &str,
    ) -> Result<Vec<(Vec<u8>, Oid)>, RepoError> {
        let mut directories = BTreeSet::from([&b""[..]]);
        for path in paths {
            let slashes = (0..path.len()).filter(|index| path.get(*index) == Some(&b'/'));
            directories.extend(slashes.filter_map(|index| path.get(..=index)));
        }
        let mut files = Vec::new();
        for directory in directories {
            let path = [directory, name.as_bytes()].concat();
            if let Some(file) = self.entry_at(commit, &path)?.filter(|it| it.is_regular()) {
                files.push((path, file.oid));
            }
        }
        Ok(files)
    }

    /// Stores a tree with another content at a path. A file keeps its mode, and missing directories
    /// are created. `None` is the empty tree.
    pub(in crate::repo) fn tree_with_file(
        &self,
        tree: Option<Oid>,
        path: &str,
        content: &[u8],
    ) -> Result<Oid, RepoError> {
        let raw = self.raw_tree_if_any(tree)?;
        let mut all = match tree {
            Some(tree) => entries(tree, &raw)?,
            None => Vec::new(),
        };
        let (name, below) = path.split_once('/').unwrap_or((path, ""));
        let (name, mode) = (name.as_bytes(), 0o100_644);
        match all.iter_mut().find(|it| it.name == name) {
            Some(entry) if entry.is_tree() => {
                entry.oid = self.tree_with_file(Some(entry.oid), below, content)?;
            }
            Some(entry) => entry.oid = self.write_blob(content)?,
            None if !below.is_empty() => {
                let oid = self.tree_with_file(None, below, content)?;
                all.push(TreeEntry {
                    name,
                    mode: super::tree::TREE,
                    oid,
                });
            }
            None => {
                let oid = self.write_blob(content)?;
                all.push(TreeEntry { name, mode, oid });
            }
        }
        self.write(ObjectKind::Tree, &encode_tree(all))
    }

    /// Returns whether a change adds a directory that has no entry. No list of files shows one.
    pub fn adds_empty_directory(&self, change: Carried) -> Result<bool, RepoError> {
        let mut pending = vec![(Some(self.tree_of(change.from)?), self.tree_of(change.to)?)];
        let mut seen = BTreeSet::new();
        while let Some((old, new)) = pending.pop() {
            let old_raw = self.raw_tree_if_any(old)?;
            let new_raw = self.raw_tree(new)?;
            let old_entries = entries_if_any(old, &old_raw)?;
            let directories = old_entries.iter().filter(|entry| entry.is_tree());
            let before = BTreeMap::from_iter(directories.map(|entry| (entry.name, entry.oid)));
            for entry in entries(new, &new_raw)?
                .iter()
                .filter(|entry| entry.is_tree())
            {
                let earlier = before.get(entry.name).copied();
                // Trees can contain each other many times.
                if earlier == Some(entry.oid) || !seen.insert((earlier, entry.oid)) {
                    continue;
                }
                if entry.oid == entry.oid.format().empty_tree() {
                    return Ok(true);
                }
                pending.push((earlier, entry.oid));
            }
        }
        Ok(false)
    }

    /// Returns the raw bytes of a tree that one side of a change may lack. It is empty then.
    pub(super) fn raw_tree_if_any(&self, tree: Option<Oid>) -> Result<Vec<u8>, RepoError> {
        tree.map_or(Ok(Vec::new()), |oid| self.raw_tree(oid))
    }

    /// Returns the raw bytes of a tree. Git need not store the empty tree.
    pub(super) fn raw_tree(&self, oid: Oid) -> Result<Vec<u8>, RepoError> {
        if oid == oid.format().empty_tree() {
            return Ok(Vec::new());
        }
        self.expect(oid, ObjectKind::Tree)
    }
}
