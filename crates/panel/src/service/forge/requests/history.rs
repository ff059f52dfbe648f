//! Answers the reconciler's questions about Git objects and the walk, and remembers the answers.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use git_quorum_audit::walk::{ReceiptCode, Walk, WalkCache};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Period;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{CheckReport, Receipt, RefProposal};
use git_quorum_forge::Request;
use git_quorum_forge_ci::workflows::{
    Expectation, Occasion, Versions, Workflows, read_workflows, workflow_directory,
};
use git_quorum_repository::repo::{Carried, ObjectKind, Objects, TreeFile};
use git_quorum_repository::store::{
    Trust, brings_merge_commit, check_binding, describe_head, merged_onto, receipt_for,
};
use git_quorum_team::changes::hazards::guards::unsafe_forge_merges;
use git_quorum_team::logs::FailureLog;
use git_quorum_team::session::Session;
use git_quorum_team::{Error, Result};

use super::reconciler::{HeadFacts, History};
use super::settings::RequestSettings;
use crate::reviewer::lock_files::{adds_packages, is_lock_file};

/// How many answers of one kind are remembered.
const REMEMBERED: usize = 4096;

/// What stays true from one step to the next.
#[derive(Default)]
pub(crate) struct Memo(Vec<BranchMemo>);

struct BranchMemo {
    name: RefName,
    walks: WalkCache,
    answers: Answers,
}

#[derive(Default)]
struct Answers {
    /// By head and value of the branch.
    merge_bases: Remembered<(Oid, Oid), Option<Oid>>,
    /// By head and merge base.
    heads: Remembered<(Oid, Option<Oid>), HeadFacts>,
    matches: Remembered<EntryId, bool>,
    merges: Remembered<(EntryId, Oid), Option<Oid>>,
    adds_packages: Remembered<EntryId, bool>,
    /// By the tree of their directory.
    workflows: Remembered<Option<Oid>, Arc<Workflows>>,
    /// By request and commits. A process keeps its settings.
    expectations: Remembered<(u64, Versions<Oid>), Expectation>,
    /// By gap and charter.
    concerns_owner: Remembered<(Oid, EntryId), bool>,
}

struct Remembered<K, V>(RefCell<BTreeMap<K, V>>);

/// The branch at one value.
pub(crate) struct Branch<'a> {
    session: &'a Session,
    objects: &'a Objects,
    value: Oid,
    walk: &'a Walk,
    answers: &'a Answers,
}

impl BranchMemo {
    fn new(name: &RefName) -> Self {
        Self {
            name: name.clone(),
            walks: WalkCache::new(Trust::Cache),
            answers: Answers::default(),
        }
    }
}

impl<K, V> Default for Remembered<K, V> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<K: Ord, V: Clone> Remembered<K, V> {
    fn get(&self, key: K, compute: impl FnOnce() -> Result<V>) -> Result<V> {
        if let Some(known) = self.0.borrow().get(&key) {
            return Ok(known.clone());
        }
        let value = compute()?;
        let mut known = self.0.borrow_mut();
        if known.len() >= REMEMBERED {
            known.clear();
        }
        known.insert(key, value.clone());
        Ok(value)
    }
}

impl<'a> Branch<'a> {
    /// Walks each branch from its value.
    pub(crate) fn walk_all(
        session: &'a Session,
        branches: &[(&Period, Oid)],
        Memo(memos): &'a mut Memo,
    ) -> Result<Vec<Self>> {
        let names = branches.iter().map(|(period, _)| &period.name);
        if names.clone().ne(memos.iter().map(|it| &it.name)) {
            *memos = names.map(BranchMemo::new).collect();
        }
        branches
            .iter()
            .zip(memos)
            .map(|(&(period, value), memo)| Self::walk(session, period, value, memo))
            .collect()
    }

    fn walk(
        session: &'a Session,
        period: &Period,
        value: Oid,
        memo: &'a mut BranchMemo,
    ) -> Result<Self> {
        let objects = session.loaded.objects();
        let tally = &session.loaded.tally;
        Ok(Self {
            session,
            objects,
            value,
            walk: memo.walks.walk(tally, objects, period, Some(value))?,
            answers: &memo.answers,
        })
    }

    fn change(&self, proposal: EntryId) -> Result<&RefProposal> {
        let change = self.session.loaded.tally.ref_change(proposal);
        change.ok_or_else(|| Error::internal("A forge proposal changes no ref."))
    }

    /// Returns whether a commit changes a path for which the charter requires an owner.
    fn concerns_owner(&self, commit: Oid) -> Result<bool> {
        let charter = self.session.charter()?.1;
        let parent = self.objects.parents(commit)?.first().copied();
        let Ok(paths) = self.objects.changed_paths(parent, Some(commit)) else {
            // A tree that cannot be compared may change any path.
            return Ok(true);
        };
        let touched = charter.touched(&self.walk.period().name, || Ok::<_, Error>(paths))?;
        let mut owners = charter
            .members()
            .iter()
            .filter(|it| charter.may_override(&it.name));
        Ok(owners.any(|owner| {
            let mut requirements = charter.rules().requirements.iter();
            requirements.any(|it| touched.contains(&it.name) && it.by.include(owner))
        }))
    }

    fn content(&self, file: Option<TreeFile>) -> Result<Vec<u8>> {
        match file.filter(|it| it.is_regular()) {
            Some(file) => Ok(self.objects.expect(file.oid, ObjectKind::Blob)?),
            None => Ok(Vec::new()),
        }
    }
}

impl History for Branch<'_> {
    fn text_with_log(&self, report: &CheckReport) -> String {
        FailureLog::text_of_report(&self.session.repo, report)
    }

    fn position(&self, commit: Oid) -> Option<usize> {
        self.walk.position(commit)
    }

    fn ends_range(&self, commit: Oid) -> bool {
        self.walk.merge_ending_at(commit).is_some()
    }

    fn merged_at(&self, proposal: EntryId) -> Option<usize> {
        Some(self.walk.merge_of(proposal)?.after)
    }

    fn needs_follow_up(&self, receipt: &Receipt) -> bool {
        self.walk.receipt_code(receipt) == Some(ReceiptCode::TreeDiffers)
            && self
                .walk
                .commit(receipt.after)
                .is_some_and(|it| it.is_open_gap())
    }

    fn newest_gaps(&self, count: usize) -> Vec<Oid> {
        self.walk.open_gaps().rev().take(count).collect()
    }

    fn pauses_merges(&self) -> Result<bool> {
        let charter = self.session.loaded.tally.charter_in_force();
        for gap in self.walk.open_gaps() {
            let known = &self.answers.concerns_owner;
            if known.get((gap, charter), || self.concerns_owner(gap))? {
                return Ok(true);
            }
        }
        Ok(self.walk.rewrite().is_some())
    }

    fn head(&self, commit: Oid) -> Result<Option<HeadFacts>> {
        if !self.objects.contains(commit)? {
            return Ok(None);
        }
        let merge_base = self.answers.merge_bases.get((commit, self.value), || {
            match self.session.repo.merge_bases(commit, self.value)?[..] {
                [only] => Ok(Some(only)),
                _ => Ok(None),
            }
        })?;
        let facts = self.answers.heads.get((commit, merge_base), || {
            // Without a single merge base, nothing is proposed, and no tip needs the authors.
            let base = merge_base.unwrap_or(commit);
            Ok(HeadFacts {
                head: describe_head(self.objects, commit, base)?,
                merge_base,
                brings_merge: brings_merge_commit(self.objects, commit, base)?,
            })
        })?;
        Ok(Some(facts))
    }

    fn tree_of(&self, commit: Oid) -> Result<Oid> {
        Ok(self.objects.tree_of(commit)?)
    }

    fn expected_ci(
        &self,
        settings: &RequestSettings,
        request: &Request,
        commits: Versions<Oid>,
    ) -> Result<Expectation> {
        let forge = settings.forge.kind;
        let workflows = |commit| {
            let directory = workflow_directory(self.objects, forge, commit)?;
            self.answers.workflows.get(directory, || {
                read_workflows(self.objects, forge, commit).map(Arc::new)
            })
        };
        self.answers
            .expectations
            .get((request.number, commits), || {
                let changed = self
                    .objects
                    .changed_paths(Some(commits.base), Some(commits.head))?;
                let paths = Vec::from_iter(
                    changed
                        .iter()
                        .map(|it| String::from_utf8_lossy(it).into_owned()),
                );
                let versions = Versions {
                    target: &*workflows(commits.target)?,
                    base: &*workflows(commits.base)?,
                    head: &*workflows(commits.head)?,
                };
                Ok(Expectation::of(
                    versions,
                    &Occasion::of(request, &paths),
                    &settings.ci_choice(),
                ))
            })
    }

    fn matches(&self, proposal: EntryId) -> Result<bool> {
        self.answers.matches.get(proposal, || {
            let change = self.change(proposal)?;
            for commit in change.from.into_iter().chain(change.to) {
                // A commit that has not arrived is an error, and no mismatch.
                self.objects.expect(commit, ObjectKind::Commit)?;
            }
            Ok(check_binding(&self.session.loaded.tally, self.objects, proposal).is_ok())
        })
    }

    fn merged_onto(&self, proposal: EntryId, commit: Oid) -> Result<Option<Oid>> {
        self.answers.merges.get((proposal, commit), || {
            Ok(merged_onto(self.objects, self.change(proposal)?, commit)?.tree())
        })
    }

    fn before_merge(&self, proposal: EntryId, after: Oid) -> Result<Option<Oid>> {
        let receipt = receipt_for(&self.session.loaded.tally, self.objects, proposal, after)?;
        Ok(receipt.map(|it| it.before))
    }

    fn unsafe_merges(&self, base: Oid, head: Oid) -> Result<Vec<String>> {
        unsafe_forge_merges(
            self.objects,
            Carried {
                from: base,
                to: head,
            },
            self.value,
        )
    }

    fn paths_of(&self, proposal: EntryId) -> Result<Vec<String>> {
        let change = self.change(proposal)?;
        let paths = self.objects.changed_paths(change.from, change.to)?;
        Ok(paths
            .iter()
            .map(|it| String::from_utf8_lossy(it).into())
            .collect())
    }

    fn adds_packages(&self, proposal: EntryId) -> Result<bool> {
        self.answers.adds_packages.get(proposal, || {
            let change = self.change(proposal)?;
            for file in self.objects.changed_files(change.from, change.to)? {
                if is_lock_file(&file.path)
                    && file.new.is_some()
                    && adds_packages(
                        &file.path,
                        &self.content(file.old)?,
                        &self.content(file.new)?,
                    )
                {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }
}
