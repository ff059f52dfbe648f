//! Relates the commit of a proposal to the commits of other proposals.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::loaded::Loaded;
use crate::charter::RefName;
use crate::consensus::Subject;
use crate::id::{EntryId, Oid};
use crate::ledger::RefProposal;
use crate::repo::Ancestry;
use crate::repo::objects::stacks::Stacks;

/// How many slots of a ref are searched for withdrawn changes that a proposal contains.
const SLOTS_SEARCHED: usize = 256;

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
    pub(crate) fn authors_commit(&self, change: &RefProposal) -> Option<Oid> {
        Some(self.objects().behind_plain_merge(change.from, change.to?))
    }

    /// Finds the proposals among these that are built on each other.
    pub(crate) fn stacks(&self, ids: impl Iterator<Item = EntryId>) -> Stacks<EntryId> {
        let changes = ids.filter_map(|id| Some((id, self.tally.ref_change(id)?)));
        let values = changes.map(|(id, change)| (id, change.from, self.authors_commit(change)));
        Stacks::among(self.objects(), values)
    }

    /// Returns the first versions of the undecided changes whose commits a proposal has and `base`
    /// lacks. Leaves out its own versions and parts. Empty if its commits are not here.
    pub(crate) fn changes_inside(&self, id: EntryId, base: Option<Oid>) -> BTreeSet<EntryId> {
        let tally = &self.tally;
        let Some(to) = tally.ref_change(id).and_then(|change| change.to) else {
            return BTreeSet::new();
        };
        let back = std::iter::successors(tally.proposal(id), |it| tally.proposal(it.slot.base));
        let recent = back
            .take(SLOTS_SEARCHED)
            .flat_map(|it| tally.rivals(&it.slot));
        let commits: BTreeMap<_, _> = recent
            .chain(tally.unsettled())
            .filter_map(|it| Some((it.id, self.authors_commit(tally.ref_change(it.id)?)?)))
            .collect();
        let inside = Ancestry::new(self.objects())
            .new_among(&commits.values().copied().collect(), to, base)
            .unwrap_or_default();
        let mut changes = BTreeSet::new();
        for (other, _) in commits.iter().filter(|(_, commit)| inside.contains(commit)) {
            let first = tally.first_version(*other);
            let is_own = first == tally.first_version(id) || tally.parts(id).contains(&first);
            let is_decided = tally.versions(first).any(|it| tally.is_decided(it))
                || tally.deciding_batch(first).is_some();
            if !is_own && !is_decided {
                changes.insert(first);
            }
        }
        changes
    }

    /// Returns the commit that a proposal for a tag or a new ref names. Returns `None` for other
    /// proposals, and if the commit is not here.
    pub(crate) fn named_commit(&self, id: EntryId) -> Option<NamedCommit> {
        let (tally, objects) = (&self.tally, self.objects());
        let change = tally.ref_change(id)?;
        if is_branch(&change.name) && change.from.is_some() {
            return None;
        }
        let commit = objects.peel(change.to?).ok()?;
        let others = || tally.proposed_refs().filter(|name| **name != change.name);
        let is_commit = |value| objects.peel(value).is_ok_and(|peeled| peeled == commit);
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
