//! Takes an open request a step further.

use git_quorum_core::id::EntryId;
use git_quorum_team::Result;

use super::input::{HeadFacts, Input};
use super::live::{self, Liveness};
use super::plan::{LiveVersion, Planning};
use super::{clearing, intake, local, revoking};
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
    let mut versions = Vec::new();
    let mut has_proposal = false;
    for id in proposals
        .iter()
        .copied()
        .filter(|id| input.tally.is_unfinished(*id))
    {
        match live::liveness(input, (seen, proposals), &facts, id) {
            Ok(Liveness::Live(base)) => match clearing::advance(planning, seen, &facts, id, base) {
                Some(version) if input.is_handled(id) => versions.push(version),
                Some(version) => states.push(version.state),
                None => states.push(HeadState::Deciding),
            },
            Ok(Liveness::Waiting) => {
                states.push(intake::wait_for_base(planning, seen, &facts));
            }
            Ok(Liveness::Ended(cause)) => {
                revoking::end(planning, id, cause);
                continue;
            }
            // A faulty member's proposal without objects must not stop the others.
            Err(error) => {
                planning.fail(seen, error);
                if input.is_by_peer(id) {
                    continue;
                }
            }
        }
        has_proposal |= planning.relies_on(id);
    }
    if let Some(version) = leading(planning, versions) {
        states.push(version.state.clone());
        planning.versions.insert(seen.request.number, version);
    }
    if has_proposal {
        intake::use_up_label(planning, seen);
    } else if local::close_if_over(planning, seen, &facts)? {
        states.push(HeadState::Over);
    } else if is_empty(input, &facts)? {
        states.push(HeadState::Empty);
    } else {
        states.push(intake::propose(planning, (seen, proposals), &facts)?);
    }
    // A faulty member's copy must not hold a request up, so its best proposal counts.
    Ok(states.into_iter().max().unwrap_or(HeadState::Unknown))
}

/// Coding agents open their requests with a commit that changes nothing.
fn is_empty(input: &Input<'_>, facts: &HeadFacts) -> Result<bool> {
    match facts.merge_base {
        Some(base) => Ok(input.history.tree_of(base)? == facts.head.tree),
        None => Ok(false),
    }
}

/// Returns the live proposal that the page is about. All machines must choose the same one, because
/// the codes of commands depend on it.
fn leading<'a>(planning: &Planning<'_>, versions: Vec<LiveVersion<'a>>) -> Option<LiveVersion<'a>> {
    let input = planning.input;
    let speaker = input.attendance.speaker().map(|it| it.witness);
    versions.into_iter().max_by_key(|version| {
        let id = version.report.id;
        (
            version.state.is_green(),
            !planning.given_up.contains(&id),
            input.is_local_change(id) || input.proposer_of(id) == speaker,
            id,
        )
    })
}
