//! Reads what GitHub demands of a branch. Rulesets and classic protection both apply.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{GitHub, api, segment, unless_missing};
use crate::{Answer, Error, MergeMethod, Result, Rules};

const MERGE_QUEUE_QUERY: &str = "query($owner: String!, $name: String!, $branch: String!) { \
    repository(owner: $owner, name: $name) { mergeQueue(branch: $branch) { id } } }";

/// A branch's classic protection.
pub(super) enum Classic {
    Absent,
    /// What every reader sees, which is only the required statuses.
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

pub(super) fn required_apps(github: &GitHub, branch: &str, context: &str) -> Result<Vec<u64>> {
    let rulesets = rulesets(github, branch)?;
    let classic = classic(github, branch)?;
    let of_rulesets = rulesets
        .iter()
        .flat_map(|it| &it.parameters.required_status_checks);
    let of_classic = classic
        .required_statuses()
        .into_iter()
        .flat_map(|it| &it.checks);
    let apps: BTreeSet<u64> = of_rulesets
        .chain(of_classic)
        .filter(|required| required.context == context)
        .filter_map(|required| required.app_id?.try_into().ok())
        .collect();
    Ok(Vec::from_iter(apps))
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
    pub(super) fn required_statuses(&self) -> Option<&api::RequiredStatuses> {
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

pub(super) fn rulesets(github: &GitHub, branch: &str) -> Result<Vec<api::Rule>> {
    Ok(rulesets_of_plan(github, branch)?.unwrap_or_default())
}

/// Returns the active rules, or `None` if the plan allows no rules. An old server has an empty list.
pub(super) fn rulesets_of_plan(github: &GitHub, branch: &str) -> Result<Option<Vec<api::Rule>>> {
    match github.get_all(&format!("/rules/branches/{}", segment(branch)?)) {
        Err(Error::NotFound) => Ok(Some(Vec::new())),
        Err(Error::Forbidden { permission }) if permission.starts_with("Upgrade to") => Ok(None),
        rules => rules.map(Some),
    }
}

pub(super) fn classic(github: &GitHub, name: &str) -> Result<Classic> {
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
    let variables = json!({ "owner": address.owner, "name": address.repository, "branch": branch });
    let data: Value = match github.query(MERGE_QUEUE_QUERY, variables) {
        Err(Error::NotFound | Error::Forbidden { .. } | Error::Refused { .. }) => {
            return Ok(Answer::Unknown);
        }
        data => data?,
    };
    match data.pointer("/repository/mergeQueue") {
        Some(queue) => Ok((!queue.is_null()).into()),
        None => Ok(Answer::Unknown),
    }
}
