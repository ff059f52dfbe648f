//! Carries changes over to the latest decision, alone or in a batch (`ledger-spec/duties.md`,
//! "Renewing" and "Batches"). Approvals stay, so nobody is asked again.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Group, Slot, Tally, TimerEvent};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::repo::Keeper;
use git_quorum_repository::store::{
    can_form_batch, charter_in_force, fitting_parts, holds_first_versions, merge_parts,
};

use crate::changes::checks::giving_way::{holds_no_slot, is_set_apart};
use crate::changes::discussion::former_members::is_closed_now;
use crate::changes::messages::notice_format::Notice;
use crate::changes::refs::renewable::{has_commits_for, why_not_renewed};
use crate::changes::signing::draft::{Wanted, append_proposal, bind};
use crate::changes::standing::missing_runs::{orders_steps, renewing_tester};
use crate::changes::standing::unreviewed::{is_unreviewed, unreviewed_by};
use crate::error::Result;
use crate::session::remote::Remote;
use crate::session::watch_mark::{Mark, is_watching};
use crate::session::workspace::{MemberClone, Workspace};
use crate::session::writer::Writer;

/// Renewals are pushed as soon as their merges cost this many bytes. A gate limits what all merges of
/// one push cost.
const PUSH_AT_COST: usize = 1 << 20;

/// How many renewals that nobody has reviewed an author keeps in open slots.
const UNREVIEWED_RENEWALS: usize = 5;

/// A workspace that has the objects of changes, and can merge them.
pub trait Merges: Workspace {
    /// Whether the objects permit to carry a change into the open slot of its ref.
    fn can_renew(&self, change: EntryId, slot: &Slot) -> Result<bool>;

    /// Whether at least two of these changes fit together.
    fn can_batch(&self, parts: &[EntryId], slot: &Slot) -> Result<bool>;

    /// Makes the renewal of a change, and returns it with the bytes that its merges cost.
    fn renewal(&self, change: EntryId, slot: &Slot) -> Result<Option<(RefProposal, usize)>>;

    /// Makes a batch of those changes that fit together. An earlier one goes before a later one.
    fn batch(&self, parts: &[EntryId], slot: &Slot) -> Result<Option<RefProposal>>;

    /// Whether a panel reviews and tests the member's changes, even after they have lost their slot.
    fn has_panel(&self) -> bool {
        false
    }

    /// Whether a watcher that runs in the same clone renews one of the member's changes.
    fn is_left_to_watcher(&self, _change: EntryId) -> bool {
        false
    }
}

/// What a member has carried over, and what it waits for.
#[derive(Debug, Default)]
pub struct Renewals {
    /// The batches and renewals that it made.
    pub made: Vec<EntryId>,
    /// The slots that it leaves to another member's batch or renewal, and for how much longer.
    pub awaited: BTreeMap<Slot, Duration>,
}

/// What a member does about the changes that wait for a slot.
enum Move {
    Made(EntryId),
    Wait(Duration),
    Nothing,
}

/// Casts the votes that are due, carries over what waits, and pushes.
pub fn vote_and_renew<W: Merges, R: Remote<W>>(writer: &mut Writer<W, R>) -> Result<Renewals> {
    writer.finish(&[])?;
    let mut renewals = Renewals::default();
    let mut slots: VecDeque<_> = writer.workspace().tally().next_ref_slots().collect();
    while let Some(slot) = slots.pop_front() {
        if writer.test_queue.busy.contains(&slot) {
            continue;
        }
        // One at a time: two changes with all approvals in one slot would split the votes.
        let waiting = writer.workspace().tally().waiting_for(&slot).len();
        for _ in 0..waiting {
            match fill(writer, &slot)? {
                Move::Made(id) => renewals.made.push(id),
                Move::Wait(left) => {
                    renewals.awaited.insert(slot.clone(), left);
                    break;
                }
                Move::Nothing => break,
            }
            writer.finish(&[])?;
        }
        // A member that decides alone makes the next change of a stack due at once.
        let tally = writer.workspace().tally();
        if let Some(next) = tally.next_slot(&slot.subject)
            && next != slot
            && tally
                .waiting_for(&next)
                .iter()
                .any(|id| tally.lower_change(*id).is_some())
        {
            slots.push_back(next);
        }
    }
    renewals.made.extend(renew_unreviewed(writer)?);
    Ok(renewals)
}

/// Carries the oldest group of waiting changes into a slot, if it is the member's turn.
fn fill<W: Merges, R: Remote<W>>(writer: &mut Writer<W, R>, slot: &Slot) -> Result<Move> {
    // How many round timeouts the members before this one have had.
    let mut turns = 0;
    for group in waiting_groups(writer, slot)? {
        let workspace = writer.workspace();
        let parts = writer
            .test_queue
            .next_batch(workspace.tally(), slot, &group.parts);
        if parts.len() > 1 && workspace.can_batch(&parts, slot)? {
            let tally = workspace.tally();
            let own_turn = tally.turn_for_batch(slot, writer.member());
            let makers = tally.batch_makers(slot).len();
            if writer.test_queue.has_all_votes && own_turn.is_none() && makers > 0 {
                // Another member of the panel makes this batch in the same step.
                return Ok(Move::Nothing);
            }
            if let Some(left) = time_until(writer, slot, turns + own_turn.unwrap_or(makers))? {
                return Ok(Move::Wait(left));
            }
            if own_turn.is_some()
                && let Some(batch) = writer.workspace().batch(&parts, slot)?
            {
                return Ok(Move::Made(append_proposal(writer, batch, None)?));
            }
            turns += makers;
        }
        // Without a batch, the authors renew. Where the rules permit it, the others follow in turns.
        let mut own = own_in_order(writer, group.changes.clone());
        own.retain(|id| !writer.workspace().is_left_to_watcher(*id));
        if let Some(renewal) = renew_first(writer, own, slot)? {
            return Ok(Move::Made(renewal));
        }
        let tally = writer.workspace().tally();
        let (renewers, own_turn) = (
            tally.renewers(slot).len(),
            tally.turn_for_renewal(slot, writer.member()),
        );
        // Only its author can fix a change on which a check cannot pass.
        let mut passable = group.changes;
        passable.retain(|id| tally.version_that_cannot_pass(*id).is_none());
        if renewers > 0 && !passable.is_empty() {
            if let Some(own_turn) = own_turn {
                if let Some(left) = time_until(writer, slot, turns + own_turn)? {
                    return Ok(Move::Wait(left));
                }
                if let Some(renewal) = renew_first(writer, passable, slot)? {
                    return Ok(Move::Made(renewal));
                }
            }
            turns += 1 + renewers;
        } else if group.is_awaited {
            turns += 1;
        } else {
            continue;
        }
        if let Some(left) = time_until(writer, slot, turns)? {
            return Ok(Move::Wait(left));
        }
    }
    Ok(Move::Nothing)
}

/// Renews the first of these changes whose commit can be made.
pub(crate) fn renew_first<W: Merges, R: Remote<W>>(
    writer: &mut Writer<W, R>,
    changes: Vec<EntryId>,
    slot: &Slot,
) -> Result<Option<EntryId>> {
    for id in changes {
        if let Some((renewal, _)) = writer.workspace().renewal(id, slot)? {
            return append_proposal(writer, renewal, None).map(Some);
        }
    }
    Ok(None)
}

/// Returns whether a change can be renewed, and no other member has renewed it already.
fn needs_renewal(workspace: &impl Merges, change: EntryId, slot: &Slot) -> Result<bool> {
    let others = workspace.tally().renewals_by_others(change);
    Ok(!others
        .into_iter()
        .any(|renewal| workspace.is_sound(renewal))
        && workspace.can_renew(change, slot)?)
}

/// Returns the groups of changes that can go into a slot. There are none while the slot is taken.
fn waiting_groups<W: Merges, R: Remote<W>>(
    writer: &mut Writer<W, R>,
    slot: &Slot,
) -> Result<Vec<Group>> {
    let waiting = writer.workspace().tally().waiting_for(slot);
    if waiting.is_empty() || writer.is_under_vote(slot) {
        return Ok(Vec::new());
    }
    let tally = writer.workspace().tally();
    let mut untested = tally.carried_into(slot);
    untested.retain(|id| holds_no_slot(tally, writer.member(), *id) || is_closed_now(tally, *id));
    writer.test_queue.deferred.extend(untested);
    if writer.yield_to_checks(slot)? {
        return Ok(Vec::new());
    }
    let workspace = writer.workspace();
    let tally = workspace.tally();
    let mut groups = Vec::new();
    let mut together = Vec::new();
    for id in waiting {
        // No tool would test the renewal.
        let is_in_vain = is_closed_now(tally, id)
            || (can_stay_behind(workspace, id) && tally.version_that_cannot_pass(id).is_some());
        if is_in_vain || !needs_renewal(workspace, id, slot)? {
            continue;
        }
        if is_set_apart(tally, writer.member(), id) && !tally.has_failed(id) {
            groups.extend(tally.groups(slot, &[id]));
        } else {
            together.push(id);
        }
    }
    for alone in &mut groups {
        alone.is_awaited = true;
    }
    groups.extend(tally.groups(slot, &together));
    Ok(groups)
}

/// Returns how long it takes until a free slot has waited for so many turns. `None` if it has.
fn time_until<W: Merges, R: Remote<W>>(
    writer: &mut Writer<W, R>,
    slot: &Slot,
    turns: usize,
) -> Result<Option<Duration>> {
    if writer.test_queue.has_all_votes || is_sole_voter(writer.workspace().tally(), writer.member())
    {
        return Ok(None);
    }
    let left = writer.wait_in_queue(slot, TimerEvent::Vacant, turns)?;
    Ok(Some(left).filter(|left| !left.is_zero()))
}

/// Returns whether a member tests and votes alone for others who approve. They run no watchers, so it
/// would wait in vain for their turns.
fn is_sole_voter(tally: &Tally, member: &MemberName) -> bool {
    charter_in_force(tally).is_some_and(|charter| {
        charter.threshold().n == 1
            && charter.votes(member)
            && !charter.approval_of_changes().is_quorum()
    })
}

/// Returns the member's own among these first versions, in the order in which it made them.
fn own_in_order<W: Merges, R: Remote<W>>(
    writer: &Writer<W, R>,
    ids: impl IntoIterator<Item = EntryId>,
) -> Vec<EntryId> {
    let tally = writer.workspace().tally();
    let mut own: Vec<_> = ids
        .into_iter()
        .filter_map(|id| tally.proposal(id))
        .filter(|it| it.proposer == *writer.member())
        .collect();
    own.sort_by_key(|first| first.place);
    own.into_iter().map(|first| first.id).collect()
}

/// Returns whether a change can get its reviews after it has lost its slot, and nobody needs a
/// renewal to report on it by hand.
fn can_stay_behind(workspace: &impl Merges, change: EntryId) -> bool {
    let tally = workspace.tally();
    let (Some(charter), Some(change)) = (charter_in_force(tally), tally.ref_change(change)) else {
        return false;
    };
    let is_checked_by_hand = charter.rules().checks.iter().any(|check| {
        change.touches.contains(&check.name) && charter.command_of(&check.name).is_none()
    });
    (holds_first_versions(tally) && !is_checked_by_hand) || workspace.has_panel()
}

/// Returns whether a change cannot get its approvals on the base that it has.
pub fn is_stuck_on_its_base(tally: &Tally, change: EntryId) -> bool {
    let version = tally.current_version(change);
    let has_old_charter = tally
        .proposal(version)
        .is_some_and(|it| it.charter != tally.charter_in_force());
    let may_have_red_base = tally
        .comments(version)
        .iter()
        .any(|(_, it)| matches!(Notice::parse(&it.text), Some(Notice::CouldNotCheck { .. })))
        && tally
            .versions(change)
            .all(|it| tally.check_results(it).is_empty());
    (orders_steps(tally) || has_old_charter || may_have_red_base)
        && tally.slot_for_renewal(change).is_some()
        && !tally.is_reviewed(change)
        && tally.version_that_cannot_pass(change).is_none()
}

/// Renews changes that lack approvals, so that reviews and checks can go on.
fn renew_unreviewed<W: Merges, R: Remote<W>>(writer: &mut Writer<W, R>) -> Result<Vec<EntryId>> {
    let tally = writer.workspace().tally();
    let unsettled = tally.unsettled().map(|proposal| proposal.id);
    let mut behind = own_in_order(
        writer,
        unsettled.filter(|id| tally.first_version(*id) == *id),
    );
    behind.retain(|id| tally.slot_for_renewal(*id).is_some() && !tally.is_reviewed(*id));
    behind.retain(|id| !writer.workspace().is_left_to_watcher(*id));
    let mut due = worth_renewing(writer.workspace(), behind)?;
    due.sort_by_cached_key(|id| {
        tally
            .proposal(tally.current_version(*id))
            .map(|it| it.height)
    });
    let renewed = unreviewed_by(tally, writer.member())
        .iter()
        .filter(|it| {
            tally.current_version(it.id) != it.id && tally.slot_for_renewal(it.id).is_none()
        })
        .count();
    let mut room = UNREVIEWED_RENEWALS.saturating_sub(renewed);
    if charter_in_force(tally).is_some_and(|it| it.votes(writer.member())) {
        due.extend(&writer.test_queue.to_renew);
    }
    let mut made = Vec::new();
    let mut unpushed_cost = 0;
    for id in due {
        let workspace = writer.workspace();
        let tally = workspace.tally();
        let needs_room = tally
            .proposal(id)
            .is_some_and(|it| it.author == *writer.member() && is_unreviewed(tally, it));
        if (room > 0 || !needs_room)
            && let Some(slot) = tally.slot_for_renewal(id)
            && !tally.is_reviewed(id)
            && needs_renewal(workspace, id, &slot)?
            && let Some((renewal, cost)) = workspace.renewal(id, &slot)?
        {
            made.push(append_proposal(writer, renewal, None)?);
            unpushed_cost += cost;
            room -= usize::from(needs_room);
        }
        if unpushed_cost >= PUSH_AT_COST {
            writer.finish(&[])?;
            unpushed_cost = 0;
        }
    }
    if !made.is_empty() {
        writer.finish(&[])?;
    }
    Ok(made)
}

/// Selects among an author's unapproved changes: all if they are few, and otherwise those that must
/// not stay behind.
fn worth_renewing(workspace: &impl Merges, mut changes: Vec<EntryId>) -> Result<Vec<EntryId>> {
    if !workspace.has_panel()
        && let Some(few) = only_a_few(workspace, &changes)?
    {
        return Ok(few);
    }
    changes.retain(|id| {
        !can_stay_behind(workspace, *id) || is_stuck_on_its_base(workspace.tally(), *id)
    });
    Ok(changes)
}

/// Returns a few of these changes, among which are all that can be renewed. `None` if too many can.
fn only_a_few(workspace: &impl Merges, changes: &[EntryId]) -> Result<Option<Vec<EntryId>>> {
    if changes.len() <= UNREVIEWED_RENEWALS {
        return Ok(Some(changes.to_vec()));
    }
    let mut renewable = Vec::new();
    for &id in changes {
        if let Some(slot) = workspace.tally().slot_for_renewal(id)
            && workspace.can_renew(id, &slot)?
        {
            renewable.push(id);
        }
        if renewable.len() > UNREVIEWED_RENEWALS {
            return Ok(None);
        }
    }
    Ok(Some(renewable))
}

/// Renews a change that has stayed behind, because the member wants to check it now.
pub fn renew_for_check(writer: &mut Writer, id: EntryId) -> Result<()> {
    let workspace = writer.workspace();
    let tally = workspace.tally();
    let change = tally.first_version(id);
    let is_queued = tally.is_reviewed(change) && tally.version_that_cannot_pass(change).is_none();
    if !is_queued
        && !workspace.has_panel()
        && can_stay_behind(workspace, change)
        && let Some(slot) = tally.slot_for_renewal(change)
        && needs_renewal(workspace, change, &slot)?
    {
        renew_first(writer, vec![change], &slot)?;
        writer.finish(&[])?;
    }
    Ok(())
}

impl Merges for MemberClone {
    fn has_panel(&self) -> bool {
        // In doubt the author renews, as in a team. That is never wrong, only more work.
        let Ok(kind) = self.session.repo.kind() else {
            return false;
        };
        // Before format 3, a gate drops the commit of a version that has lost its slot.
        matches!(kind.keeper, Keeper::Panel { .. }) && holds_first_versions(self.tally())
    }

    fn is_left_to_watcher(&self, change: EntryId) -> bool {
        let tally = self.tally();
        // A voter has the first turn, and the others wait for it.
        if charter_in_force(tally).is_none_or(|charter| charter.votes(self.member())) {
            return false;
        }
        if !tally.is_reviewed(change) {
            return renewing_tester(&self.session, change).is_some();
        }
        let Some(slot) = tally.slot_for_renewal(change) else {
            return false;
        };
        tally.version_that_cannot_pass(change).is_none()
            && tally.renewers(&slot).into_iter().any(|voter| {
                is_sole_voter(tally, voter)
                    && is_watching(&self.session.repo, voter, Mark::Exchanges)
            })
    }

    fn can_renew(&self, change: EntryId, slot: &Slot) -> Result<bool> {
        let Some(name) = slot.subject.ref_name() else {
            return Ok(false);
        };
        let value = self.session.ref_value(name.as_str())?;
        Ok(has_commits_for(&self.session, change, slot)
            && why_not_renewed(&self.session, change, value).is_none())
    }

    fn can_batch(&self, parts: &[EntryId], slot: &Slot) -> Result<bool> {
        Ok(can_form_batch(self.session.carrier(slot.base)?, parts)?)
    }

    fn renewal(&self, change: EntryId, slot: &Slot) -> Result<Option<(RefProposal, usize)>> {
        let base = self.tally().ref_change(slot.base);
        let (Some(first), Some(from)) =
            (self.tally().ref_change(change), base.and_then(|it| it.to))
        else {
            return Ok(None);
        };
        let mut carrier = self.session.carrier(slot.base)?;
        let Some(merged) = carrier.store(change, from)? else {
            return Ok(None);
        };
        let wanted = Wanted {
            name: first.name.clone(),
            base: slot.base,
            from: Some(from),
            to: Some(merged),
            title: first.title.clone(),
            text: first.text.clone(),
            because: first.because.clone(),
            brings: vec![change],
        };
        // Approvals are for the change of the first version, whatever was merged.
        let renewal = RefProposal {
            change: first.change,
            renews: Some(change),
            ..bind(&self.session, wanted)?
        };
        Ok(Some((renewal, carrier.cost())))
    }

    fn batch(&self, parts: &[EntryId], slot: &Slot) -> Result<Option<RefProposal>> {
        let Some(base @ RefProposal { to: Some(from), .. }) = self.tally().ref_change(slot.base)
        else {
            return Ok(None);
        };
        let fitting = fitting_parts(self.session.carrier(slot.base)?, parts)?;
        let Some(merged) = merge_parts(self.session.carrier(slot.base)?, *from, &fitting)? else {
            return Ok(None);
        };
        let wanted = Wanted {
            name: base.name.clone(),
            base: slot.base,
            from: Some(*from),
            to: Some(merged.to),
            title: RefProposal::batch_title(merged.parts.len()),
            text: String::new(),
            because: Vec::new(),
            brings: merged.parts.clone(),
        };
        let mut batch = bind(&self.session, wanted)?;
        batch.carries = merged.parts;
        Ok(Some(batch))
    }
}
