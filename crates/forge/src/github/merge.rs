//! Merges a request, and updates its branch.

use serde_json::json;

use super::{GitHub, api, blocked, rules};
use crate::http::Method;
use crate::{
    Answer, Error, Forge, MergeMethod, MergeOutcome, Request, Result, UpdateOutcome, wire,
};

/// Merges a request if GitHub reports that it meets every rule.
///
/// The merge API silently bypasses the rules for an account that may do so, such as the owner's.
/// So its own refusal is not enough. Reading first also finds a merge whose response was lost.
pub(super) fn merge(
    github: &GitHub,
    number: u64,
    head: &str,
    method: MergeMethod,
) -> Result<MergeOutcome> {
    let body = json!({ "sha": head, "merge_method": method_name(method)? });
    let pull = github.pull(number)?;
    let readiness = pull.mergeable_state.clone();
    let is_in_stack = pull.stack.is_some();
    let request = pull.into_request()?;
    if let Some(outcome) = outcome_of(&request, head) {
        return Ok(outcome);
    }
    if is_in_stack {
        return Ok(refused(
            "The request is part of a stack on GitHub, so a person has to merge it.",
        ));
    }
    if readiness == "blocked" {
        return Ok(refused(&blocked::explain(github, &request)?));
    }
    if let Some(reason) = obstacle(&readiness) {
        return Ok(refused(reason));
    }
    if rules::read(github, &request.target)?.has_merge_queue == Answer::Yes {
        return Ok(refused(
            "The branch has a merge queue, which git-quorum does not support.",
        ));
    }
    match github.send(Method::PUT, &format!("/pulls/{number}/merge"), body) {
        Ok(response) => Ok(MergeOutcome::Merged {
            commit: wire::commit_id(&response.json::<api::Merge>()?.sha)?,
        }),
        // The response misleads. For a head that is behind, it says that a status is expected. And
        // the status 409 also comes while the request still shows this head, possibly for hours.
        Err(Error::Refused { message, .. }) => {
            let outcome = outcome_of(&github.request(number)?, head);
            Ok(outcome.unwrap_or(MergeOutcome::Refused { message }))
        }
        Err(error) => Err(error),
    }
}

pub(super) fn update_branch(github: &GitHub, number: u64, head: &str) -> Result<UpdateOutcome> {
    let body = json!({ "expected_head_sha": head });
    match github.send(Method::PUT, &format!("/pulls/{number}/update-branch"), body) {
        Ok(_) => Ok(UpdateOutcome::Accepted),
        // A conflict and another head have the same status.
        Err(Error::Refused { message, .. }) => {
            if github.request(number)?.head != head {
                return Ok(UpdateOutcome::HeadMoved);
            }
            Ok(UpdateOutcome::Refused { message })
        }
        Err(error) => Err(error),
    }
}

pub(super) fn method_name(method: MergeMethod) -> Result<&'static str> {
    match method {
        MergeMethod::Squash => Ok("squash"),
        MergeMethod::Merge => Ok("merge"),
        MergeMethod::Rebase => Ok("rebase"),
        MergeMethod::RebaseMerge | MergeMethod::FastForward => Err(Error::invalid(
            "GitHub does not have this merge method. Use squash, merge or rebase",
        )),
    }
}

/// Returns the outcome of merging `head`, if the request alone determines it.
fn outcome_of(request: &Request, head: &str) -> Option<MergeOutcome> {
    match MergeOutcome::settled(request, head) {
        None if request.is_draft => Some(refused("The request is a draft.")),
        None if request.is_behind == Answer::Yes => Some(MergeOutcome::Behind),
        settled => settled,
    }
}

/// Explains a `mergeable_state`. Returns `None` if the state allows a merge.
fn obstacle(state: &str) -> Option<&'static str> {
    match state {
        // `unstable` means that a status which no rule requires has not passed.
        "clean" | "has_hooks" | "unstable" => None,
        "dirty" => Some("The request conflicts with its target."),
        _ => Some("GitHub has not yet determined whether the request can be merged."),
    }
}

fn refused(message: &str) -> MergeOutcome {
    let message = message.to_owned();
    MergeOutcome::Refused { message }
}
