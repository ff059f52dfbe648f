//! Computes the files of a renewal, or of each merge of a batch (`ledger-spec/change.md`, and
//! `ledger-spec/merging.md`).
//!
//! Tools make renewals and batches with this code. Tools, gates and verifiers check them with it.
//! Only [`Carrier::store`] writes objects.

use std::collections::BTreeMap;

use super::budget::Budget;
use super::changed_paths::{ChangedPaths, ChangedSince, folded};
use super::file_merge::{FileMerge, FileMerger, MergedFile, Versions};
use super::renewal::RenewalCommit;
use super::returning::SortedFiles;
use crate::charter::Charter;
use crate::consensus::Tally;
use crate::id::{Digest, EntryId, Oid};
use crate::ledger::RefProposal;
use crate::lines;
use crate::repo::{Carried, ChangedFile, Objects, RepoError, TreeFile};

/// How a change fits on the value of a ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fit {
    Clean,
    Conflicts,
    /// The ref has all of its edits already, so a renewal would change no file.
    NothingLeft,
}

/// A file that keeps a change from being carried over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileConflict {
    /// The path.
    pub path: Vec<u8>,
    /// The pieces that conflict. Empty if the file is not merged line by line.
    pub pieces: Vec<lines::Conflict>,
}

/// What a change does to the latest value of its ref.
#[derive(Default)]
struct FilePlan {
    /// The files that differ afterwards, by path.
    files: Vec<ChangedFile>,
    /// Those that are merged line by line.
    merged: BTreeMap<Vec<u8>, MergedFile>,
    /// Whether a file is left out, because the ref has its result already.
    leaves_out: bool,
    conflicts: Vec<FileConflict>,
    /// The bytes that all merges so far have cost, with these.
    cost: usize,
}

/// Carries changes to the value of a decision, each on top of the one before.
pub struct Carrier<'a> {
    pub(super) tally: &'a Tally,
    pub(super) objects: &'a Objects,
    pub(super) charter: &'a Charter,
    since: ChangedSince<'a>,
    merger: FileMerger<'a>,
    /// What each carried change did, in order.
    carried: Vec<ChangedPaths>,
    /// The bytes that their merges have cost.
    cost: usize,
}

impl<'a> Carrier<'a> {
    /// Starts a renewal or batch on the decision `base`, under this charter.
    pub fn new(
        tally: &'a Tally,
        objects: &'a Objects,
        charter: &'a Charter,
        base: EntryId,
    ) -> Self {
        Self {
            tally,
            objects,
            charter,
            since: ChangedSince::until(base, (tally, objects)),
            merger: FileMerger::new(objects),
            carried: Vec::new(),
            cost: 0,
        }
    }

    /// Limits what merges read. Beyond the budget, each file that needs a merge conflicts.
    pub(super) fn within(mut self, budget: Budget) -> Self {
        self.merger.budget = budget;
        self
    }

    /// Returns what is left of the budget.
    pub(super) fn budget(&self) -> Budget {
        self.merger.budget
    }

    /// Returns the bytes that the merges of the carried changes have cost.
    pub fn cost(&self) -> usize {
        self.cost
    }

    /// Returns why a change cannot be carried. The list is empty if it can.
    pub fn conflicts(mut self, change: &RefProposal) -> Result<Vec<FileConflict>, RepoError> {
        Ok(self.plan(change)?.conflicts)
    }

    /// Returns how a change fits on the ref.
    pub(crate) fn fit(mut self, change: &RefProposal) -> Result<Fit, RepoError> {
        let plan = self.plan(change)?;
        Ok(if !plan.conflicts.is_empty() {
            Fit::Conflicts
        } else if plan.has_nothing_left() {
            Fit::NothingLeft
        } else {
            Fit::Clean
        })
    }

    /// Returns whether a change would conflict once another one has landed.
    pub(crate) fn conflicts_after(
        mut self,
        first: &RefProposal,
        change: &RefProposal,
    ) -> Result<bool, RepoError> {
        Ok(self.take(first)? && self.fit(change)? == Fit::Conflicts)
    }

    /// Carries a change in memory. Returns `false` if it conflicts.
    pub(super) fn take(&mut self, change: &RefProposal) -> Result<bool, RepoError> {
        let plan = self.plan(change)?;
        if !plan.is_permitted() {
            return Ok(false);
        }
        self.apply(plan);
        Ok(true)
    }

    /// Carries a proposal and stores its merge. `onto` is the value of the base, or the merge before.
    /// Returns `None` if the rules permit no merge, or if the ref has the commit already.
    pub fn store(&mut self, id: EntryId, onto: Oid) -> Result<Option<Oid>, RepoError> {
        let Some(change) = self.tally.ref_change(id) else {
            return Ok(None);
        };
        let Some(commit) = RenewalCommit::under(self.charter, self.objects, (id, change), onto)?
        else {
            return Ok(None);
        };
        let plan = self.plan(change)?;
        if !plan.is_permitted() || !self.has_approved_files(change)? {
            return Ok(None);
        }
        for merged in plan.merged.values() {
            self.objects.write_blob(&merged.content)?;
        }
        let stored = commit.store_merged(self.objects, &plan.merged_files())?;
        if stored.is_some() {
            self.apply(plan);
        }
        Ok(stored)
    }

    /// Carries a change in memory. Returns whether exactly this leads from the commit `before` to
    /// `after`. `digest` is the change digest of the two.
    pub(super) fn confirm(
        &mut self,
        change: &RefProposal,
        before: Oid,
        after: Oid,
        digest: Digest,
    ) -> Result<bool, RepoError> {
        let plan = self.plan(change)?;
        if !plan.is_permitted() {
            return Ok(false);
        }
        if self.charter.version().determines_trees
            && !(self.has_approved_files(change)? && self.has_tree(change, &plan, before, after)?)
        {
            return Ok(false);
        }
        let is_same = if plan.merged.is_empty() && !plan.leaves_out {
            digest == change.change
        } else {
            self.objects.changed_files(Some(before), Some(after))? == plan.files
                && self.has_results(&plan)?
        };
        self.apply(plan);
        Ok(is_same)
    }

    /// Returns whether the commits of a first version have the change that members approved.
    fn has_approved_files(&self, change: &RefProposal) -> Result<bool, RepoError> {
        Ok(self.objects.change_digest(change.from, change.to)? == change.change)
    }

    /// Returns whether `after` has the tree that [`Carrier::store`] makes on `before`. A list of
    /// files says nothing about directories without files.
    fn has_tree(
        &self,
        change: &RefProposal,
        plan: &FilePlan,
        before: Oid,
        after: Oid,
    ) -> Result<bool, RepoError> {
        let (Some(from), Some(to)) = (change.from, change.to) else {
            return Ok(false);
        };
        let tree = self
            .objects
            .carried_tree(Carried { from, to }, before, &plan.merged_files())?;
        Ok(tree == Some(self.objects.tree_of(after)?) && !self.objects.is_ancestor(to, before)?)
    }

    /// Returns whether the stored files have the merged contents. An equal SHA-1 is not enough.
    fn has_results(&self, plan: &FilePlan) -> Result<bool, RepoError> {
        for merged in plan.merged.values() {
            if self.objects.blob_digest(merged.file.oid)? != Digest::of(&merged.content) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn apply(&mut self, plan: FilePlan) {
        for merged in plan.merged.into_values() {
            self.merger.keep(merged);
        }
        self.carried.push(ChangedPaths::of(plan.files));
        self.cost = plan.cost;
    }

    fn plan(&mut self, change: &RefProposal) -> Result<FilePlan, RepoError> {
        let own = self.objects.changed_files(change.from, change.to)?;
        let mut plan = FilePlan {
            cost: self.cost,
            ..FilePlan::default()
        };
        let Some(mut later) = self.since.changes(change)? else {
            for file in own {
                plan.add_conflict(file.path, Vec::new());
            }
            return Ok(plan);
        };
        later.extend(&self.carried);
        let merges_equal_edits = self.charter.version().merges_equal_edits;
        let mut sorted = SortedFiles::default();
        for file in own {
            let name = folded(&file.path);
            let meeting: Vec<_> = later
                .iter()
                .copied()
                .filter(|paths| paths.meets(&name))
                .collect();
            if meeting.is_empty() {
                plan.files.push(file.clone());
                sorted.untouched.push(file);
            } else if merges_equal_edits && has_result(&file, &meeting) {
                plan.leaves_out = true;
                sorted.equal.push(file);
            } else if let Some(merging) = self.charter.merging_of(&file.path)
                && let Some(versions) = versions(&file, &meeting)
            {
                match self.merger.merge(merging, &versions, &mut plan.cost)? {
                    FileMerge::Clean(merged) => {
                        plan.add_merged(&file.path, versions.latest, merged.clone());
                        sorted.merged.push((file, versions.latest, merged));
                    }
                    FileMerge::Lines(pieces) => plan.add_conflict(file.path, pieces),
                    FileMerge::Impossible => plan.add_conflict(file.path, Vec::new()),
                }
            } else {
                plan.add_conflict(file.path, Vec::new());
            }
        }
        if merges_equal_edits
            && plan.conflicts.is_empty()
            && let Some(path) = sorted.returning(&mut self.merger, &mut plan.cost)?
        {
            plan.add_conflict(path.to_vec(), Vec::new());
        }
        Ok(plan)
    }
}

impl FilePlan {
    fn is_permitted(&self) -> bool {
        self.conflicts.is_empty() && !self.has_nothing_left()
    }

    /// Whether the change has files, and the ref has all their edits.
    fn has_nothing_left(&self) -> bool {
        self.files.is_empty() && (self.leaves_out || !self.merged.is_empty())
    }

    fn merged_files(&self) -> BTreeMap<&[u8], TreeFile> {
        self.merged
            .iter()
            .map(|(path, merged)| (path.as_slice(), merged.file))
            .collect()
    }

    fn add_merged(&mut self, path: &[u8], latest: TreeFile, merged: MergedFile) {
        if merged.file != latest {
            self.files.push(ChangedFile {
                path: path.to_vec(),
                old: Some(latest),
                new: Some(merged.file),
            });
        }
        self.merged.insert(path.to_vec(), merged);
    }

    fn add_conflict(&mut self, path: Vec<u8>, pieces: Vec<lines::Conflict>) {
        self.conflicts.push(FileConflict { path, pieces });
    }
}

/// Returns whether the later changes that meet a file leave it as its own change would, and no other
/// path meets it.
fn has_result(file: &ChangedFile, meeting: &[&ChangedPaths]) -> bool {
    let later: Option<Vec<_>> = meeting
        .iter()
        .map(|paths| paths.sole_file(&file.path))
        .collect();
    later.is_some_and(|later| later.last().is_some_and(|last| last.new == file.new))
}

/// Returns the versions of a file in its change, and in the later changes that meet it. Returns `None`
/// if the file is absent in one of them, or if another path meets it.
fn versions(file: &ChangedFile, meeting: &[&ChangedPaths]) -> Option<Versions> {
    let mut since = Vec::new();
    for paths in meeting {
        let later = paths.sole_file(&file.path)?;
        since.extend([later.old?, later.new?]);
    }
    Some(Versions {
        old: file.old?,
        new: file.new?,
        latest: *since.last()?,
        since,
    })
}
