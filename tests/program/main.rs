//! Tests that run the program and Git, as users and servers do.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod answers;
mod clone;
mod comfort;
mod confine;
mod crash;
mod demo;
mod e2e;
mod evidence;
mod false_decisions;
mod gate;
mod install;
mod manual;
mod orchestrator;
mod readme;
mod released;
mod requests;
mod whole_ledger;
