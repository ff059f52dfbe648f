//! Which proposals for one slot conflict. All others can go in too, one after the other.

use std::collections::BTreeMap;

use git_quorum_core::consensus::{Proposal, Slot};
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::objects::stacks::Stacks;
use git_quorum_repository::store::ChangedPaths;

use crate::list::Bounded;
use crate::session::Session;

/// How many rivals a proposal names.
const RIVALS_SHOWN: usize = 8;

/// The proposals of the slots that were looked at before, without withdrawn ones. All pairs of a
/// slot are compared, so the ledger and the objects are read once for each proposal.
#[derive(Default)]
pub(crate) struct KnownRivals(BTreeMap<Slot, (BTreeMap<EntryId, Rival>, Stacks<EntryId>)>);

/// What a comparison needs to know of a proposal.
struct Rival {
    first_version: EntryId,
    /// The proposals that it carries, if it is a batch.
    parts: Vec<EntryId>,
    claim: Claim,
}

/// What a proposal leaves to no other proposal of its slot.
enum Claim {
    /// It is a charter, an answer, or a change that cannot be carried to a later decision.
    Everything,
    Files(ChangedPaths),
    /// Its commits are not here. Unknown files are no conflict.
    UnknownFiles,
}

impl Rival {
    fn conflicts_with(&self, other: &Self) -> bool {
        let overlaps = match (&self.claim, &other.claim) {
            (Claim::Everything, _) | (_, Claim::Everything) => true,
            (Claim::Files(ours), Claim::Files(theirs)) => ours.meets_any(theirs),
            (Claim::UnknownFiles, _) | (_, Claim::UnknownFiles) => false,
        };
        overlaps
            && self.first_version != other.first_version
            && !self.parts.contains(&other.first_version)
            && !other.parts.contains(&self.first_version)
    }
}

/// The other proposals for the slot of a proposal that could not go in after it.
pub(crate) fn conflicting_rivals(
    session: &Session,
    proposal: &Proposal,
    known: &mut KnownRivals,
) -> Bounded<EntryId> {
    let tally = &session.loaded.tally;
    if tally.rival_count(&proposal.slot) < 2 {
        return Bounded::default();
    }
    let (rivals, stacks) = known.0.entry(proposal.slot.clone()).or_insert_with(|| {
        let all = || tally.rivals(&proposal.slot);
        let standing = all().filter(|rival| !tally.is_withdrawn(rival.id));
        let rivals = standing.map(|it| (it.id, as_rival(session, it))).collect();
        (rivals, session.loaded.stacks(all().map(|it| it.id)))
    });
    let own = match rivals.get(&proposal.id) {
        Some(own) => own,
        None => &as_rival(session, proposal),
    };
    let conflicting = rivals
        .iter()
        .filter(|(id, rival)| own.conflicts_with(rival) && !stacks.are_stacked(id, &proposal.id));
    Bounded::first(conflicting.map(|(id, _)| *id).collect(), RIVALS_SHOWN)
}

fn as_rival(session: &Session, proposal: &Proposal) -> Rival {
    let tally = &session.loaded.tally;
    Rival {
        first_version: tally.first_version(proposal.id),
        parts: tally.parts(proposal.id).to_vec(),
        claim: claim_of(session, proposal),
    }
}

fn claim_of(session: &Session, proposal: &Proposal) -> Claim {
    let change = session.loaded.tally.content(proposal).as_ref_change();
    let (Some(change), Ok((_, charter))) = (change, session.charter()) else {
        return Claim::Everything;
    };
    // Only such a change can be carried to a later decision, if it touches other files.
    let is_move = change.from.is_some() && change.to.is_some() && !change.rewrite;
    let is_branch = change.name.as_str().starts_with("refs/heads/");
    if !charter.rules().carry_over || !is_move || !is_branch {
        return Claim::Everything;
    }
    match ChangedPaths::between(session.loaded.objects(), change.from, change.to) {
        Ok(paths) => Claim::Files(paths.without_edits_merged_under(charter)),
        Err(_) => Claim::UnknownFiles,
    }
}
