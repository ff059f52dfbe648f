//! Tests the real program with real Git, from end to end.
#![cfg(unix)]

mod branches;
mod bypass;
mod causes;
mod charter_policy;
mod charter_workflow;
mod confinement;
mod daily;
pub mod dashboard;
mod flow;
mod git_options;
mod hints;
mod inbox;
mod inputs;
mod last_word;
#[cfg(feature = "mcp")]
mod mcp;
mod panel;
mod preview;
mod queue;
mod quoting;
mod remotes;
mod running;
mod runtime;
pub mod solo;
mod story;
mod surroundings;
mod team;
mod timeouts;
mod values;
mod withdrawn;
mod worktrees;
