//! Carrying proposals over to the latest decision (`ledger-spec/deciding.md`, section 5, "Renewing"
//! and "Batches"). Approvals stay valid, so nobody is asked again.

use std::collections::BTreeSet;

use crate::charter::RefName;
use crate::client::changes::draft::{Wanted, append_proposal, bind, expected_value};
use crate::client::error::Result;
use crate::client::session::participant::Participant;
use crate::client::session::writer::Writer;
use crate::consensus::Slot;
use crate::id::{EntryId, Oid};
use crate::ledger::RefProposal;
use crate::store::{can_form_batch, fitting_parts, merge_parts};

/// Renewals are pushed as soon as their merges cost this many bytes. A gate limits what all merges of
/// one push cost.
const PUSH_AT_COST: usize = 1 << 20;

/// Casts the votes that are due, carries over what waits, and pushes. Returns the batches that the
/// member made, and the renewals of its own proposals.
pub(crate) fn finish_and_renew(participant: &mut Participant) -> Result<Vec<EntryId>> {
    participant.finish(&[])?;
    match participant {
        Participant::Member(writer) => carry_over(writer),
        Participant::Observer(_) => Ok(Vec::new()),
    }
}

/// Carries over what waits, and pushes. Returns the batches that the member made, and the renewals
/// of its own proposals.
pub(crate) fn carry_over(writer: &mut Writer) -> Result<Vec<EntryId>> {
    let mut renewed = Vec::new();
    let mut awaited = BTreeSet::new();
    let slots: Vec<_> = writer.session().loaded.tally.next_ref_slots().collect();
    for slot in slots {
        match make_batch(writer, &slot)? {
            Batch::Made(id) => renewed.push(id),
            Batch::Awaited => drop(awaited.insert(slot)),
            Batch::Needless => {}
        }
    }
    let mut unpushed_cost = 0;
    for id in own_proposals(writer) {
        let Some((renewal, cost)) = renew(writer, id, &mut awaited)? else {
            continue;
        };
        renewed.push(renewal);
        unpushed_cost += cost;
        if unpushed_cost >= PUSH_AT_COST {
            writer.finish(&[])?;
            unpushed_cost = 0;
        }
    }
    if !renewed.is_empty() {
        writer.finish(&[])?;
    }
    Ok(renewed)
}

/// The first versions of the member's own proposals that are not settled, the earliest first.
fn own_proposals(writer: &Writer) -> Vec<EntryId> {
    let tally = &writer.session().loaded.tally;
    let mut own: Vec<_> = tally
        .unsettled()
        .filter(|p| p.proposer == *writer.member() && tally.first_version(p.id) == p.id)
        .map(|p| (p.place, p.id))
        .collect();
    own.sort();
    own.into_iter().map(|(_, id)| id).collect()
}

/// What became of a batch.
enum Batch {
    /// The member made it.
    Made(EntryId),
    /// Another member is to make it. Proposals that could be part of it wait.
    Awaited,
    /// There is nothing to carry together.
    Needless,
}

/// Makes one batch of the accepted proposals that wait for a slot, if it is the member's turn.
fn make_batch(writer: &mut Writer, slot: &Slot) -> Result<Batch> {
    let tally = &writer.session().loaded.tally;
    let candidates = tally.candidates_for_batch(slot);
    if candidates.len() < 2 || is_taken(writer, slot)? {
        return Ok(Batch::Needless);
    }
    let Some((name, from)) = value_to_build_on(writer, slot)? else {
        return Ok(Batch::Needless);
    };
    if !can_form_batch(writer.session().carrier(slot.base)?, &candidates)? {
        return Ok(Batch::Needless);
    }
    if !writer.is_turn_for_batch(slot)? {
        let is_over = writer.is_batch_overdue(slot)?;
        return Ok(if is_over {
            Batch::Needless
        } else {
            Batch::Awaited
        });
    }
    let fitting = fitting_parts(writer.session().carrier(slot.base)?, &candidates)?;
    let Some(merged) = merge_parts(writer.session().carrier(slot.base)?, from, &fitting)? else {
        return Ok(Batch::Needless);
    };
    let wanted = Wanted {
        name,
        base: slot.base,
        from: Some(from),
        to: Some(merged.to),
        title: RefProposal::batch_title(merged.parts.len()),
        text: String::new(),
        because: Vec::new(),
        renews: None,
        carries: merged.parts,
    };
    let batch = bind(writer, wanted)?;
    let id = append_proposal(writer, batch, None)?;
    // Its merges can use up the gate's limit for one push.
    if !writer.session().charter()?.1.workflow().lines.is_empty() {
        writer.finish(&[])?;
    }
    Ok(Batch::Made(id))
}

/// Whether a proposal in the slot is under vote, or holds the slot while its checks run.
fn is_taken(writer: &mut Writer, slot: &Slot) -> Result<bool> {
    Ok(writer.is_under_vote(slot) || writer.yield_to_checks(slot)?)
}

/// The ref of a slot, and the decided value that the next decision builds on. `None` if there is
/// none here, or if somebody moved the ref around the gate. Then people must look at what it holds.
fn value_to_build_on(writer: &Writer, slot: &Slot) -> Result<Option<(RefName, Oid)>> {
    let session = writer.session();
    let base = session.loaded.tally.ref_change(slot.base);
    let Some((name, from)) = base.and_then(|base| Some((base.name.clone(), base.to?))) else {
        return Ok(None);
    };
    let is_as_decided = expected_value(writer, &name)? == (slot.base, Some(from));
    let is_here = session.loaded.objects().contains(from)?;
    if is_as_decided && is_here {
        Ok(Some((name, from)))
    } else {
        Ok(None)
    }
}

/// Renews a proposal, if it is its turn and it has no conflict with what changed since. `awaited`
/// are the slots for which another member makes a batch, and those that were found taken. Returns
/// the renewal, and the cost of its merges.
///
/// `Session::proposal_state` tells the author when no command will renew a proposal. So each
/// condition here has its counterpart there.
fn renew(
    writer: &mut Writer,
    id: EntryId,
    awaited: &mut BTreeSet<Slot>,
) -> Result<Option<(EntryId, usize)>> {
    let tally = &writer.session().loaded.tally;
    let Some(slot) = tally.slot_for_renewal(id) else {
        return Ok(None);
    };
    // Two reviewed proposals in one slot would split the votes, so the second one waits.
    if tally.is_reviewed(id) && (awaited.contains(&slot) || is_taken(writer, &slot)?) {
        awaited.insert(slot);
        return Ok(None);
    }
    let session = writer.session();
    let (tally, objects) = (&session.loaded.tally, session.loaded.objects());
    let Some(first) = tally.ref_change(id).cloned() else {
        return Ok(None);
    };
    let Some((_, from)) = value_to_build_on(writer, &slot)? else {
        return Ok(None);
    };
    let is_here = match first.to {
        Some(change) => objects.contains(change)?,
        None => false,
    };
    if !is_here || session.lacks_answer_for(id).is_some() || session.meets_a_decision(id) {
        return Ok(None);
    }
    let mut carrier = session.carrier(slot.base)?;
    let Some(merged) = carrier.store(id, from)? else {
        return Ok(None);
    };
    let cost = carrier.cost();
    let wanted = Wanted {
        name: first.name.clone(),
        base: slot.base,
        from: Some(from),
        to: Some(merged),
        title: first.title.clone(),
        text: first.text.clone(),
        because: first.because.clone(),
        renews: Some(id),
        carries: Vec::new(),
    };
    // Approvals are for the change of the first version, whatever was merged.
    let renewal = RefProposal {
        change: first.change,
        ..bind(writer, wanted)?
    };
    Ok(Some((append_proposal(writer, renewal, None)?, cost)))
}
