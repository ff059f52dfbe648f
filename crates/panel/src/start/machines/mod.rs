//! Panels on several machines (`ledger-spec/machines.md`, `ledger-spec/team-settings.md`).
//!
//! `joining` and `local` are `start` on one machine, and never write to the ledger. `membership`
//! and `settings` are for the owner. They write only to the ledger, so they work in any clone.

mod amendment;
mod edits;
pub(super) mod joining;
pub(super) mod local;
pub(super) mod membership;
pub(super) mod models;
pub(super) mod operator;
mod rules;
pub(super) mod settings;
#[cfg(test)]
mod tests;
mod ticket;

pub use amendment::Team;
