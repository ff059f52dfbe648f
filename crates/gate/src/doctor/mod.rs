//! Tests the protections of a repository instead of trusting its settings.
//!
//! Attempts what a protection should stop, by means that change nothing, and returns what happened
//! as plain data. Knows nothing of how findings are printed.

mod attempt;
mod bare_clone;
mod clone;
mod findings;
mod leftovers;
mod names;
mod server;
mod settings;
mod sharing;
mod single_hook;
mod targets;

pub use bare_clone::examine_bare_clone;
pub use clone::examine_clone;
pub use clone::{examine_landing_account, examine_member_clone};
pub use findings::{Diagnosis, Finding, RepositoryKind, Status, Weight};
pub use server::examine_server;
pub use single_hook::{TRIAL_PUSH, try_single_hook};
