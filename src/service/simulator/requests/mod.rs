//! Runs the reconciler against a forge in memory, in virtual time
//! (`docs/internals/simulator.md`, "Pull requests").
//!
//! The reader, the writes, the members and the ledger are the production code. Git, the forge and
//! the programs are models.

mod api;
mod branch;
mod git;
mod liar;
mod process;
mod programs;
mod promises;
mod scenarios;
mod schedules;
mod site;
mod visit;
mod world;
