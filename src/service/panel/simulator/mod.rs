//! Runs a panel's planner and members in virtual time (`docs/internals/simulator.md`, "Panels").
//!
//! Entries are signed and judged by the production code. Programs, commits and files are simulated.

mod ledger;
mod process;
mod programs;
mod promises;
mod scenarios;
mod schedules;
mod world;
