//! Uploads the files of Git LFS to a remote. Starts `git lfs` only in a clone that uses it.

use git_quorum_core::id::Oid;
use git_quorum_forge_types::GitAddress;

use super::pre_push::PRE_PUSH;
use super::transport::checked;
use crate::repo::process::git::GitCommand;
use crate::repo::settings::present_hooks::Hooks;
use crate::repo::{Repo, RepoError, TransportError};

/// What `git lfs` calls the remote. Given only an address, it would use `origin` for a local one.
const REMOTE: &str = "quorum-lfs";

/// Returns the address at which Git LFS looks for the files of a repository by default.
pub fn lfs_address(url: &str) -> String {
    if GitAddress::parse(url).is_http() {
        let base = url.trim_end_matches('/').trim_end_matches(".git");
        format!("{base}.git/info/lfs")
    } else if url.starts_with('/') {
        format!("file://{url}")
    } else {
        url.to_owned()
    }
}

/// An upload that has not begun.
#[derive(Debug)]
pub struct LfsUpload {
    repo: Repo,
    /// The name or the address of the remote.
    remote: String,
    /// What Git would write to a `pre-push` hook. Unlike `git lfs push`, that takes a range of commits.
    update: String,
}

impl LfsUpload {
    fn new(repo: &Repo, remote: &str, name: &str, old: Option<Oid>, new: Oid) -> Self {
        let old = old.unwrap_or(new.format().zero());
        Self {
            repo: repo.clone(),
            remote: remote.to_owned(),
            update: format!("{new} {new} {name} {old}\n"),
        }
    }

    /// Uploads with the settings of the remote. Git LFS refuses files that others have locked.
    pub fn run(&self) -> Result<(), TransportError> {
        let address = self.repo.first_push_address(&self.remote)?;
        let words = [PRE_PUSH, checked(&self.remote)?, &address];
        self.finish(self.repo.git("lfs").args(words))
    }

    fn finish(&self, mut command: GitCommand) -> Result<(), TransportError> {
        let Self { repo, remote, .. } = self;
        if repo.remote_directory(remote).is_some() {
            // Git LFS runs Git inside this repository, which the user has named.
            command = command.config("safe.bareRepository", "all");
        }
        let mut output = command
            .limited(repo.time_limit(remote)?)
            .input(self.update.clone().into_bytes())
            .output()?;
        if output.status.success() {
            return Ok(());
        }
        // Git LFS names missing and locked files on its standard output.
        output.stderr.append(&mut output.stdout);
        Err(repo.failure("lfs", remote, &output))
    }
}

impl Repo {
    /// Returns what Git LFS would do before `git push` moves a ref from `old` to `new`: check the locks,
    /// also on files that it does not store, and upload. Returns `None` if it would do nothing.
    pub fn lfs_pre_push(
        &self,
        remote: &str,
        name: &str,
        old: Option<Oid>,
        new: Oid,
    ) -> Result<Option<LfsUpload>, RepoError> {
        if self.own_lfs_store()?.is_dir() && self.env.has("git-lfs") && self.runs_lfs(remote)? {
            return Ok(Some(LfsUpload::new(self, remote, name, old, new)));
        }
        self.lfs_upload(remote, name, old, new)
    }

    /// The same, but returns `None` unless there are files to upload.
    pub(crate) fn lfs_upload(
        &self,
        remote: &str,
        name: &str,
        old: Option<Oid>,
        new: Oid,
    ) -> Result<Option<LfsUpload>, RepoError> {
        if !self.runs_lfs(remote)? || !self.names_lfs_files(old, new)? {
            return Ok(None);
        }
        Ok(Some(LfsUpload::new(self, remote, name, old, new)))
    }

    /// Git LFS works from `pre-push`, so it does nothing in a clone without that hook, such as a panel's.
    fn runs_lfs(&self, remote: &str) -> Result<bool, RepoError> {
        Ok(!self.link(remote)?.refuses_lfs_files && self.hooks_for(PRE_PUSH)? != Hooks::Absent)
    }

    /// Uploads the files that a branch needs after a push from `old` to `new`, for a panel.
    pub fn push_lfs_files(
        &self,
        url: &str,
        branch: &str,
        (old, new): (Option<Oid>, Oid),
    ) -> Result<(), TransportError> {
        if !self.keep_lfs_files(old, new)? {
            return Ok(());
        }
        self.keep_lfs_files_of(url, old, new)?;
        let command = self
            .git("lfs")
            .config(&format!("remote.{REMOTE}.url"), checked(url)?)
            // An author's lock on a file must not stop her own change.
            .config("lfs.locksverify", "false")
            .args([PRE_PUSH, REMOTE, url]);
        LfsUpload::new(self, url, branch, old, new).finish(command)
    }

    /// Copies the needed files from a remote on this machine. Git LFS asks a server which files it
    /// has, but a push to a directory fails unless this clone has them all.
    fn keep_lfs_files_of(&self, url: &str, old: Option<Oid>, new: Oid) -> Result<(), RepoError> {
        if let Some(remote) = self.remote_directory(url) {
            self.clone()
                .with_sources([remote])
                .keep_lfs_files(old, new)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};

    use git_quorum_core::id::Digest;

    use crate::repo::testing::Sandbox;

    #[test]
    fn a_file_that_only_a_local_forge_has_is_not_missing() {
        let sandbox = Sandbox::new();
        let forge = sandbox.bare("forge");
        let clone = sandbox.bare("clone");
        let picture = sandbox.path().join("picture");
        fs::write(&picture, "picture").unwrap();
        let content = Digest::of(b"picture");
        let file = File::open(picture).unwrap();
        forge.add_lfs_file(content, file).unwrap();
        let pointer =
            format!("version https://git-lfs.github.com/spec/v1\noid sha256:{content}\nsize 7\n");
        let commit = sandbox.commit_text(&clone, &[], &[("a.png", pointer.as_str())]);

        let url = format!("file://{}", forge.git_dir().display());
        clone.keep_lfs_files_of(&url, None, commit).unwrap();
        let found = clone.find_lfs_files(None, commit).unwrap();
        assert!(found.contains_key(&content));
    }
}
