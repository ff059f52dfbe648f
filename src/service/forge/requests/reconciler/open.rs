//! Takes an open request a step further.

use super::cause::Cause;
use super::live::{self, Liveness};
use super::plan::{Candidate, CheckedHead, LiveProposal, Planning};
use super::scene::{HeadFacts, Scene};
use super::standing::Standing;
use super::{checks, intake, local, merging, review, revoking, status, tips};
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::service::forge::requests::sighting::SightedRequest;

/// Returns where the head stands. `proposals` are all that belong to the request.
pub(super) fn advance<'a>(
    planning: &mut Planning<'a>,
    sighted: &'a SightedRequest,
    proposals: &[EntryId],
) -> Result<Standing> {
    let scene = planning.scene;
    let Some(facts) = scene.history.head(sighted.head)? else {
        // The head of a fork is not fetched before the request is admitted.
        return Ok(intake::wait_for_label(planning, sighted).unwrap_or(Standing::Unknown));
    };
    if facts.merge_base == Some(sighted.head) {
        // The branch has the head already, so the forge may be about to report a merge.
        return Ok(Standing::NothingToMerge);
    }
    let mut standings = Vec::new();
    let mut has_own_proposal = false;
    for id in proposals
        .iter()
        .copied()
        .filter(|id| scene.tally.is_unfinished(*id))
    {
        match live::liveness(scene, (sighted, proposals), &facts, id) {
            Ok(Liveness::Live(base)) => {
                standings.push(advance_live(planning, (sighted, &facts), id, base));
            }
            Ok(Liveness::Waiting) => {
                standings.push(intake::wait_for_base(planning, sighted, &facts));
            }
            Ok(Liveness::Ended(cause)) => {
                revoking::end(planning, id, cause);
                continue;
            }
            // A faulty member's proposal without objects must not stop the others.
            Err(error) => planning.fail(sighted, error),
        }
        has_own_proposal |= scene.is_own(id) || scene.is_local_change(id);
    }
    if has_own_proposal {
        intake::use_up_label(planning, sighted);
    } else if local::close_if_over(planning, sighted, &facts)? {
        standings.push(Standing::Over);
    } else {
        standings.push(intake::propose(planning, (sighted, proposals), &facts)?);
    }
    // A faulty member's copy must not hold a request up, so its best proposal counts.
    Ok(standings.into_iter().max().unwrap_or(Standing::Unknown))
}

/// Plans the reports, tips and posts of a live proposal, and returns where it stands.
fn advance_live<'a>(
    planning: &mut Planning<'a>,
    (sighted, facts): (&'a SightedRequest, &HeadFacts),
    id: EntryId,
    base: Oid,
) -> Standing {
    let scene = planning.scene;
    let head = sighted.head;
    let live = LiveProposal {
        checked: CheckedHead { head, base },
        is_from_fork: sighted.request.is_fork,
    };
    planning.plan.live.insert(id, live);
    let Some(report) = scene.tally.report_on_head(id, head) else {
        return Standing::Deciding;
    };
    local::bind(planning, sighted, id);
    review::advance(planning, sighted, &report);
    review::ask_owner_again(planning, &report);
    let ci = checks::advance(planning, sighted, &report);
    let mut standing = status::of_undecided(scene, &report, &ci);
    if live::is_ready(scene, &report) && ci.has_passed() {
        planning.plan.ready.insert(id);
        if tips::sign_for(planning, id, &facts.head) && scene.tally.is_decided(id) {
            standing = status::of_cleared(scene, &report, facts);
        }
    } else if checks::is_ci_over(scene, &report) {
        revoking::end(planning, id, Cause::CheckFailed);
    } else if is_stranded(scene, id) {
        revoking::end(planning, id, Cause::Objection);
    } else if !checks::can_pass(scene, &report) {
        planning.ended.insert(id, Cause::CheckFailed);
    }
    if merging::is_automatic(scene, sighted, id) {
        planning.candidates.push(Candidate {
            sighted,
            id,
            base,
            brings_merge: facts.brings_merge,
            standing: standing.clone(),
        });
    }
    standing
}

/// Returns whether a clearance has lost an approval before it got its tips. Nobody would revoke it,
/// and no reviewer looks at a proposal that is decided.
fn is_stranded(scene: &Scene<'_>, id: EntryId) -> bool {
    let tally = scene.tally;
    tally.is_decided(id)
        && !tally.is_reviewed(id)
        && !tally.are_from_more_than_f(tally.tips_for(id))
}
