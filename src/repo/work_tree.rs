//! The files and the `HEAD` of the user's own working tree.

use super::working_trees::IN_PROGRESS;
use super::{Repo, RepoError};
use crate::id::Oid;

/// The paths of a working tree that differ from its `HEAD`. Ignored files do not count.
#[derive(Debug, Default)]
pub(crate) struct Uncommitted {
    /// Files that are changed, staged or deleted.
    pub changed: Vec<String>,
    /// Files and directories that Git does not track.
    pub untracked: Vec<String>,
}

impl Repo {
    pub(crate) fn uncommitted(&self) -> Result<Uncommitted, RepoError> {
        let mut found = Uncommitted::default();
        if self.is_bare() {
            return Ok(found);
        }
        let status = self
            .git("status")
            .env("GIT_OPTIONAL_LOCKS", "0")
            .args(["--porcelain", "-z", "--no-renames"])
            .arg("--untracked-files=normal")
            .run()?;
        for record in String::from_utf8_lossy(&status.stdout).split('\0') {
            match record.split_at_checked("XY ".len()) {
                Some(("?? ", path)) if self.is_device(path) => {}
                Some(("?? ", path)) => found.untracked.push(path.to_owned()),
                Some((_, path)) => found.changed.push(path.to_owned()),
                None => {}
            }
        }
        Ok(found)
    }

    /// Sandboxes mount `/dev/null` over files that an agent must not create. Git lists these too.
    fn is_device(&self, path: &str) -> bool {
        let metadata = self.work_dir.join(path).symlink_metadata();
        metadata.is_ok_and(|it| !it.is_file() && !it.is_dir() && !it.is_symlink())
    }

    /// Returns whether a merge or a rebase has stopped halfway in this working tree.
    pub(crate) fn is_merging(&self) -> bool {
        IN_PROGRESS.iter().any(|it| self.own_dir.join(it).exists())
    }

    /// Returns whether a cherry-pick or a revert has stopped here.
    pub(crate) fn is_picking(&self) -> bool {
        ["CHERRY_PICK_HEAD", "REVERT_HEAD"]
            .iter()
            .any(|it| self.own_dir.join(it).exists())
    }

    /// Checks out a commit, and moves the current branch there. Git refuses to overwrite a file that
    /// is in no commit.
    pub(crate) fn move_head(&self, to: Oid) -> Result<(), RepoError> {
        let head = self.head()?;
        let place = match head.as_ref().and_then(|it| it.strip_prefix("refs/heads/")) {
            Some(branch) => format!("--force-create={branch}"),
            None => "--detach".to_owned(),
        };
        self.git("switch")
            .args(["--quiet", "--no-overwrite-ignore", &place])
            .arg(to.to_string())
            .run()?;
        Ok(())
    }
}
