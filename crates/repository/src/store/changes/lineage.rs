//! Relates the commit of a proposal to the commits of other proposals.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{History, RefName};
use git_quorum_core::consensus::{Proposal, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use schemars::JsonSchema;
use serde::Serialize;

use crate::repo::objects::stacks::Stacks;
use crate::repo::{Ancestry, RepoError, if_here, if_usable};
use crate::store::read::loaded::Loaded;

/// How many slots of a ref are searched for withdrawn changes that a proposal contains.
const SLOTS_SEARCHED: usize = 256;

/// How many commits of a proposal are searched for stacked changes.
const COMMITS_SEARCHED: usize = 256;

/// With how many other changes a proposal is merged, to see whether it has their edits.
const MERGES_TRIED: usize = 4;

/// The commit of a tag or a new ref.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct NamedCommit {
    /// The commit.
    pub commit: Oid,
    /// Another ref for which exactly this commit was decided. `None` if there is no such ref.
    pub decided_for: Option<RefName>,
    /// A branch whose last decided value contains the commit. `None` if there is no such branch.
    pub in_history_of: Option<RefName>,
}

impl Loaded {
    /// Returns the commit that the author made, and builds on. A tool may have proposed a merge of
    /// it, to keep the first-parent line.
    pub fn authors_commit(&self, change: &RefProposal) -> Option<Oid> {
        Some(self.objects().behind_plain_merge(change.from, change.to?))
    }

    /// Returns the commits on which an author may go on after a proposal: the one that it merges into
    /// the ref, if it is such a merge that can be read, and its own.
    pub fn last_commits(&self, change: &RefProposal) -> Vec<Oid> {
        let Some(to) = change.to else {
            return Vec::new();
        };
        match *self.objects().parents(to).unwrap_or_default() {
            [first, second] if Some(first) == change.from => vec![second, to],
            _ => vec![to],
        }
    }

    /// Finds the proposals among these that are built on each other.
    pub fn stacks(&self, ids: impl Iterator<Item = EntryId>) -> Stacks<EntryId> {
        let changes = ids.filter_map(|id| Some((id, self.tally.ref_change(id)?)));
        let values = changes.map(|(id, change)| (id, change.from, self.authors_commit(change)));
        Stacks::among(self.objects(), values)
    }

    /// Returns the first versions of the undecided changes whose commits a proposal has and `base`
    /// lacks. Leaves out its own versions and parts, and the changes on which it is stacked. Empty if
    /// its commits are not here.
    pub fn changes_inside(
        &self,
        id: EntryId,
        base: Option<Oid>,
    ) -> Result<BTreeSet<EntryId>, RepoError> {
        let tally = &self.tally;
        let Some(to) = tally.ref_change(id).and_then(|change| change.to) else {
            return Ok(BTreeSet::new());
        };
        let back = std::iter::successors(tally.proposal(id), |it| {
            tally.proposal(it.first_slot().base)
        });
        // A forge proposal is the base of its own slot, and has no rivals.
        let recent = back
            .take_while(|it| !it.is_for_forge())
            .take(SLOTS_SEARCHED)
            .flat_map(|it| Vec::from_iter(tally.rivals(&it.first_slot())));
        let below = Vec::from_iter(tally.changes_below(id));
        let mut others = BTreeMap::new();
        let stacked = if_here(self.stacked_inside(to, base))?.unwrap_or_default();
        for other in recent.chain(tally.unsettled()).chain(stacked) {
            let first = tally.first_version(other.id);
            let is_own = first == tally.first_version(id) || tally.parts(id).contains(&first);
            if !is_own
                && !below.contains(&first)
                && !tally.was_decided(first)
                && let Some(change) = tally.ref_change(other.id)
            {
                others.insert(other.id, self.last_commits(change));
            }
        }
        let wanted = others.values().flatten().copied().collect();
        let inside = Ancestry::new(self.objects()).new_among(&wanted, to, base);
        let Some(inside) = if_here(inside)? else {
            return Ok(BTreeSet::new());
        };
        let mut changes = self.squashed_into(id, others.keys().copied())?;
        for (other, commits) in others {
            if commits.iter().any(|commit| inside.contains(commit)) {
                changes.insert(tally.first_version(other));
            }
        }
        Ok(changes)
    }

    /// Returns the stacked proposals of the latest commits that `to` has and `base` lacks. A withdrawn
    /// one is in no slot of the ref, so only its commit leads to it.
    fn stacked_inside(&self, to: Oid, base: Option<Oid>) -> Result<Vec<&Proposal>, RepoError> {
        if self.charter().is_none_or(|it| !it.version().has_stacks) {
            return Ok(Vec::new());
        }
        let (commits, _) = Ancestry::new(self.objects()).latest_new(to, base, COMMITS_SEARCHED)?;
        Ok(commits
            .into_iter()
            .flat_map(|commit| self.tally.proposals_of(Some(commit)))
            .filter(|it| it.is_stacked())
            .collect())
    }

    /// Returns the first versions among `others` whose edits a proposal makes too. Looks only under
    /// linear history, where one commit hides those that it was made of. Leaves out changes whose
    /// commits servers have dropped.
    fn squashed_into(
        &self,
        id: EntryId,
        others: impl Iterator<Item = EntryId>,
    ) -> Result<BTreeSet<EntryId>, RepoError> {
        let tally = &self.tally;
        let objects = self.objects();
        let mut found = BTreeSet::new();
        let charter = self.charter();
        if charter.is_none_or(|it| it.policy().history != History::Linear) {
            return Ok(found);
        }
        let Some(change) = tally.ref_change(id).filter(|it| it.from.is_some()) else {
            return Ok(found);
        };
        let files = if_here(objects.changed_files(change.from, change.to))?.unwrap_or_default();
        let results: BTreeMap<_, _> = files.iter().map(|it| (&it.path, it.new)).collect();
        let mut merges = 0;
        for other in others {
            let Some(lower) = tally.ref_change(other) else {
                continue;
            };
            if lower.is_renewal_or_batch() || lower.name != change.name {
                continue;
            }
            let edited =
                if_usable(objects.changed_files(lower.from, lower.to))?.unwrap_or_default();
            if edited.is_empty() || !edited.iter().all(|it| results.contains_key(&it.path)) {
                continue;
            }
            if edited
                .iter()
                .all(|it| results.get(&it.path) == Some(&it.new))
            {
                found.insert(other);
            } else if merges < MERGES_TRIED {
                merges += 1;
                if if_here(self.merge_adds_nothing(change, lower))? == Some(true) {
                    found.insert(other);
                }
            }
        }
        Ok(found)
    }

    fn merge_adds_nothing(
        &self,
        change: &RefProposal,
        other: &RefProposal,
    ) -> Result<bool, RepoError> {
        let (Some(ours), Some(theirs)) = (change.to, other.to) else {
            return Ok(false);
        };
        let merge = self.objects().repo().try_merge(ours, theirs)?;
        Ok(merge.conflicts.is_empty()
            && merge.repo.objects()?.tree_of(merge.commit)? == self.objects().tree_of(ours)?)
    }

    /// Returns the commit that a proposal for a tag or a new ref names. Returns `None` for other
    /// proposals, and if the commit is not here.
    pub fn named_commit(&self, id: EntryId) -> Option<NamedCommit> {
        let (tally, objects) = (&self.tally, self.objects());
        let change = tally.ref_change(id)?;
        if is_branch(&change.name) && change.from.is_some() {
            return None;
        }
        let commit = objects.peel(change.to?).ok()?;
        let others = || tally.proposed_refs().filter(|name| **name != change.name);
        let is_commit = |value| objects.peel(value).is_ok_and(|peeled| peeled == commit);
        // A history that cannot be read vouches for no commit.
        let has_commit = |value| objects.is_ancestor(commit, value).unwrap_or(false);
        let decided_for = others().find(|name| self.decided_values(name).any(is_commit));
        let in_history_of = others()
            .filter(|name| is_branch(name))
            .find(|name| self.decided_values(name).next().is_some_and(has_commit));
        Some(NamedCommit {
            commit,
            decided_for: decided_for.cloned(),
            in_history_of: in_history_of.cloned(),
        })
    }

    /// Returns the decided values of a ref, the last one first.
    fn decided_values(&self, name: &RefName) -> impl Iterator<Item = Oid> {
        let decisions = self.tally.decisions_back(&Subject::Ref(name.clone()));
        let all = decisions.into_iter().flatten();
        all.filter_map(|decided| self.tally.ref_change(decided.id)?.to)
    }
}

fn is_branch(name: &RefName) -> bool {
    name.as_str().starts_with("refs/heads/")
}
