//! Names the rules that can block a request. GitHub itself says only that one of them does.

use std::collections::BTreeSet;

use super::check_runs::{self, Apps};
use super::rules::{self, Classic};
use super::{GitHub, api};
use crate::{CheckState, Forge as _, Request, Result, Status};

const BLOCKED: &str = "A rule of the branch is not met. The request's merge box names it.";
const RESOLVED: &str = "all threads must be resolved";
const SIGNED: &str = "all commits must be signed";
const LOCKED: &str = "updates of the branch are restricted";

/// Returns a sentence with the rules of a request's target, without those that it is known to meet.
///
/// Even a single rule is only a candidate, because GitHub keeps adding settings that block a merge.
pub(super) fn explain(github: &GitHub, request: &Request) -> Result<String> {
    let mut demands = BTreeSet::new();
    let mut statuses = BTreeSet::new();
    for rule in rules::rulesets(github, &request.target)? {
        demands.extend(of_kind(&rule.kind));
        demands.extend(of_reviews(&rule.parameters));
        let required = rule.parameters.required_status_checks;
        statuses.extend(required.into_iter().map(|it| it.context));
    }
    let classic = rules::classic(github, &request.target)?;
    demands.extend(of_classic(&classic));
    if let Some(required) = classic.required_statuses() {
        statuses.extend(required.contexts.iter().cloned());
    }
    let mut results = github.statuses(&request.head)?;
    // A check run that the token may not read stays a candidate.
    results.extend(check_runs::list(github, &request.head, Apps::All)?.unwrap_or_default());
    statuses.retain(|name| !has_passed(name, &results));
    demands.extend(
        statuses
            .iter()
            .map(|it| format!("the check {it} must pass")),
    );
    if demands.is_empty() {
        return Ok(BLOCKED.to_owned());
    }
    let candidates = Vec::from_iter(demands).join("; ");
    Ok(format!("{BLOCKED} Candidates: {candidates}."))
}

/// GitHub accepts a skipped check. If a status and a check run share a name, both must pass.
fn has_passed(name: &str, results: &[Status]) -> bool {
    let named = Vec::from_iter(results.iter().filter(|it| it.context == name));
    !named.is_empty()
        && named
            .iter()
            .all(|it| matches!(it.state, CheckState::Success | CheckState::Skipped))
}

fn of_kind(kind: &str) -> Option<String> {
    let demand = match kind {
        // Their parameters say what they demand.
        "pull_request" | "required_status_checks" => return None,
        // These restrict pushes or the method of a merge, and block no request.
        "creation" | "deletion" | "non_fast_forward" | "required_linear_history" => return None,
        "code_scanning" => "code scanning must pass",
        "required_deployments" => "the required deployments must succeed",
        "required_signatures" => SIGNED,
        "update" => LOCKED,
        "workflows" => "the required workflows must pass",
        unknown => return Some(format!("the rule {unknown} must be met")),
    };
    Some(demand.to_owned())
}

fn of_reviews(rule: &api::Parameters) -> Vec<String> {
    let mut demands = match rule.required_approving_review_count {
        0 => Vec::new(),
        1 => vec!["a writer must approve".to_owned()],
        count => vec![format!("{count} writers must approve")],
    };
    for (is_on, demand) in [
        (
            rule.require_code_owner_review,
            "the code owners must approve",
        ),
        (
            rule.require_last_push_approval,
            "somebody else must approve the last push",
        ),
        (
            !rule.required_reviewers.is_empty(),
            "the required teams must approve",
        ),
        (rule.required_review_thread_resolution, RESOLVED),
    ] {
        if is_on {
            demands.push(demand.to_owned());
        }
    }
    demands
}

fn of_classic(classic: &Classic) -> Vec<String> {
    let protection = match classic {
        Classic::Absent => return Vec::new(),
        Classic::Summary(_) => {
            return vec!["the branch protection, which only administrators can read".to_owned()];
        }
        Classic::Complete(protection) => protection,
    };
    let reviews = protection.required_pull_request_reviews.as_ref();
    let mut demands = reviews.map_or_else(Vec::new, of_reviews);
    for (switch, demand) in [
        (&protection.required_conversation_resolution, RESOLVED),
        (&protection.required_signatures, SIGNED),
        (&protection.lock_branch, LOCKED),
    ] {
        if switch.as_ref().is_some_and(|it| it.enabled == Some(true)) {
            demands.push(demand.to_owned());
        }
    }
    demands
}
