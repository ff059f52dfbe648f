//! Confined commands, and the line in `doctor`. `tests/program/confine.rs` tests the single rules.

use std::fs;
use std::os::unix::net::UnixListener;

use serde_json::Value;
use testutils::fixtures::checks::reports;
use testutils::fixtures::confinement::{team, watch, with_landlock};
use testutils::test_dir::TestDir;
use testutils::world::{Seat, Team, id};

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_confined_trial_gets_no_token_but_the_toolchains_in_the_home() {
    let team = Team::new(&["alice", "bob"]);
    let world = &team.world;
    for directory in ["home/.pyenv/shims", "home/.pyenv/versions"] {
        fs::create_dir_all(world.path(directory)).unwrap();
    }
    world.script(
        "home/.pyenv/shims/tool",
        r#"exec "$PYENV_ROOT/versions/tool""#,
    );
    world.script("home/.pyenv/versions/tool", r#"test -z "$TOKEN""#);
    let shims = world.path("home/.pyenv/shims");
    let path = format!("{}:{}", shims.display(), world.path_with_program());
    let alice = team.seats[0].with("PATH", &path).with("TOKEN", "1");
    alice.ok(&["try", &alice.propose("a"), "--confine", "--", "tool"]);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn unapproved_code_runs_only_where_sockets_are_blocked() {
    let team = team(&["alice", "bob"], "true");
    team.seats[0].propose("a");
    let bob = &team.seats[1];
    assert!(!watch(&with_landlock(bob, "6"), &[]).contains("checking"));
    assert!(!watch(bob, &["--env", "TOKEN=1"]).contains("checking"));
    let output = watch(bob, &[]);
    if cfg!(has_landlock_sockets) {
        assert!(output.contains("tests passed"), "{output}");
    } else {
        assert!(!output.contains("checking"), "{output}");
    }
}

#[test]
fn where_the_keys_are_not_protected_nothing_runs() {
    let team = team(&["alice"], "true");
    let proposal = team.seats[0].propose("a");
    for version in ["0", "2"] {
        for args in [
            &["try", &proposal, "--confine", "--", "true"][..],
            &["check", &proposal, "tests", "--confine"],
            &["watch", "--checks", "--once", "--confine"],
        ] {
            let run = with_landlock(&team.seats[0], version).run(args);
            assert!(
                run.code == 1 && run.err.contains("quorum.runner"),
                "{run:?}"
            );
        }
    }
    team.seats[0].git(&["config", "quorum.runner", "env"]);
    team.seats[0].no(2, "USAGE", &["check", &proposal, "tests", "--confine"]);
    assert_eq!(reports(&team, &proposal), 0);
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_socket_of_an_ssh_agent_is_hidden_outside_of_tmp_too() {
    let team = Team::new(&["alice", "bob"]);
    let outside = TestDir::within(env!("CARGO_TARGET_TMPDIR"));
    let socket = outside.path().join("agent").display().to_string();
    let _agent = UnixListener::bind(&socket).unwrap();
    let alice = team.seats[0].with("SSH_AUTH_SOCK", &socket);
    alice.ok(&[
        "try",
        &alice.propose("a"),
        "--confine",
        "--",
        "test",
        "!",
        "-S",
        &socket,
    ]);
}

fn finding(seat: &Seat) -> Value {
    let diagnosis = seat.ok(&["doctor"]);
    let mut findings = diagnosis["findings"].as_array().unwrap().iter();
    findings
        .find(|it| it["check"] == "confinement")
        .unwrap()
        .clone()
}

#[test]
#[cfg_attr(not(has_landlock_scopes), ignore = "needs Landlock of Linux 6.12")]
fn the_doctor_reports_what_the_decoys_show() {
    let team = Team::new(&["alice"]);
    team.seats[0].ok(&["install"]);
    for (version, standing, end) in [
        ("0", "missing", "needs Linux 6.2 or later with Landlock"),
        (
            "2",
            "missing",
            "can truncate keys, connect to socket files and signal other programs",
        ),
        (
            "4",
            "proven",
            "can connect to socket files and signal other programs",
        ),
        ("6", "proven", "can connect to socket files"),
        (
            "9",
            "proven",
            if cfg!(has_landlock_sockets) {
                "connect to socket files or signal other programs"
            } else {
                "can connect to socket files"
            },
        ),
    ] {
        let found = finding(&with_landlock(&team.seats[0], version));
        assert_eq!(found["standing"], standing, "{found}");
        assert!(found["found"].as_str().unwrap().ends_with(end), "{found}");
    }
}

/// Returns a script that fails if it can read the key, the sign state or the clone.
fn reads_no_secret(seat: &Seat, member: &str) -> String {
    let (key, state, clone) = (seat.world.key(member), &seat.state, &seat.dir);
    format!("! cat {key:?} && ! ls {state:?}/* && ! ls {clone:?}/* && ! cat {clone:?}/.git/HEAD")
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn no_confined_command_reads_a_secret_although_path_leads_there() {
    let team = team(&["alice"], "sh script");
    let seat = &team.seats[0];
    seat.commit("script", &reads_no_secret(seat, "alice"));
    let proposal = id(&seat.ok(&["propose", "-m", "a"]));
    let places = [
        team.world.path(""),
        team.world.path("keys"),
        seat.dir.join(".git"),
        seat.state.clone(),
    ];
    let places = std::env::join_paths(places).unwrap().into_string().unwrap();
    let alice = seat.with(
        "PATH",
        &format!("{places}:.:{}", team.world.path_with_program()),
    );
    alice.no(
        6,
        "COMMAND_FAILED",
        &["try", &proposal, "--unconfined", "--", "sh", "script"],
    );
    alice.ok(&["try", &proposal, "--confine", "--", "sh", "script"]);
    assert!(watch(&alice, &[]).contains("tests passed"));
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_failure_of_the_helper_is_no_failure_of_the_change() {
    let team = team(&["alice"], "true");
    let alice = &team.seats[0];
    alice.ok(&["charter", "require-check", "lint", "--role", "tester"]);
    let proposal = alice.propose("a");
    let check = ["check", &proposal, "tests"];
    let cache = format!("XDG_CACHE_HOME={}", alice.dir.display());
    alice.no(1, "NO_COMMAND", &[&check[..], &["--env", &cache]].concat());
    let check = ["check", &proposal, "lint"];
    alice.no(
        1,
        "NO_COMMAND",
        &[&check[..], &["--", "no-such-program"]].concat(),
    );
    alice.no(
        6,
        "COMMAND_FAILED",
        &[&check[..], &["--", "false"]].concat(),
    );
    assert_eq!(reports(&team, &proposal), 0);
    let fails_with_change = ["--", "test", "!", "-e", "a"];
    alice.no(
        6,
        "CHECK_FAILED",
        &[&check[..], &fails_with_change].concat(),
    );
}

/// Checks that the tests of a project pass in confinement, and print `proof`.
///
/// Each of its tests starts `sh script`, which fails if it can read a secret.
fn tests_pass(files: &[(&str, &str)], command: &str, proof: &str) {
    let team = team(&["alice"], command);
    // The toolchains of this machine may lie in the real home.
    let home = std::env::var("HOME").unwrap();
    let cache = team.world.path("cache");
    let mut alice = team.seats[0]
        .with("HOME", &home)
        .with("XDG_CACHE_HOME", cache.to_str().unwrap());
    if let Ok(toolchains) = std::env::var("RUSTUP_HOME") {
        alice = alice.with("RUSTUP_HOME", &toolchains);
    }
    alice.commit("script", &reads_no_secret(&alice, "alice"));
    for (name, text) in files {
        alice.commit(name, text);
    }
    let proposal = id(&alice.ok(&["propose", "-m", "a"]));
    let run = alice.run(&["check", &proposal, "tests", "--confine"]);
    assert!(run.code == 0 && run.err.contains(proof), "{run:?}");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn the_tests_of_a_rust_project_pass() {
    let manifest = "[package]\nname = 'a'\nedition = '2021'\n[lib]\npath = 'lib.rs'\n";
    let test = r#"#[test] fn t() {
        assert!(std::process::Command::new("sh").arg("script").status().unwrap().success());
    }"#;
    tests_pass(
        &[("Cargo.toml", manifest), ("lib.rs", test)],
        "cargo test --offline",
        "1 passed",
    );
}

#[test]
#[cfg_attr(not(all(has_landlock, has_npm)), ignore = "needs Landlock and npm")]
fn the_tests_of_a_node_project_pass() {
    let manifest = r#"{"scripts": {"test": "node --test"}}"#;
    let test =
        "require('node:test')('t', () => { require('child_process').execSync('sh script') })";
    let command = "npm test --offline --no-update-notifier";
    tests_pass(
        &[("package.json", manifest), ("a.test.js", test)],
        command,
        "pass 1",
    );
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_tests_of_a_python_project_pass() {
    let test = "import multiprocessing, os, unittest
class T(unittest.TestCase):
    def test(self):
        with multiprocessing.Pool(2) as pool:
            self.assertEqual(pool.map(os.system, ['sh script']), [0])
";
    tests_pass(&[("test_a.py", test)], "python3 -m unittest", "Ran 1 test");
}

#[test]
#[cfg_attr(not(all(has_landlock, has_go)), ignore = "needs Landlock and Go")]
fn the_tests_of_a_go_project_pass() {
    let test = r#"package a
import ("os/exec"; "testing")
func TestA(t *testing.T) { if exec.Command("sh", "script").Run() != nil { t.Fail() } }
"#;
    let files = [("go.mod", "module a\n"), ("a_test.go", test)];
    tests_pass(&files, "go test -v -vet=off", "PASS: TestA");
}
