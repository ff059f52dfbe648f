//! A deterministic simulator. It runs many schedules of members, servers and faults in memory, with
//! the program's own core. `docs/internals/simulator.md` describes the simulation and the checks.
//!
//! `SIMULATOR_SCHEDULES=1000000 cargo test --profile search --test search simulator::schedules`
//! runs more schedules. `SIMULATOR_SEED=7` runs one seed, and `SIMULATOR_TRACE=1` prints its trace.
#![cfg(debug_assertions)]

mod adversary;
mod archive;
mod carrying;
mod checks;
mod controls;
mod coverage;
mod member;
mod pauses;
mod plan;
mod policy;
mod queue;
mod real;
mod reporting;
mod rules;
mod scenarios;
mod schedules;
mod second;
mod server;
mod stacks;
mod succession;
mod timeline;
