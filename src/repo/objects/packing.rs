//! Packs the loose objects of a repository.

use std::path::Path;

use crate::repo::object_store::ObjectStore;
use crate::repo::{Repo, RepoError};

impl Repo {
    /// Returns whether Git finds every object that the refs reach whole.
    pub(crate) fn passes_fsck(&self) -> Result<bool, RepoError> {
        let command = self.git("fsck").args(["--no-dangling", "--no-progress"]);
        Ok(command.output()?.status.success())
    }

    /// Packs the objects in a git directory, if it has more than `most` loose ones. Git gets the
    /// environment of this repository.
    ///
    /// A geometric repack keeps every object, also one that no ref reaches, and locks no ref. It
    /// rewrites only the small packs. So pushes and fetches go on beside it.
    pub(crate) fn pack_objects_of(&self, git_dir: &Path, most: usize) -> Result<(), RepoError> {
        if ObjectStore::own(git_dir).loose_objects().count() <= most {
            return Ok(());
        }
        self.git_in(git_dir, "repack")
            .config("repack.writeBitmaps", "false")
            .config("pack.threads", "1")
            .args(["--geometric=2", "-d", "-n", "-q"])
            .run()?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn packing_begins_above_the_limit_and_keeps_objects_that_no_ref_reaches() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("repo");
        let git = |args: &[&str]| sandbox.git(repo.git_dir(), args);
        let mut unreachable = Vec::new();
        // Later rounds merge the packs of the earlier ones.
        for round in 0..4 {
            for number in 0..3 {
                let file = repo.git_dir().join("content");
                std::fs::write(&file, format!("{round} {number}")).unwrap();
                unreachable.push(git(&["hash-object", "-w", file.to_str().unwrap()]));
            }
            repo.pack_objects_of(repo.git_dir(), 3).unwrap();
            assert!(git(&["count-objects"]).starts_with("3 objects"));
            repo.pack_objects_of(repo.git_dir(), 2).unwrap();
            assert!(git(&["count-objects"]).starts_with("0 objects"));
        }
        for object in unreachable {
            git(&["cat-file", "-e", object.trim()]);
        }
    }
}
