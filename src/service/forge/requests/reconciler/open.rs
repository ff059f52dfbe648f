//! Takes an open request a step further.

use super::cause::Cause;
use super::input::{HeadFacts, Input};
use super::live::{self, Liveness};
use super::plan::{Candidate, CheckedHead, LiveProposal, Planning};
use super::{checks, intake, local, merging, review, revoking, status, tips};
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::HeadState;

/// Returns where the head stands. `proposals` are all that belong to the request.
pub(super) fn advance<'a>(
    planning: &mut Planning<'a>,
    seen: &'a SeenRequest,
    proposals: &[EntryId],
) -> Result<HeadState> {
    let input = planning.input;
    let Some(facts) = input.history.head(seen.head)? else {
        // The head of a fork is not fetched before the request is admitted.
        return Ok(intake::wait_for_label(planning, seen).unwrap_or(HeadState::Unknown));
    };
    if facts.merge_base == Some(seen.head) {
        // The branch has the head already, so the forge may be about to report a merge.
        return Ok(HeadState::NothingToMerge);
    }
    let mut states = Vec::new();
    let mut has_own_proposal = false;
    for id in proposals
        .iter()
        .copied()
        .filter(|id| input.tally.is_unfinished(*id))
    {
        match live::liveness(input, (seen, proposals), &facts, id) {
            Ok(Liveness::Live(base)) => {
                states.push(advance_live(planning, (seen, &facts), id, base));
            }
            Ok(Liveness::Waiting) => {
                states.push(intake::wait_for_base(planning, seen, &facts));
            }
            Ok(Liveness::Ended(cause)) => {
                revoking::end(planning, id, cause);
                continue;
            }
            // A faulty member's proposal without objects must not stop the others.
            Err(error) => planning.fail(seen, error),
        }
        has_own_proposal |= input.is_own(id) || input.is_local_change(id);
    }
    if has_own_proposal {
        intake::use_up_label(planning, seen);
    } else if local::close_if_over(planning, seen, &facts)? {
        states.push(HeadState::Over);
    } else {
        states.push(intake::propose(planning, (seen, proposals), &facts)?);
    }
    // A faulty member's copy must not hold a request up, so its best proposal counts.
    Ok(states.into_iter().max().unwrap_or(HeadState::Unknown))
}

/// Plans the reports, tips and posts of a live proposal, and returns where it stands.
fn advance_live<'a>(
    planning: &mut Planning<'a>,
    (seen, facts): (&'a SeenRequest, &HeadFacts),
    id: EntryId,
    base: Oid,
) -> HeadState {
    let input = planning.input;
    let head = seen.head;
    let live = LiveProposal {
        checked: CheckedHead { head, base },
        is_from_fork: seen.request.is_fork,
    };
    planning.plan.live.insert(id, live);
    let Some(report) = input.tally.report_on_head(id, head) else {
        return HeadState::Deciding;
    };
    local::bind(planning, seen, id);
    review::advance(planning, seen, &report);
    review::ask_owner_again(planning, &report);
    let ci = checks::advance(planning, seen, &report);
    let mut state = status::of_undecided(input, &report, &ci);
    if live::is_ready(input, &report) && ci.has_passed() {
        planning.plan.ready.insert(id);
        if tips::sign_for(planning, id, &facts.head) && input.tally.is_decided(id) {
            state = status::of_cleared(input, &report, facts);
        }
    } else if checks::is_ci_over(input, &report) {
        revoking::end(planning, id, Cause::CheckFailed);
    } else if is_stranded(input, id) {
        revoking::end(planning, id, Cause::Objection);
    } else if !checks::can_pass(input, &report) {
        planning.ended.insert(id, Cause::CheckFailed);
    }
    if merging::is_automatic(input, seen, id) {
        planning.candidates.push(Candidate {
            seen,
            id,
            base,
            brings_merge: facts.brings_merge,
            state: state.clone(),
        });
    }
    state
}

/// Returns whether a clearance has lost an approval before it got its tips. Nobody would revoke it,
/// and no reviewer looks at a proposal that is decided.
fn is_stranded(input: &Input<'_>, id: EntryId) -> bool {
    let tally = input.tally;
    tally.is_decided(id)
        && !tally.is_reviewed(id)
        && !tally.are_from_more_than_f(tally.tips_for(id))
}
