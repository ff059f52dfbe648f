//! Uploads the files of Git LFS to a remote. Starts `git lfs` only for commits that have some.

use super::transport::checked;
use crate::id::Oid;
use crate::repo::{Repo, TransportError};

/// What `git lfs` calls the remote. Given only an address, it would use `origin` for a local one.
const REMOTE: &str = "quorum-lfs";

/// Returns the address at which Git LFS looks for the files of a repository by default.
pub(crate) fn lfs_address(url: &str) -> String {
    if url.starts_with("http://") || url.starts_with("https://") {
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
    pub(crate) fn push_lfs_files(
        &self,
        url: &str,
        branch: &str,
        (old, new): (Option<Oid>, Oid),
    ) -> Result<(), TransportError> {
        if !self.keep_lfs_files(old, new)? {
            return Ok(());
        }
        let old = old.unwrap_or(new.format().zero());
        let mut output = self
            .git("lfs")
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
}
