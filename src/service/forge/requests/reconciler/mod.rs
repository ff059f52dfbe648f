//! What a panel does about pull requests (`ledger-spec/pull-requests.md`, section 10).
//!
//! [`reconcile`] compares the forge's requests, the ledger and the panel's earlier posts, and returns
//! what to sign, post and merge. It remembers nothing and does no I/O. So a crash repeats nothing,
//! and the simulation runs the same rules.

mod cause;
mod checks;
mod intake;
mod interrupted;
mod live;
mod local;
mod merged;
mod merging;
mod open;
mod plan;
mod review;
mod revoking;
mod scene;
mod standing;
mod status;
mod tips;
mod untrusted;

pub(crate) use plan::{Action, NewProposal, Plan};
pub(crate) use plan::{CheckedHead, LiveProposal};
pub(crate) use review::reviewed_change;
pub(crate) use scene::{HeadFacts, History, Scene};

use super::sighting::SightedRequest;
use crate::client::Result;
use cause::Cause;
use plan::Planning;
use standing::Standing;

/// Returns what to do now. A second call, after the plan is carried out, plans none of it again.
pub(crate) fn reconcile(scene: &Scene<'_>) -> Plan {
    let mut planning = Planning::new(scene);
    tips::sign_value(&mut planning);
    if scene.sighting.is_current {
        for sighted in scene.sighting.requests.values() {
            if let Err(error) = advance(&mut planning, sighted) {
                planning.fail(sighted, error);
            }
        }
        local::advance_all(&mut planning);
        merging::advance(&mut planning);
        status::post_all(&mut planning);
    }
    for proposal in scene.unfinished() {
        planning
            .plan
            .requests
            .extend(scene.needed_request(proposal));
        revoking::advance(&mut planning, proposal);
    }
    planning.plan
}

fn advance<'a>(planning: &mut Planning<'a>, sighted: &'a SightedRequest) -> Result<()> {
    let scene = planning.scene;
    let proposals = scene.proposals_of(sighted);
    if proposals.iter().any(|id| scene.tally.is_unfinished(*id)) {
        planning.plan.requests.insert(sighted.request.number);
    }
    let cause = if !scene.is_for_branch(sighted) {
        Cause::Retargeted
    } else if let Some(commit) = sighted.merge_commit() {
        return merged::advance(planning, sighted, &proposals, commit);
    } else if sighted.is_open() {
        if interrupted::advance(planning, sighted, &proposals)? {
            return Ok(());
        }
        let standing = open::advance(planning, sighted, &proposals).unwrap_or_else(|error| {
            planning.fail(sighted, error);
            Standing::Unknown
        });
        status::set(planning, sighted.head, standing);
        return Ok(());
    } else {
        Cause::Closed
    };
    for id in proposals {
        revoking::end(planning, id, cause);
    }
    Ok(())
}
