//! A watcher and the commands that wait leave the user's own Git commands alone.
#![cfg(target_os = "linux")]

use std::fs;
use std::process::{Child, Stdio};

use testutils::fixtures::team::{Watcher, has_landed, soon, watch_until};
use testutils::world::Seat;

use super::waiting::Waiting;
use super::watchers::{approved_change, team};

/// A `git pull` that has read its refs, and gets no pack until it is told to finish.
struct SlowPull<'a> {
    seat: &'a Seat,
    process: Child,
}

impl<'a> SlowPull<'a> {
    fn start(seat: &'a Seat) -> Self {
        let world = &seat.world;
        let wait = r#"touch ~/asked; while [ -e ~/asked ]; do sleep 0.1; done; exec "$@""#;
        world.script("slow", wait);
        let slow = world.path("slow");
        let upload = format!(
            "git -c uploadpack.packObjectsHook={} upload-pack",
            slow.display()
        );
        seat.git(&["switch", "-q", "main"]);
        let mut pull = world.command("git", &seat.dir);
        pull.args(["pull", "--upload-pack", &upload, "origin"]);
        pull.stdout(Stdio::null()).stderr(Stdio::piped());
        let process = pull.spawn().unwrap();
        soon(|| world.path("home/asked").exists(), String::new);
        Self { seat, process }
    }

    fn finish(self) -> std::process::Output {
        fs::remove_file(self.seat.world.path("home/asked")).unwrap();
        self.process.wait_with_output().unwrap()
    }
}

#[test]
fn a_slow_pull_succeeds_beside_a_sync_that_would_move_its_branch() {
    let [app, alice, bob] = team(&["--clones"]);
    let reader = app.elsewhere("reader", &app.world.path("server.git"), false);
    reader.ok(&["join"]);
    approved_change(&alice, &bob, "one");
    watch_until(&app, || has_landed(&app, "one"));

    let pull = SlowPull::start(&reader);
    let synced = reader.run(&["watch", "--once"]);
    let pulled = pull.finish();
    assert!(synced.out.contains("landed"), "{synced:?}");
    assert!(
        pulled.status.success() && reader.dir.join("one").exists(),
        "{pulled:?}"
    );
}

#[test]
fn a_slow_pull_succeeds_beside_a_sync_that_would_move_its_lanes() {
    let [_, alice, bob] = team(&["--clones"]);
    alice.propose("one");
    bob.sync();
    alice.propose("two");

    let pull = SlowPull::start(&bob);
    let watcher = Watcher::start(&bob, &[]);
    let has_fetched = || {
        !bob.git(&["for-each-ref", "refs/git-quorum-fetch"])
            .is_empty()
            || watcher.output().contains("\"two\"")
    };
    soon(has_fetched, || watcher.output());
    // A watcher that did not wait would move the lanes now.
    std::thread::sleep(std::time::Duration::from_secs(1));
    let pulled = pull.finish();
    assert!(pulled.status.success(), "{pulled:?}");
    watcher.wait_for("\"two\"");
    assert_eq!(bob.git(&["for-each-ref", "refs/git-quorum-fetch"]), "");
}

#[test]
fn a_slow_pull_succeeds_beside_each_command_that_waits() {
    let [_, alice, bob] = team(&["--clones"]);
    let proposal = alice.propose("one");
    bob.sync();
    bob.git(&["switch", "-q", "-c", "work"]);
    bob.commit("work", "work");
    let lanes = || bob.git(&["for-each-ref", "refs/quorum/*/incoming/origin/lane*/alice"]);
    for command in [
        &["wait", &proposal][..],
        &["next", "--wait"],
        &["propose", "work", "--wait"],
    ] {
        alice.ok(&["comment", &proposal, "-m", command[0]]);
        let before = lanes();
        let pull = SlowPull::start(&bob);
        alice.ok(&["comment", &proposal, "-m", &format!("After {}", command[0])]);
        let _waiting = Waiting::start(&bob, command);
        let is_fetching = || {
            !bob.git(&["for-each-ref", "refs/git-quorum-fetch"])
                .is_empty()
        };
        soon(|| is_fetching() || lanes() != before, String::new);
        let pulled = pull.finish();
        assert!(pulled.status.success(), "{command:?}: {pulled:?}");
        soon(|| !is_fetching(), String::new);
    }
}

#[test]
fn a_pull_that_hangs_does_not_stop_the_watcher() {
    let [_, alice, bob] = team(&["--clones"]);
    alice.propose("one");
    let pull = SlowPull::start(&bob);
    Watcher::start(&bob.in_haste(), &[]).wait_for("\"one\"");
    pull.finish();
}

#[test]
fn neither_a_fetch_nor_a_push_of_a_watcher_moves_a_ref_that_a_pull_writes() {
    let [app, alice, bob] = team(&["--clones"]);
    approved_change(&alice, &bob, "one");
    for seat in [&alice, &bob] {
        seat.works("rm -r .git/logs; git reflog expire --expire=all --all");
        seat.git(&["config", "core.logAllRefUpdates", "always"]);
    }
    watch_until(&app, || has_landed(&app, "one"));
    let mut moves = String::new();
    for seat in [&alice, &bob] {
        moves += &seat.works(
            "git log -g --format='%gD %gs' --remotes --glob='refs/quorum/*/incoming/*/lane*'",
        );
    }
    assert!(
        moves.contains("origin/main") && moves.contains("/lane/"),
        "{moves}"
    );
    assert!(
        moves.lines().all(|it| it.ends_with(" git-quorum")),
        "{moves}"
    );
}

#[test]
fn a_watcher_removes_the_locks_of_a_dead_sync_and_no_others() {
    let [_, alice, bob] = team(&["--clones"]);
    alice.propose("one");
    bob.sync();
    alice.propose("two");
    bob.works(
        "cd .git && touch -t 202001010000 packed-refs.lock index.lock refs/heads/main.lock \
         $(echo refs/quorum/*/incoming/origin/lane/alice).lock",
    );
    Watcher::start(&bob, &[]).wait_for("\"two\"");
    let left = bob.works("cd .git && ls *.lock refs/heads/*.lock");
    assert_eq!(left, "index.lock\nrefs/heads/main.lock\n");
}

#[test]
fn a_sync_removes_each_stale_lock_of_its_refs_with_and_without_a_server() {
    let [_, alice, bob] = team(&["--clones"]);
    let proposal = alice.propose("one");
    bob.approve(&proposal);
    for (lock, options) in [
        ("packed-refs.lock", ""),
        ("packed-refs.new", ""),
        ("refs/remotes/origin/main.lock", ""),
        ("$(echo refs/quorum/*/lane*/bob).lock", "--local"),
    ] {
        bob.works(&format!(
            "cd .git && mkdir -p refs/remotes/origin && lock={lock} && touch -t 202001010000 $lock &&
             git -C .. quorum sync {options} && test ! -e $lock"
        ));
    }
}

#[test]
fn an_older_git_keeps_a_lock_and_our_own_waiting_commands_do_not() {
    let [_, _, bob] = team(&["--clones"]);
    // Each of them runs as long as its input is open.
    let start = |line: &str| {
        let mut command = bob.world.command("sh", &bob.dir);
        command.env("PATH", bob.world.path_with_program());
        command.args(["-c", line]).stdin(Stdio::piped());
        command.stderr(Stdio::null()).spawn().unwrap()
    };
    let mut git = start("exec git cat-file --batch");
    let mut ours = start("exec git quorum check-proof /dev/stdin");
    bob.works("sleep 1; touch .git/packed-refs.lock; sleep 21");
    bob.run(&["sync"]);
    let lock = bob.dir.join(".git/packed-refs.lock");
    assert!(lock.exists());

    git.wait().unwrap();
    bob.sync();
    assert!(!lock.exists() && ours.try_wait().unwrap().is_none());
    ours.wait().unwrap();
}
