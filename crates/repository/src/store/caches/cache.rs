//! Caches which entries outside the snapshot were verified. It holds digests of whole entries. The
//! signature of each such entry, and those of its precommits, were valid. The cache is a file in
//! the git directory. It can be deleted at any time.
//!
//! The cache identifies entries by their bytes, not by refs or ids. So no entry can profit from the
//! check of another entry. The cache may hold entries that no ref holds, such as those of a refused
//! push.

use std::cell::OnceCell;
use std::collections::HashSet;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Digest;

use crate::failpoint;
use crate::repo::{FileKind, Repo, Sharing};

/// The first line of the file. A program of another version ignores the file, because its checks
/// may differ.
const HEADER: &str = concat!(
    "git-quorum verified entries ",
    env!("CARGO_PKG_VERSION"),
    "\n"
);

/// The size of a digest in the file.
const DIGEST_BYTES: u64 = 32;

/// Which results of earlier runs a reader trusts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trust {
    /// Trust the clone's cached signatures and verdicts, and cache new results.
    Cache,
    /// Trust the cache, but write nothing. For objects that may be discarded.
    CacheReadOnly,
    /// Trust no earlier result: check everything and write nothing.
    Nothing,
}

impl Trust {
    pub fn reads(self) -> bool {
        self != Self::Nothing
    }

    pub fn writes(self) -> bool {
        self == Self::Cache
    }
}

/// The digests of verified entries, and those that are new since the file was read.
pub(in crate::store) struct VerifiedCache {
    path: PathBuf,
    trust: Trust,
    /// The content of the file. It is read on first use.
    cached: OnceCell<CachedDigests>,
    fresh: Vec<Digest>,
}

/// The content of the file when it was read.
#[derive(Default)]
struct CachedDigests {
    known: HashSet<Digest>,
    /// The length of the intact part of the file, in bytes. `None` if the file must be rewritten.
    whole: Option<u64>,
}

impl VerifiedCache {
    /// Opens the cache in a directory of caches. `trust` limits how it is used.
    pub(in crate::store) fn open(caches: &Path, trust: Trust) -> Self {
        let path = caches.join("verified");
        Self {
            path,
            trust,
            cached: OnceCell::new(),
            fresh: Vec::new(),
        }
    }

    /// Returns the content of the file. Reads the file if this is the first use.
    fn cached(&self) -> &CachedDigests {
        self.cached.get_or_init(|| {
            if self.trust.reads() {
                CachedDigests::read(&self.path)
            } else {
                CachedDigests::default()
            }
        })
    }

    /// Returns all digests. Returns `None` if no results of earlier runs are trusted.
    pub(in crate::store) fn known(&self) -> Option<&HashSet<Digest>> {
        self.trust.reads().then(|| &self.cached().known)
    }

    #[cfg(test)]
    fn contains(&self, raw: &Digest) -> bool {
        self.cached().known.contains(raw)
    }

    pub(in crate::store) fn add(&mut self, raw: Digest) {
        // Reads the file on first use, so that `get_mut` finds a value.
        self.cached();
        let cached = self.cached.get_mut();
        if cached.is_some_and(|cached| cached.known.insert(raw)) {
            self.fresh.push(raw);
        }
    }

    /// Writes the new digests. Ignores failures: the next run verifies these entries again.
    pub(in crate::store) fn save(&self, repo: &Repo) {
        if self.fresh.is_empty() || !self.trust.writes() {
            return;
        }
        let sharing = repo.sharing().map_err(std::io::Error::other);
        if let Err(error) = sharing.and_then(|sharing| self.write(sharing)) {
            tracing::debug!(kind = %error.kind(), "the verified signatures were not saved");
        }
    }

    /// Deletes all digests, because the snapshot now covers these entries. They stay true, so a
    /// file that cannot be deleted does no harm.
    pub(in crate::store) fn clear(&mut self) {
        let _ = fs::remove_file(&self.path);
        self.cached = OnceCell::from(CachedDigests::default());
        self.fresh.clear();
    }

    fn write(&self, sharing: Sharing) -> std::io::Result<()> {
        if let Some(directory) = self.path.parent() {
            sharing.create_own_folder(directory)?;
        }
        let Some(whole) = self.cached().whole else {
            return self.write_anew(sharing);
        };
        let mut file = fs::OpenOptions::new().append(true).open(&self.path)?;
        let length = file.metadata()?.len();
        if length < whole || !(length - HEADER.len() as u64).is_multiple_of(DIGEST_BYTES) {
            return self.write_anew(sharing);
        }
        // Append whole digests in one write, because other processes append whole digests too.
        let bytes: Vec<u8> = self.fresh.iter().flat_map(|d| *d.bytes()).collect();
        failpoint::check("cache.append")?;
        file.write_all(&bytes)
    }

    fn write_anew(&self, sharing: Sharing) -> std::io::Result<()> {
        let directory = self.path.parent().unwrap_or(Path::new("."));
        let mut file = sharing.temporary(directory, ".verified", FileKind::Plain)?;
        file.write_all(HEADER.as_bytes())?;
        let mut known: Vec<_> = self.cached().known.iter().collect();
        known.sort();
        let bytes: Vec<u8> = known.into_iter().flat_map(|d| *d.bytes()).collect();
        file.write_all(&bytes)?;
        failpoint::check("cache.persist")?;
        file.persist(&self.path)?;
        Ok(())
    }
}

impl CachedDigests {
    /// Reads the file. An unreadable file counts as empty.
    fn read(path: &Path) -> Self {
        let bytes = fs::read(path).unwrap_or_default();
        let Some(body) = bytes.strip_prefix(HEADER.as_bytes()) else {
            return Self::default();
        };
        // A torn write leaves a part of a digest at the end.
        let (digests, torn) = body.as_chunks();
        Self {
            known: digests.iter().copied().map(Digest::new).collect(),
            whole: Some((bytes.len() - torn.len()) as u64),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn stored_digests_are_found_again_and_a_damaged_file_adds_none() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let directory = &repo.trusted_caches();
        let digest = |n: u8| Digest::new([n; 32]);
        let mut cache = VerifiedCache::open(directory, Trust::Cache);
        cache.add(digest(1));
        cache.save(&repo);
        let mut cache = VerifiedCache::open(directory, Trust::Cache);
        assert!(cache.contains(&digest(1)) && !cache.contains(&digest(2)));
        cache.add(digest(2));
        cache.save(&repo);
        assert!(VerifiedCache::open(directory, Trust::Cache).contains(&digest(2)));

        // After a torn write and a later append, no digest is misread.
        let path = directory.join("verified");
        let mut bytes = fs::read(&path).unwrap();
        bytes.truncate(bytes.len() - 5);
        fs::write(&path, &bytes).unwrap();
        let mut cache = VerifiedCache::open(directory, Trust::Cache);
        assert!(cache.contains(&digest(1)) && !cache.contains(&digest(2)));
        cache.add(digest(3));
        cache.save(&repo);
        let cache = VerifiedCache::open(directory, Trust::Cache);
        assert!(
            cache.contains(&digest(1))
                && cache.contains(&digest(3))
                && cache.cached().known.len() == 2
        );

        let mut cache = VerifiedCache::open(directory, Trust::CacheReadOnly);
        assert!(cache.contains(&digest(1)));
        cache.add(digest(4));
        cache.save(&repo);
        assert!(!VerifiedCache::open(directory, Trust::Cache).contains(&digest(4)));
        assert!(
            VerifiedCache::open(directory, Trust::Nothing)
                .cached()
                .known
                .is_empty()
        );

        let mut cache = VerifiedCache::open(directory, Trust::Cache);
        cache.clear();
        assert!(!cache.contains(&digest(1)) && !path.exists());
        cache.add(digest(5));
        cache.save(&repo);
        let cache = VerifiedCache::open(directory, Trust::Cache);
        assert!(cache.contains(&digest(5)) && cache.cached().known.len() == 1);

        fs::write(&path, "rubbish").unwrap();
        assert!(
            VerifiedCache::open(directory, Trust::Cache)
                .cached()
                .known
                .is_empty()
        );
    }
}
