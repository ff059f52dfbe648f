//! The result of `stop`, for a watcher as for the service.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Serialize;

/// What has ended.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct Stopped {
    /// Whether this run has ended the service.
    pub ended: bool,
    /// The repositories that still have a panel.
    pub panels: Vec<String>,
    /// The directory of the removed panel, with its ledger, keys and logins.
    pub kept: Option<PathBuf>,
    /// The files from which the line for agents or the ledger's id was removed. That is not committed.
    pub edited: Vec<String>,
    /// The file that holds the exported panel. Absent without `--export`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exported: Option<PathBuf>,
}
