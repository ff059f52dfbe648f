//! Answers questions about a loaded ledger from the clone's cache of merges.

use git_quorum_core::id::EntryId;

use super::merge_cache::Claim;
use crate::repo::RepoError;
use crate::store::changes::soundness::{Soundness, examine};
use crate::store::read::loaded::Loaded;

impl Loaded {
    /// Compares a renewal or batch with its objects, unless this clone has done so before.
    pub fn soundness(&self, id: EntryId) -> Soundness {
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

    /// Returns what [`Tally::current_version`](git_quorum_core::consensus::Tally::current_version)
    /// does, or the renewal that another member has made since, if it matches its objects.
    pub fn current_version(&self, id: EntryId) -> EntryId {
        let tally = &self.tally;
        let mut others = tally.renewals_by_others(id);
        others.retain(|renewal| self.soundness(*renewal) == Soundness::Sound);
        let furthest = others
            .into_iter()
            .min_by_key(|renewal| !tally.is_accepted(*renewal));
        furthest.unwrap_or_else(|| tally.current_version(id))
    }

    /// Returns whether a claim holds. `None` if that is not remembered.
    pub fn recall(&self, claim: Claim) -> Option<bool> {
        self.merges.get(self.objects().repo(), claim)
    }

    /// Remembers whether a claim holds.
    pub fn remember(&self, claim: Claim, holds: bool) {
        self.merges.insert(self.objects().repo(), claim, holds);
    }

    /// Returns whether a claim holds. Calls `compute` unless that is remembered.
    pub fn recall_or(
        &self,
        claim: Claim,
        compute: impl FnOnce() -> Result<bool, RepoError>,
    ) -> Result<bool, RepoError> {
        if let Some(known) = self.recall(claim) {
            return Ok(known);
        }
        let holds = compute()?;
        self.remember(claim, holds);
        Ok(holds)
    }
}
