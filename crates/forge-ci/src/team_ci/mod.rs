//! The forge's CI as a check of a team (`ledger-spec/steps.md`, "Checks by a forge's CI"). Reads
//! results and workflow files. The crate `team` pushes, waits and signs.

mod connection;
mod examination;
mod failed_read;
mod obstacles;
mod results;

pub use connection::connect;
pub use examination::{examine_workflows, refuse_new_obstacles, try_token};
