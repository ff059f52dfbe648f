//! Converts exported files as every checkout does: by the attributes `eol`, `ident` and
//! `working-tree-encoding` in the commit's own `.gitattributes`.
//!
//! No setting or attribute of the user or the clone has an effect, so no filter program runs.

use std::collections::BTreeSet;
use std::path::Path;

use git_quorum_core::id::Oid;

use super::files::{Special, path_below};
use crate::repo::process::git::GitCommand;
use crate::repo::{Objects, RepoError};

impl Objects {
    /// Writes the files again that the attributes of a commit convert. `directory` has its export.
    pub(super) fn convert(
        &self,
        commit: Oid,
        directory: &Path,
        special: &mut Special,
    ) -> Result<(), RepoError> {
        if !std::mem::take(&mut special.has_attributes) {
            return Ok(());
        }
        let repo = self.repo();
        let empty = repo.empty_repository()?;
        let alternates = empty.path().join("objects/info/alternates");
        let objects = repo.git_dir().join("objects");
        std::fs::write(&alternates, objects.as_os_str().as_encoded_bytes())
            .map_err(RepoError::io(&alternates))?;
        let git = |name| {
            GitCommand::new(repo.environment(), directory, name)
                .git_dir(empty.path())
                .env("GIT_WORK_TREE", directory)
                .env("GIT_ATTR_NOSYSTEM", "1")
                .env("GIT_CONFIG_NOSYSTEM", "1")
                .env("GIT_CONFIG_GLOBAL", "/dev/null")
                .config("core.attributesFile", "")
                .config("core.autocrlf", "false")
        };
        git("read-tree").arg(commit.to_string()).run()?;
        let all = git("ls-files").arg("-z").run()?.stdout;
        let mut paths = Vec::new();
        for path in all.split(|byte| *byte == 0).filter(|it| !it.is_empty()) {
            if special.wants(&path_below(directory, path)) {
                paths.extend([path, b"\0"].concat());
            }
        }
        let attributes = git("check-attr")
            .args(["--cached", "-z", "--stdin"])
            .args(["eol", "ident", "working-tree-encoding"])
            .input(paths)
            .run()?;
        let fields: Vec<_> = attributes.stdout.split(|byte| *byte == 0).collect();
        let mut converted = BTreeSet::new();
        for [path, _attribute, value] in fields.as_chunks::<3>().0 {
            if !matches!(*value, b"unspecified" | b"unset" | b"lf") {
                converted.insert(*path);
            }
        }
        if !converted.is_empty() {
            git("checkout-index")
                .args(["--force", "-z", "--stdin"])
                .input(Vec::from_iter(converted).join(&0))
                .run()?;
        }
        Ok(())
    }
}
