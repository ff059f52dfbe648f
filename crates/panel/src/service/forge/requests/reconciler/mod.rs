//! What a panel does about pull requests (`ledger-spec/pull-requests.md`, section 10).
//!
//! [`reconcile`] compares the forge's requests, the ledger and the panel's earlier posts, and returns
//! what to sign, post and merge. It remembers nothing and does no I/O. So a crash repeats nothing,
//! and the simulation runs the same rules.

mod cause;
mod checks;
mod ci_state;
mod clearing;
mod codes;
mod cure;
mod input;
mod intake;
mod live;
mod local;
mod machines;
mod maintainers;
mod merged;
mod merging;
mod observing;
mod open;
mod page;
mod people;
mod plan;
mod receipts;
mod revoking;
mod settings_steps;
mod stacks;
mod status;
mod tips;
mod unreported;
mod untrusted;
mod witness;

pub(crate) use input::{HeadFacts, History, Input};
pub(crate) use page::{layout, markdown};
pub(crate) use plan::{Action, NewProposal, PageWrite, Plan};
pub(crate) use plan::{CheckedHead, LiveProposal};

use git_quorum_team::Result;

use super::view::SeenRequest;
use crate::service::state::request::HeadState;
use cause::Cause;
use machines::{speaker, waiting};
use plan::Planning;

/// Returns what to do now. A second call, after the plan is carried out, plans none of it again.
///
/// Takes one input for each branch, and returns `None` without any. The branches share one plan,
/// because requests for several of them can share a head, which has only one status.
pub(crate) fn reconcile(branches: &[Input<'_>]) -> Option<Plan> {
    let mut planning = Planning::new(branches.first()?);
    planning.on_each(branches, tips::sign_value);
    if planning.input.view.is_current {
        planning.on_each(branches, advance_requests);
        planning.on_each(branches, status::post_all);
        planning.on_each(branches, page::advance_all);
        stacks::post_all(&mut planning);
        speaker::keep_own_actions(&mut planning);
        speaker::ask_for_term(&mut planning);
        waiting::sign_notices(&mut planning);
    }
    planning.on_each(branches, advance_unfinished);
    Some(planning.plan)
}

fn advance_requests(planning: &mut Planning<'_>) {
    for seen in planning.input.view.requests.values() {
        if let Err(error) = advance(planning, seen) {
            planning.fail(seen, error);
        }
    }
    local::advance_all(planning);
    merging::advance(planning);
}

fn advance_unfinished(planning: &mut Planning<'_>) {
    let input = planning.input;
    for proposal in input.unfinished() {
        planning
            .plan
            .requests
            .extend(input.needed_request(proposal));
        revoking::advance(planning, proposal);
    }
}

fn advance<'a>(planning: &mut Planning<'a>, seen: &'a SeenRequest) -> Result<()> {
    let input = planning.input;
    let proposals = input.proposals_of(seen);
    if proposals.iter().any(|id| input.tally.is_unfinished(*id)) {
        planning.plan.requests.insert(seen.request.number);
    }
    if seen.is_open() && unreported::await_reading(planning, &proposals) {
        return Ok(());
    }
    let cause = if unreported::advance(planning, seen, &proposals) {
        Cause::Merged
    } else if !input.is_for_branch(seen) {
        Cause::Retargeted
    } else if let Some(commit) = seen.merge_commit() {
        observing::advance(planning, seen, &proposals, commit);
        return merged::advance(planning, seen, &proposals, commit);
    } else if seen.is_open() {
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
