//! Which proposals are live and ready (`ledger-spec/pull-requests.md`, "Live proposals").

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ProposalReport, State};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_team::Result;
use git_quorum_team::changes::versions::inherited::unanswered_by_owners;

use super::cause::Cause;
use super::input::{HeadFacts, Input};
use super::plan::Planning;
use crate::service::forge::requests::view::SeenRequest;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Liveness {
    /// It is live, and the head has this merge base.
    Live(Oid),
    /// It would be live if the head's merge base were seen.
    Waiting,
    Ended(Cause),
}

/// Returns whether a proposal of an open request is live. `proposals` are all that belong to the
/// request.
pub(super) fn liveness(
    input: &Input<'_>,
    (seen, proposals): (&SeenRequest, &[EntryId]),
    facts: &HeadFacts,
    id: EntryId,
) -> Result<Liveness> {
    if let Some(cause) = cause_by_claims(input, (seen, proposals), id) {
        return Ok(Liveness::Ended(cause));
    }
    fit(input, facts, id)
}

/// Checks conditions 1 to 3, which read no objects.
pub(super) fn cause_by_claims(
    input: &Input<'_>,
    (seen, proposals): (&SeenRequest, &[EntryId]),
    id: EntryId,
) -> Option<Cause> {
    let named = input.tally.named_request(id);
    if named.is_some_and(|it| it.account.as_str() != seen.request.author.id) {
        return Some(Cause::Untrue);
    }
    let proposer = input.proposer_of(id);
    if proposals
        .iter()
        .rfind(|it| input.proposer_of(**it) == proposer)
        != Some(&id)
    {
        return Some(Cause::Revised);
    }
    if input.is_repeated_too_often(id) {
        return Some(Cause::Repeated);
    }
    cause_in_ledger(input, id)
}

/// Checks condition 3, which reads only the ledger.
pub(super) fn cause_in_ledger(input: &Input<'_>, id: EntryId) -> Option<Cause> {
    let tally = input.tally;
    if tally.is_withdrawn(id) {
        Some(Cause::Withdrawn)
    } else if tally.proposal(id)?.charter != tally.charter_in_force() {
        Some(Cause::NewCharter)
    } else if tally.are_from_more_than_f(tally.revocations(id)) {
        Some(Cause::Revoked)
    } else {
        None
    }
}

/// Checks conditions 4 to 6: the head is the proposed change on a known value of the branch.
pub(super) fn fit(input: &Input<'_>, facts: &HeadFacts, id: EntryId) -> Result<Liveness> {
    if input.tally.is_follow_up(id) || !input.history.matches(id)? {
        return Ok(Liveness::Ended(Cause::Untrue));
    }
    let Some(base) = facts.merge_base else {
        return Ok(Liveness::Ended(Cause::Revised));
    };
    if input.history.merged_onto(id, base)? != Some(facts.head.tree) {
        return Ok(Liveness::Ended(Cause::Revised));
    }
    let Some(from) = start_of(input, id) else {
        return Ok(Liveness::Ended(Cause::Outdated));
    };
    if input.history.position(base).is_none_or(|it| it < from) || input.may_be_padded(id, base) {
        Ok(Liveness::Ended(Cause::Revised))
    } else if input.known_position(base).is_none() {
        Ok(Liveness::Waiting)
    } else {
        Ok(Liveness::Live(base))
    }
}

/// Returns the position of a proposal's `from`. Returns `None` if the branch is not known to have
/// had that value, or if the same change was merged since.
pub(super) fn start_of(input: &Input<'_>, id: EntryId) -> Option<usize> {
    let from = input.known_position(input.tally.ref_change(id)?.from?)?;
    let same = input.tally.forge_proposals_of_same_change(id);
    let mut clearances = same.into_iter().chain([id]);
    let was_merged = clearances.any(|it| merged_at(input, it).is_some_and(|at| at > from));
    (!was_merged).then_some(from)
}

/// Returns the position at which a clearance was merged, by the walk or else by the forge.
fn merged_at(input: &Input<'_>, id: EntryId) -> Option<usize> {
    let tally = input.tally;
    if !tally.is_decided(id) {
        return None;
    }
    if let Some(position) = input.history.merged_at(id) {
        return Some(position);
    }
    // A view forgets a merged request. An honest voter's receipt records what the forge said.
    let receipts = tally.receipts_for(id);
    let recorded = receipts.iter().map(|it| it.statement.after).find(|after| {
        let equal = receipts.iter().filter(|it| it.statement.after == *after);
        tally.are_from_more_than_f(equal.copied())
    });
    let commit = recorded.or_else(|| {
        let number = input.needed_request(id)?;
        input.view.requests.get(&number)?.merge_commit()
    })?;
    input.history.position(commit)
}

/// Returns whether an owner has rejected this request or change, and none has reviewed it since.
pub(super) fn awaits_owners_answer(input: &Input<'_>, id: EntryId) -> bool {
    !unanswered_by_owners(input.tally, id).is_empty()
}

/// Returns the owners whose last review of this very change is a rejection that stands.
pub(super) fn rejecting_owners(input: &Input<'_>, id: EntryId) -> BTreeSet<MemberName> {
    let mut owners = BTreeSet::new();
    if !awaits_owners_answer(input, id) {
        return owners;
    }
    let same = input.tally.forge_proposals_of_same_change(id);
    let proposals = same.into_iter().chain([id]);
    let mut opinions = Vec::from_iter(proposals.flat_map(|it| input.tally.opinions(it)));
    opinions.sort_by_key(|it| input.tally.dag().find(it.entry));
    for opinion in opinions {
        if opinion.verdict == Verdict::Reject && input.charter.may_override(&opinion.member) {
            owners.insert(opinion.member);
        } else {
            owners.remove(&opinion.member);
        }
    }
    owners
}

/// Returns whether a live proposal has everything that the ledger must show for its head.
pub(super) fn is_ready(input: &Input<'_>, report: &ProposalReport) -> bool {
    report.state == State::Approved && !awaits_owners_answer(input, report.id)
}

/// Asks the owner about a proposal that the reviewers approve, if she has rejected another version.
pub(super) fn ask_owner_again(planning: &mut Planning<'_>, report: &ProposalReport) {
    let input = planning.input;
    let id = report.id;
    if report.meets_approval_rule()
        && awaits_owners_answer(input, id)
        && rejecting_owners(input, id).is_empty()
    {
        let why = if input.tally.owners_objections(id).is_empty() {
            "an owner has rejected it in the earlier ledger"
        } else {
            "an owner has rejected an earlier version"
        };
        planning.leave_to_owner(id, why);
    }
}
