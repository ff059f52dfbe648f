//! Runs a panel's planner and members in virtual time (`docs/internals/simulator.md`, "Panels").
//!
//! Entries are signed and judged by the production code. Programs, commits and files are simulated.

mod authors;
mod edits;
mod health;
mod ledger;
mod process;
mod programs;
mod promises;
mod scenarios;
mod schedules;
mod world;

// The simulations of the forge and of a team use these too.
pub(crate) use ledger::{Desk, Ledger, NoRemote, Power, SimWriter, commit, name};
pub(crate) use process::{Ending, MAIN, Machine, Process, millis};
pub(crate) use programs::{Dice, Habit, Quality};
pub(crate) use schedules::{schedule_count, variable};
pub(crate) use world::{EPOCH, OWNER, Setup, TESTS, World, condition, member, minutes, review};
