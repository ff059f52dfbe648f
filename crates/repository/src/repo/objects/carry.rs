//! Applies the change between two commits to the files of a third one, path by path.
//!
//! Never looks into a file, and takes no file for a renamed one. So the result has the whole change
//! and nothing else, in every clone.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::change::TreeFile;
use super::database::{ObjectKind, Objects, tree_id};
use super::tree::{self, TreeEntry};
use crate::repo::RepoError;

/// A change of the files of a repository: from one commit to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Carried {
    /// The commit before.
    pub from: Oid,
    /// The commit after.
    pub to: Oid,
}

/// One name in a directory, in three trees. `None` means that the tree lacks the name.
#[derive(Default, Clone, Copy)]
struct Sides<'a> {
    before: Option<TreeEntry<'a>>,
    after: Option<TreeEntry<'a>>,
    onto: Option<TreeEntry<'a>>,
}

/// A directory or file in the new tree, without its name. `None` means that there is none.
type Item = Option<(u32, Oid)>;

/// Files that both sides changed, merged, by their paths.
type Merged<'a> = BTreeMap<&'a [u8], TreeFile>;

impl Objects {
    /// The same as [`Objects::carry`], but takes a file that both sides changed from `merged`.
    pub(crate) fn carry_merged(
        &self,
        change: Carried,
        onto: Oid,
        merged: &Merged<'_>,
    ) -> Result<Option<Oid>, RepoError> {
        Carry {
            objects: self,
            merged,
            stores: true,
        }
        .root(change, onto)
    }

    /// Returns the same id as [`Objects::carry_merged`], and stores nothing.
    pub(crate) fn carried_tree(
        &self,
        change: Carried,
        onto: Oid,
        merged: &Merged<'_>,
    ) -> Result<Option<Oid>, RepoError> {
        Carry {
            objects: self,
            merged,
            stores: false,
        }
        .root(change, onto)
    }
}

/// A walk through three trees that makes a fourth one.
struct Carry<'a> {
    objects: &'a Objects,
    merged: &'a Merged<'a>,
    /// Whether new trees are stored, or only hashed.
    stores: bool,
}

impl Carry<'_> {
    fn make_tree(&self, raw: &[u8]) -> Result<Oid, RepoError> {
        if self.stores {
            self.objects.write(ObjectKind::Tree, raw)
        } else {
            tree_id(raw, self.objects.repo().object_format())
        }
    }

    fn root(&self, change: Carried, onto: Oid) -> Result<Option<Oid>, RepoError> {
        let tree = |commit| self.objects.tree_of_side(Some(commit));
        let trees = [tree(change.from)?, tree(change.to)?, tree(onto)?];
        let Some(tree) = self.carry_directory(b"", trees)? else {
            return Ok(None);
        };
        match tree {
            Some(tree) => Ok(Some(tree)),
            None => self.make_tree(b"").map(Some),
        }
    }

    /// Merges one directory. The outer `None` means that both sides changed a path, and the inner
    /// one that the directory is empty.
    ///
    /// Goes only into directories that both sides changed. So the limits on the size of a change
    /// also limit this work.
    fn carry_directory(
        &self,
        prefix: &[u8],
        [before, after, onto]: [Option<Oid>; 3],
    ) -> Result<Option<Option<Oid>>, RepoError> {
        if before == after || after == onto {
            return Ok(Some(onto));
        }
        if before == onto {
            return Ok(Some(after));
        }
        let raw = |tree| self.objects.raw_tree_if_any(tree);
        let (raw_before, raw_after, raw_onto) = (raw(before)?, raw(after)?, raw(onto)?);
        let mut names: BTreeMap<&[u8], Sides<'_>> = BTreeMap::new();
        for entry in tree::entries_if_any(before, &raw_before)? {
            names.entry(entry.name).or_default().before = Some(entry);
        }
        for entry in tree::entries_if_any(after, &raw_after)? {
            names.entry(entry.name).or_default().after = Some(entry);
        }
        for entry in tree::entries_if_any(onto, &raw_onto)? {
            names.entry(entry.name).or_default().onto = Some(entry);
        }
        let mut entries = Vec::new();
        for (name, sides) in names {
            match self.carry_item(&[prefix, name].concat(), sides)? {
                Some(Some((mode, oid))) => entries.push(TreeEntry { name, mode, oid }),
                Some(None) => {}
                None => return Ok(None),
            }
        }
        if entries.is_empty() {
            return Ok(Some(None));
        }
        let written = self.make_tree(&tree::encode_tree(entries))?;
        Ok(Some(Some(written)))
    }

    /// Merges the entries of one name. Returns `None` if the changes of the two sides conflict.
    fn carry_item(&self, path: &[u8], sides: Sides<'_>) -> Result<Option<Item>, RepoError> {
        let (before, after, onto) = (item(sides.before), item(sides.after), item(sides.onto));
        if before == after || after == onto {
            return Ok(Some(onto));
        }
        if before == onto {
            return Ok(Some(after));
        }
        let here = [sides.before, sides.after, sides.onto];
        if !here.iter().flatten().all(TreeEntry::is_tree) {
            return Ok(self
                .merged
                .get(path)
                .map(|file| Some((file.mode, file.oid))));
        }
        let trees = here.map(|entry| entry.map(|entry| entry.oid));
        let directory = self.carry_directory(&[path, b"/"].concat(), trees)?;
        Ok(directory.map(|tree| tree.map(|oid| (tree::TREE, oid))))
    }
}

fn item(entry: Option<TreeEntry<'_>>) -> Item {
    entry.map(|entry| (entry.mode, entry.oid))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    type Files<'a> = &'a [(&'a str, &'a str)];

    /// Carries a change, and returns the files of the result, each with its text.
    fn carried(before: Files<'_>, after: Files<'_>, onto: Files<'_>) -> Option<Vec<String>> {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let [from, to, onto] =
            [before, after, onto].map(|files| sandbox.commit_text(&repo, &[], files));
        let objects = repo.objects().unwrap();
        let tree = objects
            .carry_merged(Carried { from, to }, onto, &Merged::new())
            .unwrap()?;
        sandbox.git(repo.git_dir(), &["fsck", "--strict", "--no-dangling"]);
        let format = "--format=%(path) %(objectname)";
        let listed = sandbox.git(
            repo.git_dir(),
            &["ls-tree", "-r", format, &tree.to_string()],
        );
        let text = |line: &str| {
            let (path, blob) = line.split_once(' ').unwrap();
            format!(
                "{path}={}",
                sandbox.git(repo.git_dir(), &["cat-file", "blob", blob])
            )
        };
        Some(listed.lines().map(text).collect())
    }

    #[test]
    fn a_change_is_carried_past_changes_of_other_paths() {
        let base = [("a", "1"), ("d/x", "1"), ("d/y", "1")];
        let edit = [("a", "1"), ("d/x", "2"), ("d/y", "1"), ("e/f/g", "1")];
        let other = [("a", "2"), ("d/x", "1"), ("d.txt", "1")];
        let both = ["a=2", "d.txt=1", "d/x=2", "e/f/g=1"];
        assert_eq!(carried(&base, &edit, &other).unwrap(), both);
        assert_eq!(carried(&base, &other, &edit).unwrap(), both);
    }

    #[test]
    fn a_new_file_stays_where_its_author_put_it_when_others_rename_the_directory() {
        let base = [("old/1", "one\ntwo\n"), ("old/2", "three\n")];
        let renamed = [("new/1", "one\ntwo\n"), ("new/2", "three\n")];
        let added = [base[0], base[1], ("old/3", "four\n")];
        let both = ["new/1=one\ntwo", "new/2=three", "old/3=four"];
        assert_eq!(carried(&base, &added, &renamed).unwrap(), both);
        assert_eq!(carried(&base, &renamed, &added).unwrap(), both);
    }

    #[test]
    fn two_changes_of_one_path_are_never_merged() {
        let base = [("a", "1"), ("d/x", "1")];
        for (ours, theirs) in [
            ([("a", "2"), ("d/x", "1")], [("a", "3"), ("d/x", "1")]),
            ([("a", "1"), ("d", "1")], [("a", "1"), ("d/x", "2")]),
        ] {
            assert_eq!(carried(&base, &ours, &theirs), None);
            assert_eq!(carried(&base, &theirs, &ours), None);
        }
    }

    #[test]
    fn a_directory_disappears_with_its_last_file() {
        let base = [("d/x", "1"), ("d/y", "1")];
        let (one, two) = ([("d/x", "1")], [("d/y", "1")]);
        assert_eq!(carried(&base, &one, &two).unwrap(), [""; 0]);
    }
}
