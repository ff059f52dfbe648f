//! Runs a panel's planner and members in virtual time (`docs/internals/simulator.md`, "Panels").
//!
//! Entries are signed and judged by the production code. Programs, commits and files are simulated.

mod ledger;
mod process;
mod programs;
mod promises;
mod scenarios;
mod schedules;
mod signers;
mod world;

// The simulation of pull requests uses these too.
pub(crate) use ledger::{Ledger, Power, commit, name};
pub(crate) use process::{MAIN, millis};
pub(crate) use programs::Dice;
pub(crate) use schedules::variable;
pub(crate) use signers::Signers;
pub(crate) use world::{EPOCH, OWNER, TESTS, condition, member, minutes, review};
