//! The long stories that go with `tests/program/requests/`.
#![cfg(unix)]

mod app;
mod branches;
mod changes_on_the_forge;
mod cluster;
mod doctor;
mod endurance;
mod failed_ci;
mod gaps;
mod job;
mod joining;
mod machines;
mod maintainers;
mod modes;
mod moves;
mod push_rules;
mod recovery;
mod reviews;
mod screenshot;
mod start;
mod team;
