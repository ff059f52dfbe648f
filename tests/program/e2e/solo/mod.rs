//! One person's repository after `git quorum start`, with scripted reviewers and the real service.

mod design;
mod lazy_agent;
mod life_cycle;
mod published;
mod start;
pub mod terminal;
