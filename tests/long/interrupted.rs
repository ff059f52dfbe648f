//! The long stories that go with `tests/program/interrupted.rs`.
#![cfg(target_os = "linux")]

use std::process::Stdio;
use std::time::Instant;

use testutils::fixtures::interrupted::{
    LIMIT, SIGNALS, alice, interrupt, is_idle, signal, wait_until,
};

#[test]
fn a_signal_ends_a_command_that_waits_for_another_one_of_its_member() {
    let (_team, alice) = alice();
    let state = std::fs::read_dir(&alice.state).unwrap().next().unwrap();
    let lock = std::fs::File::open(state.unwrap().path().join("lock")).unwrap();
    lock.lock().unwrap();
    interrupt(&alice, &["sync"], is_idle);
    drop(lock);
    alice.sync();
}

/// A script starts `git quorum watch &` with SIGINT ignored, and must be able to end it.
#[test]
fn every_signal_ends_a_watch_in_the_background_of_a_script() {
    let (_team, alice) = alice();
    let program = env!("CARGO_BIN_EXE_git-quorum");
    for (name, _) in SIGNALS {
        let mut shell = alice.world.command("sh", &alice.dir);
        shell
            .env("GIT_QUORUM_STATE", &alice.state)
            .args(["-c", "trap '' INT TERM; exec \"$0\" watch", program])
            .stdout(Stdio::null());
        let mut child = shell.spawn().unwrap();
        wait_until("the command waits", || is_idle(&child));
        let asked = Instant::now();
        signal(name, child.id());
        assert!(child.wait().unwrap().success(), "{name}");
        assert!(asked.elapsed() < LIMIT, "{name}: {:?}", asked.elapsed());
    }
}
