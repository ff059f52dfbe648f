//! Finds the decisions that must not count as approved, because they differ from their commits or
//! could not be compared with them (`ledger-spec/comparison.md`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, RefProposal};
use git_quorum_repository::repo::{Ancestry, Objects, RepoError};
use git_quorum_repository::store::BoundField;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::account::notices::AcceptedDecision;
use crate::account::{Acceptance, Acknowledgement, UnapprovedMove};
use crate::{DecisionAudit, ObjectCheck, RefAudit};

/// Why a decision does not count as approved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum DoubtKind {
    /// Its commits are not what was approved.
    Mismatch,
    /// Its commits could not be compared, because objects are missing or damaged here.
    Unread,
}

impl DoubtKind {
    /// Returns `None` if the commits match.
    pub fn of(check: &ObjectCheck) -> Option<Self> {
        match check {
            ObjectCheck::Same => None,
            ObjectCheck::Differs(_) => Some(Self::Mismatch),
            ObjectCheck::Unreadable(_) => Some(Self::Unread),
        }
    }

    /// Returns the predicate of a sentence about such a decision.
    pub fn words(self) -> &'static str {
        match self {
            Self::Mismatch => "DIFFERS from what was approved",
            Self::Unread => "was NOT COMPARED with what was approved",
        }
    }
}

/// A decision that does not count as approved.
#[derive(Debug, Clone)]
pub struct Doubt {
    pub decision: EntryId,
    pub name: RefName,
    pub(crate) flaw: Flaw,
    /// `None` unless enough members have accepted the decision.
    pub accepted: Option<Acceptance>,
}

#[derive(Debug, Clone)]
pub(crate) enum Flaw {
    Differs(BoundField),
    Unreadable(Arc<RepoError>),
}

impl Doubt {
    pub fn kind(&self) -> DoubtKind {
        match self.flaw {
            Flaw::Differs(_) => DoubtKind::Mismatch,
            Flaw::Unreadable(_) => DoubtKind::Unread,
        }
    }
}

/// Returns the doubts about these decisions, in their order. `values` are those that the reader
/// checks. For an earlier ledger, they are those of its handover.
pub fn doubts(
    tally: &Tally,
    objects: &Objects,
    decisions: &[DecisionAudit],
    values: &[RefAudit],
) -> Vec<Doubt> {
    let mut excuses = Excuses::new(tally, values);
    let mut unread = BTreeSet::new();
    for audit in decisions {
        if matches!(audit.objects, ObjectCheck::Unreadable(_)) && !excuses.cover(audit.proposal) {
            unread.insert(audit.proposal);
        }
    }
    let needed = contained_in_any(tally, objects, &unread, values);

    let mut found = Vec::new();
    let mut notices = None;
    for audit in decisions {
        let decision = audit.proposal;
        let flaw = match &audit.objects {
            ObjectCheck::Differs(field) => Flaw::Differs(*field),
            ObjectCheck::Unreadable(why) if needed.contains(&decision) => {
                Flaw::Unreadable(Arc::clone(why))
            }
            ObjectCheck::Same | ObjectCheck::Unreadable(_) => continue,
        };
        if let Some(change) = tally.ref_change(decision) {
            let notices = notices.get_or_insert_with(|| AcceptedDecisions::read(tally, objects));
            found.push(Doubt {
                decision,
                name: change.name.clone(),
                flaw,
                accepted: notices.about(decision).acceptance(tally),
            });
        }
    }
    found
}

/// Returns whether a ref need not keep its earlier commits after a decision.
pub fn leaves_commits_behind(change: &RefProposal) -> bool {
    change.rewrite || change.to.is_none()
}

/// The notices of a ledger that accept decisions.
pub struct AcceptedDecisions<'a> {
    tally: &'a Tally,
    objects: &'a Objects,
    notices: BTreeMap<EntryId, Vec<(&'a Entry, String)>>,
}

impl<'a> AcceptedDecisions<'a> {
    pub fn read(tally: &'a Tally, objects: &'a Objects) -> Self {
        let mut notices: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (entry, notice) in AcceptedDecision::signed_in(tally) {
            let reasons = notices.entry(notice.decision).or_default();
            reasons.push((entry, notice.reason));
        }
        Self {
            tally,
            objects,
            notices,
        }
    }

    /// Returns who has accepted a decision.
    pub fn about(&self, decision: EntryId) -> Acknowledgement {
        match (self.notices.get(&decision), self.move_of(decision)) {
            (Some(notices), Some(moved)) => moved.acknowledged_by(notices.clone()),
            _ => Acknowledgement::default(),
        }
    }

    /// Returns what the signers accept. `None` unless the decision is about a ref.
    pub fn move_of(&self, decision: EntryId) -> Option<UnapprovedMove<'a>> {
        let change = self.tally.ref_change(decision)?;
        Some(UnapprovedMove {
            tally: self.tally,
            objects: self.objects,
            name: &change.name,
            from: change.from,
            to: change.to,
        })
    }
}

/// Knows up to which decision of each chain objects may be gone.
struct Excuses<'a> {
    tally: &'a Tally,
    values: &'a [RefAudit],
    /// By subject and root, the height of the last rewrite or deletion that has landed.
    heights: BTreeMap<(&'a Subject, EntryId), Option<usize>>,
}

impl<'a> Excuses<'a> {
    fn new(tally: &'a Tally, values: &'a [RefAudit]) -> Self {
        Self {
            tally,
            values,
            heights: BTreeMap::new(),
        }
    }

    fn cover(&mut self, id: EntryId) -> bool {
        let Some(decision) = self.tally.proposal(id) else {
            return false;
        };
        // The walk of a forge branch judges each merge.
        if decision.is_for_forge() {
            return true;
        }
        let height = self
            .heights
            .entry((&decision.slot.subject, decision.root))
            .or_insert_with(|| last_landed_break(self.tally, decision, self.values));
        height.is_some_and(|it| decision.height <= it)
    }
}

/// Returns the height of the last rewrite or deletion that has landed in the chain of a decision.
fn last_landed_break(tally: &Tally, decision: &Proposal, values: &[RefAudit]) -> Option<usize> {
    let subject = &decision.slot.subject;
    let name = subject.ref_name()?;
    let mut landed = None;
    if tally
        .ref_progress(name, None)
        .is_some_and(|it| it.root == decision.root)
    {
        let own = values.iter().filter(|it| it.name == *name);
        landed = own.map(|it| it.landed).max();
    }
    let mut last = None;
    for id in tally.decided_about(subject) {
        if let Some(other) = tally.proposal(id)
            && other.root == decision.root
            && landed.is_none_or(|count| other.height < count)
            && tally.ref_change(id).is_some_and(leaves_commits_behind)
        {
            last = last.max(Some(other.height));
        }
    }
    last
}

/// Returns the decisions whose `to` one of the values contains. A value whose history cannot be read
/// contains all of them.
fn contained_in_any(
    tally: &Tally,
    objects: &Objects,
    decisions: &BTreeSet<EntryId>,
    values: &[RefAudit],
) -> BTreeSet<EntryId> {
    // A tag stands for its commit, and a value that is gone for itself.
    let commit_of = |value| objects.peel(value).unwrap_or(value);
    let mut commits = BTreeMap::new();
    for id in decisions {
        if let Some(to) = tally.ref_change(*id).and_then(|it| it.to) {
            commits.insert(*id, commit_of(to));
        }
    }
    let mut outside = BTreeSet::from_iter(commits.values().copied());
    let mut ancestry = Ancestry::new(objects);
    for value in values.iter().filter_map(|it| it.value) {
        if outside.is_empty() {
            break;
        }
        if !objects.names_blob_or_tree(value)
            && ancestry.take_new(&mut outside, value, None).is_err()
        {
            outside.clear();
        }
    }
    commits.retain(|_, commit| !outside.contains(commit));
    commits.into_keys().collect()
}
