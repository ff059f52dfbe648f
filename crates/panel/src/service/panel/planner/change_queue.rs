//! How approved changes share their test runs (`ledger-spec/steps.md`, "Queues").
//!
//! The members make the batches, and halve one that fails. This file decides when a change skips its
//! early test, and which proposal of a slot is tested next.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::holds_first_versions;
use git_quorum_team::changes::landing::renew::is_stuck_on_its_base;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::status::ProposalState;

use super::main_checks::checks_with_commands;
use super::plan::Planning;
use super::situation::{OpenChange, Situation};

/// How many changes on their way to one branch make a queue. Two changes cannot share a run,
/// because the first one lands alone.
const QUEUE: usize = 3;

/// How many changes a batch carries at most. A larger one nearly always fails if one change in
/// twenty is broken, and then its run shows nothing.
const LARGEST_BATCH: usize = 12;

/// How long a proposal waits for the members to bring older changes into its slot.
const WAIT_FOR_OLDER: Duration = Duration::from_secs(30);

/// What a panel remembers about its queues.
#[derive(Default)]
pub(super) struct ChangeQueue {
    /// The open changes that have been in a queue.
    queued: BTreeSet<EntryId>,
    /// The uptime at which a slot with so many renewals and batches began to wait for another one.
    waits: BTreeMap<(Slot, usize), Duration>,
}

impl ChangeQueue {
    /// Finds the changes that are in a queue, and limits the size of batches.
    pub(crate) fn update(&mut self, planning: &mut Planning<'_>) {
        let tally = planning.tally;
        let situation = planning.situation;
        self.queued
            .retain(|id| situation.changes.iter().any(|it| it.id == *id));
        self.waits.retain(|(slot, _), _| !tally.has_decision(slot));
        if planning.roster.testers.is_empty() || checks_with_commands(situation.charter).is_empty()
        {
            return;
        }
        planning.plan.queue.largest_batch = Some(LARGEST_BATCH);
        // Such a charter asks for a pass before any review.
        if !situation.charter.workflow().review_after.is_empty() {
            return;
        }
        let mut coming = planning.plan.conflict_queue.holders();
        let under_way = situation
            .changes
            .iter()
            .filter(|it| is_under_way(tally, it));
        coming.extend(under_way.map(|it| it.id));
        let mut branches: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for change in coming {
            if let Some(content) = tally.ref_change(change) {
                branches.entry(&content.name).or_default().push(change);
            }
        }
        for changes in branches.into_values().filter(|it| it.len() >= QUEUE) {
            self.queued.extend(changes);
        }
    }

    /// Returns whether a change is reviewed at once, and tested only when it is approved.
    pub(crate) fn skips_early_test(&self, change: EntryId) -> bool {
        self.queued.contains(&change)
    }

    /// Returns whether a proposal leaves its slot to changes that have waited longer. Otherwise
    /// new changes could land one by one for ever, each before the members have made a batch.
    pub(crate) fn yields(&mut self, planning: &mut Planning<'_>, slot: &Slot, id: EntryId) -> bool {
        let tally = planning.tally;
        let situation = planning.situation;
        let first = tally.first_version(id);
        // A batch and a part of an earlier batch have their turn, because the members chose them.
        let has_turn = !tally.parts(id).is_empty() || tally.batches_with(first).next().is_some();
        if has_turn || tally.renewers(slot).is_empty() {
            return false;
        }
        let Some(oldest) = oldest_waiting(situation, slot) else {
            return false;
        };
        if tally.is_reviewed(id) && tally.age(id) <= tally.age(oldest) {
            return false;
        }
        let key = (slot.clone(), tally.carried_into(slot).len());
        let since = *self.waits.entry(key).or_insert(situation.uptime);
        planning.waits_for(WAIT_FOR_OLDER.saturating_sub(situation.uptime - since))
    }
}

/// Lets the members renew changes in place of their authors, who hold no key while they wait.
pub(super) fn plan_renewals(planning: &mut Planning<'_>) {
    let tally = planning.tally;
    if !holds_first_versions(tally) {
        return;
    }
    let situation = planning.situation;
    let roster = planning.roster;
    let queue = &mut planning.plan.queue;
    queue.has_all_votes = situation
        .charter
        .voters()
        .all(|it| roster.has_member(&it.name));
    for change in &situation.changes {
        if change.blocker != Some(Blocker::Objection)
            && !tally.is_for_forge(change.id)
            && is_stuck_on_its_base(tally, change.id)
        {
            queue.to_renew.insert(change.id);
        }
    }
}

/// Returns whether a change needs nothing but the panel to land directly.
fn is_under_way(tally: &Tally, change: &OpenChange) -> bool {
    use Blocker::{Batch, Checks, Queue, Reviews, Votes};
    matches!(
        change.blocker,
        Some(Reviews | Checks | Votes | Queue | Batch)
    ) && tally.parts(change.id).is_empty()
        && !tally.is_for_forge(change.id)
}

/// Returns the oldest approved change that the members can still bring into a slot.
fn oldest_waiting(situation: &Situation<'_>, slot: &Slot) -> Option<EntryId> {
    let tally = situation.tally;
    let oldest = situation.changes.iter().find(|change| {
        change.state == ProposalState::Queued
            && is_under_way(tally, change)
            && tally.slot_for_renewal(change.id).as_ref() == Some(slot)
            && tally.renewals_by_others(change.id).is_empty()
    });
    oldest.map(|change| change.id)
}
