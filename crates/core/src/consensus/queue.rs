//! The order in which changes that wait for a slot go on, and what follows when a batch fails
//! (`ledger-spec/duties.md`, "Waiting for checks"). These are duties: no verdict depends on this file.

use std::collections::{BTreeMap, BTreeSet};

use super::report::{ProposalReport, State};
use super::slot::Slot;
use super::tally::Tally;
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::RefProposal;

/// For how many decisions after its last run tools wait for the author of a suspect. Halving the
/// largest batch takes six.
const AWAITED_DECISIONS: usize = 8;

/// For how many decisions a holder is doubted after others have outweighed its failure.
const DOUBTED_DECISIONS: usize = 8;

/// Changes that go into a slot together if they can.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Group {
    /// The first versions, the oldest first.
    pub changes: Vec<EntryId>,
    /// Those of them that a batch can carry.
    pub parts: Vec<EntryId>,
    /// Whether tools wait a while for an author to renew one of them, before they go on to others.
    pub is_awaited: bool,
}

/// With which others a waiting change is tested.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Company {
    /// Nothing speaks against the change.
    Anybody,
    /// The same, but it relies on trust. So its run gets no secrets, which approved changes may need.
    Trusted,
    /// It is a suspect of this failed batch. The flag says whether it relies on trust.
    SuspectsOf(EntryId, bool),
    /// This change has failed alone.
    Nobody(EntryId),
}

impl Tally {
    /// Returns the changes that have all approvals and wait for a slot, the oldest first. Does not
    /// look at objects.
    pub fn waiting_for(&self, slot: &Slot) -> Vec<EntryId> {
        let mut waiting = Vec::new();
        for proposal in self.unsettled() {
            if proposal.slot.subject == slot.subject
                && self.first_version(proposal.id) == proposal.id
                && self.slot_for_renewal(proposal.id).as_ref() == Some(slot)
                && self.is_reviewed(proposal.id)
            {
                waiting.push(proposal.id);
            }
        }
        waiting.sort_by_cached_key(|id| self.age(*id));
        waiting
    }

    /// Returns a key by which older changes come first.
    pub fn age(&self, id: EntryId) -> (usize, u64, EntryId) {
        match self.proposal(self.first_version(id)) {
            Some(first) => (
                first.height,
                self.dag.entry(first.place.entry).time,
                first.id,
            ),
            None => (usize::MAX, u64::MAX, id),
        }
    }

    /// Divides changes from [`Tally::waiting_for`] into groups, in the order of their turns.
    pub fn groups(&self, slot: &Slot, waiting: &[EntryId]) -> Vec<Group> {
        let mut unexplained = BTreeMap::new();
        let mut companies: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for id in waiting {
            let company = self.company(*id, &mut unexplained);
            companies.entry(company).or_default().push(*id);
        }
        let mut groups = Vec::new();
        let has_others = companies.len() > 1;
        for (company, changes) in companies {
            let size = match company {
                Company::SuspectsOf(..) => changes.len().div_ceil(2),
                Company::Anybody | Company::Trusted | Company::Nobody(_) => changes.len(),
            };
            for half in changes.chunks(size) {
                groups.push(Group {
                    changes: half.to_vec(),
                    parts: self.possible_parts(slot, half),
                    is_awaited: match company {
                        Company::Anybody | Company::Trusted => has_others,
                        _ => half.iter().any(|id| self.is_awaited(*id, slot)),
                    },
                });
            }
        }
        groups.sort_by_cached_key(|group| {
            let oldest = group.changes.first();
            oldest.map(|id| (self.keeps_failing(*id), self.age(*id)))
        });
        groups
    }

    /// `unexplained` remembers the answers of [`Tally::has_unexplained_failure`].
    fn company(&self, first: EntryId, unexplained: &mut BTreeMap<EntryId, bool>) -> Company {
        if self.has_failed(first) {
            return Company::Nobody(first);
        }
        let failed = self.batches_with(first).filter(|batch| {
            let known = unexplained.entry(*batch);
            *known.or_insert_with(|| self.has_unexplained_failure(*batch))
        });
        match failed.min_by_key(|batch| (self.parts(*batch).len(), *batch)) {
            Some(batch) => Company::SuspectsOf(batch, self.relies_on_trust(first)),
            None if self.relies_on_trust(first) => Company::Trusted,
            None => Company::Anybody,
        }
    }

    /// Returns whether a batch has failed, and nothing says which of its parts is the cause.
    fn has_unexplained_failure(&self, batch: EntryId) -> bool {
        if !self.has_failed(batch) {
            return false;
        }
        let parts = self.parts(batch);
        let others: BTreeSet<_> = parts.iter().flat_map(|it| self.batches_with(*it)).collect();
        let has_failed_subset = others.into_iter().any(|other| {
            let fewer = self.parts(other);
            fewer.len() < parts.len()
                && fewer.iter().all(|part| parts.contains(part))
                && self.has_failed(other)
        });
        let mut parts = parts.iter();
        !has_failed_subset && !parts.any(|part| self.has_failed(*part) || self.is_withdrawn(*part))
    }

    /// Returns whether a suspect had a run so recently that its author is worth a wait.
    fn is_awaited(&self, first: EntryId, slot: &Slot) -> bool {
        let runs = self.versions(first).chain(self.batches_with(first));
        let heights = runs.filter_map(|id| Some(self.proposal(id)?.height));
        let last_run = heights.max().unwrap_or_default();
        !self.keeps_failing(first)
            && self.height(slot) <= last_run.saturating_add(AWAITED_DECISIONS)
    }

    /// Returns whether some version of a proposal lacks a check that a holder reports as failed.
    /// A doubted holder counts only if the check cannot pass.
    pub fn has_failed(&self, id: EntryId) -> bool {
        self.reports_with_failures(id)
            .any(|it| self.has_credible_failure(&it))
            || self.version_that_cannot_pass(id).is_some()
    }

    fn has_credible_failure(&self, report: &ProposalReport) -> bool {
        report
            .open_checks()
            .flat_map(|check| report.failed_holders(check))
            .any(|holder| !self.is_doubted(holder, report))
    }

    /// Returns whether a holder may be a liar, and reports a failure on a recent decision about the
    /// subject of a proposal.
    fn is_doubted(&self, holder: &MemberName, report: &ProposalReport) -> bool {
        if let Some(node) = self.dag.charter(report.charter)
            && node.charter.threshold().f > 0
            && let Some(proposal) = self.proposal(report.id)
            && let Some(decisions) = self.decisions_back(&proposal.slot.subject)
        {
            return decisions
                .take(DOUBTED_DECISIONS)
                .flat_map(|decided| self.check_results(decided.id))
                .any(|result| result.member == *holder && !result.passed);
        }
        false
    }

    /// Returns whether a check cannot pass on a change, or two of its versions have failed.
    pub(super) fn keeps_failing(&self, id: EntryId) -> bool {
        let failed = self
            .reports_with_failures(id)
            .filter(|it| self.has_credible_failure(it));
        failed.count() > 1 || self.version_that_cannot_pass(id).is_some()
    }

    /// Returns the batches that carry a first version, whatever became of them.
    pub fn batches_with(&self, first: EntryId) -> impl Iterator<Item = EntryId> {
        self.batches.get(&first).into_iter().flatten().copied()
    }

    /// Returns the renewals and batches in a slot that have all their approvals.
    pub fn carried_into(&self, slot: &Slot) -> Vec<EntryId> {
        let mut carried = Vec::new();
        for rival in self.rivals(slot) {
            let change = self.ref_change(rival.id);
            if change.is_some_and(RefProposal::is_renewal_or_batch)
                && self.is_reviewed(rival.id)
                && !self.is_stranded(rival)
            {
                carried.push(rival.id);
            }
        }
        carried
    }

    /// Returns whether an open proposal waits for checks that enough members may report on. It does
    /// not after a failure of this version, or if the change keeps failing.
    pub fn awaits_checks(&self, id: EntryId) -> bool {
        let Some(report) = self.report(id) else {
            return false;
        };
        let checks: Vec<_> = report.open_checks().collect();
        report.state == State::Open
            && !checks.is_empty()
            && checks
                .iter()
                .all(|check| check.by.len() + check.missing.len() >= check.needed)
            && !self.has_credible_failure(&report)
            && !self.keeps_failing(id)
    }
}
