//! The everyday commands that `start` runs on a user's behalf: commit, fast-forward, track.

use super::process::git::parse_oid;
use super::{Expect, RefEdit, Repo, RepoError};
use crate::id::Oid;

impl Repo {
    /// Adds a commit to a branch that is at `parent` and is not checked out. It writes these files
    /// into the top directory, and is not signed. `identity` is a name and an email address.
    pub(crate) fn commit_files(
        &self,
        (branch, parent): (&str, Oid),
        files: &[(&str, Vec<u8>)],
        message: &str,
        identity: (&str, &str),
    ) -> Result<(), RepoError> {
        let tree = self.objects()?.tree_with_files(parent, files)?;
        let output = self
            .git("commit-tree")
            .config("user.name", identity.0)
            .config("user.email", identity.1)
            .args(["--no-gpg-sign", "-m", message, "-p"])
            .args([parent.to_string(), tree.to_string()])
            .run()?;
        let commit = parse_oid("commit-tree", output.stdout.trim_ascii())?;
        self.git("update-ref")
            .args([branch, &commit.to_string()])
            .run()?;
        Ok(())
    }

    /// Moves a branch forward, with the files if it is checked out here. Returns `false` if that
    /// would lose a commit, an edit or an ignored file, or if another working tree has the branch.
    pub(crate) fn fast_forward(&self, branch: &str, to: Oid) -> Result<bool, RepoError> {
        let old = self.read(branch)?;
        if old == Some(to) {
            return Ok(true);
        }
        if self.head()?.as_deref() == Some(branch) {
            // With `merge.autoStash`, Git would write conflict markers into edited files.
            let careful = ["--no-overwrite-ignore", "--no-autostash"];
            let merge = self
                .git("merge")
                .args(["--quiet", "--ff-only"])
                .args(careful);
            return Ok(merge.arg(to.to_string()).output()?.status.success());
        }
        if let Some(old) = old
            && (self.checked_out()?.contains_key(branch)
                || !self.objects()?.is_ancestor(old, to)?)
        {
            return Ok(false);
        }
        let edit = RefEdit {
            name: branch.to_owned(),
            old: old.map_or(Expect::Absent, Expect::Is),
            new: Some(to),
        };
        Ok(self.transaction(&[edit]).is_ok())
    }

    /// Removes a remote with its tracking refs, and ends the tracking of its branches.
    pub(crate) fn remove_remote(&self, name: &str) -> Result<(), RepoError> {
        self.git("remote").args(["remove", name]).run()?;
        Ok(())
    }

    /// Stores a commit without parents that has one file. No ref leads to it.
    pub(crate) fn commit_of_one_file(&self, name: &str, text: &str) -> Result<Oid, RepoError> {
        let objects = self.objects()?;
        let blob = objects.write_blob(text.as_bytes())?;
        let listing = format!("100644 blob {blob}\t{name}\n");
        let tree = self.git("mktree").input(listing.into()).run()?.stdout;
        let (tree, by) = (String::from_utf8_lossy(&tree), "git-quorum <> 0 +0000");
        let raw = format!("tree {tree}author {by}\ncommitter {by}\n\nAdd {name}\n");
        objects.write_commit(raw.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use crate::repo::testing::Sandbox;

    #[test]
    fn a_fast_forward_overwrites_no_ignored_untracked_or_edited_file() {
        for name in ["ignored", "untracked", "edited"] {
            let sandbox = Sandbox::new();
            let repo = sandbox.with_worktree("clone");
            repo.set_config("merge.autoStash", "true").unwrap();
            let branch = repo.head().unwrap().unwrap();
            let ignore = (".gitignore", "ignored\n");
            let old = sandbox.commit_text(&repo, &[], &[ignore, ("edited", "old\n")]);
            assert!(repo.fast_forward(&branch, old).unwrap());
            let new = sandbox.commit_text(&repo, &[old], &[ignore, (name, "new\n")]);
            let file = repo.work_dir().join(name);
            fs::write(&file, "hers\n").unwrap();
            assert!(!repo.fast_forward(&branch, new).unwrap(), "{name}");
            assert_eq!(fs::read_to_string(&file).unwrap(), "hers\n");
        }
    }
}
