//! Takes an open request a step further.

use super::live::{self, Liveness};
use super::merging::{self, Candidate};
use super::plan::{CheckedHead, LiveProposal, Planning};
use super::scene::HeadFacts;
use super::status::{self, Standing};
use super::{checks, intake, local, review, revoking, tips};
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::service::requests::sighting::SightedRequest;

pub(super) fn advance<'a>(
    planning: &mut Planning<'a>,
    sighted: &'a SightedRequest,
    proposals: &[EntryId],
) -> Result<()> {
    let scene = planning.scene;
    let Some(facts) = scene.history.head(sighted.head)? else {
        // The head of a fork is not fetched before the request is admitted.
        if !intake::is_admitted(sighted) && sighted.conversation.is_some() {
            intake::wait_for_label(planning, sighted);
        }
        return Ok(());
    };
    if facts.merge_base == Some(sighted.head) {
        // The branch has the head already, so the forge may be about to report a merge.
        status::set(planning, sighted.head, Standing::NothingToMerge);
        return Ok(());
    }
    let mut standings = Vec::new();
    let mut has_own_proposal = false;
    for id in proposals
        .iter()
        .copied()
        .filter(|id| scene.is_unfinished(*id))
    {
        match live::liveness(scene, (sighted, proposals), &facts, id)? {
            Liveness::Live(base) => {
                standings.push(advance_live(planning, (sighted, &facts), id, base)?);
            }
            Liveness::Waiting => standings.push(intake::wait_for_base(planning, sighted, &facts)),
            Liveness::Ended(cause) => {
                revoking::end(planning, id, cause);
                continue;
            }
        }
        has_own_proposal |= scene.is_own(id) || scene.is_local_change(id);
    }
    if has_own_proposal {
        intake::use_up_label(planning, sighted);
    } else if !local::close_if_over(planning, sighted, &facts)? {
        standings.extend(intake::propose(planning, (sighted, proposals), &facts)?);
    }
    // A faulty member's copy must not hold a request up, so its best proposal counts.
    if let Some(best) = standings.into_iter().max() {
        status::set(planning, sighted.head, best);
    }
    Ok(())
}

/// Plans the reports, tips and posts of a live proposal, and returns where it stands.
fn advance_live<'a>(
    planning: &mut Planning<'a>,
    (sighted, facts): (&'a SightedRequest, &HeadFacts),
    id: EntryId,
    base: Oid,
) -> Result<Standing> {
    let scene = planning.scene;
    let head = sighted.head;
    let live = LiveProposal {
        checked: CheckedHead { head, base },
        is_from_fork: sighted.request.is_fork,
    };
    planning.plan.live.insert(id, live);
    let Some(report) = scene.tally.report_on_head(id, head) else {
        return Ok(Standing::Deciding);
    };
    local::bind(planning, sighted, id);
    review::advance(planning, sighted, &report);
    let ci = checks::advance(planning, sighted, &report);
    let mut standing = status::of_undecided(scene, &report, &ci);
    if live::is_ready(scene, &report) && ci.has_passed() {
        planning.plan.ready.insert(id);
        if tips::sign_for(planning, id, &facts.head) && scene.tally.is_decided(id) {
            standing = status::of_cleared(scene, &report, facts);
        }
    } else if matches!(standing, Standing::CheckFailed { .. }) && !checks::can_pass(scene, &report)
    {
        planning.ended.insert(id, revoking::Cause::CheckFailed);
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
    Ok(standing)
}
