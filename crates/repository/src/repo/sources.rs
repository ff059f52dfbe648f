//! The clones in which people work, as sources of submodules and of the files of Git LFS.
//!
//! A panel's own clone has neither. It only reads its sources.

use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::objects::export::lfs::is_filled;
use super::text::clean_bytes;
use super::{Lacking, Repo, RepoError};

impl Repo {
    /// Returns the same repository, which also finds what these git directories have.
    pub fn with_sources(self, git_dirs: impl IntoIterator<Item = PathBuf>) -> Repo {
        let mut sources: Vec<Repo> = Vec::new();
        for git_dir in git_dirs {
            match Repo::open_with(&git_dir, self.env.clone()) {
                Ok(source) if sources.iter().any(|it| it.git_dir() == source.git_dir()) => {}
                Ok(source) => sources.push(source),
                // People move and delete clones.
                Err(error) => tracing::debug!("{error}"),
            }
        }
        let sources = sources.into();
        Repo { sources, ..self }
    }

    /// Returns the working tree of the first source, where people bring what is missing.
    pub fn source_directory(&self) -> Option<&Path> {
        self.sources.first().map(Repo::work_dir)
    }

    /// Iterates over this repository and those of its sources that are still in their place.
    pub(super) fn and_sources(&self) -> impl Iterator<Item = &Repo> {
        let present = self.sources.iter().filter(|it| it.git_dir().exists());
        std::iter::once(self).chain(present)
    }

    /// Returns the top directories of all working trees of this repository and of its sources.
    pub fn working_trees_with_sources(&self) -> Result<Vec<PathBuf>, RepoError> {
        let mut paths = Vec::new();
        for repo in self.and_sources() {
            // Git does not list the main working tree if its git directory lies elsewhere.
            paths.push(repo.work_dir().to_owned());
            paths.extend(repo.working_tree_paths()?);
        }
        Ok(paths)
    }

    /// Returns the part of `lacking` without which a check of a change must not run.
    ///
    /// People leave out submodules and large files that their tests do not need. So a check runs
    /// without the submodules that Git skips in `from`. It also runs without what the first source
    /// lacks too, unless the change touches that.
    pub fn needed_of(
        &self,
        lacking: &Lacking,
        (from, to): (Option<Oid>, Oid),
    ) -> Result<Lacking, RepoError> {
        let mut needed = lacking.clone();
        if lacking.is_empty() {
            return Ok(needed);
        }
        let skipped = self.objects()?.skipped_submodules(from)?;
        needed.submodules.retain(|path| !skipped.contains(path));
        let Some(top) = self.source_directory() else {
            return Ok(needed);
        };
        let paths = self.objects()?.changed_paths(from, Some(to))?;
        let changed = Vec::from_iter(paths.iter().map(|path| clean_bytes(path)));
        let checked_out = self.submodule_trees(top);
        needed
            .submodules
            .retain(|path| changed.contains(path) || checked_out.contains(&top.join(path)));
        needed
            .large_files
            .retain(|path| changed.contains(path) || is_filled(&top.join(path)));
        Ok(needed)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_check_needs_what_she_has_and_what_the_change_touches() {
        let sandbox = Sandbox::new();
        let hers = sandbox.with_worktree("hers");
        sandbox.with_worktree("hers/checked-out");
        let pointer = format!(
            "version https://git-lfs.github.com/spec/v1\noid sha256:{}\nsize 1\n",
            "a".repeat(64)
        );
        for (name, text) in [
            (".gitmodules", "[submodule \"a\"]\npath = checked-out\n"),
            ("filled", "picture"),
            ("pointer", &pointer),
        ] {
            fs::write(hers.work_dir().join(name), text).unwrap();
        }
        let alone = sandbox.bare("panel");
        let commit = sandbox.commit_text(&alone, &[], &[("touched", "")]);
        let lacking = |submodules: &[&str], large_files: &[&str]| Lacking {
            submodules: submodules.iter().map(ToString::to_string).collect(),
            large_files: large_files.iter().map(ToString::to_string).collect(),
        };
        let all = lacking(
            &["absent", "checked-out", "touched"],
            &["absent", "filled", "pointer", "touched"],
        );
        assert_eq!(alone.needed_of(&all, (None, commit)).unwrap(), all);
        let panel = alone.with_sources([sandbox.path().join("moved"), hers.git_dir().to_owned()]);
        assert_eq!(
            panel.needed_of(&all, (None, commit)).unwrap(),
            lacking(&["checked-out", "touched"], &["filled", "touched"])
        );
    }

    #[test]
    fn no_path_in_gitmodules_leads_to_another_repository() {
        let sandbox = Sandbox::new();
        let (hers, other) = (
            sandbox.with_worktree("hers"),
            sandbox.with_worktree("other"),
        );
        std::os::unix::fs::symlink(other.work_dir(), hers.work_dir().join("link")).unwrap();
        sandbox.with_worktree("hers/embedded");
        let paths = [
            ".",
            "../other",
            "link",
            other.work_dir().to_str().unwrap(),
            "embedded",
        ];
        let text = paths.map(|path| format!("[submodule \"{path}\"]\npath = {path}\n"));
        fs::write(hers.work_dir().join(".gitmodules"), text.concat()).unwrap();
        let found = hers.submodules();
        let directories = Vec::from_iter(found.iter().map(|it| it.repo().git_dir()));
        assert_eq!(directories, [hers.work_dir().join("embedded/.git")]);
    }
}
