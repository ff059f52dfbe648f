//! The settings that say which CI a panel waits for, and how the options change them.

use git_quorum_team::Result;
use toml_edit::value;

use super::survey::CiSurvey;
use crate::service::forge::requests::{CiRule, OutsideCi, STATUS};
use crate::start::document::{Document, PULL_REQUESTS};
use crate::start::request::{RequestOptions, usage};

/// What the owner has said about CI.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CiChoice {
    /// `None` in the settings of 0.4.0, which wait only for `expect`.
    pub rule: Option<CiRule>,
    pub expect: Vec<String>,
    pub ignore: Vec<String>,
    pub outside: OutsideCi,
    /// The workflows that were switched off when she last signed.
    pub disabled: Vec<String>,
    /// `false` in the settings of 0.5.0, in which any success stands in for skipped workflows.
    pub requires_run: bool,
}

impl CiChoice {
    pub fn of(document: &Document) -> Self {
        Self {
            rule: document.request_setting("await_ci"),
            expect: document.list(PULL_REQUESTS, "expect"),
            ignore: document.list(PULL_REQUESTS, "ignore"),
            outside: document.request_setting("outside_ci").unwrap_or_default(),
            disabled: document.list(PULL_REQUESTS, "disabled"),
            requires_run: document.request_setting("require_run").unwrap_or_default(),
        }
    }

    /// Writes only what differs, because any other change of the text would need a signature.
    pub fn store(&self, document: &mut Document) -> Result<()> {
        let old = Self::of(document);
        document.set_list(PULL_REQUESTS, "expect", &self.expect)?;
        document.set_list(PULL_REQUESTS, "ignore", &self.ignore)?;
        document.set_list(PULL_REQUESTS, "disabled", &self.disabled)?;
        let table = document.table(&[PULL_REQUESTS])?;
        if self.requires_run != old.requires_run {
            table.insert("require_run", value(self.requires_run));
        }
        if let Some(rule) = self.rule
            && self.rule != old.rule
        {
            let word = match rule {
                CiRule::Workflows => "workflows",
                CiRule::Named => "named",
                CiRule::Nothing => "nothing",
            };
            table.insert("await_ci", value(word));
        }
        if self.outside != old.outside {
            match self.outside {
                OutsideCi::Unknown => table.remove("outside_ci"),
                OutsideCi::Seen => table.insert("outside_ci", value("seen")),
                OutsideCi::Named => table.insert("outside_ci", value("named")),
            };
        }
        Ok(())
    }

    /// Applies `--expect` and `--ignore-ci`. Each takes its names off the other list.
    pub(super) fn apply(&mut self, options: &RequestOptions, survey: &CiSurvey) -> Result<()> {
        if let Some(values) = &options.expect {
            self.expect.clear();
            self.add_expected(survey.names_in(values))?;
            self.rule = match self.rule {
                Some(_) if self.expect.is_empty() => Some(CiRule::Nothing),
                Some(CiRule::Nothing) => Some(CiRule::Workflows),
                rule => rule,
            };
        }
        if let Some(values) = &options.ignore {
            let had_names = !self.expect.is_empty();
            self.ignore = survey.names_in(values);
            self.expect.retain(|it| !self.ignore.contains(it));
            if had_names && self.expect.is_empty() {
                // Without a rule, an empty list would mean that she wants to await nothing.
                self.rule.get_or_insert(CiRule::Named);
            }
        }
        Ok(())
    }

    pub(super) fn add_expected(&mut self, mut names: Vec<String>) -> Result<()> {
        if names.iter().any(|name| name == STATUS) {
            let message =
                format!("{STATUS} is the panel's own status, so the panel cannot wait for it.");
            return Err(usage(message, "name a workflow's file, such as ci.yml"));
        }
        self.ignore.retain(|it| !names.contains(it));
        names.retain(|it| !self.expect.contains(it));
        self.expect.extend(names);
        Ok(())
    }

    pub(super) fn awaits_nothing(&self) -> bool {
        match self.rule {
            Some(rule) => rule == CiRule::Nothing,
            None => self.expect.is_empty(),
        }
    }

    /// Returns the outside statuses about which the owner has said nothing.
    pub(super) fn undecided(&self, survey: &CiSurvey) -> Vec<String> {
        if self.outside == OutsideCi::Named || self.awaits_nothing() {
            return Vec::new();
        }
        let outside = survey.seen().into_iter().flat_map(|it| &it.outside);
        outside
            .filter(|it| !self.expect.contains(it) && !self.ignore.contains(it))
            .cloned()
            .collect()
    }
}
