//! GitHub reserves refs with a ruleset that only deploy keys bypass.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{RefRule, Repository, RuleBook, text_at};
use crate::Result;
use crate::error::unless_missing;
use crate::http::Method;
use crate::wire::segment;

/// The rules that an ordinary direct push can meet. GitHub keeps adding others, and most need a request.
const MET_BY_A_PUSH: [&str; 13] = [
    "branch_name_pattern",
    "commit_author_email_pattern",
    "commit_message_pattern",
    "committer_email_pattern",
    "copilot_code_review",
    "creation",
    "deletion",
    "file_extension_restriction",
    "file_path_restriction",
    "max_file_path_length",
    "max_file_size",
    "non_fast_forward",
    "required_linear_history",
];

/// The parts of a classic protection that refuse a direct push.
const CLASSIC_OBSTACLES: [&str; 5] = [
    "/lock_branch/enabled",
    "/required_pull_request_reviews",
    "/required_signatures/enabled",
    "/required_status_checks",
    "/restrictions",
];

pub(super) struct Rulesets;

impl RuleBook for Rulesets {
    fn reserving(&self, label: &str, pattern: &str) -> Option<RefRule> {
        let target = if pattern.starts_with("refs/heads/") {
            "branch"
        } else if pattern.starts_with("refs/tags/") {
            "tag"
        } else {
            return None;
        };
        let mut include = vec![pattern.to_owned()];
        // There `*` stops at a slash.
        if pattern.ends_with('*') {
            include.push(format!("{pattern}/**/*"));
        }
        Some(RefRule {
            name: format!("{label} {pattern}"),
            settings: json!({
                "bypass_actors": [{"actor_id": null, "actor_type": "DeployKey", "bypass_mode": "always"}],
                "conditions": {"ref_name": {"exclude": [], "include": include}},
                "enforcement": "active",
                "rules": [{"type": "creation"}, {"type": "update"}, {"type": "deletion"}],
                "target": target,
            }),
        })
    }

    fn locate(&self, repository: &Repository, name: &str) -> Result<Option<String>> {
        let listed = repository.list("/rulesets?includes_parents=false&per_page=100")?;
        let found = listed
            .iter()
            .find(|ruleset| text_at(ruleset, "/name") == name);
        Ok(found
            .and_then(|ruleset| ruleset.get("id")?.as_u64())
            .map(|id| format!("/rulesets/{id}")))
    }

    fn create(&self, repository: &Repository, name: &str, settings: &Value) -> Result<()> {
        let mut body = settings.as_object().cloned().unwrap_or_default();
        body.insert("name".to_owned(), name.into());
        repository.send(Method::POST, "/rulesets", &body.into())
    }

    fn method_of_edits(&self) -> Method {
        Method::PUT
    }

    fn obstacles(&self, repository: &Repository, branch: &str) -> Result<Vec<String>> {
        let name = segment(branch)?;
        let mut refusing: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        for rule in repository.list(&format!("/rules/branches/{name}?per_page=100"))? {
            let kind = text_at(&rule, "/type");
            if !MET_BY_A_PUSH.contains(&kind)
                && let Some(id) = rule.get("ruleset_id").and_then(Value::as_u64)
            {
                refusing.entry(id).or_default().push(kind.to_owned());
            }
        }
        let mut obstacles = Vec::new();
        for (id, kinds) in refusing {
            let ruleset = repository.get(&format!("/rulesets/{id}"))?;
            let mut actors = ruleset
                .get("bypass_actors")
                .and_then(Value::as_array)
                .into_iter()
                .flatten();
            if !actors.any(|actor| text_at(actor, "/actor_type") == "DeployKey") {
                obstacles.push(format!(
                    "The ruleset {:?} has {} for {branch}. Add \"Deploy keys\" to its bypass list.",
                    text_at(&ruleset, "/name"),
                    kinds.join(", ")
                ));
            }
        }
        let classic = unless_missing(repository.get(&format!("/branches/{name}/protection")))?;
        for pointer in CLASSIC_OBSTACLES {
            let setting = classic
                .as_ref()
                .and_then(|protection| protection.pointer(pointer));
            if setting.is_some_and(|value| !matches!(value, Value::Null | Value::Bool(false))) {
                let key = pointer.split('/').nth(1).unwrap_or(pointer);
                obstacles.push(format!(
                    "The classic protection of {branch} has {key}. Turn that off, or make it a ruleset \
                     that deploy keys bypass."
                ));
            }
        }
        Ok(obstacles)
    }
}
