//! Which CI the requests of a project wait for.

use git_quorum_forge::Rules;
use git_quorum_forge_ci::workflows::Applies;
use git_quorum_repository::wording::with_commas;
use schemars::JsonSchema;
use serde::Serialize;

use super::choice::CiChoice;
use super::survey::CiSurvey;
use crate::service::forge::requests::{CiRule, OutsideCi, STATUS};

/// Which CI counts. All names are untrusted text.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct CiOverview {
    /// The workflow files and statuses that a request waits for, whatever it changes.
    pub always: Vec<String>,
    /// The workflows that it waits for if it changes their paths.
    pub by_paths: Vec<String>,
    /// The workflows of `always` whose files cannot be parsed.
    pub unreadable: Vec<String>,
    /// The names whose results do not matter.
    pub ignored: Vec<String>,
    /// The workflows that no request waits for, because they were disabled when the owner signed.
    pub disabled: Vec<String>,
    /// The workflows that are no CI, because they only post a review by git-quorum.
    pub advice: Vec<String>,
    /// Whether a request needs a result of outside CI that the owner has not named.
    pub has_unnamed: bool,
    /// The other checks that the forge itself requires. Empty if this run has not read its rules.
    pub required_by_forge: Vec<String>,
}

impl CiOverview {
    pub fn of(choice: &CiChoice, survey: &CiSurvey, rules: Option<&Rules>) -> Self {
        let required = rules.and_then(|it| it.required_statuses.clone());
        let mut overview = Self {
            ignored: choice.ignore.clone(),
            required_by_forge: required
                .into_iter()
                .flatten()
                .filter(|it| it != STATUS)
                .collect(),
            ..Self::default()
        };
        if choice.awaits_nothing() {
            return overview;
        }
        overview.has_unnamed = choice.outside == OutsideCi::Seen;
        let files = survey.files();
        let mut names = choice.expect.clone();
        if choice.rule == Some(CiRule::Workflows) {
            let advice = survey.workflows.advice();
            for file in files
                .keys()
                .filter(|it| !choice.expect.contains(it))
                .cloned()
            {
                if choice.disabled.contains(&file) {
                    overview.disabled.push(file);
                } else if choice.requires_run && advice.contains(&file) {
                    overview.advice.push(file);
                } else {
                    names.push(file);
                }
            }
        }
        names.retain(|it| !choice.ignore.contains(it));
        for name in names {
            let applies = if choice.expect.contains(&name) {
                survey.workflows.of_name(&name, &survey.branch)
            } else {
                files.get(&name).copied()
            };
            match applies {
                None | Some(Applies::Always) => overview.always.push(name),
                Some(Applies::DependsOnPaths) => overview.by_paths.push(name),
                Some(Applies::Unreadable) => {
                    overview.unreadable.push(name.clone());
                    overview.always.push(name);
                }
                Some(Applies::Never) => {}
            }
        }
        overview
    }

    /// Returns whether the forge's CI tests the changes, so that a panel needs no tests of its own.
    pub(crate) fn tests_changes(&self) -> bool {
        !self.always.is_empty() || !self.by_paths.is_empty() || self.has_unnamed
    }

    /// Says in one sentence what a request waits for.
    pub fn headline(&self) -> String {
        let mut parts = Vec::new();
        if !self.always.is_empty() {
            parts.push(with_commas(&self.always));
        }
        if !self.by_paths.is_empty() {
            let names = with_commas(&self.by_paths);
            parts.push(format!("depending on the changed paths, {names}"));
        }
        if self.has_unnamed {
            parts.push("the outside statuses that appear".to_owned());
        }
        if parts.is_empty() {
            return "No CI is expected, but any that fails stops a request.".to_owned();
        }
        format!("Expected CI: {}.", parts.join("; "))
    }

    /// Returns the sentences that follow the headline.
    pub fn details(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (label, names) in [
            (
                "Not expected, and ignored even after a failure",
                &self.ignored,
            ),
            ("Disabled on the forge, and so not expected", &self.disabled),
            ("Only a review by git-quorum, and so no CI", &self.advice),
            ("The forge itself also requires", &self.required_by_forge),
        ] {
            if !names.is_empty() {
                lines.push(format!("{label}: {}.", with_commas(names)));
            }
        }
        lines
    }
}
