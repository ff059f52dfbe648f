//! The long stories that go with `tests/e2e/solo/`.

mod agent;
mod ci;
pub mod colleagues;
mod design;
mod findings;
mod guards;
mod habits;
mod health;
mod job_environment;
mod lazy_agent;
mod life_cycle;
pub mod moves;
mod prompts;
mod published;
mod queue;
mod refusals;
mod repair;
mod restore;
mod reviewer_environment;
mod server;
mod sources;
mod start;
mod takeover;
pub mod terminal;
mod waiting;
mod warm;
mod week;
