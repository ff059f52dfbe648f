//! Finds the files of a patch: those that differ, match the pathspecs, and were renamed.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;

use super::file::{FileChange, Rename};
use crate::repo::objects::change::{ChangedFile, TreeFile};
use crate::repo::objects::database::{ObjectKind, Objects};
use crate::repo::process::git::{self, GitCommand};
use crate::repo::{Repo, RepoError};

/// The options of `git diff-tree`. They overrule every setting that affects its list of files.
const LIST_OPTIONS: [&str; 7] = [
    "-r",
    "-z",
    "--name-status",
    "--find-renames",
    "-l1000",
    "--ignore-submodules=none",
    "--no-relative",
];

/// Words in Git's messages about a pathspec that it refuses.
const BAD_PATHSPEC: [&str; 3] = ["pathspec", "outside repository", "Invalid path"];

/// Limits a patch to some files, as the arguments of `git diff` do. The default selects all files.
#[derive(Debug, Clone, Copy, Default)]
pub struct Pathspecs<'a> {
    pub patterns: &'a [String],
    /// The directory in which the patterns start, from the top of the working tree.
    pub directory: &'a str,
}

/// The files that differ between two trees, ready to be printed.
#[derive(Debug)]
pub struct Patch {
    pub(super) objects: Objects,
    /// The files that the pathspecs select.
    pub(super) files: Vec<FileChange>,
    /// All paths that differ, selected or not.
    pub(super) paths: BTreeSet<Vec<u8>>,
    /// The commit that the older of two versions was merged with before the comparison.
    pub merged_with: Option<Oid>,
}

/// What Git says about two trees.
#[derive(Default)]
struct Listing {
    /// The changed paths that match the pathspecs.
    matching: BTreeSet<Vec<u8>>,
    /// The renames, by their new paths.
    renames: BTreeMap<Vec<u8>, Rename>,
}

impl Repo {
    /// Returns the patch between two trees, commits or tags. `None` stands for an empty tree.
    ///
    /// # Errors
    /// If an object cannot be read, the change exceeds a limit, or Git refuses a pathspec.
    pub fn patch(
        &self,
        old: Option<Oid>,
        new: Option<Oid>,
        pathspecs: Pathspecs<'_>,
    ) -> Result<Patch, RepoError> {
        let mut patch = Patch::empty(self)?;
        patch.add(old, new, pathspecs, |_| true)?;
        Ok(patch)
    }

    /// Returns the patch between two commits or tags. If they exceed a limit or are malformed, it has
    /// the files of [`Objects::readable_change`], and no renames.
    pub fn readable_patch(&self, old: Option<Oid>, new: Option<Oid>) -> Result<Patch, RepoError> {
        match self.patch(old, new, Pathspecs::default()) {
            Err(error) if error.is_about_content() => {}
            whole => return whole,
        }
        let mut patch = Patch::empty(self)?;
        for file in patch.objects.readable_change(old, new)?.files {
            patch.paths.insert(file.path.clone());
            patch.files.push(file.into());
        }
        Ok(patch)
    }

    fn list_changes(
        &self,
        trees: [Oid; 2],
        pathspecs: Pathspecs<'_>,
    ) -> Result<Listing, RepoError> {
        let output = self
            .diff_tree_in(pathspecs.directory)
            .args(LIST_OPTIONS)
            .args(trees.map(|tree| tree.to_string()))
            .arg("--")
            .args(pathspecs.patterns)
            .output()?;
        if output.status.success() {
            return Ok(Listing::parse(&output.stdout));
        }
        let message = output.message();
        if BAD_PATHSPEC.iter().any(|words| message.contains(words)) {
            let patterns = pathspecs.patterns.join(" ");
            return Err(RepoError::bad_name("the pathspec", &patterns));
        }
        Err(git::failed("diff-tree", &output).into())
    }

    /// Returns a `git diff-tree` that reads pathspecs as a user in this directory means them.
    fn diff_tree_in(&self, directory: &str) -> GitCommand {
        if self.is_bare() {
            return self.git("diff-tree");
        }
        let inside = Repo {
            work_dir: self.work_dir.join(directory),
            ..self.clone()
        };
        inside.git("diff-tree").env("GIT_WORK_TREE", &self.work_dir)
    }
}

impl Patch {
    pub(super) fn empty(repo: &Repo) -> Result<Self, RepoError> {
        Ok(Self {
            objects: repo.objects()?,
            files: Vec::new(),
            paths: BTreeSet::new(),
            merged_with: None,
        })
    }

    /// Returns the files that the pathspecs select.
    pub fn files(&self) -> &[FileChange] {
        &self.files
    }

    /// Returns all paths that differ, also those that the pathspecs do not select.
    pub fn paths(&self) -> Vec<String> {
        let paths = self.paths.iter();
        paths.map(|it| String::from_utf8_lossy(it).into()).collect()
    }

    /// Keeps the files that another patch lacks, or compares with something else.
    pub fn beyond(mut self, other: &Self) -> Self {
        let shown = BTreeMap::from_iter(other.files.iter().map(|it| (&it.path, it)));
        self.files.retain(|file| {
            let same = shown.get(&file.path);
            same.is_none_or(|it| {
                it.contents() != file.contents() || it.old_path() != file.old_path()
            })
        });
        self
    }

    /// Adds the files that differ between two trees, if `is_wanted` accepts their paths.
    pub(super) fn add(
        &mut self,
        old: Option<Oid>,
        new: Option<Oid>,
        pathspecs: Pathspecs<'_>,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) -> Result<(), RepoError> {
        let (old_tree, new_tree) = (self.tree(old)?, self.tree(new)?);
        let mut changed = self
            .objects
            .changed_files_of_trees(Some(old_tree), Some(new_tree))?;
        changed.retain(|file| is_wanted(&file.path) && !self.paths.contains(&file.path));
        self.paths
            .extend(changed.iter().map(|file| file.path.clone()));

        let is_limited = !pathspecs.patterns.is_empty();
        let may_have_renames = changed.iter().any(|file| file.old.is_none())
            && changed.iter().any(|file| file.new.is_none());
        let mut listing = Listing::default();
        if is_limited || may_have_renames {
            let repo = self.objects.repo();
            listing = repo.list_changes([old_tree, new_tree], pathspecs)?;
        }
        if is_limited {
            changed.retain(|file| listing.matching.contains(&file.path));
        }
        self.files.extend(join_renames(changed, listing.renames));
        Ok(())
    }

    fn tree(&self, value: Option<Oid>) -> Result<Oid, RepoError> {
        let empty = self.objects.repo().object_format().empty_tree();
        let oid = value.unwrap_or(empty);
        if oid == empty || matches!(self.objects.read_header(oid)?, Some((ObjectKind::Tree, _))) {
            return Ok(oid);
        }
        self.objects.tree_of(self.objects.peel(oid)?)
    }
}

impl Listing {
    /// Parses records of a status and one path. A rename has a status such as `R087`, and two paths.
    fn parse(output: &[u8]) -> Self {
        let mut listing = Self::default();
        let mut fields = output.split(|byte| *byte == 0);
        while let (Some(status), Some(path)) = (fields.next(), fields.next()) {
            listing.matching.insert(path.to_vec());
            if let Some(percent) = status.strip_prefix(b"R")
                && let Some(new_path) = fields.next()
            {
                let rename = Rename {
                    from: path.to_vec(),
                    similarity: String::from_utf8_lossy(percent).parse().unwrap_or(0),
                };
                listing.matching.insert(new_path.to_vec());
                listing.renames.insert(new_path.to_vec(), rename);
            }
        }
        listing
    }
}

/// Makes one change of the removal and the addition of each rename. Ignores a rename unless both
/// are among `changed`, so a wrong suggestion hides nothing.
///
/// Links and submodules are never joined. A moved link has another target, and `git apply` refuses a
/// directory in the place of a renamed link.
fn join_renames(changed: Vec<ChangedFile>, renames: BTreeMap<Vec<u8>, Rename>) -> Vec<FileChange> {
    let mut by_path = BTreeMap::new();
    for file in changed {
        by_path.insert(file.path.clone(), FileChange::from(file));
    }
    for (path, rename) in renames {
        if by_path
            .get(&path)
            .is_some_and(|it| is_only_side(it.new, it.old))
            && by_path
                .get(&rename.from)
                .is_some_and(|it| is_only_side(it.old, it.new))
            && let Some(removal) = by_path.remove(&rename.from)
            && let Some(addition) = by_path.get_mut(&path)
        {
            addition.old = removal.old;
            addition.rename = Some(rename);
        }
    }
    by_path.into_values().collect()
}

/// Returns whether one side is a regular file and the other one is absent.
fn is_only_side(side: Option<TreeFile>, other: Option<TreeFile>) -> bool {
    side.is_some_and(TreeFile::is_regular) && other.is_none()
}
