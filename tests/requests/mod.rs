//! Pull-request mode with scripted reviewers and the real service.
//!
//! A story runs on a mock forge, unless it names another [`Host`].
#![cfg(unix)]

mod app;
mod auditor;
mod branches;
mod changes_on_the_forge;
mod cluster;
mod doctor;
mod endurance;
mod gaps;
mod host;
mod hosted;
mod job;
mod joining;
mod machines;
mod maintainers;
mod mock_forge;
mod modes;
mod moves;
#[path = "../../bench/machines/measure.rs"]
mod on_demand;
mod posts;
mod push_rules;
mod recovery;
mod reviews;
mod screenshot;
mod start;
mod team;

pub use host::Host;
pub use hosted::Hosted;
