//! The promises to users of earlier releases: their data opens, and programs that follow the
//! documentation of the last release go on working.
//!
//! `tests/released/` holds what each released commit wrote and offered. If a test here fails, fix
//! the change that broke the promise, and leave those files as they are.

mod machines;
mod schema;
mod verifiers;

#[expect(dead_code, reason = "it needs a member's clone, so it only has to compile")]
#[rustfmt::skip]
#[path = "../../released/0.11.0-2196394b/front_page.rs"]
mod front_page;
#[rustfmt::skip]
#[path = "../../released/0.11.0-2196394b/orchestrator.rs"]
mod orchestrator;

#[test]
fn the_released_orchestrator_decides_a_change() {
    let directory = tempfile::tempdir().unwrap();
    let finished = orchestrator::run(directory.path()).unwrap();
    let server = git_quorum::Repo::open(&finished.server).unwrap();
    let main = server.read("refs/heads/main").unwrap().unwrap();
    assert_eq!(main.to_string(), finished.commit, "{}", finished.decided);
}
