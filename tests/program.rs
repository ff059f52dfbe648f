//! Tests that run the program and Git, as users and servers do.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

#[path = "common/aftermath.rs"]
mod aftermath;
#[path = "common/forge_desk.rs"]
mod forge_desk;
#[path = "common/forge_lab.rs"]
mod forge_lab;
#[path = "common/forgery.rs"]
mod forgery;
#[path = "common/lab.rs"]
mod lab;
#[path = "common/ledger_form.rs"]
mod ledger_form;
#[path = "common/needs.rs"]
mod needs;
#[path = "common/random_ledgers.rs"]
mod random_ledgers;
#[path = "common/rng.rs"]
mod rng;
#[path = "common/server.rs"]
mod server;
#[path = "common/session.rs"]
mod session;
#[path = "common/test_dir.rs"]
mod test_dir;
#[path = "common/verifier.rs"]
mod verifier;
#[path = "common/world.rs"]
mod world;

#[macro_use]
mod fixtures;

use world::formats;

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
mod interrupted;
mod manual;
mod orchestrator;
mod readme;
mod released;
mod requests;
mod whole_ledger;
