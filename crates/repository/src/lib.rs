//! A ledger in a Git repository: storage, keys, the gate and the audit.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

#[cfg(not(unix))]
compile_error!("git-quorum runs only on Linux and macOS.");

pub mod analysis;
pub mod audit;
pub mod backoff;
pub mod confine;
pub mod doctor;
pub mod failpoint;
mod file_lock;
pub mod gate;
pub mod hint;
pub mod install;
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

use git_quorum_core::{charter, consensus, id, lazy_table, ledger, lines};
