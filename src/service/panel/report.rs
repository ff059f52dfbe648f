//! What `start` asks of the service about a panel, and the service's answer.

use std::path::Path;

use serde::{Deserialize, Serialize};

use super::proof::Proof;
use crate::client::{Context, Result};
use crate::id::Digest;
use crate::service::state::StateFile;
use crate::signer::new_nonce;

/// How the service fared with a panel.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    /// The request that it answers, and the process that wrote it.
    pub request: String,
    pub process: u32,
    /// The digest of the settings and commands that the proof has tried.
    pub basis: Option<Digest>,
    pub proof: Proof,
    /// Why the panel does not run.
    pub failure: Option<String>,
}

impl Report {
    /// Reads the last report about the panel in a directory.
    pub fn read(directory: &Path) -> Result<Option<Self>> {
        StateFile::REPORT.read(directory)
    }

    /// Returns whether this process of the service has written it after the latest request.
    pub fn is_current(&self, directory: &Path, process: Option<u32>) -> bool {
        Some(self.process) == process && self.request == request_in(directory)
    }

    /// Asks the service to open a panel again, and to repeat the trials that have failed.
    pub fn request(directory: &Path) -> Result<()> {
        let nonce = new_nonce()?.to_string();
        StateFile::REQUEST.write(directory, &nonce)
    }
}

/// Returns the latest request. One that cannot be read counts as none: `start` fails when it writes
/// the next one.
pub(crate) fn request_in(directory: &Path) -> String {
    let request = StateFile::REQUEST.read(directory);
    request.ok().flatten().unwrap_or_default()
}

/// Returns the context in which the members of the panel in a directory sign. Their sign state is
/// beside their keys, because the variables of the service depend on who has started it.
pub(crate) fn context_of_panel(context: &Context, directory: &Path) -> Context {
    Context {
        sign_state: Ok(directory.join("state")),
        ..context.clone()
    }
}
