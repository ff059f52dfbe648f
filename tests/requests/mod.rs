//! Pull-request mode against a real Gitea, with scripted reviewers and the real service.
//!
//! Mark each test with `#[cfg_attr(not(has_gitea), ignore = "needs gitea")]`.
#![cfg(unix)]

mod auditor;
mod changes_on_the_forge;
mod doctor;
mod endurance;
mod gaps;
mod hosted;
mod modes;
mod moves;
mod posts;
mod recovery;
mod reviews;
mod screenshot;
mod start;
mod team;

pub use hosted::Hosted;
