//! A ledger in a Git repository: access to Git, keys, storage and sync.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

#[cfg(not(unix))]
compile_error!("git-quorum runs only on Linux and macOS.");

pub mod analysis;
pub mod backoff;
pub mod confine;
pub mod failpoint;
mod file_lock;
pub mod hint;
pub mod interrupt;
pub mod parallel;
pub mod private_directory;
pub mod quote;
pub mod reader;
pub mod repo;
pub mod signer;
pub mod store;
pub mod time;
pub mod wording;
