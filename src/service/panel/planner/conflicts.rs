//! Which change waits for another one before it is reviewed
//! (`ledger-spec/steps.md`, "Changes that wait for each other").

use std::collections::BTreeMap;
use std::time::Duration;

use super::history::rejecters;
use super::plan::Planning;
use super::situation::{OpenChange, Situation};
use crate::client::changes::status::Blocker;
use crate::client::changes::successor::replaced_changes;
use crate::consensus::Tally;
use crate::id::EntryId;

/// After how many conflicts a change keeps its turn.
const CONFLICTS: usize = 2;

/// The uptime at which each change began to wait.
#[derive(Default)]
pub(super) struct ConflictWaits(BTreeMap<EntryId, Duration>);

impl ConflictWaits {
    pub fn forget_closed(&mut self, situation: &Situation<'_>) {
        self.0
            .retain(|id, _| situation.changes.iter().any(|it| it.id == *id));
    }

    /// Lets a change wait if another one goes first. Returns whether it waits.
    pub fn hold(&mut self, planning: &mut Planning<'_>, change: &OpenChange) -> bool {
        let (uptime, longest) = (
            planning.situation.uptime,
            planning.roster.wait_for_reviewer / 2,
        );
        let Some(other) = goes_first(planning, change, longest) else {
            return false;
        };
        let since = *self.0.entry(change.id).or_insert(uptime);
        let waits = planning.waits_for(longest.saturating_sub(uptime - since));
        if waits {
            planning.plan.waiting.insert(change.id, other);
        }
        waits
    }
}

/// Returns a change that goes before this one. An author has `longest` to resolve a conflict.
fn goes_first(
    planning: &mut Planning<'_>,
    change: &OpenChange,
    longest: Duration,
) -> Option<EntryId> {
    let (tally, situation) = (planning.tally, planning.situation);
    if tally.is_for_forge(change.id) {
        return None;
    }
    let keeps_turn = |id| times_sent_back(tally, id) >= CONFLICTS;
    let has_turn = keeps_turn(change.id);
    for other in &situation.changes {
        if other.id == change.id || other.paths.is_disjoint(&change.paths) {
            continue;
        }
        let is_first = match (has_turn, keeps_turn(other.id)) {
            (false, true) => true,
            (true, false) => false,
            _ if planning.plan.waiting.contains_key(&other.id) => false,
            _ => change.conflicts.contains(&other.id),
        };
        if is_first && !is_stopped(tally, other) {
            return Some(other.id);
        }
    }
    let mut resolving = situation.sent_back.iter().filter(|it| {
        !has_turn
            && !it.paths.is_disjoint(&change.paths)
            && times_sent_back(tally, it.id) + 1 >= CONFLICTS
    });
    let first = resolving
        .find(|it| planning.waits_for(longest.saturating_sub(situation.uptime - it.since)));
    first.map(|it| it.id)
}

fn is_stopped(tally: &Tally, change: &OpenChange) -> bool {
    matches!(change.blocker, Some(Blocker::FailedCheck | Blocker::Person))
        || rejecters(tally, change.id).next().is_some()
}

/// Counts the earlier versions that had to move to a newer base, although nothing spoke against them.
fn times_sent_back(tally: &Tally, change: EntryId) -> usize {
    let base = |id| tally.ref_change(id).map(|it| it.from);
    let (mut count, mut newer) = (0, change);
    for old in replaced_changes(tally, change) {
        let was_fine =
            rejecters(tally, old).next().is_none() && tally.version_that_cannot_pass(old).is_none();
        count += usize::from(was_fine && base(old) != base(newer));
        newer = old;
    }
    count
}
