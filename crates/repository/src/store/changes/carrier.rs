//! Computes the files of a renewal, or of each merge of a batch (`ledger-spec/change.md`, and
//! `ledger-spec/merging.md`).
//!
//! Tools make renewals and batches with this code. Tools, gates and verifiers check them with it.
//! Only [`Carrier::store`] writes objects.

use std::ptr;

use git_quorum_core::charter::{Charter, TrustedPaths};
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_core::mutation::LaterMutation;

use super::changed_paths::{ChangedPaths, ChangedSince};
use super::edits_of_others;
use super::file_merge::FileMerger;
use super::file_plan::{FileConflict, FilePlan, Rules};
use super::passed::decision_of_lower;
use super::renewal::RenewalCommit;
use super::trusted_change::is_trusted_change;
use crate::repo::{Carried, ChangedFile, Links, Objects, RepoError, lock_command};
use crate::store::read::budget::Budget;

/// How a change fits on the value of a ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fit {
    Clean,
    Conflicts,
    /// The ref has all of its edits already, so a renewal would change no file.
    NothingLeft,
}

/// Carries changes to the value of a decision, each on top of the one before.
pub struct Carrier<'a> {
    pub(in crate::store) tally: &'a Tally,
    pub(in crate::store) objects: &'a Objects,
    pub(in crate::store) charter: &'a Charter,
    /// The decision on whose value the changes go.
    base: EntryId,
    since: ChangedSince<'a>,
    merger: FileMerger<'a>,
    /// What each carried change did, in order.
    carried: Vec<ChangedPaths>,
    /// The commits of the same changes.
    parts: Vec<Carried>,
    /// The bytes that their merges have cost.
    cost: usize,
    /// Whether a merge that a guard forbids counts as a conflict.
    is_guarded: bool,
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
            base,
            since: ChangedSince::until(base, (tally, objects)),
            merger: FileMerger::new(objects),
            carried: Vec::new(),
            parts: Vec::new(),
            cost: 0,
            is_guarded: false,
        }
    }

    /// Leaves to their authors the merges that no tool should make (`ledger-spec/duties.md`,
    /// "Guards"). The rules permit these merges, so only the maker of a renewal or batch uses this.
    pub fn guarded(mut self) -> Self {
        self.is_guarded = true;
        self
    }

    /// Carries changes in memory. Returns the paths for which a guarded carrier would refuse one.
    pub fn unsafe_merges<'c>(
        mut self,
        changes: impl Iterator<Item = &'c RefProposal>,
    ) -> Result<Vec<String>, RepoError> {
        let mut paths = Vec::new();
        for change in changes {
            let plan = self.plan(change, self.stacked_with(change))?;
            paths.extend(self.unsafe_paths(change, &plan)?);
            self.apply(change, plan);
        }
        Ok(paths)
    }

    /// Limits what merges read. Beyond the budget, each file that needs a merge conflicts.
    pub(in crate::store) fn within(mut self, budget: Budget) -> Self {
        self.merger.budget = budget;
        self
    }

    /// Returns what is left of the budget.
    pub(in crate::store) fn budget(&self) -> Budget {
        self.merger.budget
    }

    /// Returns the bytes that the merges of the carried changes have cost.
    pub fn cost(&self) -> usize {
        self.cost
    }

    /// Returns why a change cannot be carried. The list is empty if it can.
    pub fn conflicts(mut self, change: &RefProposal) -> Result<Vec<FileConflict>, RepoError> {
        Ok(self.plan(change, self.stacked_with(change))?.conflicts)
    }

    /// Returns how a change fits on the ref. A stacked one conflicts until its lower change is decided.
    pub fn fit(mut self, change: &RefProposal) -> Result<Fit, RepoError> {
        let plan = self.plan(change, self.stacked_with(change))?;
        Ok(if !plan.conflicts.is_empty() {
            Fit::Conflicts
        } else if plan.has_nothing_left() {
            Fit::NothingLeft
        } else {
            Fit::Clean
        })
    }

    /// Carries a proposal in memory. Returns `false` if it conflicts, or hides what it touches.
    pub(in crate::store) fn take(&mut self, id: EntryId) -> Result<bool, RepoError> {
        let Some(change) = self.tally.ref_change(id) else {
            return Ok(false);
        };
        let plan = self.plan(change, self.stacked(id))?;
        if !plan.is_permitted() || self.hides_conditions(id, change)? {
            return Ok(false);
        }
        self.apply(change, plan);
        Ok(true)
    }

    /// Carries a proposal and stores its merge. `onto` is the value of the base, or the merge before.
    /// Returns `None` if the rules permit no merge, or if the ref has the commit already.
    pub fn store(&mut self, id: EntryId, onto: Oid) -> Result<Option<Oid>, RepoError> {
        let Some(change) = self.tally.ref_change(id) else {
            return Ok(None);
        };
        let Some(commit) = self.commit_for(id, onto)? else {
            return Ok(None);
        };
        if self.is_guarded && !commit.is_valid_for_git() {
            return Ok(None);
        }
        let plan = self.plan(change, self.stacked(id))?;
        if !plan.is_permitted()
            || !self.has_approved_files(change)?
            || self.hides_conditions(id, change)?
        {
            return Ok(None);
        }
        for merged in plan.merged.values() {
            self.objects.write_blob(&merged.content)?;
        }
        let stored = commit.store_merged(self.objects, &plan.merged_files())?;
        if stored.is_some() {
            self.apply(change, plan);
        }
        Ok(stored)
    }

    /// Returns the commit that renews a proposal on `onto`, apart from its files. Returns `None` if
    /// the rules permit none.
    pub(super) fn commit_for(
        &self,
        id: EntryId,
        onto: Oid,
    ) -> Result<Option<RenewalCommit>, RepoError> {
        let Some(change) = self.tally.ref_change(id) else {
            return Ok(None);
        };
        let picked_after = match self.stacked(id) {
            Some(stacked) => {
                decision_of_lower(self.tally, stacked, self.base).and_then(|it| it.change.to)
            }
            None => change.from,
        };
        RenewalCommit::under(self.charter, self.objects, id, change, picked_after, onto)
    }

    /// Carries a proposal in memory. Returns whether exactly this leads from the commit `before` to
    /// `after`. `digest` is the change digest of the two.
    pub(in crate::store) fn confirm(
        &mut self,
        id: EntryId,
        before: Oid,
        after: Oid,
        digest: Digest,
    ) -> Result<bool, RepoError> {
        let Some(change) = self.tally.ref_change(id) else {
            return Ok(false);
        };
        let plan = self.plan(change, self.stacked(id))?;
        if !plan.is_permitted() || self.hides_conditions(id, change)? {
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
        self.apply(change, plan);
        Ok(is_same)
    }

    /// Returns whether the commits of a first version have the change that members approved.
    fn has_approved_files(&self, change: &RefProposal) -> Result<bool, RepoError> {
        Ok(self.objects.change_digest(change.from, change.to)? == change.change)
    }

    /// Returns whether a first version leaves out of `touches` something that its paths touch under its
    /// own charter (`ledger-spec/approvals.md`, section 2).
    fn hides_conditions(&self, id: EntryId, change: &RefProposal) -> Result<bool, RepoError> {
        if !self.charter.version().has_approval {
            return Ok(false);
        }
        let proposal = self.tally.proposal(id);
        let Some(node) = proposal.and_then(|it| self.tally.dag().charter(it.charter)) else {
            return Ok(true);
        };
        let paths = || self.objects.changed_paths(change.from, change.to);
        let mut touched = node.charter.touched(&change.name, paths)?;
        let trust = node.charter.trust();
        if !trust.is_empty()
            && !LaterMutation::HiddenRule.is_active()
            && !is_trusted_change(self.objects, trust, &change.name, change.from, change.to)?
        {
            touched.push(TrustedPaths::name_of_rule());
        }
        Ok(touched.iter().any(|name| !change.touches.contains(name)))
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

    fn apply(&mut self, change: &RefProposal, plan: FilePlan) {
        for merged in plan.merged.into_values() {
            self.merger.keep(merged);
        }
        self.carried.push(ChangedPaths::of(plan.files));
        self.parts.extend(commits_of(change));
        self.cost = plan.cost;
    }

    /// Returns a proposal if it is stacked.
    fn stacked(&self, id: EntryId) -> Option<&'a Proposal> {
        self.tally.proposal(id).filter(|it| it.is_stacked())
    }

    /// Returns the stacked proposal whose statement the tally has lent out as `change`.
    ///
    /// Compares addresses, because another member can sign an equal statement on another ground.
    fn stacked_with(&self, change: &RefProposal) -> Option<&'a Proposal> {
        let tally = self.tally;
        let has_statement = |id| tally.ref_change(id).is_some_and(|it| ptr::eq(it, change));
        tally
            .proposals_of(change.to)
            .find(|it| it.is_stacked() && has_statement(it.id))
    }

    fn plan(
        &mut self,
        change: &RefProposal,
        stacked: Option<&Proposal>,
    ) -> Result<FilePlan, RepoError> {
        let own = self.objects.changed_files(change.from, change.to)?;
        let mut plan = FilePlan::after(self.cost);
        let Some(mut passed) = self.since.changes(change, stacked)? else {
            for file in own {
                plan.add_conflict(file.path, Vec::new());
            }
            return Ok(plan);
        };
        passed.since.extend(&self.carried);
        let merger = &mut self.merger;
        plan.add_files(own.clone(), &passed.since, Rules::Of(self.charter), merger)?;
        if plan.conflicts.is_empty() {
            edits_of_others::add_conflicts(
                &mut plan,
                &own,
                &passed.by_others,
                self.charter,
                merger,
            )?;
        }
        if self.is_guarded {
            for path in self.unsafe_paths(change, &plan)? {
                plan.add_conflict(path.into_bytes(), Vec::new());
            }
        }
        Ok(plan)
    }

    /// Returns the value on which the changes go.
    fn value(&self) -> Option<Oid> {
        self.tally.ref_change(self.base)?.to
    }

    fn unsafe_paths(
        &self,
        change: &RefProposal,
        plan: &FilePlan,
    ) -> Result<Vec<String>, RepoError> {
        let mut paths = self.merged_lock_files(change, plan)?;
        paths.extend(self.links_escaping_by_merge(change, plan)?);
        if paths.is_empty()
            && plan.conflicts.is_empty()
            && let Some(commits) = commits_of(change)
            && let Some(value) = self.value()
        {
            return self.objects.git_conflicts(commits, value, &self.parts);
        }
        Ok(paths)
    }

    /// Returns the lock files to which a plan gives a content that neither side has.
    fn merged_lock_files(
        &self,
        change: &RefProposal,
        plan: &FilePlan,
    ) -> Result<Vec<String>, RepoError> {
        let mut paths = Vec::new();
        for file in &plan.files {
            if plan.merged.contains_key(&file.path)
                && lock_command(&file.path).is_some()
                && let Some(to) = change.to
                && self.objects.entry_at(to, &file.path)? != file.new
            {
                paths.push(String::from_utf8_lossy(&file.path).into_owned());
            }
        }
        Ok(paths)
    }

    /// Returns the links that leave the repository after a plan, and on neither side alone.
    fn links_escaping_by_merge(
        &self,
        change: &RefProposal,
        plan: &FilePlan,
    ) -> Result<Vec<String>, RepoError> {
        if !plan.files.iter().any(ChangedFile::concerns_link) {
            return Ok(Vec::new());
        }
        let mut before = Links::of(self.objects, self.value())?;
        for carried in &self.carried {
            before = before.after(self.objects, &carried.files)?;
        }
        let merged = before.after(self.objects, &plan.files)?;
        let new_to_ref = merged.newly_escaping(&before);
        let new_to_author = merged.newly_escaping(&Links::of(self.objects, change.to)?);
        Ok(new_to_ref.intersection(&new_to_author).cloned().collect())
    }
}

fn commits_of(change: &RefProposal) -> Option<Carried> {
    Some(Carried {
        from: change.from?,
        to: change.to?,
    })
}
