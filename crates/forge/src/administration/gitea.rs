//! Gitea reserves a branch with a protection whose allowlists have only deploy keys.

use serde_json::{Value, json};

use super::{RefRule, Repository, RuleBook, text_at};
use crate::Result;
use crate::error::unless_missing;
use crate::http::Method;
use crate::wire::{encode, encode_branch};

pub(super) struct BranchProtections;

impl RuleBook for BranchProtections {
    /// A protected tag admits only users and teams, so no rule can keep tags for a deploy key.
    fn reserving(&self, _label: &str, pattern: &str) -> Option<RefRule> {
        Some(RefRule {
            // There `*` stops at a slash.
            name: pattern.strip_prefix("refs/heads/")?.replace('*', "**"),
            settings: json!({
                "enable_force_push": true,
                "enable_force_push_allowlist": true,
                "enable_merge_whitelist": true,
                "enable_push": true,
                "enable_push_whitelist": true,
                "force_push_allowlist_deploy_keys": true,
                "force_push_allowlist_teams": [],
                "force_push_allowlist_usernames": [],
                "merge_whitelist_teams": [],
                "merge_whitelist_usernames": [],
                "push_whitelist_deploy_keys": true,
                "push_whitelist_teams": [],
                "push_whitelist_usernames": [],
                "unprotected_file_patterns": "",
            }),
        })
    }

    fn locate(&self, repository: &Repository, name: &str) -> Result<Option<String>> {
        let path = format!("/branch_protections/{}", encode(name));
        Ok(unless_missing(repository.get(&path))?.map(|_| path))
    }

    fn create(&self, repository: &Repository, name: &str, settings: &Value) -> Result<()> {
        let mut body = settings.as_object().cloned().unwrap_or_default();
        body.insert("rule_name".to_owned(), name.into());
        repository.send(Method::POST, "/branch_protections", &body.into())
    }

    fn method_of_edits(&self) -> Method {
        Method::PATCH
    }

    fn obstacles(&self, repository: &Repository, branch: &str) -> Result<Vec<String>> {
        let path = format!("/branches/{}", encode_branch(branch)?);
        let found = unless_missing(repository.get(&path))?.unwrap_or_default();
        let name = text_at(&found, "/effective_branch_protection_name");
        if name.is_empty() {
            return Ok(Vec::new());
        }
        // Only the first rule that matches a branch applies.
        if name != branch {
            return Ok(vec![format!(
                "The protection {name:?} governs {branch}. Add one for {branch} alone, and move it to the top."
            )]);
        }
        let rule = repository.get(&format!("/branch_protections/{}", encode(name)))?;
        let mut obstacles = Vec::new();
        if rule.get("require_signed_commits") == Some(&Value::Bool(true)) {
            obstacles.push(format!(
                "The protection of {branch} requires signed commits. Turn that off."
            ));
        }
        if !text_at(&rule, "/protected_file_patterns").is_empty() {
            obstacles.push(format!(
                "The protection of {branch} has protected files. Clear that field."
            ));
        }
        Ok(obstacles)
    }
}
