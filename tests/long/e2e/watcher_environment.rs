//! A test has one environment, and a watcher in the background copes without its shell.

use std::fs;

use testutils::fixtures::team::{Watcher, soon};
use testutils::world::Seat;

use super::watchers::{approved_change, team};

/// Passes only with the variables of [`with_tools`], and without its logins.
const TEST: &str = r#"test -d "$PYTHONUSERBASE/lib" && test -d "$JAVA_HOME/bin" &&
    test "$RUSTUP_TOOLCHAIN $https_proxy $NPM_TOKEN$PIPX_HOME" = "nightly http://proxy.test ""#;

/// Returns the seat in a shell that has toolchains and logins.
fn with_tools(seat: &Seat) -> Seat {
    seat.works("mkdir -p ~/.local/lib ~/.local/share/pipx ~/jdk/bin");
    seat.with("JAVA_HOME", seat.world.path("home/jdk").to_str().unwrap())
        .with("RUSTUP_TOOLCHAIN", "nightly")
        .with("https_proxy", "http://ann:sesame@proxy.test")
        .with("NPM_TOKEN", "sesame")
}

fn team_with_tests() -> [Seat; 3] {
    team(&["--check", &TEST.replace('\n', "")])
}

/// Writes the files of a watcher in the background, and ends it.
fn register(seat: &Seat) {
    seat.ok(&["team", "watch", "--background"]);
    seat.ok(&["stop"]);
}

fn assert_one_environment(options: &[&str]) {
    let [app, alice, bob] = team_with_tests();
    register(&with_tools(&app));
    let proposal = approved_change(&alice, &bob, "one");
    with_tools(&bob).ok(&[&["check", &proposal, "tests"], options].concat());
    // A service manager provides none of these variables.
    let watcher = Watcher::start(&app, &[&["--detached"], options].concat());
    approved_change(&alice, &bob, "two");
    watcher.wait_for("tests passed");
    assert!(
        !app.works("cat ~/.local/share/git-quorum/watchers/*/*.json")
            .contains("sesame")
    );
}

#[test]
fn a_test_gets_the_same_variables_under_check_and_in_the_background() {
    assert_one_environment(&[]);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_confined_test_gets_those_variables_too() {
    assert_one_environment(&["--confine"]);
}

#[test]
#[cfg(target_os = "linux")]
fn a_test_gets_the_signals_that_its_starter_ignores() {
    const SIGNALS: &str = "HUP INT QUIT TERM ALRM USR1 USR2";
    let test = format!(
        r#"ulimit -c 0; for it in {SIGNALS}; do sh -c "kill -$it \$\$" && exit 1; done; exit 0"#
    );
    let [app, alice, bob] = team(&["--check", &test]);
    let proposal = approved_change(&alice, &bob, "one");
    let ignoring = |seat: &Seat, command: &str| {
        let line = format!("trap '' {SIGNALS}; git-quorum {command}");
        seat.with("TEST", &test).works(&line)
    };
    ignoring(&bob, &format!(r#"try {proposal} -- sh -c "$TEST""#));
    ignoring(&bob, &format!("check {proposal} tests"));
    approved_change(&alice, &bob, "two");
    let has_passed = || {
        let printed = ignoring(&app, "team watch --once");
        assert!(!printed.contains("FAILED"), "{printed}");
        printed.contains("tests passed")
    };
    soon(has_passed, String::new);
}

#[test]
fn the_files_of_a_watcher_of_0_8_0_keep_working() {
    let [app, alice, bob] = team_with_tests();
    register(&app);
    app.works(
        r#"echo '{"arguments":["--interval=2"],"variables":[]}' |
           tee ~/.local/share/git-quorum/watchers/*/options.json"#,
    );
    let watcher = Watcher::start(&with_tools(&app), &["--detached"]);
    approved_change(&alice, &bob, "one");
    watcher.wait_for_landing(&app, "one");
    let (_, notes) = app.noted(&["team", "watch", "--background"]);
    app.ok(&["stop"]);
    assert!(notes.contains("--interval=2"), "{notes}");
}

#[test]
fn a_watcher_in_the_background_waits_for_its_clone_and_status_says_why_it_has_ended() {
    let [app, _, bob] = team(&["--clones"]);
    let key = bob.git(&["config", "quorum.key"]);
    let away = app.world.path("away");
    fs::rename(&key, app.world.path("key")).unwrap();
    fs::rename(&bob.dir, &away).unwrap();
    let mut watcher = Watcher::start(&app, &["--detached", "-C", bob.dir.to_str().unwrap()]);
    watcher.wait_for("Waiting for the clone");
    fs::rename(&away, &bob.dir).unwrap();
    soon(
        || watcher.process.try_wait().unwrap().is_some(),
        String::new,
    );

    let said = bob.run(&["status"]).err;
    assert!(said.contains("has ended") && said.contains(&key), "{said}");
    fs::rename(app.world.path("key"), &key).unwrap();
    register(&bob);
    assert!(!bob.run(&["status"]).err.contains("has ended"));
}
