//! Tests the real program with real Git, from end to end.
#![cfg(unix)]

mod audit;
mod batches;
mod causes;
mod charter;
mod charter_workflow;
mod checks;
mod conditions;
mod daily;
mod earlier_authors;
mod flow;
mod git_options;
mod hints;
mod inbox;
mod inputs;
mod landing_account;
mod lanes;
mod last_word;
mod lost;
#[cfg(feature = "mcp")]
mod mcp;
mod merged_lines;
mod names;
mod polls;
mod questions;
mod queue;
mod quoting;
mod rate_limits;
mod refs;
mod remotes;
mod restore;
mod reviewers;
mod running;
mod sandboxes;
mod split;
mod story;
mod successor;
mod surroundings;
mod team;
mod timeouts;
mod upgrade;
mod values;
mod why;
mod withdrawn;
mod worktrees;
mod writers;
