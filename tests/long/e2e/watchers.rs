//! A watcher outlasts failures, follows its members, and is visible to other commands.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use testutils::fixtures::team::{NEW, Watcher, app, has_landed, seats, soon};
use testutils::world::{Seat, id};

/// Returns the clone of a new team of two, and the worktrees of its members.
fn team(options: &[&str]) -> [Seat; 3] {
    let app = app();
    let [alice, bob] = seats(&app, &app.ok(&[&NEW[..], options].concat()));
    [app, alice, bob]
}

fn approved_change(author: &Seat, reviewer: &Seat, file: &str) -> String {
    // A plain `git fetch` can still lose a race with the watcher for a ref.
    author.sync();
    author.git(&["switch", "-q", "--detach", "origin/main"]);
    author.commit(file, file);
    let proposal = id(&author.ok(&["propose"]));
    reviewer.approve(&proposal);
    proposal
}

#[test]
fn a_watcher_outlasts_a_server_that_refuses_pushes_and_status_says_so() {
    let [app, alice, bob] = team(&[]);
    let proposal = alice.propose("one");
    bob.sync();
    bob.ok(&["approve", &proposal, "--local"]);
    let hook = "server.git/hooks/pre-receive";
    app.world.script(hook, "echo closed for a backup; exit 1");
    let watcher = Watcher::start(&app, &[]);
    watcher.wait_for("bob: failed, and is tried again");
    for command in ["status", "next", "doctor"] {
        let said = bob.run(&[command]).err;
        assert!(
            said.contains("The watcher of bob keeps trying"),
            "{command}: {said}"
        );
    }
    fs::remove_file(app.world.path(hook)).unwrap();
    watcher.wait_for_landing(&app, "one");
    assert_eq!(watcher.output().matches("bob: failed").count(), 1);
    assert!(!bob.run(&["status"]).err.contains("keeps trying"));
}

#[test]
fn commands_say_that_no_watcher_runs_and_which_test_is_running() {
    let [app, alice, bob] = team(&["--check", "sleep 600"]);
    let missing = "no watcher runs for alice";
    let proposal = alice.propose("one");
    assert!(!alice.run(&["status"]).err.contains(missing));
    bob.approve(&proposal);
    alice.sync();
    let commands = [
        &["status"][..],
        &["next"],
        &["doctor"],
        &["wait", &proposal, "--timeout", "0"],
    ];
    for command in commands {
        let said = alice.run(command).err;
        assert!(said.contains(missing), "{command:?}: {said}");
    }

    let watcher = Watcher::start(&app, &[]);
    watcher.wait_for("bob: checking");
    let running = format!("bob has been running the check tests on {proposal:.12} since");
    for command in commands {
        let said = alice.run(command).err;
        assert!(
            said.contains(&running) && !said.contains(missing),
            "{command:?}: {said}"
        );
    }
    drop(watcher);
    assert!(!alice.run(&["status"]).err.contains("has been running"));
}

#[test]
fn a_watcher_follows_a_moved_worktree_and_takes_a_restored_one_back() {
    let [app, alice, bob] = team(&[]);
    let watcher = Watcher::start(&app, &[]);
    approved_change(&alice, &bob, "one");
    watcher.wait_for_landing(&app, "one");

    app.git(&["worktree", "move", "../app-bob", "../moved"]);
    let moved = app.at(app.world.path("moved"));
    approved_change(&alice, &moved, "two");
    watcher.wait_for_landing(&app, "two");

    app.git(&["worktree", "remove", "--force", "../moved"]);
    watcher.wait_for("Cannot watch for bob, and will try again.");
    app.ok(&["team", "new", "bob"]);
    approved_change(&alice, &bob, "three");
    watcher.wait_for_landing(&app, "three");
}

#[test]
fn a_watcher_follows_a_new_key_and_ends_when_its_member_is_removed() {
    let app = app();
    let made = app.ok(&["team", "new", "alice", "bob", "carol"]);
    let [alice, bob, carol] =
        [0, 1, 2].map(|n| app.at(made["members"][n]["folder"].as_str().unwrap().into()));
    let _others = Watcher::start(&app, &["--as", "alice", "--as", "carol"]);
    let mut watcher = Watcher::start(&bob, &["--as", "bob"]);
    watcher.wait_for("Watching for bob");

    let request = bob.ok(&["join", "--request", "--new-key"]);
    let proposed = alice.sh(&format!("{} --json", request["command"].as_str().unwrap()));
    let envelope: serde_json::Value = serde_json::from_str(&proposed.out).unwrap();
    carol.approve(&id(&envelope["data"]));
    watcher.wait_for("Watching for bob-2, who has replaced bob.");

    carol.approve(&id(&alice.ok(&["charter", "remove-member", "bob-2"])));
    let log = || fs::read_to_string(bob.dir.with_extension("log")).unwrap();
    soon(|| watcher.process.try_wait().unwrap().is_some(), log);
    assert_eq!(watcher.process.wait().unwrap().code(), Some(6), "{}", log());
}

#[test]
fn no_further_member_starts_a_test_while_one_runs_on_this_machine() {
    let app = app();
    let made = app.ok(&[
        "team",
        "new",
        "alice",
        "bob",
        "carol",
        "--check",
        "sleep 600",
    ]);
    let [alice, bob] = seats(&app, &made);
    // A turn now lasts 0.6 seconds.
    app.git(&["config", "quorum.patience", "100ms"]);
    approved_change(&alice, &bob, "one");
    let watcher = Watcher::start(&app, &[]);
    watcher.wait_for(": checking");
    std::thread::sleep(Duration::from_secs(5));
    assert_eq!(
        watcher.output().matches(": checking").count(),
        1,
        "{}",
        watcher.output()
    );
}

#[test]
#[cfg(target_os = "linux")]
fn a_slow_pull_succeeds_beside_a_sync_of_the_watcher() {
    let [app, alice, bob] = team(&["--clones"]);
    let reader = app
        .world
        .seat("reader", app.world.path("server.git").to_str().unwrap());
    reader.ok(&["join"]);
    approved_change(&alice, &bob, "one");
    testutils::fixtures::team::watch_until(&app, || has_landed(&app, "one"));

    // The pack for the pull arrives only after the watcher has synced.
    let wait = r#"touch "$HOME/asked"; until [ -e "$HOME/go" ]; do sleep 0.1; done; exec "$@""#;
    app.world.script("slow", wait);
    let slow = app.world.path("slow");
    let upload = format!(
        "git -c uploadpack.packObjectsHook={} upload-pack",
        slow.display()
    );
    let mut pull = app.world.command("git", &reader.dir);
    pull.args(["pull", "-q", "--upload-pack", &upload, "origin"])
        .stderr(Stdio::piped());
    let pull = pull.spawn().unwrap();
    soon(|| app.world.path("home/asked").exists(), String::new);
    let synced = reader.run(&["watch", "--once"]);
    fs::write(app.world.path("home/go"), "").unwrap();
    let pulled = pull.wait_with_output().unwrap();
    assert!(synced.out.contains("landed"), "{synced:?}");
    assert!(
        pulled.status.success() && reader.dir.join("one").exists(),
        "{pulled:?}"
    );
}

/// Ends a watcher in the background, also when the test fails.
struct Stop<'a>(&'a Seat);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.run(&["stop"]);
    }
}

#[test]
fn a_watcher_in_the_background_notifies_remembers_its_options_and_stops() {
    let [app, alice, bob] = team(&[]);
    let _stop = Stop(&app);
    app.world.script("tell", r#"cat >>"$HOME/events""#);
    let notify = format!("--notify={}", app.world.path("tell").display());
    let (started, notes) = app.noted(&["team", "watch", "--background", "--interval=1", &notify]);
    assert_eq!(started["service"], "detached");
    assert!(notes.contains("will not survive a reboot"), "{notes}");
    // A file that is missing has no events yet.
    let events = || fs::read_to_string(app.world.path("home/events")).unwrap_or_default();
    let landings = || events().matches(r#""event":"landed""#).count();
    approved_change(&alice, &bob, "one");
    soon(|| landings() == 1, events);

    assert_eq!(bob.ok(&["stop"])["ended"], true);
    assert_eq!(app.ok(&["stop"])["ended"], false);
    let (_, notes) = app.noted(&["team", "watch", "--background"]);
    assert!(notes.contains("--interval=1"), "{notes}");
    // A further start replaces the process.
    app.ok(&["team", "watch", "--background"]);
    approved_change(&alice, &bob, "two");
    soon(|| landings() == 2, events);
    assert_eq!(app.ok(&["stop"])["ended"], true);
}

/// Stands in for `systemctl`. It runs the command of the unit, as systemd would.
#[cfg(target_os = "linux")]
const SYSTEMCTL: &str = r#"
echo "$*" >>"$HOME/calls"
case $2 in
show-environment) echo "HOME=$HOME" ;;
show) cat "$HOME/main-pid" ;;
start)
    line=$(sed -n 's/[$][$]/$/g; s/^ExecStart=//p' "$HOME/.config/systemd/user/$3")
    sh -c "exec $line" >/dev/null &
    echo $! >"$HOME/main-pid" ;;
esac
"#;

#[test]
#[cfg(target_os = "linux")]
fn systemd_gets_the_unit_of_the_manual_and_stop_takes_it_away() {
    let [app, ..] = team(&[]);
    let world = &app.world;
    fs::create_dir(world.path("bin")).unwrap();
    world.script("bin/systemctl", SYSTEMCTL);
    world.script("bin/loginctl", "echo yes");
    let path = format!(
        "{}:{}",
        world.path("bin").display(),
        world.path_with_program()
    );
    let app = app.with("PATH", &path);
    let _stop = Stop(&app);
    assert_eq!(
        app.ok(&["team", "watch", "--background"])["service"],
        "systemd"
    );

    let mut units = fs::read_dir(world.path("home/.config/systemd/user")).unwrap();
    let file = units.next().unwrap().unwrap().path();
    let state = format!("Environment=\"GIT_QUORUM_STATE={}\"\n", app.state.display());
    let unit = fs::read_to_string(&file).unwrap();
    assert!(unit.contains(&state), "{unit}");
    let of_alice = unit
        .replace(&state, "")
        .replace(&path, "/home/alice/.cargo/bin:/usr/local/bin:/usr/bin:/bin")
        .replace(testutils::program(), "/home/alice/.cargo/bin/git-quorum")
        .replace(app.dir.to_str().unwrap(), "/home/alice/project");
    assert_eq!(
        of_alice,
        include_str!("../../../docs/server/git-quorum-team.service")
    );

    assert_eq!(app.ok(&["stop"])["ended"], true);
    assert!(!file.exists());
    let calls = fs::read_to_string(world.path("home/calls")).unwrap();
    assert!(
        calls.contains("--user disable git-quorum-team-") && !calls.contains("git-quorum.service")
    );
}
