//! The forge as a mirror: a panel pushes what has landed, and proposes what arrives there in another
//! way.
//!
//! Each step compares the ledger with what the forge showed last, so a restart loses nothing. Only a
//! visit uses the network, and no step waits for one.

mod condition;
mod delivery;
mod dry_push;
mod follow;
mod forge;
#[cfg(test)]
mod forge_branch_tests;
mod intake;
mod landed;
mod merge;
mod pace;
mod publish;
mod relay;
mod removal;
mod rival;
mod running;
mod schedule;
mod settings;
mod state;
#[cfg(test)]
mod tests;
mod tracker;
mod updates;
mod visit;

pub(crate) use condition::MirrorCondition;
pub(crate) use delivery::Delivery;
pub(crate) use dry_push::{DryPush, ForgeBranch, dry_push, is_forge_ahead};
pub(crate) use follow::follow_forge;
pub(in crate::service) use forge::{ForgeRemote, ForgeResult};
pub(crate) use pace::PushPace;
pub(in crate::service) use publish::{Publication, Publisher};
pub(crate) use relay::Relay;
pub(in crate::service) use rival::{find_rival, load_lanes, unknown_lanes};
pub(crate) use running::Mirror;
pub(crate) use settings::MirrorSettings;
pub(crate) use state::MirrorState;
