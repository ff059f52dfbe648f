//! A ledger that was read from a repository, and the state that reading more entries needs.

use std::collections::{BTreeMap, HashMap};

use git_quorum_core::charter::{Charter, Member};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LedgerRefs, Reject};

use super::budget::{Budget, Measure};
use crate::repo::{Objects, RefEdit, RefError, Repo};
use crate::store::caches::cache::{Trust, VerifiedCache};
use crate::store::caches::merge_cache::MergeCache;
use crate::store::caches::snapshot::{self, Snapshot, Stored};
use crate::store::caches::spill::Spilled;

/// Returns the charter in force.
pub fn charter_in_force(tally: &Tally) -> Option<&Charter> {
    let node = tally.dag().charter(tally.charter_in_force())?;
    Some(&node.charter)
}

/// The first owner, who creates each ledger of `start`.
pub const OWNER_MEMBER: &str = "owner";

/// Returns whether a ledger begins as those of `start` do. A team may use the same names, so the
/// founder's powers count too.
pub fn is_ledger_of_start(tally: &Tally) -> bool {
    let dag = tally.dag();
    let (Some(genesis), Some(first)) = (dag.find(dag.ledger()), dag.charter(dag.ledger())) else {
        return false;
    };
    let founder = &dag.entry(genesis).member;
    founder.as_str() == OWNER_MEMBER
        && !first.charter.votes(founder)
        && first.charter.may_override(founder)
        && first.charter.policy().objections
}

/// A lane ref that does not lead to a well-formed entry of its owner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LaneProblem {
    /// The ref.
    pub name: String,
    /// The value of the ref.
    pub oid: Oid,
    /// Why the first bad entry is not well formed.
    pub reject: Reject,
    /// The commit of the bad entry: the tip or one of its ancestors.
    pub culprit: Oid,
    /// The last well-formed entry below the tip, along first parents.
    pub last_good: Option<EntryId>,
}

/// The reason why a commit does not hold an entry of the ledger.
#[derive(Debug, Clone)]
pub struct BadEntry {
    /// Why the culprit is not well formed.
    pub reject: Reject,
    /// The first bad commit: the commit itself or one of its ancestors.
    pub culprit: Oid,
}

/// A ledger that was read and judged.
pub struct Loaded {
    /// All well-formed entries and their verdicts.
    pub tally: Tally,
    /// The names of the ledger's refs.
    pub refs: LedgerRefs,
    /// The values of the ledger's refs, by name.
    pub tips: BTreeMap<String, Oid>,
    /// The lanes that do not lead to well-formed entries of their owners.
    pub problems: Vec<LaneProblem>,
    /// The end of the own lane that the home remote must get before any ref shows it. `None` if
    /// refs lead to all entries.
    pub unshown: Option<Oid>,
    /// The commits that are not entries, and those that build on them.
    pub(in crate::store) rejected: HashMap<Oid, BadEntry>,
    /// The entries whose agreement signatures are still to be checked. `None` if each signature is
    /// checked when its entry is inserted.
    pub(super) deferred: Option<Vec<EntryIndex>>,
    /// Whether an agreement signature that was checked later is wrong.
    pub(super) has_bad_agreement: bool,
    /// The part of the ledger that moved out of memory. `None` unless the whole ledger is being
    /// read.
    pub(in crate::store) spilled: Option<Spilled>,
    pub(in crate::store) budget: Budget,
    pub(in crate::store) objects: Objects,
    pub(in crate::store) cache: VerifiedCache,
    pub(in crate::store) merges: MergeCache,
    /// The snapshot that the tally was read from. `None` if all entries were judged in this run.
    pub(in crate::store) stored: Option<Stored>,
}

/// Updates a list of refs after these edits.
pub(in crate::store) fn note_moves(tips: &mut BTreeMap<String, Oid>, edits: &[RefEdit]) {
    for edit in edits {
        match edit.new {
            Some(oid) => tips.insert(edit.name.clone(), oid),
            None => tips.remove(&edit.name),
        };
    }
}

impl Loaded {
    /// Returns a ledger that consists of the entries of `tally`. `tips` are the ledger's refs.
    pub(in crate::store) fn new(
        tally: Tally,
        tips: BTreeMap<String, Oid>,
        mut objects: Objects,
        trust: Trust,
    ) -> Self {
        if trust.writes() {
            objects.remember_digests();
        }
        Self {
            refs: LedgerRefs::of(tally.dag().ledger()),
            tally,
            tips,
            problems: Vec::new(),
            unshown: None,
            rejected: HashMap::new(),
            deferred: None,
            has_bad_agreement: false,
            spilled: None,
            budget: Budget::default(),
            cache: VerifiedCache::open(&objects.repo().trusted_caches(), trust),
            merges: MergeCache::default(),
            objects,
            stored: None,
        }
    }

    /// Returns the object database that the ledger was read from.
    pub fn objects(&self) -> &Objects {
        &self.objects
    }

    /// Returns the charter in force.
    pub fn charter(&self) -> Option<&Charter> {
        charter_in_force(&self.tally)
    }

    /// Returns the charter in the genesis.
    pub fn first_charter(&self) -> Option<&Charter> {
        let dag = self.tally.dag();
        Some(&dag.charter(dag.ledger())?.charter)
    }

    /// Returns the member who signed the genesis, as the first charter lists it.
    pub fn creator(&self) -> Option<&Member> {
        let dag = self.tally.dag();
        let genesis = dag.entry(dag.find(dag.ledger())?);
        self.first_charter()?.member(&genesis.member)
    }

    /// Moves refs of the ledger in one transaction, and notes their new values.
    pub(in crate::store) fn move_refs(
        &mut self,
        repo: &Repo,
        edits: Vec<RefEdit>,
    ) -> Result<(), RefError> {
        repo.transaction(&edits)?;
        note_moves(&mut self.tips, &edits);
        Ok(())
    }

    /// Returns the edit that moves one of the ledger's refs from its value here to `new`.
    pub(in crate::store) fn edit(&self, name: String, new: Option<Oid>) -> RefEdit {
        let old = self.tips.get(&name).copied();
        RefEdit::change(name, old, new)
    }

    /// Returns the refs that lead to the entries of the ledger.
    pub(in crate::store) fn covered(&self) -> BTreeMap<String, Oid> {
        let (genesis, mut covered) = (self.refs.genesis(), self.tips.clone());
        covered.retain(|name, _| *name == genesis || self.refs.owner(name).is_some());
        covered
    }

    /// Returns whether a snapshot can represent the ledger. It has no room for bad lanes, and none
    /// for several commits of one entry.
    pub(super) fn fits_a_snapshot(&self) -> bool {
        self.problems.is_empty() && !self.tally.dag().has_doubles()
    }

    /// Writes a snapshot of the ledger after lanes have moved to these values.
    pub fn save_snapshot_after(&mut self, moved: impl IntoIterator<Item = (String, Oid)>) {
        self.tips.extend(moved);
        if self.fits_a_snapshot() {
            self.save_snapshot();
        }
    }

    /// Writes new entries to the snapshot. From then on the ledger reads them from the snapshot,
    /// and frees their memory. Returns whether the snapshot has all entries now.
    pub(super) fn save_snapshot(&mut self) -> bool {
        let repo = self.objects.repo();
        let saved = snapshot::save(repo, self.covered(), &self.tally, self.stored.as_ref());
        let Some(Snapshot { tally, stored, .. }) = saved else {
            return false;
        };
        self.tally = tally;
        self.stored = Some(stored);
        true
    }

    /// Writes newly verified digests to the cache on disk.
    pub fn save_cache(&self) {
        self.cache.save(self.objects.repo());
    }

    /// Sets the budget for new entries, in bytes. Entries beyond the budget are not added. An entry
    /// costs its bytes or the memory for what it builds on, whichever is more.
    pub fn set_budget(&mut self, bytes: usize) {
        self.budget = Budget::of(bytes, Measure::Memory);
    }

    /// Returns what the entries have left of the budget.
    pub fn budget(&self) -> Budget {
        self.budget
    }

    /// Returns whether the entries exceeded the budget.
    pub fn is_over_budget(&self) -> bool {
        self.budget.is_exceeded()
    }
}
