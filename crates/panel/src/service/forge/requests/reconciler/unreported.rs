//! Merges that the forge does not report.
//!
//! Somebody may have merged with Git. Gitea can also move the branch and leave the request open, if
//! a panel dies during its call.

use git_quorum_core::id::EntryId;
use git_quorum_repository::store::supported_heads;

use super::plan::{Action, Planning};
use super::{merging, receipts, revoking, status};
use crate::service::forge::requests::view::{Intent, SeenRequest};
use crate::service::state::request::HeadState;

/// Records such merges of a request's proposals. Returns whether its present head is merged.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    proposals: &[EntryId],
) -> bool {
    let input = planning.input;
    if input.is_for_branch(seen) && seen.merge_commit().is_some() {
        return false;
    }
    let mut of_head = None;
    for id in proposals.iter().copied() {
        match receipts::search(input, seen, id) {
            Ok(Some(receipt)) => {
                receipts::sign(planning, seen, receipt);
                revoking::end_merged(planning, seen, id, receipt.after);
                if supported_heads(input.tally, id).contains(&seen.head)
                    || input.is_in_branch(seen.head)
                {
                    of_head = Some(id);
                }
            }
            Ok(None) => {}
            // The request must still get its status.
            Err(error) => planning.fail(seen, error),
        }
    }
    let Some(id) = of_head else {
        return false;
    };
    if seen.is_open() && input.is_for_branch(seen) && !input.tally.is_unfinished(id) {
        advance_open(planning, seen, id);
    }
    true
}

/// Has the forge read again if other machines have recorded a merge since the last reading. Returns
/// whether the request must wait for that, because it would only look revoked.
pub(super) fn await_reading(planning: &mut Planning<'_>, proposals: &[EntryId]) -> bool {
    let input = planning.input;
    let tally = input.tally;
    let mut must_wait = false;
    for id in proposals.iter().copied() {
        if tally.are_from_more_than_f(tally.revocations(id))
            && tally
                .receipts_for(id)
                .iter()
                .any(|it| input.peer_with(it.member).is_some())
        {
            planning.plan.reported_merges.insert(id);
            if !input.view.reported_merges.contains(&id) {
                planning.plan.intents.insert(Intent::Receipt(id));
                must_wait = true;
            }
        }
    }
    must_wait
}

/// Deals with a request that is still open after its merge was recorded.
fn advance_open(planning: &mut Planning<'_>, seen: &SeenRequest, id: EntryId) {
    let input = planning.input;
    if merging::is_automatic(input, seen, id) {
        planning
            .plan
            .actions
            .push(Action::Close(seen.request.number));
    } else if !input.is_in_branch(seen.head) {
        status::set(planning, seen, Vec::new(), HeadState::NothingToMerge);
    }
}
