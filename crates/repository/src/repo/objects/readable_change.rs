//! Lists as much as can be read of a change that is malformed or exceeds a limit. People who are asked
//! to accept such a change must see its other files (`ledger-spec/comparison.md`, section 3).

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::change::{ChangedFile, MAX_PATHS, TOO_DEEP, TreeFile};
use super::database::Objects;
use super::tree;
use crate::repo::RepoError;

/// How many directories may fail to be read as a whole. Each failure costs a walk.
const MAX_FAILURES: usize = 512;

/// The files of a change, without the directories that were cut.
#[derive(Debug, Default)]
pub struct ReadableChange {
    /// Sorted by their paths.
    pub files: Vec<ChangedFile>,
    pub cuts: Vec<Cut>,
}

/// A directory whose files are not listed.
#[derive(Debug)]
pub struct Cut {
    /// Ends with a slash. It is empty for the top directory.
    pub path: Vec<u8>,
    pub why: String,
    /// Whether the directory exists after the change.
    pub remains: bool,
}

/// What a path is before and after a change.
type Sides = [Option<TreeFile>; 2];

impl Objects {
    /// Does what [`Objects::changed_files`] does, but a limit or a malformed tree cuts only one
    /// directory.
    ///
    /// # Errors
    /// If an object is missing or damaged.
    pub fn readable_change(
        &self,
        from: Option<Oid>,
        to: Option<Oid>,
    ) -> Result<ReadableChange, RepoError> {
        let mut reader = Reader {
            objects: self,
            change: ReadableChange::default(),
            failures: 0,
        };
        reader.directory(b"", self.tree_of_side(from)?, self.tree_of_side(to)?)?;
        Ok(reader.change)
    }
}

struct Reader<'a> {
    objects: &'a Objects,
    change: ReadableChange,
    failures: usize,
}

impl Reader<'_> {
    fn directory(
        &mut self,
        path: &[u8],
        old: Option<Oid>,
        new: Option<Oid>,
    ) -> Result<(), RepoError> {
        if self.failures >= MAX_FAILURES || self.change.files.len() > MAX_PATHS {
            self.cut(path, new, "the change is too large".to_owned());
            return Ok(());
        }
        let error = match self.objects.changed_files_of_trees(old, new) {
            Ok(files) => {
                self.add(path, files);
                return Ok(());
            }
            Err(error) if error.is_about_content() => error,
            Err(error) => return Err(error),
        };
        self.failures += 1;
        // The parts of a directory with too many files can still be too many to list.
        let is_too_wide = matches!(&error, RepoError::TooLarge { what, .. } if what != TOO_DEEP);
        match self.changed_entries(old, new) {
            Ok(entries) if path.is_empty() || !is_too_wide => self.each(path, entries)?,
            Err(other) if !other.is_about_content() => return Err(other),
            _ => self.cut(path, new, error.to_string()),
        }
        Ok(())
    }

    fn each(&mut self, parent: &[u8], entries: BTreeMap<Vec<u8>, Sides>) -> Result<(), RepoError> {
        for (name, [old, new]) in entries {
            let path = [parent, &name].concat();
            if new.or(old).is_some_and(TreeFile::is_directory) {
                self.directory(&path, old.map(|it| it.oid), new.map(|it| it.oid))?;
            } else {
                self.change.files.push(ChangedFile { path, old, new });
            }
        }
        Ok(())
    }

    /// Returns the entries in which two directories differ. The name of a directory ends with a slash.
    fn changed_entries(
        &self,
        old: Option<Oid>,
        new: Option<Oid>,
    ) -> Result<BTreeMap<Vec<u8>, Sides>, RepoError> {
        let mut before = self.entries(old)?;
        let mut found = BTreeMap::new();
        for (name, file) in self.entries(new)? {
            let earlier = before.remove(&name);
            if earlier != Some(file) {
                found.insert(name, [earlier, Some(file)]);
            }
        }
        found.extend(
            before
                .into_iter()
                .map(|(name, it)| (name, [Some(it), None])),
        );
        Ok(found)
    }

    fn entries(&self, tree: Option<Oid>) -> Result<BTreeMap<Vec<u8>, TreeFile>, RepoError> {
        let raw = self.objects.raw_tree_if_any(tree)?;
        let mut found = BTreeMap::new();
        for entry in tree::entries_if_any(tree, &raw)? {
            let mut name = entry.name.to_vec();
            name.extend(entry.is_tree().then_some(b'/'));
            let file = TreeFile {
                mode: entry.mode,
                oid: entry.oid,
            };
            found.insert(name, file);
        }
        Ok(found)
    }

    fn add(&mut self, directory: &[u8], files: Vec<ChangedFile>) {
        for mut file in files {
            file.path.splice(..0, directory.iter().copied());
            self.change.files.push(file);
        }
    }

    fn cut(&mut self, path: &[u8], new: Option<Oid>, why: String) {
        self.change.cuts.push(Cut {
            path: path.to_vec(),
            why,
            remains: new.is_some(),
        });
    }
}
