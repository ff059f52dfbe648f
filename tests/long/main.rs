//! The long stories with the program and Git. Plain `cargo test` does not compile them, and CI runs
//! them with `cargo test --test long`. The modules mirror those of `tests/program/main.rs`.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod answers;
mod browser;
mod clone;
mod comfort;
mod crash;
mod damage;
mod demo;
mod doctor;
mod e2e;
mod ecosystems;
mod every_format;
mod evidence;
mod failures;
mod false_decisions;
mod forge_ci;
mod gate;
mod growth;
mod hosts;
mod install;
mod interrupted;
mod library;
mod newer_git;
mod readme;
mod released;
mod requests;
mod second_verifier;
mod second_verifier_rules;
mod start_over;
mod transports;
