//! One person's repository after `git quorum start`, with scripted reviewers and the real service.

mod agent;
pub mod colleagues;
mod design;
mod job_environment;
mod lazy_agent;
mod life_cycle;
pub mod moves;
mod published;
mod start;
pub mod terminal;
