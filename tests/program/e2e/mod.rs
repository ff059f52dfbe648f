//! Tests the real program with real Git, from end to end.
#![cfg(unix)]

mod box_and_stack;
mod branches;
mod bypass;
mod charter_workflow;
mod daily;
pub mod dashboard;
mod flow;
mod git_options;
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
pub mod solo;
mod surroundings;
mod timeouts;
mod values;
