//! All that a running panel does with its forge
//! ([ADR 0029](../../../../../docs/internals/adr/forge-driver.md)).
//!
//! The `driver` compares the ledger with what the forge showed last, and hands out a `task` when
//! the `schedule` allows one. Only tasks use the network, and no step waits for one. `running` gives
//! the driver threads, a real `clone` and the real `network`. The simulator gives it models.

mod clone;
pub(crate) mod condition;
pub(crate) mod connection;
pub(crate) mod direct;
pub(crate) mod driver;
mod follow;
#[cfg(test)]
mod forge_branch_tests;
mod git_login;
pub(crate) mod intake;
mod lacking;
#[cfg(test)]
mod machines_tests;
mod network;
pub(crate) mod publication;
mod publishing;
mod ref_limit;
mod relay;
mod remote;
pub mod requests;
mod rival;
mod running;
mod schedule;
mod settings;
mod standby;
pub(crate) mod task;
#[cfg(test)]
mod testing;
mod updates;

pub(crate) use clone::CloneState;
pub use condition::MirrorCondition;
pub use direct::delivery::Delivery;
pub use direct::dry_push::{DryPush, ForgeBranch};
pub(crate) use direct::dry_push::{dry_push, is_forge_ahead};
pub use direct::state::MirrorState;
pub(crate) use git_login::GitLogin;
pub(crate) use remote::ForgeRemote;
pub(crate) use rival::{find_rival, load_lanes, unknown_lanes};
pub(crate) use running::{Alarms, RunningDriver};
pub(crate) use settings::MirrorSettings;
pub(crate) use standby::Standby;
