//! The commands that only a panel has. Their rows are in the table of `cli/commands/mod.rs`.

pub mod dashboard;
pub mod machines;
pub mod pause;
pub mod preview;
mod request_args;
pub mod serve;
pub mod start;
