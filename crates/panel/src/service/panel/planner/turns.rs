//! The conflict queue in which overlapping changes take turns, so that each author resolves one
//! conflict (`ledger-spec/steps.md`, "The conflict queue").

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_team::changes::refs::conflict_queue::{QueueItem, QueuePlace};
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::versions::replacements::replaced_changes;

use super::contender::{Contender, Phase, TurnState};
use super::history::rejecters;
use super::plan::Planning;
use super::situation::{Guard, OpenChange, Roster, Situation};

/// All changes for branches in direct mode, in the order of their turns.
#[derive(Default)]
pub(super) struct Turns {
    contenders: Vec<Contender>,
}

impl Turns {
    /// Ends and grants turns. `unchecked` has the changes whose last check had no result.
    pub(crate) fn advance(
        &mut self,
        situation: &Situation<'_>,
        roster: &Roster,
        unchecked: &BTreeSet<EntryId>,
        overlap: impl FnMut(EntryId, EntryId) -> bool,
    ) {
        let tally = situation.tally;
        let now = situation.uptime;
        let phases = phases(situation, roster, unchecked);
        self.admit(tally, &phases);
        for contender in &mut self.contenders {
            let phase = phases.get(&contender.change).copied();
            contender.enter(phase.unwrap_or_else(|| stopped_phase(tally, contender.change)));
            if let Some(ago) = situation.last_seen.get(&contender.change) {
                contender.last_seen = contender.last_seen.max(now.checked_sub(*ago));
            }
            contender.follow_offer(now, roster.wait_for_reviewer);
        }
        self.expire(now);
        self.contenders.sort_by_key(|it| it.loses_place);
        self.grant(now, overlap);
        for contender in &mut self.contenders {
            contender.loses_place = false;
            // An author who is waiting hears of her turn at once.
            contender.follow_offer(now, roster.wait_for_reviewer);
        }
    }

    /// Gives each new change the place of the one that it replaces, or the last place.
    fn admit(&mut self, tally: &Tally, phases: &BTreeMap<EntryId, Phase>) {
        let known = BTreeSet::from_iter(self.contenders.iter().map(|it| it.change));
        let mut new = Vec::from_iter(phases.keys().copied().filter(|id| !known.contains(id)));
        // After a restart, this finds the order of arrival again.
        new.sort_by_cached_key(|id| {
            let original = replaced_changes(tally, *id).last().unwrap_or(*id);
            tally.dag().find(original)
        });
        for id in new {
            let mut replaced = Vec::from_iter(replaced_changes(tally, id));
            // A replaced change can still be under vote. Then it needs its place.
            replaced.retain(|old| !phases.contains_key(old));
            match self
                .contenders
                .iter_mut()
                .find(|it| replaced.contains(&it.change))
            {
                Some(contender) => contender.pass_to(id),
                None => self.contenders.push(Contender::new(id)),
            }
        }
        self.contenders.retain(|Contender { change, .. }| {
            phases.contains_key(change)
                || !(tally.is_withdrawn(*change)
                    || tally.is_decided(tally.current_version(*change)))
        });
    }

    /// Ends the turns whose time is over, and marks the clean changes that have waited for them,
    /// directly or behind others.
    fn expire(&mut self, now: Duration) {
        let mut delaying = Vec::new();
        for contender in self
            .contenders
            .iter_mut()
            .filter(|it| it.is_out_of_time(now))
        {
            contender.expire();
            delaying.push(contender.change);
        }
        while let Some(change) = delaying.pop() {
            for contender in self
                .contenders
                .iter_mut()
                .filter(|it| it.behind == Some(change))
            {
                contender.behind = None;
                contender.is_overdue = contender.phase == Phase::Clean;
                delaying.push(contender.change);
            }
        }
    }

    fn grant(&mut self, now: Duration, mut overlap: impl FnMut(EntryId, EntryId) -> bool) {
        // The holders, and then the waiters who could take a turn.
        let mut ahead = Vec::new();
        let mut waiters = Vec::new();
        for contender in &mut self.contenders {
            contender.behind = None;
            match contender.turn {
                TurnState::Waiting | TurnState::Resolved => waiters.push(contender),
                _ => ahead.push((contender.change, contender.phase)),
            }
        }
        waiters.sort_by_key(|it| (it.turn != TurnState::Resolved, !it.is_overdue));
        for contender in waiters {
            contender.behind = ahead
                .iter()
                .filter(|(_, phase)| !(contender.is_overdue && *phase == Phase::Conflicting))
                .map(|(other, _)| *other)
                .find(|other| overlap(*other, contender.change));
            if contender.can_take_turn(now) {
                ahead.push((contender.change, contender.phase));
                contender.turn = match (contender.behind, contender.phase) {
                    (Some(_), _) => TurnState::Waiting,
                    (None, Phase::Conflicting) => TurnState::Offered { since: now },
                    (None, _) => TurnState::Landing,
                };
            }
        }
    }

    /// Puts the conflict queue into a plan, with the changes that get no review and no approval for
    /// now.
    pub(crate) fn announce(&self, planning: &mut Planning<'_>) {
        for contender in &self.contenders {
            let change_id = contender.change;
            if let Some(deadline) = contender.deadline() {
                planning.waits_for(deadline.saturating_sub(planning.situation.uptime));
            }
            if contender.is_resolution {
                planning.resolutions.insert(change_id);
            }
            // A stopped change can go on at any time, and must not overtake a holder then.
            if contender.behind.is_some() {
                planning.held.insert(change_id);
            }
            let place = match (contender.phase, contender.behind) {
                (Phase::Clean | Phase::Conflicting, Some(other)) => {
                    planning.plan.waiting.insert(change_id, other);
                    QueuePlace::Behind(other)
                }
                (Phase::Conflicting, None) if contender.awaits_author() => QueuePlace::Turn,
                (Phase::Conflicting, None) => QueuePlace::Ready,
                _ => continue,
            };
            planning
                .plan
                .conflict_queue
                .0
                .push(QueueItem { change_id, place });
        }
    }
}

/// Returns the phases of the open and the conflicting changes.
fn phases(
    situation: &Situation<'_>,
    roster: &Roster,
    unchecked: &BTreeSet<EntryId>,
) -> BTreeMap<EntryId, Phase> {
    let tally = situation.tally;
    let conflicting = situation.conflicting.iter();
    let mut phases = BTreeMap::from_iter(conflicting.map(|id| (*id, Phase::Conflicting)));
    for change in &situation.changes {
        let has_files = tally.ref_change(change.id).is_some_and(|it| !it.is_batch());
        if !has_files || change.kind_for_person.is_some() || tally.is_for_forge(change.id) {
            continue;
        }
        let phase = if unchecked.contains(&change.id) || is_stopped(change) {
            stopped_phase(tally, change.id)
        } else if roster.is_mirror(&change.author) || tally.is_reviewed(change.version) {
            Phase::Exempt
        } else if change.guard == Guard::Unknown {
            Phase::Stalled
        } else {
            Phase::Clean
        };
        phases.insert(change.id, phase);
    }
    phases
}

fn is_stopped(change: &OpenChange) -> bool {
    use Blocker::{FailedCheck, Objection, Person};
    change.needs_outsider || matches!(change.blocker, Some(FailedCheck | Objection | Person))
}

fn stopped_phase(tally: &Tally, change: EntryId) -> Phase {
    if rejecters(tally, change).next().is_some() || tally.version_that_cannot_pass(change).is_some()
    {
        Phase::Refused
    } else {
        Phase::Stalled
    }
}
