//! Temporary directories and files that only this process uses: a directory for objects that are
//! read and not kept, an empty repository, and files without names. Knows nothing of what they
//! hold.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use tempfile::TempDir;

use super::process::git::GitCommand;
use super::repository::quoted;
use super::{Repo, RepoError};

impl Repo {
    /// Returns the same repository, except that new objects go into a temporary directory. The
    /// directory is deleted with the last copy of the returned value.
    ///
    /// To fetch refspecs without a destination then changes nothing in the repository.
    pub fn with_scratch_objects(&self) -> Result<Repo, RepoError> {
        let parent = self.env.temp_dir();
        let failed = RepoError::io(&parent);
        let directory = tempfile::tempdir_in(&parent).map_err(failed)?;
        // libgit2 finds later packs only in a directory that exists when it opens the database.
        std::fs::create_dir(directory.path().join("pack")).map_err(failed)?;
        Ok(Repo {
            scratch: Some(Arc::new(directory)),
            ..self.clone()
        })
    }

    /// Creates an empty bare repository in a temporary directory, with the object format of this
    /// one.
    pub(super) fn empty_repository(&self) -> Result<TempDir, RepoError> {
        let parent = self.env.temp_dir();
        let directory = tempfile::tempdir_in(&parent).map_err(RepoError::io(&parent))?;
        let path = directory.path().to_string_lossy().into_owned();
        // A submodule has this variable, and Git creates no bare repository with it.
        let mut env = self.env.clone();
        env.unset("GIT_WORK_TREE");
        GitCommand::new(&env, &self.work_dir, "init")
            .configs(&self.no_hooks()?)
            .arg(format!("--object-format={}", self.object_format().name()))
            .args(["--quiet", "--bare", "--template=", &path])
            .run()?;
        Ok(directory)
    }

    /// Returns a command that runs in an empty repository, and sees the objects of this one.
    pub(super) fn git_beside(&self, empty: &TempDir, name: &'static str) -> GitCommand {
        let own = self.common_dir.join("objects");
        let command = self.git_in(empty.path(), name);
        match self.scratch_objects() {
            Some(scratch) => command
                .env("GIT_OBJECT_DIRECTORY", scratch)
                .env("GIT_ALTERNATE_OBJECT_DIRECTORIES", quoted(&own)),
            None => command.env("GIT_OBJECT_DIRECTORY", own),
        }
    }

    /// Creates a temporary file that no other process can open, and that is gone when it is closed.
    pub(crate) fn file_without_name(&self) -> io::Result<File> {
        tempfile::tempfile_in(self.env.temp_dir())
    }

    /// Returns the temporary directory for new objects. `None` if they go into the repository.
    pub(super) fn scratch_objects(&self) -> Option<&Path> {
        self.scratch.as_ref().map(|directory| directory.path())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::path::PathBuf;

    use super::*;
    use crate::repo::testing::Sandbox;

    /// Returns the content of every file below a directory.
    fn files(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
        let mut found = BTreeMap::new();
        for entry in std::fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                found.extend(files(&path));
            } else {
                let content = std::fs::read(&path).unwrap();
                found.insert(path, content);
            }
        }
        found
    }

    #[test]
    fn what_is_fetched_into_the_temporary_directory_can_be_read_and_leaves_nothing_behind() {
        let sandbox = Sandbox::new();
        // Git would split a list of directories at the colon.
        let (here, there) = (sandbox.bare("a:b"), sandbox.bare("there"));
        let known = sandbox.commit_text(&here, &[], &[("f", "1")]);
        let fetched = sandbox.commit_text(&there, &[], &[("f", "2")]);
        let args = ["update-ref", "refs/heads/main", &fetched.to_string()];
        sandbox.git(there.git_dir(), &args);
        let before = files(here.git_dir());

        let scratch = here.with_scratch_objects().unwrap();
        let objects = scratch.objects().unwrap();
        let address = there.git_dir().to_str().unwrap();
        let refspecs = ["refs/heads/main".to_owned()];
        scratch.fetch(address, &refspecs).unwrap();
        assert!(objects.contains(fetched).unwrap() && objects.contains(known).unwrap());
        assert_eq!(
            scratch.resolve(&fetched.to_string()).unwrap(),
            Some(fetched)
        );
        let written = objects.write_blob(b"x").unwrap();
        assert!(objects.contains(written).unwrap());

        let directory = scratch.scratch_objects().unwrap().to_owned();
        assert!(!here.objects().unwrap().contains(fetched).unwrap());
        assert_eq!(files(here.git_dir()), before);
        drop((scratch, objects));
        assert!(!directory.exists());
    }
}
