//! A watcher outlasts failures, follows its members, and is visible to other commands.

use std::fs;
use std::time::Duration;

use testutils::fixtures::team::{Agent, NEW, Watcher, app, seats, soon};
use testutils::world::{Seat, id};

/// Returns the clone of a new team of two, and the worktrees of its members.
pub fn team(options: &[&str]) -> [Seat; 3] {
    let app = app();
    let [alice, bob] = seats(&app, &app.ok(&[&NEW[..], options].concat()));
    [app, alice, bob]
}

pub fn approved_change(author: &Seat, reviewer: &Seat, file: &str) -> String {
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
fn a_new_watcher_is_not_blamed_for_the_failure_of_the_last_one() {
    let [app, _, bob] = team(&[]);
    app.git(&["config", "remote.origin.uploadpack", "false"]);
    let failing = Watcher::start(&bob, &[]);
    failing.wait_for("failed, and is tried again");
    assert!(bob.run(&["status"]).err.contains("keeps trying"));
    drop(failing);

    // The server keeps the new watcher in its first sync.
    let asked = app.world.path("asked");
    let serve = format!("touch '{}'; cat >/dev/null; :", asked.display());
    app.git(&["config", "remote.origin.uploadpack", &serve]);
    let watcher = Watcher::start(&bob, &[]);
    soon(|| asked.exists(), || watcher.output());
    let said = bob.run(&["status"]).err;
    assert!(!said.contains("keeps trying"), "{said}");
}

/// Returns the members of a team without a server. The second one's Git cannot read `main` while the
/// file `~/broken` exists, and adds a line to `~/attempts` at each attempt.
fn team_with_a_breakable_branch() -> [Seat; 2] {
    let app = app();
    app.git(&["remote", "remove", "origin"]);
    // With this setting, all refs are read through Git.
    app.git(&["config", "core.ignoreCase", "true"]);
    let [alice, bob] = seats(&app, &app.ok(&NEW));
    let directory = app.world.path("breakable");
    fs::create_dir(&directory).unwrap();
    let git = r#"case "$*" in *for-each-ref*refs/heads/main)
            if [ -e ~/broken ]; then echo >>~/attempts; exit 1; fi
        esac
        PATH=${PATH#*:} exec git "$@""#;
    app.world.script("breakable/git", git);
    let path = format!("{}:{}", directory.display(), app.world.path_with_program());
    [alice, bob.with("PATH", &path)]
}

/// Proposes while the watcher cannot read the branch, and then repairs it.
fn assert_one_failure_and_no_lost_event(start: impl FnOnce(&Seat) -> Watcher) {
    let [alice, bob] = team_with_a_breakable_branch();
    alice.works("touch ~/broken ~/attempts");
    let watcher = start(&bob);
    let wait_until = |line: &str| soon(|| alice.sh(line).code == 0, || watcher.output());
    // A watcher replaces this report at its start, and then in each tick. Without a proposal, a tick does
    // not read the branch.
    let report = "../app/.git/quorum/watch-bob.json";
    for _ in 0..2 {
        alice.works(&format!(r#"echo '{{"failure":"old"}}' >{report}"#));
        wait_until(&format!("! grep -q old {report}"));
    }

    alice.commit("one", "text");
    alice.ok(&["propose"]);
    wait_until("test $(wc -l <~/attempts) -gt 5");
    alice.works("rm ~/broken");
    for words in ["works again", "proposed by alice", "failed, and is tried"] {
        watcher.wait_for(words);
        let output = watcher.output();
        assert_eq!(output.matches(words).count(), 1, "{output}");
    }
}

#[test]
fn a_failure_that_stops_both_landings_and_events_is_reported_once() {
    assert_one_failure_and_no_lost_event(|bob| Watcher::start(bob, &["--as", "bob"]));
}

#[test]
fn a_watcher_that_does_not_land_says_when_it_can_read_events_again() {
    assert_one_failure_and_no_lost_event(Watcher::without_landing);
}

#[test]
fn commands_say_that_no_watcher_runs_and_which_test_is_running() {
    let [app, alice, bob] = team(&["--check", "sleep 600"]);
    // An author does not test her own change, so only the watcher of bob has the turn.
    let missing = "no watcher runs for bob";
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
fn the_only_watcher_follows_its_clone_past_leftovers_and_a_locked_agent_until_it_is_deleted() {
    let [app, alice, _] = team(&[]);
    let agent = Agent::start(&app, "agent");
    let server = app.world.path("server.git");
    let mut clone = agent.serve(&app.world.seat("clone", server.to_str().unwrap()));
    clone.works("ssh-add $(git -C ../app-bob config quorum.key)");
    clone.ok(&["join", "--as", "bob", "--agent"]);
    let mut watcher = Watcher::start(&clone, &[]);
    watcher.wait_for("Watching for bob");
    alice.propose("one");
    watcher.wait_for("proposed by alice");

    agent.lock(&app);
    let process = watcher.process.id();
    app.works(&format!(
        "kill -STOP {process}; mv ../clone ../moved; mkdir -p ../clone/.git/quorum; kill -CONT {process}"
    ));
    clone.dir = app.world.path("moved");
    watcher.wait_for("has moved, and the watcher follows it");
    watcher.wait_for("Cannot watch for bob, and will try again.");
    agent.unlock(&app);
    let _other = Watcher::start(&alice, &["--as", "alice"]);
    approved_change(&alice, &clone, "two");
    watcher.wait_for("landed");

    fs::rename(clone.dir.join(".git"), app.world.path("trash")).unwrap();
    soon(
        || watcher.process.try_wait().unwrap().is_some(),
        String::new,
    );
    assert!(!watcher.process.wait().unwrap().success());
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
fn status_knows_the_branch_after_each_step_of_a_watchers_first_sync() {
    let app = app();
    let bob = format!("bob={}.pub", app.world.key("bob").display());
    app.ok(&["team", "new", "alice", &bob]);
    let main = app.git(&["rev-parse", "--short=7", "HEAD"]);
    for step in 1..=3 {
        app.works(&format!("cp -a . ../{step}"));
        let copy = app.at(app.world.path(&step.to_string()));
        copy.sh(&format!(
            "GIT_QUORUM_FAULT=refs.moved:{step} git quorum team watch --once; true"
        ));
        let status = copy.run(&["status"]).out;
        assert!(status.contains(&main), "{step}: {status}");
    }
}

#[test]
fn the_idle_members_of_a_clone_poll_as_one() {
    let app = app();
    app.ok(&[&NEW[..], &["carol", "dave"]].concat());
    app.git(&[
        "config",
        "remote.origin.uploadpack",
        "echo >>~/polls; git upload-pack",
    ]);
    let watcher = Watcher::start(&app, &[]);
    // The file is missing until the first poll.
    let polls = || {
        fs::read(app.world.path("home/polls"))
            .unwrap_or_default()
            .len()
    };
    soon(|| polls() >= 8, || watcher.output());
    let is_quiet = || {
        let before = polls();
        std::thread::sleep(Duration::from_secs(3));
        (1..=4).contains(&(polls() - before))
    };
    soon(is_quiet, || format!("{} polls", polls()));
}

#[test]
fn a_watcher_needs_one_poll_and_one_fetch_for_a_new_entry() {
    let [app, alice, bob] = team(&["--clones"]);
    let proposal = alice.propose("one");
    let lane = "$(git -C ../server.git rev-parse --glob='refs/quorum/*/lane*/alice')";
    let serve = format!(
        "unset GIT_DIR; cd '{}'; git cat-file -e {lane} 2>/dev/null; echo $? >>~/connections\n\
         exec git upload-pack ../server.git",
        bob.dir.display()
    );
    app.world.script("serve", &serve);
    bob.sync();
    // The watcher must not see the server's files, which would wake it without a poll.
    bob.git(&["config", "remote.origin.url", "../elsewhere"]);
    let program = app.world.path("serve");
    bob.git(&[
        "config",
        "remote.origin.uploadpack",
        program.to_str().unwrap(),
    ]);
    bob.works("touch ~/connections");
    let watcher = Watcher::start(&bob, &[]);
    let count = |pattern: &str| -> usize {
        let found = bob.sh(&format!("grep -c '{pattern}' ~/connections"));
        found.out.trim().parse().unwrap()
    };
    soon(|| count("^0") >= 4, || watcher.output());
    alice.ok(&["comment", &proposal, "-m", "Please look."]);
    watcher.wait_for("Please look.");
    // The entry may arrive just after a poll was counted.
    let before_arrival = count("^[^0]");
    assert!(before_arrival <= 2, "{before_arrival}");
}

#[test]
fn one_member_lands_a_decision_at_once_and_the_other_one_after_that_turn() {
    let [app, alice, bob] = team(&["--clones"]);
    approved_change(&alice, &bob, "one");
    for seat in [&alice, &bob, &alice, &bob] {
        seat.sync();
    }
    // The first fetch of a watcher plants a report, which the end of that tick replaces. So the hook sees
    // in which tick the watcher pushes.
    let hook = "grep -q refs/heads/main || exit 0\n\
                cat ../*/.git/quorum/watch-*.json | grep -c old >>~/attempts; exit 1";
    app.world.script("server.git/hooks/pre-receive", hook);
    let mut first_ticks = [("alice", &alice), ("bob", &bob)].map(|(name, seat)| {
        seat.works(r#"echo '{"failure":"old"}' >~/report; : >~/attempts"#);
        let report = seat.dir.join(format!(".git/quorum/watch-{name}.json"));
        let serve = format!(
            "mv ~/report '{}' 2>/dev/null; git upload-pack",
            report.display()
        );
        seat.git(&["config", "remote.origin.uploadpack", &serve]);
        Watcher::start(seat, &[]).wait_for("refused the push");
        seat.works("head -n 1 ~/attempts")
    });
    first_ticks.sort();
    assert_eq!(first_ticks, ["0\n", "1\n"]);
}

#[test]
fn a_watcher_follows_a_renamed_remote_and_ends_with_its_clone() {
    let [_, alice, bob] = team(&["--clones"]);
    let mut watcher = Watcher::start(&bob, &[]);
    alice.propose("one");
    watcher.wait_for("\"one\"");
    bob.git(&[
        "config",
        "--rename-section",
        "remote.origin",
        "remote.upstream",
    ]);
    alice.propose("two");
    watcher.wait_for("\"two\"");

    bob.works("mv .git ../trash");
    let log = || fs::read_to_string(bob.dir.with_extension("log")).unwrap();
    soon(|| watcher.process.try_wait().unwrap().is_some(), log);
    assert!(!watcher.process.wait().unwrap().success());
}

/// Ends a watcher in the background, also when the test fails.
pub struct Stop<'a>(pub &'a Seat);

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

#[test]
fn a_moved_clone_still_controls_its_watcher_and_a_copy_does_not() {
    let [app, _, bob] = team(&["--clones"]);
    let [copy, moved, last] = ["copy", "moved", "last"].map(|it| app.at(app.world.path(it)));
    bob.works("cp -a . ../copy");
    bob.ok(&["team", "watch", "--background", "--interval=2"]);
    bob.works("cp .git/quorum/watcher-path ../copy/.git/quorum");
    assert_eq!(copy.ok(&["stop"])["ended"], false);

    fs::rename(&bob.dir, &moved.dir).unwrap();
    let (_, notes) = moved.noted(&["team", "watch", "--background"]);
    assert!(notes.contains("--interval=2"), "{notes}");
    let mark = fs::File::create(moved.dir.join(".git/quorum/running-bob")).unwrap();
    fs::rename(&moved.dir, &last.dir).unwrap();
    assert_eq!(last.ok(&["stop"])["ended"], true);
    soon(
        || mark.try_lock().is_ok(),
        || "a watcher still runs".to_owned(),
    );
}

/// Stands in for `systemctl`. It runs the command of the unit, as systemd would.
#[cfg(target_os = "linux")]
const SYSTEMCTL: &str = r#"
echo "$*" >>"$HOME/calls"
case $2 in
show-environment) echo "HOME=$HOME"; echo SSH_AUTH_SOCK=/of/this/login ;;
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
    let app = app
        .with("PATH", &path)
        .with("GIT_SSH_COMMAND", "ssh -i work")
        .with("SSH_AUTH_SOCK", "/of/this/login")
        .with("GIT_QUORUM_PASSPHRASE_FILE", "secret");
    let _stop = Stop(&app);
    assert_eq!(
        app.ok(&["team", "watch", "--background"])["service"],
        "systemd"
    );

    let mut units = fs::read_dir(world.path("home/.config/systemd/user")).unwrap();
    let file = units.next().unwrap().unwrap().path();
    app.works(&format!(
        "XDG_RUNTIME_DIR=~ systemd-analyze --user verify {}",
        file.display()
    ));
    let mut unit = fs::read_to_string(&file).unwrap();
    for variable in [
        format!("GIT_QUORUM_STATE={}", app.state.display()),
        format!("GIT_QUORUM_PASSPHRASE_FILE={}/secret", app.dir.display()),
        format!("GIT_CONFIG_GLOBAL={}", world.path("gitconfig").display()),
        "GIT_SSH_COMMAND=ssh -i work".to_owned(),
    ] {
        let line = format!("Environment=\"{variable}\"\n");
        assert!(unit.contains(&line), "{variable}: {unit}");
        unit = unit.replace(&line, "");
    }
    let of_alice = unit
        .replace(&path, "/home/alice/.cargo/bin:/usr/local/bin:/usr/bin:/bin")
        .replace(testutils::program(), "/home/alice/.cargo/bin/git-quorum")
        .replace(app.dir.to_str().unwrap(), "/home/alice/project");
    assert_eq!(
        of_alice,
        include_str!("../../../docs/server/git-quorum-team.service")
    );

    app.with("SSH_AUTH_SOCK", "/her/own")
        .ok(&["team", "watch", "--background"]);
    assert!(fs::read_to_string(&file).unwrap().contains("/her/own"));

    assert_eq!(app.ok(&["stop"])["ended"], true);
    assert!(!file.exists());
    let calls = fs::read_to_string(world.path("home/calls")).unwrap();
    assert!(
        calls.contains("--user disable git-quorum-team-") && !calls.contains("git-quorum.service")
    );
}
