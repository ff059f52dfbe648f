//! Keeps the working trees of a clone out of the environment of a command
//! (`ledger-spec/steps.md`, "Running proposed code").
//!
//! A test that finds the code of a working tree tests that code, and passes a broken change.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Component, Path, PathBuf};

use git_quorum_repository::confine::MANAGERS;
use git_quorum_repository::repo::Repo;

use crate::Result;
use crate::file::with_real_directory;

/// The variables through which a command finds code, beside those of version managers. Others may
/// name a working tree on purpose, as for a file of test data that is not committed.
const LEAD_TO_CODE: [&str; 12] = [
    "CLASSPATH",
    "CONDA_PREFIX",
    "GOROOT",
    "JAVA_HOME",
    "LD_LIBRARY_PATH",
    "NODE_PATH",
    "PATH",
    "PERL5LIB",
    "PYTHONPATH",
    "RUBYLIB",
    "UV_PYTHON",
    "VIRTUAL_ENV",
];

/// The top directories in which people and agents edit a project.
pub struct WorkingTrees(Vec<PathBuf>);

impl WorkingTrees {
    pub fn of(repo: &Repo) -> Result<Self> {
        Ok(Self(repo.working_trees_with_sources()?))
    }

    pub(crate) fn only(top: &Path) -> Self {
        Self(vec![top.to_owned()])
    }

    /// Returns whether an absolute path lies in one of them, as it is written or through a link.
    /// A relative path begins among the files of the command.
    pub(super) fn contain(&self, path: &Path) -> bool {
        if path.is_relative() {
            return false;
        }
        // A path that does not exist has no resolved form.
        let resolved = path.canonicalize().unwrap_or_default();
        let mut forms = vec![resolved];
        // With `..`, a path that begins in a working tree may end beside it.
        if !path.components().any(|part| part == Component::ParentDir) {
            forms.extend([path.to_owned(), with_real_directory(path)]);
        }
        forms
            .iter()
            .any(|form| self.0.iter().any(|top| form.starts_with(top)))
    }

    /// Returns the value of a variable without the paths that lead to their code. `None` if no path
    /// is left.
    pub fn value_without(&self, name: &OsStr, value: &OsStr) -> Option<OsString> {
        let managers = MANAGERS.iter().map(|manager| manager.0);
        if !managers.chain(LEAD_TO_CODE).any(|known| name == known) {
            return Some(value.to_owned());
        }
        let mut outside = Vec::from_iter(value.as_bytes().split(|byte| *byte == b':'));
        outside.retain(|path| !self.contain(OsStr::from_bytes(path).as_ref()));
        if outside.is_empty() {
            return None;
        }
        Some(OsString::from_vec(outside.join(&b':')))
    }

    pub(super) fn remove_from(&self, environment: &mut Vec<(OsString, OsString)>) {
        for (name, value) in std::mem::take(environment) {
            if let Some(kept) = self.value_without(&name, &value) {
                environment.push((name, kept));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_paths_to_the_code_of_a_working_tree_are_removed() {
        let directory = tempfile::tempdir().unwrap();
        let top = directory.path().canonicalize().unwrap();
        std::fs::create_dir_all(top.join("app/bin")).unwrap();
        std::os::unix::fs::symlink("app/bin", top.join("link")).unwrap();
        let trees = WorkingTrees::only(&top.join("app"));
        let absolute = |text: &str| OsString::from(text.replace('~', top.to_str().unwrap()));
        for (name, value, kept) in [
            ("PATH", "~/app/bin:~/link:~/apps:bin", Some("~/apps:bin")),
            ("PATH", "~/app/../app:~/app/..", Some("~/app/..")),
            ("PYTHONPATH", "~/app/absent", None),
            ("PYENV_ROOT", "~/app", None),
            ("TEST_DATA", "~/app/data", Some("~/app/data")),
        ] {
            let found = trees.value_without(name.as_ref(), &absolute(value));
            assert_eq!(found, kept.map(absolute), "{name}");
        }
    }
}
