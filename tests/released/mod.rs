//! The promises to users of earlier releases: their ledgers, scripts and programs go on working.
//!
//! A directory for each release holds what that commit wrote and offered. If a test here fails, fix
//! the change that broke the promise, and leave those files as they are. `.ci/released` compiles
//! their programs.

mod commands;
mod deprecated;
mod export;
mod gitea;
mod ledgers;
mod machines;
mod orchestrator;
mod panel;
mod requests;
mod schema;
mod verifiers;

use std::path::PathBuf;

/// The commits that were released, the oldest first.
const RELEASES: [&str; 6] = [
    "64ee9b3", "0efa4c36", "50304846", "2ced8cca", "5059ef47", "68018691",
];

/// Returns the path of a file that a release left.
fn released(release: &str, name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("tests/released")
        .join(release)
        .join(name)
}

/// A program that was written for the library of the first release compiles unchanged, and runs.
#[test]
#[ignore = "takes long"]
fn an_old_orchestrator_decides_a_change() {
    let folder = tempfile::tempdir().unwrap();
    let finished = orchestrator::run(folder.path()).unwrap();
    let main = finished.server.join("refs/heads/main");
    let main = std::fs::read_to_string(main).unwrap();
    assert_eq!(main.trim(), finished.commit, "{}", finished.decided);
}
