//! Remembers the SHA-256 of large blobs and of whole trees, so that each of them is hashed once.
//!
//! A file in the git directory has a line for each object: its id in Git, and the digest. The file
//! can be deleted at any time. Knows nothing of what the digests are for.

use std::fs;
use std::path::PathBuf;

use git_quorum_core::id::{Digest, Oid};

use crate::repo::{Objects, Repo, RepoError};

impl Objects {
    /// Makes this object database use the digests that were remembered, and remember new ones.
    ///
    /// The digests are looked up by Git's ids, which are SHA-1 in most repositories. A blob with a
    /// colliding id would get another blob's digest, so a full verification must not call this.
    pub(crate) fn remember_digests(&mut self) {
        self.remembers_digests = true;
    }
}

impl Repo {
    /// Hashes all files of a commit once, for this repository and for `others`. The first change of a
    /// branch needs that digest.
    pub fn remember_state_root(&self, commit: Oid, others: &[&Repo]) -> Result<(), RepoError> {
        let objects = self.objects()?;
        let (tree, digest) = (objects.tree_of(commit)?, objects.state_root(Some(commit))?);
        for repo in others.iter().chain([&self]) {
            repo.remember_digest(tree, digest);
        }
        Ok(())
    }

    /// Returns the remembered digest of an object.
    pub(super) fn known_digest(&self, oid: Oid) -> Option<Digest> {
        let text = fs::read_to_string(self.digests_path()).ok()?;
        let id = oid.to_string();
        let mut lines = text.lines();
        lines.find_map(|line| line.strip_prefix(&id)?.strip_prefix(' ')?.parse().ok())
    }

    /// Remembers the digest of an object. Ignores failures: then it is computed again.
    pub(super) fn remember_digest(&self, oid: Oid, digest: Digest) {
        let path = self.digests_path();
        let known = fs::read_to_string(&path).unwrap_or_default();
        let new = format!("{oid} {digest}");
        let lines = known.lines().chain([new.as_str()]);
        let text: String = lines.map(|line| format!("{line}\n")).collect();
        self.write_cache(&path, text.as_bytes());
    }

    fn digests_path(&self) -> PathBuf {
        self.trusted_caches().join("digests")
    }
}
