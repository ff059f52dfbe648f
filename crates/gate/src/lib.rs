//! Decides which ref updates a push may make (spec, "The gate"), and runs the hooks that enforce
//! it.
//!
//! - `scene` is what a push is judged by, as plain data. [`judge()`] turns it into rulings.
//! - `server_state` reads the scene from a server's repository, [`clone`] reads it from a clone.
//! - [`push`] takes the lock, judges, and moves refs. `pre_receive` judges early and moves nothing.
//! - [`single_hook`] is the gate of a forge, where Git moves the refs. [`shadow`] only records.
//! - [`install`] puts the hooks in place, and [`doctor`] tests that they hold.
//!
//! Knows nothing of the terminal and of the command line.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod after_landing;
mod checked_proposals;
pub mod clone;
pub mod commands;
pub mod doctor;
mod forge_branch;
mod handover;
pub mod install;
pub mod judge;
mod kept;
mod lanes;
pub mod links;
mod lock;
mod messages;
mod names;
mod no_genesis;
mod ordinary;
pub mod pkt_line;
mod plan;
pub mod pre_receive;
pub mod proc_receive;
mod protected;
mod purge;
pub mod push;
mod ref_values;
mod refusal;
mod ruling;
mod scene;
mod server_state;
pub mod settings;
pub mod shadow;
pub mod single_hook;
mod worktrees;

pub use checked_proposals::CheckedProposals;
pub use commands::PushedRef;
pub use judge::judge;
pub(crate) use names::mistaken_for;
pub use names::{is_ledger_name, is_protected};
pub(crate) use ordinary::held_branches;
pub use refusal::{NextCommand, Refusal, RefusalCode};
pub use ruling::Ruling;
pub use scene::Scene;
pub(crate) use worktrees::freeing_command;
