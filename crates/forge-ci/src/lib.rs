//! A project's CI on its forge: which workflows start, how to log in, and what a team's check gets.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod access;
pub mod team_ci;
pub mod workflows;
