//! Reads how remotes are configured, fetches from them and pushes to them.
//!
//! All network code is Git's. Knows nothing of what the refs are for.

pub(super) mod configured;
pub(super) mod deadline;
pub(super) mod downloads;
pub(super) mod error;
pub(super) mod landing_key;
pub(super) mod lfs;
mod link;
mod listener;
mod poll;
pub(super) mod poll_memory;
pub(super) mod pre_push;
pub(super) mod push;
pub(super) mod push_report;
pub(super) mod service_request;
mod ssh_alias;
pub(super) mod submodules;
pub(super) mod transport;
pub(super) mod unattended;
