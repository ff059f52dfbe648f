//! Where each change stands, and whose turn it is.
//!
//! `reader.rs` reads plain `facts.rs`, and the pure `rules.rs` make a `Status` of them: one
//! `Standing`, and the turns. Everything else here and above only renders that.

pub mod blocker;
pub(crate) mod check_steps;
pub(crate) mod conflicts;
pub mod dormant;
mod dues;
mod facts;
pub(crate) mod forge_status;
pub mod lists;
pub mod lost;
pub(crate) mod lost_to;
pub(crate) mod missing_runs;
mod models_first;
pub(crate) mod open_steps;
pub mod origins;
pub mod outvotable;
pub mod pending;
pub(crate) mod private_stack;
pub mod proposal;
pub mod reader;
pub mod rules;
mod state;
pub mod status;
pub mod stopped;
pub(crate) mod tests_first;
pub mod turn;
mod turn_rules;
pub(crate) mod unreviewed;
pub mod value;
pub mod view;
mod waiver;
pub(crate) mod way_back;
