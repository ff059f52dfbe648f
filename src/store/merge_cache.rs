//! Remembers what merges have shown, so that each command and each look need not repeat them.
//!
//! A file in the git directory has a line for each finding. A finding depends only on entries and
//! objects, so it stays true. The file can be deleted at any time. Gates and `verify` do not use it.

use std::fmt;
use std::path::PathBuf;

use super::loaded::Loaded;
use super::soundness::{Soundness, examine};
use crate::id::{Digest, EntryId};

/// How many findings the file keeps.
const KEPT: usize = 1024;

/// A claim that takes merges to prove or refute.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Claim {
    /// A renewal or batch matches its objects.
    Matches(EntryId),
    /// Under a charter, a first version conflicts with the decisions up to `base`.
    Conflicts(Carrying),
    /// Under a charter, the decisions up to `base` have made each edit of a first version.
    NothingLeft(Carrying),
}

/// A first version that would follow the decision `base` under a charter.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Carrying {
    pub first: EntryId,
    pub base: EntryId,
    pub charter: EntryId,
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (word, of) = match self {
            Self::Matches(id) => return write!(f, "matches {id}"),
            Self::Conflicts(of) => ("conflicts", of),
            Self::NothingLeft(of) => ("contained", of),
        };
        let digest = Digest::of(format!("{} {} {}", of.first, of.base, of.charter).as_bytes());
        write!(f, "{word} {digest}")
    }
}

impl Loaded {
    /// Compares a renewal or batch with its objects, unless this clone has done so before.
    pub(crate) fn soundness(&self, id: EntryId) -> Soundness {
        let (tally, objects) = (&self.tally, self.objects());
        let commit = tally.ref_change(id).and_then(|change| change.to);
        // Git prunes a merge that no ref keeps.
        let is_here = commit.is_some_and(|to| matches!(objects.contains(to), Ok(true)));
        match self.recall(Claim::Matches(id)) {
            Some(true) if is_here => return Soundness::Sound,
            Some(false) if is_here => return Soundness::Mismatched,
            _ => {}
        }
        let found = examine(tally, objects, id);
        if is_here && found != Soundness::Unknown {
            self.remember(Claim::Matches(id), found == Soundness::Sound);
        }
        found
    }

    /// Returns what [`Tally::current_version`](crate::consensus::Tally::current_version) does, or
    /// the renewal that another member has made since, if it matches its objects.
    pub(crate) fn current_version(&self, id: EntryId) -> EntryId {
        let tally = &self.tally;
        let mut others = tally.renewals_by_others(id);
        others.retain(|renewal| self.soundness(*renewal) == Soundness::Sound);
        let furthest = others
            .into_iter()
            .min_by_key(|renewal| !tally.is_accepted(*renewal));
        furthest.unwrap_or_else(|| tally.current_version(id))
    }

    /// Returns whether a claim holds. `None` if that is not remembered.
    pub(crate) fn recall(&self, claim: Claim) -> Option<bool> {
        let text = std::fs::read_to_string(self.findings_path()?).ok()?;
        let start = format!("{claim} ");
        text.lines()
            .find_map(|line| line.strip_prefix(&start)?.parse().ok())
    }

    /// Remembers whether a claim holds. Ignores failures: then it is computed again.
    pub(crate) fn remember(&self, claim: Claim, holds: bool) {
        let Some(path) = self.findings_path() else {
            return;
        };
        let known = std::fs::read_to_string(&path).unwrap_or_default();
        let mut text = format!("{claim} {holds}\n");
        text.extend(known.split_inclusive('\n').take(KEPT - 1));
        self.objects().repo().write_cache(&path, text.as_bytes());
    }

    /// `None` if no renewal under the charter reads lines. Then findings are cheap.
    fn findings_path(&self) -> Option<PathBuf> {
        let charter = self.charter()?;
        if charter.workflow().lines.is_empty() && !charter.version().merges_equal_edits {
            return None;
        }
        // Another version of the program may find something else.
        let name = concat!("merges-", env!("CARGO_PKG_VERSION"));
        Some(self.objects().repo().git_dir().join("quorum").join(name))
    }
}
