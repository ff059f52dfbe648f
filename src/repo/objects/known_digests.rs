//! Remembers the SHA-256 of large blobs, so that each of them is hashed once on a machine.
//!
//! A file in the git directory has a line for each blob: its id in Git, and the digest. The file
//! can be deleted at any time. Knows nothing of what the digests are for.

use std::fs;
use std::path::PathBuf;

use crate::id::{Digest, Oid};
use crate::repo::{Objects, Repo};

impl Objects {
    /// Makes this object database use the digests that were remembered, and remember new ones.
    ///
    /// The digests are looked up by Git's ids, which are SHA-1 in most repositories. A blob with a
    /// colliding id would get another blob's digest, so a full verification must not call this.
    pub fn remember_digests(&mut self) {
        self.remembers_digests = true;
    }
}

impl Repo {
    /// Returns the remembered digest of a blob.
    pub(super) fn known_digest(&self, blob: Oid) -> Option<Digest> {
        let text = fs::read_to_string(self.digests_path()).ok()?;
        let id = blob.to_string();
        let mut lines = text.lines();
        lines.find_map(|line| line.strip_prefix(&id)?.strip_prefix(' ')?.parse().ok())
    }

    /// Remembers the digest of a blob. Ignores failures: then it is computed again.
    pub(super) fn remember_digest(&self, blob: Oid, digest: Digest) {
        let path = self.digests_path();
        let known = fs::read_to_string(&path).unwrap_or_default();
        let new = format!("{blob} {digest}");
        let lines = known.lines().chain([new.as_str()]);
        let text: String = lines.map(|line| format!("{line}\n")).collect();
        self.write_cache(&path, text.as_bytes());
    }

    fn digests_path(&self) -> PathBuf {
        self.git_dir().join("quorum").join("digests")
    }
}
