//! Reads a ledger from its refs. Starts from the snapshot of an earlier run, and adds only the
//! entries that are newer.

use std::collections::BTreeMap;

use git_quorum_core::consensus::{Tally, leads_to};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LedgerRefs, ParsedEntry, Reject, RejectReason, parse};

use super::budget::{Budget, Measure};
use super::loaded::{LaneProblem, Loaded};
use super::reading::read_entry;
use crate::repo::{Repo, RepoError};
use crate::store::caches::cache::Trust;
use crate::store::caches::snapshot::Snapshot;
use crate::store::caches::spill::Spilled;

/// The reason why a ledger cannot be read at all.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// The repository could not be read.
    #[error(transparent)]
    Repo(#[from] RepoError),
    /// The repository has no ledger.
    #[error("there is no ledger in this repository")]
    NoLedger,
    /// The repository has several ledgers, and none is pinned.
    #[error("several ledgers here: {}; name one", list(.0))]
    Several(Vec<EntryId>),
    /// The genesis ref does not hold the expected ledger.
    #[error("the genesis entry of ledger {ledger} is not what it should be: {why}")]
    Genesis {
        /// The id of the expected ledger.
        ledger: String,
        /// What is wrong.
        why: String,
    },
    /// The ledger decided to use a format version that this program does not know.
    #[error(
        "the ledger has decided a charter of format version {0} that this git-quorum cannot \
         follow, so it gives no verdict"
    )]
    UpgradeNeeded(u64),
}

fn list(ids: &[EntryId]) -> String {
    let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
    ids.join(", ")
}

/// The number of new entries that justify a new snapshot. About here, reading them on each run
/// costs as much as writing a snapshot once.
const WORTH_A_SNAPSHOT: usize = 16;

/// The result of a refresh.
#[derive(Debug, PartialEq, Eq)]
pub enum Refreshed {
    /// All entries of the refs are in the ledger.
    All,
    /// The new entries exceed the budget.
    TooMuch,
    /// The refs no longer lead to every entry that they led to before.
    WentBack,
    /// A lane does not lead to a well-formed entry of its owner.
    Damaged(LaneProblem),
}

/// Returns the ids of the ledgers whose genesis is in this repository.
pub fn find_ledgers(repo: &Repo) -> Result<Vec<EntryId>, RepoError> {
    let mut found = Vec::new();
    for (name, oid, entry) in genesis_refs(repo)? {
        if let Ok(entry) = entry
            && entry.is_genesis()
            && entry.check_format(oid.format()).is_ok()
            && LedgerRefs::of(entry.id).genesis() == name
        {
            found.push(entry.id);
        }
    }
    Ok(found)
}

/// Returns whether [`find_ledgers`] leaves out a genesis because it has an unknown format version.
pub fn has_newer_ledger(repo: &Repo) -> Result<bool, RepoError> {
    let mut rejects = genesis_refs(repo)?.into_iter().filter_map(|it| it.2.err());
    Ok(rejects.any(|it| it.reason == RejectReason::UnknownVersion))
}

/// The name and the value of a ref, with the entry that it points to.
type GenesisRef = (String, Oid, Result<ParsedEntry, Reject>);

fn genesis_refs(repo: &Repo) -> Result<Vec<GenesisRef>, RepoError> {
    let objects = repo.objects()?;
    let mut found = Vec::new();
    for (name, oid) in repo.list(&["refs/quorum/"])? {
        if name.ends_with("/genesis") {
            let entry = read_entry(&objects, oid)?.and_then(|raw| parse(&raw));
            found.push((name, oid, entry));
        }
    }
    Ok(found)
}

/// Reads the ledger with this id.
pub fn load(repo: &Repo, ledger: EntryId, trust: Trust) -> Result<Loaded, LoadError> {
    let tips = repo.list(&[LedgerRefs::of(ledger).prefix()])?;
    load_from_tips(repo, ledger, tips, trust)
}

/// Reads the ledger with this id. `tips` are the ledger's refs, which the caller has listed.
pub fn load_from_tips(
    repo: &Repo,
    ledger: EntryId,
    tips: BTreeMap<String, Oid>,
    trust: Trust,
) -> Result<Loaded, LoadError> {
    let name = LedgerRefs::of(ledger).genesis();
    let genesis = *tips.get(&name).ok_or(LoadError::NoLedger)?;
    load_between(repo, ledger, genesis, tips, trust)
}

/// Reads the ledger with this id from its genesis commit, which no ref holds yet.
pub fn load_from_genesis(
    repo: &Repo,
    ledger: EntryId,
    genesis: Oid,
    trust: Trust,
) -> Result<Loaded, LoadError> {
    let tips = repo.list(&[LedgerRefs::of(ledger).prefix()])?;
    load_between(repo, ledger, genesis, tips, trust)
}

fn load_between(
    repo: &Repo,
    ledger: EntryId,
    genesis: Oid,
    tips: BTreeMap<String, Oid>,
    trust: Trust,
) -> Result<Loaded, LoadError> {
    let mut extended = None;
    if trust.reads()
        && let Some(snapshot) = Snapshot::read(&repo.trusted_caches(), ledger)
    {
        extended = extend(repo, snapshot, genesis, &tips, trust)?;
    }
    let (mut loaded, known_entries) = match extended {
        Some(extended) => extended,
        None => (read_whole(repo, ledger, genesis, tips, trust)?, 0),
    };
    if let Some(version) = loaded.tally.upgrade_needed() {
        return Err(LoadError::UpgradeNeeded(version));
    }
    let entries = loaded.tally.dag().entries().len();
    let new_entries = entries.saturating_sub(known_entries);
    let is_due = new_entries >= WORTH_A_SNAPSHOT && trust.writes() && loaded.fits_a_snapshot();
    if is_due && loaded.save_snapshot() {
        loaded.cache.clear();
    }
    Ok(loaded)
}

/// Reads and judges all entries.
fn read_whole(
    repo: &Repo,
    ledger: EntryId,
    genesis: Oid,
    tips: BTreeMap<String, Oid>,
    trust: Trust,
) -> Result<Loaded, LoadError> {
    let wrong = |why: String| LoadError::Genesis {
        ledger: ledger.to_string(),
        why,
    };
    let objects = repo.objects()?;
    let raw = read_entry(&objects, genesis)?;
    let parsed = raw
        .and_then(|raw| parse(&raw))
        .map_err(|reject| wrong(reject.to_string()))?;
    if parsed.id != ledger {
        return Err(wrong(format!("it is {}", parsed.id)));
    }
    let tally = Tally::found(parsed, genesis).map_err(|reject| wrong(reject.to_string()))?;
    let mut loaded = Loaded::new(tally.clone(), tips.clone(), objects, trust);
    loaded.spilled = Some(Spilled::default());
    loaded.add_in_order();
    loaded.load_all_lanes()?;
    if !loaded.settle_agreements() {
        // Somebody has signed a wrong agreement statement. That is rare enough to start again, and
        // to check each signature before its vote counts.
        loaded = Loaded::new(tally, tips, repo.objects()?, trust);
        loaded.spilled = Some(Spilled::default());
        loaded.load_all_lanes()?;
    }
    loaded.finish_moving_out(trust);
    loaded.save_cache();
    Ok(loaded)
}

/// Adds the entries that are newer than a snapshot. Also returns how many entries the snapshot has.
///
/// Returns `None` if the refs no longer lead to some entry of the snapshot. Then the snapshot would
/// show more than the refs do.
fn extend(
    repo: &Repo,
    snapshot: Snapshot,
    genesis: Oid,
    tips: &BTreeMap<String, Oid>,
    trust: Trust,
) -> Result<Option<(Loaded, usize)>, LoadError> {
    let (covered, tally) = (snapshot.tips, snapshot.tally);
    let known_entries = tally.dag().entries().len();
    let mut loaded = Loaded::new(tally, tips.clone(), repo.objects()?, trust);
    loaded.stored = Some(snapshot.stored);
    if covered.get(&loaded.refs.genesis()) != Some(&genesis) {
        return Ok(None);
    }
    loaded.load_all_lanes()?;
    loaded.save_cache();
    if !loaded.holds(&covered)? {
        return Ok(None);
    }
    Ok(Some((loaded, known_entries)))
}

impl Loaded {
    /// Writes the entries that a sync added to the snapshot, so that the next run does not
    /// judge them again. Does nothing for a short ledger.
    pub fn save_fetched(&mut self) {
        let is_long = self.tally.dag().entries().len() >= WORTH_A_SNAPSHOT;
        if is_long && self.fits_a_snapshot() && self.is_covered() && self.save_snapshot() {
            self.cache.clear();
        }
    }

    /// Returns whether the refs lead to every entry. A sync also judges lanes that it then
    /// refuses, and a snapshot must not show more than the refs do.
    fn is_covered(&self) -> bool {
        let dag = self.tally.dag();
        let ends = self.entries_at(self.covered().into_values());
        dag.authors()
            .flat_map(|member| dag.tips(member))
            .all(|tip| leads_to(dag, &ends, tip))
    }

    /// Returns the entries among these commits.
    fn entries_at(&self, commits: impl Iterator<Item = Oid>) -> Vec<EntryIndex> {
        let dag = self.tally.dag();
        commits.filter_map(|oid| dag.find_oid(oid)).collect()
    }

    /// Returns whether the refs still lead to every entry of these earlier values. A ref that moved
    /// forward, or another ref that covers the entry, also counts.
    fn holds(&self, covered: &BTreeMap<String, Oid>) -> Result<bool, RepoError> {
        let dag = self.tally.dag();
        // If two commits hold one entry, the refs may now hold the other commit.
        if dag.has_doubles() {
            return Ok(false);
        }
        let tips_now = self.entries_at(self.covered().into_values());
        for (name, oid) in covered {
            let Some(tip) = dag.find_oid(*oid) else {
                return Ok(false);
            };
            // Most lanes only move forward, so the ref of the same name comes first.
            let same_ref = self.tips.get(name).and_then(|oid| dag.find_oid(*oid));
            let mut candidates = same_ref.iter().chain(&tips_now);
            let is_held = candidates.any(|now| dag.reaches(tip, *now));
            if !is_held || !self.objects.contains(*oid)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn load_all_lanes(&mut self) -> Result<(), LoadError> {
        for (name, oid) in self.tips.clone() {
            let Some(owner) = self.refs.owner(&name) else {
                continue;
            };
            if let Err(problem) = self.load_lane(&name, oid, &owner)? {
                self.problems.push(problem);
            }
        }
        Ok(())
    }

    /// Adds the entries that the ledger's refs lead to now. They go into this ledger and into
    /// `of_refs`, a tally that holds only what the refs led to before. Each tally may get at most
    /// this many bytes. An entry costs its bytes or the time to process it, whichever is more.
    pub fn refresh(
        &mut self,
        tips: BTreeMap<String, Oid>,
        of_refs: &mut Tally,
        bytes: usize,
    ) -> Result<Refreshed, RepoError> {
        let before = std::mem::replace(&mut self.tips, tips);
        // Entries are always added to the ledger's own tally. So the tallies change places.
        std::mem::swap(&mut self.tally, of_refs);
        let refreshed = self.load_lanes_within(bytes);
        let went_back = matches!(refreshed, Ok(Refreshed::All)) && !self.builds_on(&before);
        std::mem::swap(&mut self.tally, of_refs);
        match refreshed? {
            Refreshed::All if went_back => Ok(Refreshed::WentBack),
            Refreshed::All => self.load_lanes_within(bytes),
            other => Ok(other),
        }
    }

    /// Adds the entries of all lanes. Stops at the first bad lane, or when the budget is exceeded.
    fn load_lanes_within(&mut self, bytes: usize) -> Result<Refreshed, RepoError> {
        self.budget = Budget::of(bytes, Measure::Time);
        for (name, oid) in self.tips.clone() {
            let Some(owner) = self.refs.owner(&name) else {
                continue;
            };
            let added = self.load_lane(&name, oid, &owner)?;
            if self.is_over_budget() {
                return Ok(Refreshed::TooMuch);
            }
            if let Err(problem) = added {
                return Ok(Refreshed::Damaged(problem));
            }
        }
        Ok(Refreshed::All)
    }

    /// Returns whether the refs lead to every entry of these earlier values.
    fn builds_on(&self, before: &BTreeMap<String, Oid>) -> bool {
        let dag = self.tally.dag();
        let ends_now = self.entries_at(self.lane_ends(&self.tips));
        self.lane_ends(before).all(|oid| {
            dag.find_oid(oid)
                .is_some_and(|end| leads_to(dag, &ends_now, end))
        })
    }

    /// Returns the commits at the ends of the lanes among these refs.
    pub(in crate::store) fn lane_ends(
        &self,
        tips: &BTreeMap<String, Oid>,
    ) -> impl Iterator<Item = Oid> {
        tips.iter()
            .filter(|(name, _)| self.refs.owner(name).is_some())
            .map(|(_, oid)| *oid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::{Expect, RefEdit};
    use crate::store::testing::line;

    #[test]
    fn entries_that_no_ref_leads_to_stay_out_of_the_snapshot() {
        let (_sandbox, repo, ledger) = line(20, None);
        let mut tips = repo.list(&[LedgerRefs::of(ledger).prefix()]).unwrap();
        let (name, tip) = tips.pop_last().unwrap();
        let removal = RefEdit {
            name: name.clone(),
            old: Expect::Is(tip),
            new: None,
        };
        repo.transaction(&[removal]).unwrap();
        let mut loaded = load(&repo, ledger, Trust::Cache).unwrap();
        loaded.load_entry(tip).unwrap().unwrap();
        loaded.save_fetched();
        assert!(Snapshot::read(&repo.trusted_caches(), ledger).is_none());

        loaded.tips.insert(name, tip);
        loaded.save_fetched();
        assert!(Snapshot::read(&repo.trusted_caches(), ledger).is_some());
    }
}
