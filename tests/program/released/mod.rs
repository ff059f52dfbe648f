//! The promises to users of earlier releases: their ledgers, scripts and programs go on working.
//!
//! `tests/released/` holds what each released commit wrote and offered. If a test here fails, fix
//! the change that broke the promise, and leave those files as they are. `.ci/released` compiles
//! their programs.

mod deprecated;
mod machines;
mod orchestrator;
mod schema;
mod verifiers;

/// A program that was written for the library of the first release compiles unchanged, and runs.
#[test]
fn an_old_orchestrator_decides_a_change() {
    let folder = tempfile::tempdir().unwrap();
    let finished = orchestrator::run(folder.path()).unwrap();
    let server = git_quorum::repo::Repo::open(&finished.server).unwrap();
    let main = server.read("refs/heads/main").unwrap().unwrap();
    assert_eq!(main.to_string(), finished.commit, "{}", finished.decided);
}
