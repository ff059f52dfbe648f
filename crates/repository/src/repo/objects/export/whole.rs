//! Writes the files of a commit as a working tree would have them: with the files of submodules and
//! of Git LFS, as far as this clone has them, and with the line ends that the commit asks for.
//!
//! Uses no network. What is not here is reported, because a test that finds no input passes.

use std::cell::LazyCell;
use std::collections::HashSet;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::budget::Budget;
use super::files::Special;
use crate::quote::first_few;
use crate::repo::text::clean_text;
use crate::repo::{Objects, RepoError};

/// How many paths of each kind a message lists.
const MAX_LISTED_PATHS: usize = 5;

/// What a commit needs and this clone lacks. Paths begin in the top directory of the commit. They
/// contain no unprintable characters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lacking {
    /// Submodules whose commit is in no repository of this clone. Their directories are empty.
    pub submodules: Vec<String>,
    /// Files of Git LFS that are not in its store. Their pointers are in their place.
    pub large_files: Vec<String>,
}

impl Lacking {
    /// Whether everything is there.
    pub fn is_empty(&self) -> bool {
        self.submodules.is_empty() && self.large_files.is_empty()
    }
}

/// Names what is lacking in one line of bounded length, as in "the submodule lib and 2 files of Git
/// LFS (a.bin, b.bin)".
impl std::fmt::Display for Lacking {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let submodules = named(&self.submodules, "submodule", "submodules");
        let large_files = named(&self.large_files, "file of Git LFS", "files of Git LFS");
        let parts: Vec<_> = submodules.into_iter().chain(large_files).collect();
        f.write_str(&parts.join(" and "))
    }
}

/// A count and the first paths. Returns `None` if there are none.
fn named(paths: &[String], one: &str, several: &str) -> Option<String> {
    let quoted = paths.iter().map(|path| {
        let short: String = path.chars().take(100).collect();
        format!("{short:?}")
    });
    let names = first_few(quoted, MAX_LISTED_PATHS);
    match paths.len() {
        0 => None,
        1 => Some(format!("1 {one} ({names})")),
        count => Some(format!("{count} {several} ({names})")),
    }
}

impl Objects {
    /// Writes the files of a commit into `directory`, which must exist and be empty, with those of
    /// its submodules and of Git LFS. Returns what is not in this clone.
    ///
    /// # Errors
    /// As [`Objects::export`]. The limits are for all files together.
    pub(crate) fn export_whole(&self, commit: Oid, directory: &Path) -> Result<Lacking, RepoError> {
        self.export_within(Special::new(Budget::new(commit)), commit, directory)
    }

    /// The same for some files only. Their paths begin with `directory`.
    pub(in crate::repo) fn export_only(
        &self,
        commit: Oid,
        directory: &Path,
        mut files: HashSet<PathBuf>,
    ) -> Result<Lacking, RepoError> {
        if files.is_empty() {
            return Ok(Lacking::default());
        }
        let parents: HashSet<_> = files.iter().filter_map(|it| it.parent()).collect();
        let above = parents.into_iter().flat_map(Path::ancestors);
        let directories: HashSet<_> = above.map(Path::to_owned).collect();
        files.extend(directories);
        let mut special = Special::new(Budget::new(commit));
        special.only = Some(files);
        self.export_within(special, commit, directory)
    }

    fn export_within(
        &self,
        mut special: Special,
        commit: Oid,
        directory: &Path,
    ) -> Result<Lacking, RepoError> {
        let submodules = LazyCell::new(|| self.repo().submodules());
        let mut lacking = Lacking::default();
        self.export_with(commit, directory, &mut special)?;
        self.convert(commit, directory, &mut special)?;
        lacking.large_files = self.fill_pointers(directory, directory, &mut special)?;
        while let Some((path, commit)) = special.submodules.pop() {
            // This repository's own objects are no source. Its clone can hold commits that the
            // member never showed to anybody, and the proposal could name one.
            let mut holders = submodules.iter();
            let holder = holders.find(|objects| matches!(objects.contains(commit), Ok(true)));
            let Some(holder) = holder else {
                lacking.submodules.push(shown(directory, &path));
                continue;
            };
            match holder.export_with(commit, &path, &mut special) {
                Ok(()) => {
                    holder.convert(commit, &path, &mut special)?;
                    let pointers = holder.fill_pointers(directory, &path, &mut special)?;
                    lacking.large_files.extend(pointers);
                }
                // A partial clone of the submodule has the commit, but not all files.
                Err(RepoError::Missing(_)) => {
                    special.pointers.clear();
                    lacking.submodules.push(shown(directory, &path));
                }
                Err(error) => return Err(error),
            }
        }
        lacking.submodules.sort();
        lacking.large_files.sort();
        Ok(lacking)
    }

    /// Puts the files of Git LFS into `part`, which has the files of one repository. Returns the
    /// paths of the files that this clone lacks, relative to `top`.
    fn fill_pointers(
        &self,
        top: &Path,
        part: &Path,
        special: &mut Special,
    ) -> Result<Vec<String>, RepoError> {
        let pointers = std::mem::take(&mut special.pointers);
        let tracked = self.repo().tracked_by_lfs(part, pointers)?;
        let mut lacking = Vec::new();
        if tracked.is_empty() {
            return Ok(lacking);
        }
        let store = self.repo().lfs_store()?;
        for pointer in &tracked {
            if !pointer.fill(&store, &mut special.budget)? {
                lacking.push(shown(top, &pointer.path));
            }
        }
        Ok(lacking)
    }
}

/// A path below `top`, for people.
fn shown(top: &Path, path: &Path) -> String {
    let below = path.strip_prefix(top).unwrap_or(path);
    clean_text(&below.to_string_lossy())
}

#[cfg(test)]
mod tests {
    use sha2::{Digest as _, Sha256};

    use super::*;
    use crate::repo::Repo;
    use crate::repo::testing::Sandbox;

    /// Makes a commit that has another commit as a submodule, in this many directories.
    fn linking(sandbox: &Sandbox, repo: &Repo, to: Oid, count: usize) -> Oid {
        let to = to.to_string();
        let names: Vec<_> = (0..count).map(|number| format!("s{number}")).collect();
        let links = names
            .iter()
            .map(|n| (n.as_bytes(), "160000", to.as_bytes()));
        sandbox.commit(repo, &[], &links.collect::<Vec<_>>())
    }

    fn export(repo: &Repo, commit: Oid, budget: Budget) -> Result<Lacking, RepoError> {
        let directory = tempfile::tempdir().unwrap();
        repo.objects()
            .unwrap()
            .export_within(Special::new(budget), commit, directory.path())
    }

    fn limit_of(result: Result<Lacking, RepoError>) -> String {
        match result {
            Err(RepoError::TooLarge { what, .. }) => what,
            other => panic!("no limit: {other:?}"),
        }
    }

    #[test]
    fn submodules_in_submodules_share_one_budget() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("main");
        let sub = sandbox.bare("main/.git/modules/sub");
        let mut commit = sandbox.commit_text(&sub, &[], &[("f", "x")]);
        for _ in 0..3 {
            commit = linking(&sandbox, &sub, commit, 3);
        }
        let top = linking(&sandbox, &repo, commit, 1);
        assert!(export(&repo, top, Budget::new(top)).unwrap().is_empty());
        // There are 1 + 3 + 9 + 27 submodules, and 27 files.
        let mut few = Budget::new(top);
        few.submodules.most = 39;
        assert!(limit_of(export(&repo, top, few)).starts_with("at most 39 submodules"));
        let mut few = Budget::new(top);
        few.paths.most = 66;
        assert!(limit_of(export(&repo, top, few)).starts_with("at most 66 files"));
        let mut few = Budget::new(top);
        few.bytes.most = 26;
        assert!(limit_of(export(&repo, top, few)).starts_with("at most 26 bytes"));
    }

    #[test]
    fn a_large_file_counts_each_time_that_a_pointer_names_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("main");
        // As Git LFS does, a relative path begins in the git directory.
        repo.set_config("lfs.storage", "large").unwrap();
        let content = "x".repeat(5000);
        let digest = hex::encode(Sha256::digest(&content));
        let store = repo.git_dir().join("large/objects");
        let store = store.join(&digest[..2]).join(&digest[2..4]);
        std::fs::create_dir_all(&store).unwrap();
        std::fs::write(store.join(&digest), content).unwrap();
        let pointer =
            format!("version https://git-lfs.github.com/spec/v1\noid sha256:{digest}\nsize 5000\n");
        let files = [
            (".gitattributes", "*.bin filter=lfs\n"),
            ("a.bin", &pointer),
            ("b.bin", &pointer),
        ];
        let commit = sandbox.commit_text(&repo, &[], &files);
        let lacking = export(&repo, commit, Budget::new(commit)).unwrap();
        assert_eq!(lacking, Lacking::default());
        let mut few = Budget::new(commit);
        few.bytes.most = 10_000;
        assert!(limit_of(export(&repo, commit, few)).contains("10000 bytes"));
    }

    #[test]
    fn a_submodule_is_not_filled_from_the_repository_itself() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("main");
        let secret = sandbox.commit_text(&repo, &[], &[("key", "secret")]);
        let top = linking(&sandbox, &repo, secret, 1);
        let lacking = export(&repo, top, Budget::new(top)).unwrap();
        assert_eq!(lacking.submodules, ["s0"]);
    }
}
