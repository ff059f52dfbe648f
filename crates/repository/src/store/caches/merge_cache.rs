//! Remembers what merges and walks through the history have shown, so that nobody repeats them.
//!
//! A file in the git directory has a line for each finding. A finding depends only on entries and
//! objects, so it stays true. The file can be deleted at any time. Gates and `verify` do not use it.

use std::collections::HashMap;
use std::fmt;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use git_quorum_core::id::{Digest, EntryId, Oid};

use crate::repo::Repo;

/// A file of this size starts anew. It holds over 2,000 findings, and a landing outdates most.
const FILE_BYTES: u64 = 1 << 18;

/// The most findings that a long-running process keeps.
const FINDINGS_IN_MEMORY: usize = 8192;

/// A claim that takes many objects to prove or refute.
#[derive(Debug, Clone, Copy)]
pub enum Claim {
    /// A renewal or batch matches its objects.
    Matches(EntryId),
    /// Under a charter, a first version conflicts with the decisions up to `base`.
    Conflicts(Carrying),
    /// Under a charter, the decisions up to `base` have made each edit of a first version.
    NothingLeft(Carrying),
    /// A commit descends from the start of a first version, and not from that version.
    Diverges(Oid, EntryId),
    /// A commit has everything that a first version would bring.
    Includes(Oid, EntryId),
}

/// A first version that would follow the decision `base` under a charter.
#[derive(Debug, Clone, Copy)]
pub struct Carrying {
    pub first: EntryId,
    pub base: EntryId,
    pub charter: EntryId,
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (word, of) = match self {
            Self::Matches(id) => return write!(f, "matches {id}"),
            Self::Diverges(commit, id) => return write!(f, "diverges {commit} {id}"),
            Self::Includes(commit, id) => return write!(f, "includes {commit} {id}"),
            Self::Conflicts(of) => ("conflicts", of),
            Self::NothingLeft(of) => ("contained", of),
        };
        let digest = Digest::of(format!("{} {} {}", of.first, of.base, of.charter).as_bytes());
        write!(f, "{word} {digest}")
    }
}

/// The findings of a clone. The file is read once, because a list asks about every open change.
#[derive(Default)]
pub(in crate::store) struct MergeCache(OnceLock<Mutex<HashMap<String, bool>>>);

impl MergeCache {
    pub(crate) fn get(&self, repo: &Repo, claim: Claim) -> Option<bool> {
        self.findings(repo).get(&claim.to_string()).copied()
    }

    pub(crate) fn insert(&self, repo: &Repo, claim: Claim, holds: bool) {
        let mut findings = self.findings(repo);
        if findings.len() >= FINDINGS_IN_MEMORY {
            findings.clear();
        }
        findings.insert(claim.to_string(), holds);
        let path = path_in(repo);
        // One write keeps the line whole while other processes append theirs.
        let line = format!("{claim} {holds}\n");
        match File::options().append(true).open(&path) {
            Ok(mut file) if file.metadata().is_ok_and(|it| it.len() < FILE_BYTES) => {
                // A finding that is lost is computed again.
                let _ = file.write_all(line.as_bytes());
            }
            _ => repo.write_cache(&path, line.as_bytes()),
        }
    }

    fn findings(&self, repo: &Repo) -> MutexGuard<'_, HashMap<String, bool>> {
        self.0
            .get_or_init(|| Mutex::new(read_findings(repo)))
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

fn path_in(repo: &Repo) -> PathBuf {
    // Another version of the program may find something else.
    let name = concat!("merges-", env!("CARGO_PKG_VERSION"));
    repo.trusted_caches().join(name)
}

/// Skips damaged lines. A file that cannot be read counts as empty.
fn read_findings(repo: &Repo) -> HashMap<String, bool> {
    let bytes = fs::read(path_in(repo)).unwrap_or_default();
    let mut findings = HashMap::new();
    for line in String::from_utf8_lossy(&bytes).lines() {
        if let Some((claim, word)) = line.rsplit_once(' ')
            && let Ok(holds) = word.parse::<bool>()
        {
            findings.insert(claim.to_owned(), holds);
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn findings_outlive_their_process_and_damage_until_the_file_is_full() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let claims = [1, 2, 3].map(|byte| Claim::Matches(EntryId::new([byte; 32])));
        let stored = || claims.map(|it| MergeCache::default().get(&repo, it));
        let cache = MergeCache::default();
        cache.insert(&repo, claims[0], true);
        let mut file = File::options().append(true).open(path_in(&repo)).unwrap();
        file.write_all(b"\xff tr\n").unwrap();
        cache.insert(&repo, claims[1], false);
        assert_eq!(stored(), [Some(true), Some(false), None]);

        file.set_len(FILE_BYTES).unwrap();
        cache.insert(&repo, claims[2], true);
        assert_eq!(stored(), [None, None, Some(true)]);
        assert_eq!(cache.get(&repo, claims[0]), Some(true));
    }
}
