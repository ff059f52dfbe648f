//! The long stories with the program and Git. Plain `cargo test` does not compile them, and CI runs
//! them with `cargo test --test long`. The modules mirror those of `tests/program.rs`.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

#[path = "../common/aftermath.rs"]
mod aftermath;
#[path = "../common/forge_desk.rs"]
mod forge_desk;
#[path = "../common/forge_lab.rs"]
mod forge_lab;
#[path = "../common/forgery.rs"]
mod forgery;
#[path = "../common/lab.rs"]
mod lab;
#[path = "../common/ledger_form.rs"]
mod ledger_form;
#[path = "../common/needs.rs"]
mod needs;
#[path = "../common/random_ledgers.rs"]
mod random_ledgers;
#[path = "../common/rng.rs"]
mod rng;
#[path = "../common/server.rs"]
mod server;
#[path = "../common/session.rs"]
mod session;
#[path = "../common/test_dir.rs"]
mod test_dir;
#[path = "../common/verifier.rs"]
mod verifier;
#[path = "../common/world.rs"]
mod world;

#[macro_use]
#[path = "../fixtures/mod.rs"]
mod fixtures;

use world::formats;

mod answers;
mod browser;
mod clone;
mod comfort;
mod crash;
mod demo;
mod doctor;
mod e2e;
mod ecosystems;
mod every_format;
mod evidence;
mod failures;
mod false_decisions;
mod gate;
mod hosts;
mod install;
mod interrupted;
mod library;
mod readme;
mod released;
mod requests;
mod second_verifier;
mod second_verifier_rules;
mod start_over;
mod transports;
