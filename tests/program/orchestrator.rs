//! The example program of the library, run as its users would run it.

#[path = "../../examples/orchestrator.rs"]
mod example;

use std::process::Command;

use testutils::test_dir::TestDir;

#[test]
fn the_example_decides_a_change_and_moves_main_on_the_server() {
    let directory = TestDir::on_disk();
    let finished = example::run(directory.path()).unwrap();
    let output = Command::new("git")
        .args(["rev-parse", "refs/heads/main"])
        .env("GIT_DIR", &finished.server)
        .output()
        .unwrap();
    let main = String::from_utf8(output.stdout).unwrap();
    assert_eq!(main.trim(), finished.commit, "{}", finished.decided);
}
