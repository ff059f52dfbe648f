//! What a project uses of its forge: its workflows and their results, a branch that is reserved for the
//! box, and the requests of outsiders.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod access;
pub mod outside_request;
pub mod reservation;
pub mod team_ci;
pub mod workflows;
