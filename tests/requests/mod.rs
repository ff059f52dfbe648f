//! Pull-request mode with scripted reviewers and the real service.
//!
//! A story runs on a mock forge, unless it names another [`Host`].
#![cfg(unix)]

mod auditor;
mod changes_on_the_forge;
mod doctor;
mod endurance;
mod gaps;
mod host;
mod hosted;
mod mock_forge;
mod modes;
mod moves;
mod posts;
mod push_rules;
mod recovery;
mod reviews;
mod screenshot;
mod start;
mod team;

pub use host::Host;
pub use hosted::Hosted;
