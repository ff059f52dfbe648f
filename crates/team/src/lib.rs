//! What the members and the auditors of a ledger do, and what their watchers need of a machine.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod background;
pub mod client;
pub mod detection;
pub mod host;
