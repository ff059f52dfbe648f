//! Fetches from a remote and pushes to it.

pub(super) mod exchange;
mod fetch;
mod host_refusal;
pub(super) mod kept;
mod lacking;
pub(super) mod lane_events;
mod large_files;
pub(super) mod probe;
pub(super) mod push;
pub(super) mod push_outcome;
pub(super) mod ref_update;
mod refill;
pub(super) mod refused;
mod set_back;
pub(super) mod tracking;
