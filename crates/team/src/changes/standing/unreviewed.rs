//! Proposals that nobody has reviewed, and the limits that keep a flood of them cheap
//! (`ledger-spec/duties.md`, "Tasks and floods").

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, State, Tally};
use git_quorum_core::id::EntryId;

use super::origins::Origins;
use crate::changes::versions::stacks::can_follow_lower;
use crate::input::number_in_settings;
use crate::{Code, Error, Result, Writer};

/// The setting that says how many open, unreviewed proposals a voting member may have.
const LIMIT_SETTING: &str = "quorum.maxUnreviewed";
const DEFAULT_LIMIT: usize = 200;

/// How many changes of one author in a row are tested before a quorum approves one.
const EARLY_TESTS: usize = 3;

/// In how many of an author's entries those changes are looked for.
const RECENT_ENTRIES: u64 = 256;

/// Returns whether no member but its author has reviewed a proposal.
pub(crate) fn is_unreviewed(tally: &Tally, proposal: &Proposal) -> bool {
    let opinions = tally.opinions(proposal.id);
    opinions.iter().all(|it| it.member == proposal.author)
}

/// Returns the first versions of a member that wait for their first review.
pub(crate) fn unreviewed_by<'a>(tally: &'a Tally, author: &MemberName) -> Vec<&'a Proposal> {
    tally
        .unsettled()
        .filter(|it| it.author == *author && awaits_first_review(tally, it))
        .collect()
}

pub(crate) fn awaits_first_review(tally: &Tally, proposal: &Proposal) -> bool {
    is_change(tally, proposal)
        && is_unreviewed(tally, proposal)
        && (tally.state(tally.current_version(proposal.id)) == Some(State::Open)
            || tally.slot_for_renewal(proposal.id).is_some()
            || can_follow_lower(tally, proposal.id))
}

/// Returns whether a proposal is an author's own work, and no renewal, batch or pull request.
fn is_change(tally: &Tally, proposal: &Proposal) -> bool {
    let change = tally.ref_change(proposal.id);
    !proposal.is_for_forge() && change.is_none_or(|it| !it.is_renewal_or_batch())
}

/// Returns whether the author's last few changes before this one have got no quorum. A chain of
/// stacked changes counts as one, and each further branch of it as another.
pub(crate) fn follows_unapproved_changes(tally: &Tally, id: EntryId) -> bool {
    let Some(first) = tally.proposal(tally.first_version(id)) else {
        return false;
    };
    let seq = tally.dag().entry(first.place.entry).seq;
    let before = tally
        .proposals_by(&first.author, seq.saturating_sub(RECENT_ENTRIES))
        .take_while(|it| it.id != first.id)
        .filter(|it| is_change(tally, it));
    let mut starts = Vec::new();
    // For the top of each chain, how many chains have started before it.
    let mut tops = BTreeMap::new();
    for change in before.chain([first]) {
        let lower = tally.lower_change(change.id);
        let chain = lower
            .and_then(|it| tops.remove(&it))
            .unwrap_or(starts.len());
        if chain == starts.len() {
            starts.push(change);
        }
        tops.insert(change.id, chain);
    }
    let earlier = tops.get(&first.id).and_then(|it| starts.get(..*it));
    let earlier = earlier.unwrap_or_default();
    earlier.last_chunk::<EARLY_TESTS>().is_some_and(|last| {
        last.iter()
            .all(|it| !tally.is_reviewed(it.id) && !tally.was_decided(it.id))
    })
}

/// Refuses a further proposal of a member that has too many unreviewed ones. The agents of a panel share
/// a member without a vote, and have no limit.
pub(crate) fn check_may_add_proposal(writer: &Writer) -> Result<()> {
    let session = writer.session();
    let member = writer.member();
    let (_, charter) = session.charter()?;
    if !charter.votes(member) && charter.approval_of_changes().is_quorum() {
        return Ok(());
    }
    let limit = number_in_settings(&session.repo, LIMIT_SETTING, DEFAULT_LIMIT)?;
    let mut unreviewed = unreviewed_by(&session.loaded.tally, member);
    if unreviewed.len() >= limit && !charter.votes(member) {
        // One agent in a loop must not stop the others that share its key.
        let origins = Origins::of(session)?;
        unreviewed.retain(|it| !origins.is_elsewhere(it.id));
    }
    let count = unreviewed.len();
    if count < limit {
        return Ok(());
    }
    let message = format!(
        "{member} has {count} open proposals that nobody has reviewed, so no further one was \
         signed. The setting {LIMIT_SETTING} raises this limit."
    );
    let next = "wait for reviews, or withdraw what you no longer need; to list them: \
                git quorum status --mine --all";
    Err(Error::new(Code::BadInput, message).hint(next))
}
