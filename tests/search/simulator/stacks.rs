//! Simulates stacks: members build on changes that are not decided, and liars try to land the upper
//! change first.

use git_quorum_core::consensus::{Tally, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement};
use testutils::lab;

use crate::simulator::adversary::{numbers, show, sign, somewhere};
use crate::simulator::carrying;
use crate::simulator::member::propose;
use crate::simulator::plan::Task;
use crate::simulator::timeline::{Violation, World, ref_name};

/// The number of the first stacked change of honest members, and that of a liar's.
const HONEST: u8 = 230;
const LIARS: u8 = 240;

pub fn task(index: usize) -> Task {
    Task::Stack(HONEST + index as u8)
}

/// Returns a change of the first ref on top of the latest one, whatever has become of that.
pub fn on_latest(tally: &Tally, number: u8) -> Option<Statement> {
    let entries = tally.dag().entries();
    let changes = entries.filter_map(|(_, entry)| Some((entry.id, tally.ref_change(entry.id)?)));
    let (base, lower) = changes
        .filter(|(_, it)| it.name.as_str() == ref_name(0) && !it.is_renewal_or_batch())
        .last()?;
    let Statement::Propose(change) = propose(tally, 0, number)? else {
        return None;
    };
    Some(Statement::Propose(RefProposal {
        base,
        from: lower.to,
        ..change
    }))
}

/// Lets a liar add to a stack, or renew and prevote a stacked change whose turn may not have come.
pub fn meddle(world: &mut World, seat: usize) {
    let (tally, name) = (world.public().clone(), world.seats[seat].name.clone());
    let stacked = Vec::from_iter(tally.proposals().filter(|it| it.is_stacked()));
    let (event, statement) = if stacked.iter().all(|it| it.proposer != name) {
        let number = LIARS + world.rng.below(10) as u8;
        ("stacked change by a liar", on_latest(&tally, number))
    } else {
        let first = world.rng.pick(&stacked);
        let slot = tally.next_slot(&first.slot.subject);
        let renewal = slot.and_then(|slot| carrying::renewal(&tally, &slot, first.id, true));
        (
            "stacked change renewed by a liar",
            renewal.map(Statement::Propose),
        )
    };
    let charter = tally.charter_in_force();
    let parents = numbers(world, &tally, &parents_for(&tally, &name));
    let Some(no) = statement.and_then(|it| sign(world, seat, charter, &parents, vec![it])) else {
        return;
    };
    let vote = lab::prevote(world.archive.minted[no].id, 0);
    let voted = sign(world, seat, charter, &[no], vec![vote]);
    let place = somewhere(world);
    show(world, seat, place, voted.unwrap_or(no));
    world.saw(event);
}

/// Returns whether a decision on the way back from `base` is a proposal, or brings it.
fn has_landed(tally: &Tally, id: EntryId, base: EntryId) -> bool {
    let mut way = std::iter::successors(Some(base), |it| Some(tally.ref_change(*it)?.base));
    way.any(|it| it == id || tally.first_version(it) == id || tally.parts(it).contains(&id))
}

/// Checks that each change lands after the one that it builds on, however many members lie.
pub fn check_order(world: &mut World) -> Result<(), Violation> {
    let union = &world.archive.union;
    let mut seen = vec![];
    for decided in union.proposals().filter(|it| union.is_decided(it.id)) {
        for first in union.parts_or_itself(union.first_version(decided.id)) {
            let Some(change) = union.ref_change(first) else {
                continue;
            };
            if !has_landed(union, change.base, decided.slot.base) {
                let no = world.archive.number(decided.id);
                let what = format!("e{no} brings a change before its lower change");
                return Err(Violation::new("stacks", what));
            }
            match union.changes_below(first).count() {
                0 => {}
                1 => seen.push("stacked change landed"),
                _ => seen.push("third level of a stack landed"),
            }
        }
    }
    world.seen.extend(seen);
    Ok(())
}
