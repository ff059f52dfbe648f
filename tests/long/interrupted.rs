//! Tests commands that a signal ends while they wait. They end within a second and leave nothing
//! behind: no processes, no lock files, no temporary files, and a terminal that shows what is
//! typed.
#![cfg(target_os = "linux")]

use std::os::unix::net::UnixListener;
use std::process::Stdio;
use std::time::{Duration, Instant};

use ssh_key::getrandom::SysRng;
use ssh_key::{LineEnding, PrivateKey};
use testutils::fixtures::interrupted::{
    LIMIT, SIGNALS, alice, interrupt, is_idle, signal, wait_until,
};

#[test]
fn a_signal_ends_a_command_that_waits_for_the_ssh_agent() {
    let (team, alice) = alice();
    let socket = team.world.path("agent");
    let listener = UnixListener::bind(&socket).unwrap();
    let (heard, hears) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let mut silent = Vec::new();
        for stream in listener.incoming() {
            silent.push(stream.unwrap());
            heard.send(()).unwrap();
        }
    });
    let alice = alice.with("SSH_AUTH_SOCK", socket.to_str().unwrap());
    interrupt(&alice, &["sync", "--agent"], |_| hears.try_recv().is_ok());
}

/// The program that connects does nothing, as with a server that does not answer. It also has a
/// child of its own.
#[test]
fn a_signal_ends_a_command_that_waits_for_the_network() {
    let (team, alice) = alice();
    team.world
        .script("ssh", "echo >\"$0.here\"; sleep 1000; exit 1");
    let ssh = team.world.path("ssh");
    let here = team.world.path("ssh.here");
    alice.git(&["remote", "set-url", "origin", "ssh://nowhere.invalid/x"]);
    let alice = alice.with("GIT_SSH_COMMAND", ssh.to_str().unwrap());
    for args in [&["sync"][..], &["join"], &["faults", "--remote", "origin"]] {
        interrupt(&alice, args, |_| std::fs::remove_file(&here).is_ok());
    }
}

/// `nohup` lets a command ignore SIGHUP, and so does a shell with what it starts in the background
/// for SIGINT.
#[test]
fn a_signal_that_is_to_be_ignored_stays_ignored() {
    let (_team, alice) = alice();
    let state = std::fs::read_dir(&alice.state).unwrap().next().unwrap();
    let lock = std::fs::File::open(state.unwrap().path().join("lock")).unwrap();
    lock.lock().unwrap();
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let mut shell = alice.world.command("sh", &alice.dir);
    shell
        .env("GIT_QUORUM_STATE", &alice.state)
        .args(["-c", "trap '' HUP; exec \"$0\" sync", program])
        .stdout(Stdio::null());
    let mut child = shell.spawn().unwrap();
    wait_until("the command waits", || is_idle(&child));
    signal("HUP", child.id());
    std::thread::sleep(Duration::from_millis(600));
    assert_eq!(child.try_wait().unwrap(), None);
    drop(lock);
    assert!(child.wait().unwrap().success());
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn a_command_that_asks_for_a_passphrase_leaves_the_terminal_as_it_was() {
    let (team, alice) = alice();
    let key = team.world.path("locked");
    let key = key.to_str().unwrap();
    let plain = team.world.key("alice");
    let unlocked = PrivateKey::read_openssh_file(&plain).unwrap();
    let locked = unlocked.encrypt(&mut SysRng, "secret").unwrap();
    locked.write_openssh_file(key, LineEnding::LF).unwrap();
    let (id, said) = (team.world.path("id"), team.world.path("said"));
    for (name, _) in SIGNALS {
        let (id_file, said_file) = (id.display(), said.display());
        let inner = format!(
            "sh -c 'echo $$ >{id_file}; exec \"{}\" ask colour -m Which? --key {key}'; stty -a >{said_file}",
            env!("CARGO_BIN_EXE_git-quorum")
        );
        let mut terminal = alice.world.command("script", &alice.dir);
        terminal
            .env("GIT_QUORUM_STATE", &alice.state)
            .args(["-q", "-c", &inner, "/dev/null"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = terminal.spawn().unwrap();
        // The prompt comes after the echo is off.
        let mut shown = Vec::new();
        let mut output = child.stdout.take().unwrap();
        while !String::from_utf8_lossy(&shown).contains("Passphrase") {
            let mut byte = [0];
            std::io::Read::read_exact(&mut output, &mut byte).unwrap();
            shown.push(byte[0]);
        }
        std::thread::sleep(Duration::from_millis(200));
        let process = std::fs::read_to_string(&id).unwrap();
        let asked = Instant::now();
        signal(name, process.trim().parse().unwrap());
        wait_until("the shell goes on", || {
            std::fs::read_to_string(&said).is_ok_and(|text| text.contains("echoe"))
        });
        assert!(asked.elapsed() < LIMIT, "{name}: {:?}", asked.elapsed());
        let settings = std::fs::read_to_string(&said).unwrap();
        assert!(settings.contains(" echo "), "{name}: {settings}");
        std::fs::remove_file(&said).unwrap();
        drop(child.stdin.take());
        child.wait().unwrap();
    }
}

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

/// A script starts `git quorum watch &` with SIGINT ignored, and must be able to end it. The
/// interval is longer than a test may take, so the signal itself has to end the sleep.
#[test]
fn every_signal_ends_a_watch_in_the_background_of_a_script() {
    let (_team, alice) = alice();
    let program = env!("CARGO_BIN_EXE_git-quorum");
    for (name, _) in SIGNALS {
        let mut shell = alice.world.command("sh", &alice.dir);
        shell
            .env("GIT_QUORUM_STATE", &alice.state)
            .args(["-c", "trap '' INT TERM; exec \"$0\" \"$@\"", program])
            .args(["watch", "--interval", "3600"])
            .stdout(Stdio::null());
        let mut child = shell.spawn().unwrap();
        wait_until("the command waits", || is_idle(&child));
        signal(name, child.id());
        assert!(child.wait().unwrap().success(), "{name}");
    }
}
