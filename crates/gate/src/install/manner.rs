//! The three ways in which Git can find our hooks. Knows no repository.

use std::path::Path;

use schemars::JsonSchema;
use serde::Serialize;

use super::error::InstallError;
use super::script;

/// The setting that records how the hooks of a clone were installed.
pub(super) const MANNER_KEY: &str = "quorum.hooks";

/// How Git finds our hooks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Manner {
    /// The settings name our hooks, beside all others (`hook.<name>.command`, Git 2.54).
    Config,
    /// Our hooks lie in the repository's own hooks directory.
    Files,
    /// `core.hooksPath` leads to a directory of ours, which passes on to the directory before.
    Folder,
}

impl Manner {
    const ALL: [Self; 3] = [Self::Config, Self::Files, Self::Folder];

    /// Returns the name that settings use.
    pub fn name(self) -> &'static str {
        match self {
            Self::Config => "config",
            Self::Files => "files",
            Self::Folder => "folder",
        }
    }

    /// Parses a name. Returns `None` if it is unknown.
    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|manner| manner.name() == name)
    }
}

/// Returns the command of a hook that the settings name.
///
/// Git starts a shell if the command contains special characters, such as quotation marks. That
/// costs time, so a plain path stays unquoted.
pub(super) fn command(script: &Path) -> Result<String, InstallError> {
    // Quoting also refuses invalid paths, so it comes first even for a plain path.
    let quoted = script::quoted(script)?;
    match script.to_str() {
        Some(text) if text.chars().all(needs_no_quotes) => Ok(text.to_owned()),
        _ => Ok(quoted),
    }
}

fn needs_no_quotes(c: char) -> bool {
    c.is_ascii_alphanumeric() || "/-_.+,:@".contains(c)
}
