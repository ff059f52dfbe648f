//! Packs the loose objects of a repository.

use std::path::Path;
use std::time::Duration;

use crate::repo::object_store::ObjectStore;
use crate::repo::{Repo, RepoError};

/// Git's defaults for `gc.auto` and `gc.autoPackLimit`.
const LOOSE_OBJECTS: usize = 6700;
const PACKS: usize = 50;

/// How long packing rests after a failure, such as a full disk.
const REST: Duration = Duration::from_secs(3600);

impl Repo {
    /// Packs the objects when `git fetch` would start its maintenance. That itself would also prune
    /// objects and lock refs.
    pub fn pack_if_due(&self) -> Result<(), RepoError> {
        let mark = self.quorum_dir().join("packing-failed");
        let failed = mark.metadata().and_then(|it| it.modified());
        if failed.is_ok_and(|time| time.elapsed().is_ok_and(|since| since < REST))
            || !self.needs_packing()?
        {
            return Ok(());
        }
        let packed = self.repack(self.git_dir());
        if packed.is_err() || self.needs_packing()? {
            self.write_cache(&mark, b"");
        }
        packed
    }

    fn needs_packing(&self) -> Result<bool, RepoError> {
        let loose = self.threshold("gc.auto", LOOSE_OBJECTS)?;
        let packs = self.threshold("gc.autoPackLimit", PACKS)?;
        let is_off =
            self.config("maintenance.auto")?.is_some() && !self.is_on("maintenance.auto")?;
        if is_off || loose == 0 {
            return Ok(false);
        }
        let store = ObjectStore::own(self.git_dir());
        Ok(store.estimate_loose_objects() > loose || (packs > 0 && store.count_packs() > packs))
    }

    /// Reads a threshold of Git's maintenance. Returns 0 if it is switched off.
    fn threshold(&self, key: &str, default: usize) -> Result<usize, RepoError> {
        let Some(text) = self.config(key)? else {
            return Ok(default);
        };
        if let Ok(number) = text.parse() {
            return Ok(number);
        }
        // It may have a unit, or be negative.
        let printed = self
            .git("config")
            .args(["--type=int", "--get", key])
            .run()?;
        Ok(printed.text().trim().parse().unwrap_or(0))
    }

    /// Returns whether Git finds every object that the refs reach whole.
    pub fn passes_fsck(&self) -> Result<bool, RepoError> {
        let command = self.git("fsck").args(["--no-dangling", "--no-progress"]);
        Ok(command.output()?.status.success())
    }

    /// Packs the objects in a git directory, if it has more than `most` loose ones. Git gets the
    /// environment of this repository.
    pub fn pack_objects_of(&self, git_dir: &Path, most: usize) -> Result<(), RepoError> {
        if ObjectStore::own(git_dir).loose_objects().count() <= most {
            return Ok(());
        }
        self.repack(git_dir)
    }

    /// A geometric repack keeps every object, also one that no ref reaches, and locks no ref. It
    /// rewrites only the small packs. So pushes and fetches go on beside it. Without `-l`, it would copy
    /// the objects that the repository borrows.
    fn repack(&self, git_dir: &Path) -> Result<(), RepoError> {
        self.git_in(git_dir, "repack")
            .config("repack.writeBitmaps", "false")
            .config("pack.threads", "1")
            .args(["--geometric=2", "-d", "-l", "-n", "-q"])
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
