//! What the test programs and the benchmarks share.
//!
//! Begin with [`lab`], which builds ledgers in memory, or with [`world`], which runs the program in
//! real repositories. [`fixtures`] has the set-up of particular stories.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a failure ends the test"
)]
#![allow(
    missing_docs,
    clippy::new_without_default,
    reason = "only our tests use this crate"
)]

pub mod advice;
pub mod aftermath;
pub mod fixtures;
pub mod forge_desk;
pub mod forge_lab;
pub mod forgery;
pub mod formats;
pub mod lab;
pub mod ledger_form;
pub mod needs;
pub mod openapi;
pub mod past;
pub mod random_ledgers;
pub mod rng;
pub mod schema;
pub mod server;
pub mod session;
pub mod test_dir;
pub mod told;
pub mod verifier;
pub mod world;

use std::env;
use std::path::Path;
use std::sync::LazyLock;

/// Returns the path of the `git-quorum` that Cargo has built for the running test.
pub fn program() -> &'static str {
    static PROGRAM: LazyLock<String> = LazyLock::new(|| {
        // The variable is missing if you start a test program yourself, and a shell may drop it.
        env::var("CARGO_BIN_EXE_git-quorum").unwrap_or_else(|_| {
            let test_program = env::current_exe().unwrap();
            let mut places = test_program.ancestors().map(|it| it.join("git-quorum"));
            let program = places.find(|it| it.is_file()).unwrap();
            program.display().to_string()
        })
    });
    &PROGRAM
}

/// The directories that hold the top-level modules of the program, from the top of the sources.
pub const SOURCES: [&str; 8] = [
    "crates/core/src",
    "crates/repository/src",
    "crates/audit/src",
    "crates/gate/src",
    "crates/team/src",
    "crates/forge-ci/src",
    "crates/panel/src",
    "src",
];

/// Returns the top directory of git-quorum's sources.
pub fn project_root() -> &'static Path {
    let this_crate = Path::new(env!("CARGO_MANIFEST_DIR"));
    this_crate.ancestors().nth(2).unwrap()
}

#[cfg(feature = "tokens")]
pub use proc_macro2;
