//! Panels: a service that runs reviewer programs and tests, signs their results, and works with a
//! forge.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod http;
pub mod preview;
mod reviewer;
pub mod service;
// Clippy recognizes test code only by a plain `cfg(test)`.
#[cfg(test)]
#[cfg(feature = "ci")]
mod simulator;
pub mod start;
