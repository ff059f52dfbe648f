//! The table `rules.toml`, which explains each of these fields.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::detection::patterns::{matches, words};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Rules {
    pub other_systems: String,
    pub service_variables: String,
    pub words: Words,
    pub commands: Commands,
    pub systems: BTreeMap<String, String>,
    pub languages: BTreeMap<String, Language>,
    pub formats: Vec<Format>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Words {
    pub checks: String,
    pub tests: String,
    pub preparations: String,
    pub releases: String,
    pub effects: String,
    pub unsuitable: String,
    pub conditions: String,
    pub generators: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Commands {
    pub preparation: Vec<String>,
    pub builtins: String,
    pub same: Vec<(String, String)>,
    pub neutral: String,
    pub stricter: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Language {
    pub files: String,
    pub programs: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Format {
    pub system: System,
    pub files: String,
    pub scripts: Vec<String>,
    #[serde(default)]
    pub actions: Vec<String>,
    pub variables: Vec<String>,
    #[serde(default)]
    pub releases: Vec<String>,
    pub data: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum System {
    /// GitHub Actions, which Gitea and Forgejo have too.
    Actions,
    Gitlab,
    Circle,
    Travis,
    Woodpecker,
    Azure,
}

/// Why CI runs a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Purpose {
    /// It may refuse a change. A command counts as a check unless it is known to be something else.
    Check,
    /// It installs tools, moves files or prints text.
    Preparation,
    /// It deploys or publishes, or its job does.
    Release,
    /// Its workflow does not run for changes, but on a schedule, for a tag or by hand.
    OtherEvent,
}

/// Returns whether a word of a text matches. Only letters and digits form words.
pub(super) fn has_word(text: &str, patterns: &str) -> bool {
    words(text, "").any(|word| matches(patterns, word))
}

/// Returns whether a command only sets a variable, without starting a program for its value.
fn is_assignment(command: &str) -> bool {
    let words = shlex::split(command).unwrap_or_default();
    matches!(words.as_slice(), [word] if word.contains('=') && !matches("*$(*|*`*", word))
}

impl Rules {
    /// Returns the purpose that a command and the name of its step show.
    pub(crate) fn purpose_of(&self, command: &str, step: Option<&str>) -> Purpose {
        let step = step.unwrap_or_default();
        let step_prepares = matches(&self.words.preparations, step)
            && !self.words.mentions_check(&format!("{step} {command}"));
        if step_prepares || self.commands.is_preparation(command) {
            return Purpose::Preparation;
        }
        // Further words are arguments, and `target/release/` is the directory of a compiler.
        let first_words = Vec::from_iter(command.split_whitespace().take(3)).join(" ");
        if self
            .words
            .is_release(&first_words.replace("/release/", "/"))
        {
            return Purpose::Release;
        }
        Purpose::Check
    }
}

impl Words {
    /// Returns whether a name or a command speaks of a release. `--release` only chooses how a
    /// compiler optimizes.
    pub(crate) fn mentions_release(&self, text: &str) -> bool {
        has_word(&text.replace("--release", ""), &self.releases)
    }

    /// Returns whether a text names a test or another check.
    pub(crate) fn mentions_check(&self, text: &str) -> bool {
        has_word(text, &self.tests) || has_word(text, &self.checks)
    }

    /// Returns whether a name is that of a release. "Test the release" may refuse a change.
    pub(crate) fn is_release(&self, name: &str) -> bool {
        self.mentions_release(name) && !has_word(name, &self.tests)
    }
}

impl Commands {
    /// Returns whether each part of a script only prepares others.
    pub(crate) fn is_preparation(&self, script: &str) -> bool {
        let parts = script.split(['\n', ';', '|', '&']).map(str::trim);
        let mut commands = parts.filter(|it| !it.is_empty() && !it.starts_with('#'));
        commands.all(|command| {
            is_assignment(command) || self.preparation.iter().any(|it| matches(it, command))
        })
    }

    /// Returns the words by which a command is compared with others. A malformed one has none.
    pub(crate) fn words_of(&self, command: &str) -> Vec<String> {
        let mut text = command.to_owned();
        for (long, short) in &self.same {
            text = text.replace(long, short);
        }
        let mut words = shlex::split(&text).unwrap_or_default();
        words.retain(|word| !matches(&self.neutral, word));
        words
    }
}
