//! Reads what GitHub demands of a branch. Rulesets and classic protection both apply.

use serde_json::{Value, json};

use super::{GitHub, api, segment, unless_missing};
use crate::http::Method;
use crate::{Answer, Error, MergeMethod, Result, Rules};

const MERGE_QUEUE_QUERY: &str = "query($owner: String!, $name: String!, $branch: String!) { \
    repository(owner: $owner, name: $name) { mergeQueue(branch: $branch) { id } } }";

/// A branch's classic protection.
enum Classic {
    Absent,
    /// What every reader sees, which is only the names of the required statuses.
    Summary(api::Protection),
    /// What a token with the permission Administration sees.
    Complete(api::Protection),
}

pub(super) fn read(github: &GitHub, branch: &str) -> Result<Rules> {
    let rulesets = rulesets(github, branch)?;
    let classic = classic(github, branch)?;

    let mut statuses = Vec::new();
    let mut is_strict = false;
    for api::Rule { parameters, .. } in &rulesets {
        for required in &parameters.required_status_checks {
            statuses.push(required.context.clone());
            // The switch has no effect in a rule that requires no status.
            is_strict |= parameters.strict_required_status_checks_policy;
        }
    }
    if let Some(required) = classic.required_statuses() {
        statuses.extend(required.contexts.iter().cloned());
        is_strict |= required.strict == Some(true);
    }
    statuses.sort();
    statuses.dedup();

    let needs_request = has_rule(&rulesets, "pull_request")
        || has_rule(&rulesets, "merge_queue")
        || classic.requires_requests();
    Ok(Rules {
        requires_requests: classic.unless_hidden(needs_request),
        required_statuses: Some(statuses),
        requires_up_to_date: classic.unless_hidden(is_strict),
        has_merge_queue: merge_queue(github, branch, &rulesets, &classic)?,
    })
}

/// Returns the methods that both the repository and the rules of its default branch allow.
pub(super) fn merge_methods(
    github: &GitHub,
    settings: &api::Repository,
) -> Result<Vec<MergeMethod>> {
    let rulesets = rulesets(github, &settings.default_branch)?;
    let is_linear = has_rule(&rulesets, "required_linear_history")
        || classic(github, &settings.default_branch)?.requires_linear_history();
    let candidates = [
        (MergeMethod::Squash, settings.allow_squash_merge),
        (MergeMethod::Merge, settings.allow_merge_commit),
        (MergeMethod::Rebase, settings.allow_rebase_merge),
    ];
    let mut methods = Vec::new();
    for (method, is_allowed) in candidates {
        let name = super::merge::method_name(method)?;
        let is_in_rulesets = rulesets
            .iter()
            .filter_map(|rule| rule.parameters.allowed_merge_methods.as_ref())
            .all(|names| names.iter().any(|allowed| allowed == name));
        let breaks_history = is_linear && method == MergeMethod::Merge;
        if is_allowed != Some(false) && is_in_rulesets && !breaks_history {
            methods.push(method);
        }
    }
    Ok(methods)
}

impl Classic {
    fn required_statuses(&self) -> Option<&api::RequiredStatuses> {
        let (Self::Summary(protection) | Self::Complete(protection)) = self else {
            return None;
        };
        let required = protection.required_status_checks.as_ref();
        required.filter(|required| required.enforcement_level.as_deref() != Some("off"))
    }

    fn requires_requests(&self) -> bool {
        matches!(self, Self::Complete(all) if all.required_pull_request_reviews.is_some())
    }

    fn requires_linear_history(&self) -> bool {
        let Self::Complete(protection) = self else {
            return false;
        };
        let switch = protection.required_linear_history.as_ref();
        switch.is_some_and(|switch| switch.enabled == Some(true))
    }

    /// Answers whether a rule exists. One that was not found may be in the hidden part.
    fn unless_hidden(&self, is_found: bool) -> Answer {
        match self {
            Self::Summary(_) if !is_found => Answer::Unknown,
            _ => is_found.into(),
        }
    }
}

fn has_rule(rules: &[api::Rule], kind: &str) -> bool {
    rules.iter().any(|rule| rule.kind == kind)
}

/// Returns the active rules. An old server has none, nor has a private repository on a free plan.
fn rulesets(github: &GitHub, branch: &str) -> Result<Vec<api::Rule>> {
    match github.get_all(&format!("/rules/branches/{}", segment(branch)?)) {
        Err(Error::NotFound) => Ok(Vec::new()),
        Err(Error::Forbidden { permission }) if permission.starts_with("Upgrade to") => {
            Ok(Vec::new())
        }
        rules => rules,
    }
}

fn classic(github: &GitHub, name: &str) -> Result<Classic> {
    let Some(branch) = unless_missing(github.branch(name))? else {
        // A repository that the token cannot see must not look like one without rules.
        github.get::<api::Repository>("")?;
        return Ok(Classic::Absent);
    };
    if branch.protection.enabled != Some(true) {
        return Ok(Classic::Absent);
    }
    match github.get(&format!("/branches/{}/protection", segment(name)?)) {
        Ok(protection) => Ok(Classic::Complete(protection)),
        Err(Error::NotFound | Error::Forbidden { .. }) => Ok(Classic::Summary(branch.protection)),
        Err(error) => Err(error),
    }
}

/// Only GraphQL shows a queue that classic protection requires.
fn merge_queue(
    github: &GitHub,
    branch: &str,
    rulesets: &[api::Rule],
    classic: &Classic,
) -> Result<Answer> {
    if has_rule(rulesets, "merge_queue") {
        return Ok(Answer::Yes);
    }
    if matches!(classic, Classic::Absent) {
        return Ok(Answer::No);
    }
    let address = &github.address;
    let body = json!({
        "query": MERGE_QUEUE_QUERY,
        "variables": { "owner": address.owner, "name": address.repository, "branch": branch },
    });
    let response: Value = match github.graphql.send(Method::POST, "/graphql", Some(&body)) {
        Err(Error::NotFound | Error::Forbidden { .. }) => return Ok(Answer::Unknown),
        response => response?.json()?,
    };
    // GraphQL reports failures with status 200, and puts null in place of what failed.
    if response.pointer("/errors/0/type") == Some(&json!("RATE_LIMITED")) {
        return Err(Error::RateLimited { seconds: 60 });
    }
    match response.pointer("/data/repository/mergeQueue") {
        Some(queue) if response.get("errors").is_none() => Ok((!queue.is_null()).into()),
        _ => Ok(Answer::Unknown),
    }
}
