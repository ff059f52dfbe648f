//! What a panel does about pull requests (`ledger-spec/pull-requests.md`, section 10).
//!
//! [`reconcile`] compares the forge's requests, the ledger and the panel's earlier posts, and returns
//! what to sign, post and merge. It remembers nothing and does no I/O. So a crash repeats nothing,
//! and the simulation runs the same rules.

mod cause;
mod checks;
mod input;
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
mod status;
mod tips;
mod untrusted;

pub(crate) use input::{HeadFacts, History, Input};
pub(crate) use plan::{Action, NewProposal, Plan};
pub(crate) use plan::{CheckedHead, LiveProposal};
pub(crate) use review::reviewed_change;

use super::view::SeenRequest;
use crate::client::Result;
use crate::service::state::request::HeadState;
use cause::Cause;
use plan::Planning;

/// Returns what to do now. A second call, after the plan is carried out, plans none of it again.
pub(crate) fn reconcile(input: &Input<'_>) -> Plan {
    let mut planning = Planning::new(input);
    tips::sign_value(&mut planning);
    if input.view.is_current {
        for seen in input.view.requests.values() {
            if let Err(error) = advance(&mut planning, seen) {
                planning.fail(seen, error);
            }
        }
        local::advance_all(&mut planning);
        merging::advance(&mut planning);
        status::post_all(&mut planning);
    }
    for proposal in input.unfinished() {
        planning
            .plan
            .requests
            .extend(input.needed_request(proposal));
        revoking::advance(&mut planning, proposal);
    }
    planning.plan
}

fn advance<'a>(planning: &mut Planning<'a>, seen: &'a SeenRequest) -> Result<()> {
    let input = planning.input;
    let proposals = input.proposals_of(seen);
    if proposals.iter().any(|id| input.tally.is_unfinished(*id)) {
        planning.plan.requests.insert(seen.request.number);
    }
    let cause = if !input.is_for_branch(seen) {
        Cause::Retargeted
    } else if let Some(commit) = seen.merge_commit() {
        return merged::advance(planning, seen, &proposals, commit);
    } else if seen.is_open() {
        if interrupted::advance(planning, seen, &proposals)? {
            return Ok(());
        }
        let state = open::advance(planning, seen, &proposals).unwrap_or_else(|error| {
            planning.fail(seen, error);
            HeadState::Unknown
        });
        status::set(planning, seen, proposals, state);
        return Ok(());
    } else {
        Cause::Closed
    };
    for id in proposals {
        revoking::end(planning, id, cause);
    }
    Ok(())
}
