//! The commits of pull requests: their proposals, and what a forge has merged.

pub(super) mod clearance;
mod copies;
pub(super) mod forge_proposal;
pub(super) mod receipt;
pub(super) mod request_head;
pub(super) mod synthetic_commit;
