//! The commands that only a panel has. Their rows are in the table of `cli/commands/mod.rs`.

pub(crate) mod dashboard;
pub(crate) mod machines;
pub(crate) mod pause;
pub(crate) mod preview;
mod request_args;
pub(crate) mod serve;
pub(crate) mod start;
