//! The forge as a mirror: a panel pushes what has landed, and proposes what arrives there in another
//! way.
//!
//! Each step compares the ledger with what the forge showed last, so a restart loses nothing. Only a
//! visit uses the network, and no step waits for one.

mod condition;
mod direct;
mod follow;
#[cfg(test)]
mod forge_branch_tests;
mod intake;
mod pace;
mod publish;
mod relay;
mod remote;
pub(crate) mod requests;
mod rival;
mod schedule;
mod settings;
mod updates;

pub(crate) use condition::MirrorCondition;
pub(crate) use direct::delivery::Delivery;
pub(crate) use direct::dry_push::{DryPush, ForgeBranch, dry_push, is_forge_ahead};
pub(crate) use direct::running::Mirror;
pub(crate) use direct::state::MirrorState;
pub(crate) use follow::follow_forge;
pub(crate) use pace::PushPace;
pub(crate) use publish::{Publication, Publisher};
pub(crate) use relay::Relay;
pub(crate) use remote::{ForgeRemote, ForgeResult};
pub(crate) use rival::{find_rival, load_lanes, unknown_lanes};
pub(crate) use settings::MirrorSettings;
