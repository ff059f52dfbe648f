//! The reservation of the protected refs on a forge, for `team new`, `team reserve`, `doctor` and
//! `uninstall`. A program without the feature `panel` has no TLS, and can only name the steps.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Serialize;

#[cfg(not(feature = "panel"))]
mod absent;
#[cfg(feature = "panel")]
mod on_forge;

#[cfg(not(feature = "panel"))]
pub(crate) use self::absent::{end, findings, offer, release, request_details, reserve};
#[cfg(feature = "panel")]
pub(crate) use self::on_forge::{end, findings, offer, release, request_details, reserve};

/// The finding of `doctor` that says whether the forge refuses her own pushes.
pub(crate) const RESERVED: &str = "reserved";

/// What a reservation cannot keep out.
pub(crate) const WHAT_REMAINS: &str = "A program under your account can still read the key of the box, or \
                                       change the rule with your token. `git quorum verify` finds what it lands.";

/// How to reserve the protected refs.
#[derive(Debug, Default)]
#[cfg_attr(
    not(feature = "panel"),
    expect(dead_code, reason = "only a forge's API needs it")
)]
pub(crate) struct Reserve {
    pub token_file: Option<PathBuf>,
    pub ssh_address: Option<String>,
    /// Whether the user has agreed in advance.
    pub is_confirmed: bool,
    pub is_dry_run: bool,
}

/// What a command has done to the forge's settings, or would do.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct Reserved {
    /// The changes, in words. Empty if all was in place.
    pub changes: Vec<String>,
    /// What the reservation cannot keep out.
    pub warnings: Vec<String>,
}
