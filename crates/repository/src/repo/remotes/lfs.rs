//! Uploads the files of Git LFS to a remote. Starts `git lfs` only for commits that have some.

use git_quorum_forge_types::GitAddress;

use super::transport::checked;
use crate::id::Oid;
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

impl Repo {
    /// Uploads the files that a branch needs after a push from `old` to `new`.
    #[doc(hidden)]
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
        let old = old.unwrap_or(new.format().zero());
        let mut command = self.git("lfs");
        if self.remote_directory(url).is_some() {
            // Git LFS runs Git inside this repository, which the user has named.
            command = command.config("safe.bareRepository", "all");
        }
        let mut output = command
            .limited(self.time_limit(url)?)
            .config(&format!("remote.{REMOTE}.url"), checked(url)?)
            // An author's lock on a file must not stop her own change.
            .config("lfs.locksverify", "false")
            // Unlike `push`, this takes a range of commits.
            .args(["pre-push", REMOTE, url])
            .input(format!("{new} {new} {branch} {old}\n").into_bytes())
            .output()?;
        if output.status.success() {
            return Ok(());
        }
        // Git LFS names missing files on its standard output.
        output.stderr.append(&mut output.stdout);
        Err(self.failure("lfs", url, &output))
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

    use crate::id::Digest;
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
