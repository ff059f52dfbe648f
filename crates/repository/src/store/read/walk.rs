//! Adds the entries that a commit leads to. The walk goes from the commit down to known entries,
//! and then adds each entry after its parents. A bad entry excludes only the entries that build on
//! it.

use std::collections::HashSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, ParsedEntry, Reject, RejectReason};

use super::loaded::{BadEntry, LaneProblem, Loaded};
use super::read_ahead::read_in_order;
use super::reading::{ReadEntry, read_and_parse};
use crate::parallel::processors;
use crate::repo::{ObjectKind, RepoError};
use crate::store::caches::cache::Trust;
use crate::store::caches::spill::Spilled;

/// The largest number of entry bytes held in memory while ancestors are read. Anybody can offer a
/// long line of large entries, and signatures can only be checked from its far end. Entries beyond
/// this limit are read twice.
const HELD_BYTES: usize = if cfg!(test) { 1 << 12 } else { 1 << 26 };

/// The number of entry bytes whose signatures are checked together, on several threads.
const QUEUED_BYTES: usize = if cfg!(test) { 1 << 11 } else { 1 << 23 };

/// How many entries are read in order before the databases are closed once. Until then, libgit2 keeps
/// the packs mapped, and a copy of each entry.
const STRETCH: usize = if cfg!(test) { 7 } else { 1 << 15 };

/// A ledger with at most this many entries is read without asking git for their order. Starting git
/// takes as long as reading that many commits.
const FEW: usize = if cfg!(test) { 4 } else { 64 };

/// Reading in order stops after this many commits that are not entries of the ledger. A lane ref
/// can lead to any history.
const MOST_LEFT_OUT: usize = 1_000;

/// The smallest number of signatures that a thread is started for.
const SMALLEST_SHARE: usize = 16;

/// The largest number of first parents that a search for the last good entry follows.
const SEARCHED_COMMITS: usize = 10_000;

/// The size from which a commit ends the search for the last good entry, in bytes.
const LARGE_COMMIT: u64 = 1 << 20;

/// A task that remains in a walk.
enum WalkTask {
    /// Read this commit and its ancestors.
    Open(Oid),
    /// Add this entry. Its parents were added before.
    Add(Box<ReadEntry>),
    /// Read this commit again, and add its entry. Its parents were added before.
    ReadAgain(Oid),
}

/// The state of a walk.
#[derive(Default)]
struct Walk {
    /// A stack: the last task comes first.
    tasks: Vec<WalkTask>,
    opened: HashSet<Oid>,
    /// The bytes of the entries in `tasks`.
    held: usize,
    /// The entries to add next, parents first.
    queue: Vec<ReadEntry>,
    /// The bytes of the entries in `queue`.
    queued: usize,
    /// The number of entries added so far.
    judged: usize,
}

impl Walk {
    fn enqueue(&mut self, read: ReadEntry) {
        self.queued += read.size;
        self.queue.push(read);
    }
}

/// Checks the signatures of these entries on all processors.
fn check_ahead(mut entries: Vec<&mut ParsedEntry>) {
    // A smaller share takes less time than starting a thread.
    if entries.len() <= SMALLEST_SHARE {
        for entry in entries {
            entry.check_ahead();
        }
        return;
    }
    let share = entries.len().div_ceil(processors()).max(SMALLEST_SHARE);
    std::thread::scope(|scope| {
        for part in entries.chunks_mut(share) {
            scope.spawn(|| part.iter_mut().for_each(|entry| entry.check_ahead()));
        }
    });
}

impl Loaded {
    /// Adds the entries that a lane's tip leads to, and checks that the tip belongs to the lane's
    /// owner.
    pub fn load_lane(
        &mut self,
        name: &str,
        oid: Oid,
        owner: &MemberName,
    ) -> Result<Result<EntryIndex, LaneProblem>, RepoError> {
        let BadEntry { reject, culprit } = match self.load_entry(oid)? {
            Ok(index) => {
                let member = &self.tally.dag().entry(index).member;
                if member == owner {
                    return Ok(Ok(index));
                }
                let found = format!("the entry is {member}'s");
                BadEntry {
                    reject: Reject::new(RejectReason::BadLane, found),
                    culprit: oid,
                }
            }
            Err(bad) => bad,
        };
        let last_good = self.last_good(oid)?;
        Ok(Err(LaneProblem {
            name: name.to_owned(),
            oid,
            reject,
            culprit,
            last_good,
        }))
    }

    /// Adds the entry of this commit after its parents. The inner error says why the commit is not
    /// an entry of the ledger.
    pub fn load_entry(&mut self, tip: Oid) -> Result<Result<EntryIndex, BadEntry>, RepoError> {
        let mut walk = Walk::default();
        walk.tasks.push(WalkTask::Open(tip));
        while let Some(task) = walk.tasks.pop() {
            if self.budget.is_exceeded() {
                let why = "more entries than may come at once";
                return Ok(Err(BadEntry {
                    reject: Reject::new(RejectReason::TooLarge, why),
                    culprit: tip,
                }));
            }
            match task {
                WalkTask::Open(oid) => self.open(oid, &mut walk)?,
                WalkTask::ReadAgain(oid) => {
                    if let Some(read) = self.read(oid)? {
                        walk.enqueue(read);
                    }
                }
                WalkTask::Add(read) => {
                    walk.held = walk.held.saturating_sub(read.size);
                    walk.enqueue(*read);
                }
            }
            if walk.queued >= QUEUED_BYTES {
                self.add_queued(&mut walk);
            }
        }
        self.add_queued(&mut walk);
        if let Some(bad) = self.rejected.get(&tip) {
            return Ok(Err(bad.clone()));
        }
        match self.tally.dag().find_oid(tip) {
            Some(index) => Ok(Ok(index)),
            None => Ok(Err(BadEntry {
                reject: RejectReason::BadParent.into(),
                culprit: tip,
            })),
        }
    }

    /// Reads an entry, and adds tasks for its parents and for itself. The parents come first.
    fn open(&mut self, oid: Oid, walk: &mut Walk) -> Result<(), RepoError> {
        // A commit cannot be its own ancestor, so an opened commit needs no second look.
        let is_known = self.tally.dag().find_oid(oid).is_some() || self.rejected.contains_key(&oid);
        if is_known || !walk.opened.insert(oid) {
            return Ok(());
        }
        let watcher = self.objects.repo().watcher();
        watcher.at("Reading entries", walk.opened.len(), None);
        let Some(read) = self.read(oid)? else {
            return Ok(());
        };
        self.budget.spend(read.size);
        let parents = read.entry.parents.clone();
        let held = walk.held.saturating_add(read.size);
        if held <= HELD_BYTES {
            walk.held = held;
            walk.tasks.push(WalkTask::Add(Box::new(read)));
        } else {
            walk.tasks.push(WalkTask::ReadAgain(oid));
        }
        walk.tasks.extend(parents.into_iter().map(WalkTask::Open));
        Ok(())
    }

    /// Reads and parses the entry at this commit. Returns `None` and records the reason if the
    /// commit is not an entry.
    fn read(&mut self, oid: Oid) -> Result<Option<ReadEntry>, RepoError> {
        match read_and_parse(&self.objects, oid, self.cache.known())? {
            Ok(read) => Ok(Some(read)),
            Err(reject) => {
                self.reject(oid, reject);
                Ok(None)
            }
        }
    }

    fn add_queued(&mut self, walk: &mut Walk) {
        let unverified = walk.queue.iter_mut().filter(|read| !read.is_verified);
        check_ahead(unverified.map(|read| &mut read.entry).collect());
        walk.queued = 0;
        for read in std::mem::take(&mut walk.queue) {
            if self.budget.is_exceeded() {
                return;
            }
            let size = read.size;
            let before = self.budget.cost(self.tally.dag());
            self.add(read);
            let cost = self.budget.cost(self.tally.dag()).saturating_sub(before);
            // The entry's own bytes are already subtracted.
            self.budget.spend(cost.saturating_sub(size));
            walk.judged += 1;
            let watcher = self.objects.repo().watcher();
            watcher.at("Judging entries", walk.judged, Some(walk.opened.len()));
        }
        self.move_out_if_due();
    }

    /// Runs `add`. A clone that has hardly any entries may get a whole ledger at once, so there the
    /// judged entries move out of memory meanwhile.
    pub(in crate::store) fn with_spilling<T>(&mut self, add: impl FnOnce(&mut Self) -> T) -> T {
        let spilled = Spilled::default();
        if self.stored.is_none() && !spilled.is_due(&self.tally) {
            self.spilled = Some(spilled);
        }
        let added = add(self);
        self.spilled = None;
        added
    }

    /// Moves the judged entries out of memory if the whole ledger is being read and they are many.
    fn move_out_if_due(&mut self) {
        let due = self.spilled.take_if(|spilled| spilled.is_due(&self.tally));
        if let Some(mut spilled) = due {
            // Check the deferred signatures first, while their entries are still in memory.
            self.check_deferred();
            spilled.move_out(&mut self.tally, self.objects.repo().file_without_name());
            self.spilled = Some(spilled);
        }
    }

    /// Ends the reading of a whole ledger. If no snapshot follows, the rest moves out of memory too, so
    /// that the tally can be reopened.
    pub(super) fn finish_moving_out(&mut self, trust: Trust) {
        let Some(mut spilled) = self.spilled.take() else {
            return;
        };
        if !trust.writes() {
            let repo = self.objects.repo();
            spilled.finish(&mut self.tally, || repo.file_without_name());
        }
    }

    fn add(&mut self, read: ReadEntry) {
        let ReadEntry { oid, entry, .. } = read;
        let mut parents = entry.parents.iter();
        if let Some(bad) = parents.find_map(|parent| self.rejected.get(parent)) {
            // Report the first bad entry, and not that another entry builds on it.
            let bad = bad.clone();
            self.rejected.insert(oid, bad);
            return;
        }
        let is_deferred = !read.is_verified && self.deferred.is_some() && entry.is_checked();
        let added = if read.is_verified || is_deferred {
            self.tally.insert_checked(entry, oid)
        } else {
            self.tally.insert(entry, oid)
        };
        let index = match added {
            Ok(index) => index,
            Err(reject) => return self.reject(oid, reject),
        };
        if is_deferred && let Some(deferred) = &mut self.deferred {
            deferred.push(index);
        }
        // The cache vouches for agreement signatures too.
        if let Some(digest) = read.digest
            && !self.tally.has_bad_agreement_signature(index)
        {
            self.cache.add(digest);
        }
    }

    /// Adds the entries of all lanes, the oldest first. Works on all processors.
    ///
    /// This only saves time. The walk through the lanes adds what is missing here, and says what is
    /// wrong with it. Agreement signatures are left for [`Loaded::settle_agreements`].
    pub(super) fn add_in_order(&mut self) {
        let tips: Vec<_> = self.lane_ends(&self.tips).collect();
        if !self.lead_to_many(&tips) {
            return;
        }
        self.deferred = Some(Vec::new());
        let repo = self.objects.repo().clone();
        let Ok(commits) = repo.parents_first(&tips) else {
            return;
        };
        let verified = self.cache.known().cloned();
        let (mut added, mut left_out) = (0, 0);
        for stretch in commits.chunks(STRETCH) {
            self.objects.close();
            let goes_on = read_in_order(&repo, stretch, verified.as_ref(), |entries| {
                for read in entries {
                    match read {
                        Some(read) if self.has_parents_of(&read.entry) => {
                            self.add(read);
                            added += 1;
                        }
                        _ => left_out += 1,
                    }
                }
                let watcher = repo.watcher();
                watcher.at("Judging entries", added, Some(commits.len()));
                self.move_out_if_due();
                left_out <= MOST_LEFT_OUT
            });
            if !goes_on {
                return;
            }
        }
    }

    /// Returns whether the history of these commits has more than [`FEW`] commits.
    fn lead_to_many(&self, tips: &[Oid]) -> bool {
        let mut seen: HashSet<_> = tips.iter().copied().collect();
        let mut open = tips.to_vec();
        while let Some(commit) = open.pop() {
            if seen.len() > FEW {
                return true;
            }
            // This only estimates. The walk itself reports an unreadable commit.
            let parents = self.objects.parents(commit).unwrap_or_default();
            for parent in parents {
                if seen.insert(parent) {
                    open.push(parent);
                }
            }
        }
        seen.len() > FEW
    }

    /// Returns whether this entry has parents, and the ledger has all of them.
    fn has_parents_of(&self, entry: &ParsedEntry) -> bool {
        let dag = self.tally.dag();
        let mut parents = entry.parents.iter();
        !entry.is_genesis() && parents.all(|parent| dag.find_oid(*parent).is_some())
    }

    /// Checks the agreement signatures that were left for later. Returns whether all of them
    /// verify.
    ///
    /// If one does not, its precommit counted though it must not. Then the verdicts are worthless.
    pub(super) fn settle_agreements(&mut self) -> bool {
        self.check_deferred();
        self.deferred = None;
        !self.has_bad_agreement
    }

    /// Checks the agreement signatures of the entries that were added since the last check.
    fn check_deferred(&mut self) {
        let Some(deferred) = self.deferred.as_mut().map(std::mem::take) else {
            return;
        };
        let tally = &self.tally;
        let precommits = tally.counting_precommits(&deferred);
        let share = precommits.len().div_ceil(processors());
        let are_good = std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for part in precommits.chunks(share.max(SMALLEST_SHARE)) {
                threads.push(scope.spawn(|| tally.has_good_agreement_signatures(part)));
            }
            threads
                .into_iter()
                .all(|thread| thread.join().is_ok_and(|good| good))
        });
        self.has_bad_agreement |= !are_good;
    }

    fn reject(&mut self, culprit: Oid, reject: Reject) {
        self.rejected.insert(culprit, BadEntry { reject, culprit });
    }

    /// Returns the nearest well-formed entry along first parents. Skips commits that are not
    /// entries.
    fn last_good(&self, tip: Oid) -> Result<Option<EntryId>, RepoError> {
        let dag = self.tally.dag();
        let mut at = tip;
        for _ in 0..SEARCHED_COMMITS {
            if let Some(index) = dag.find_oid(at) {
                return Ok(Some(dag.entry(index).id));
            }
            match self.objects.read_header(at)? {
                Some((ObjectKind::Commit, size)) if size < LARGE_COMMIT => {}
                _ => return Ok(None),
            }
            // A malformed commit has no readable parents.
            let parents = self.objects.parents(at).unwrap_or_default();
            let Some(first) = parents.first() else {
                return Ok(None);
            };
            at = *first;
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::store::testing::line;
    use crate::store::{Trust, load, load_from_tips};

    #[test]
    fn the_walk_through_a_long_lane_finds_what_reading_in_order_finds() {
        const { assert!(HELD_BYTES < 20 * 300, "this test has to reach the limit") };
        let read = |forged| {
            let (_sandbox, repo, ledger) = line(20, forged);
            let whole = load(&repo, ledger, Trust::Nothing).unwrap();
            // A push brings a lane to a ledger that has been read.
            let genesis = whole.refs.genesis();
            let before = BTreeMap::from([(genesis.clone(), whole.tips[&genesis])]);
            let mut walked = load_from_tips(&repo, ledger, before, Trust::Nothing).unwrap();
            let (name, tip) = whole
                .tips
                .iter()
                .find(|(name, _)| **name != genesis)
                .unwrap();
            let owner = whole.refs.owner(name).unwrap();
            let found = walked.load_lane(name, *tip, &owner).unwrap();
            assert_eq!(found.err(), whole.problems.first().cloned());
            assert_eq!(walked.tally.to_bytes(), whole.tally.to_bytes());
            (whole.tally.dag().entries().len(), whole.problems)
        };
        assert_eq!(read(None), (21, vec![]));
        let (entries, problems) = read(Some(15));
        assert_eq!((entries, problems.len()), (15, 1));
        assert_eq!(problems[0].reject.reason, RejectReason::BadSignature);
    }
}
