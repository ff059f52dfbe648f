//! `-v` and `GIT_QUORUM_LOG` log to standard error, without secrets.

use testutils::world::Team;

use super::conditions::guarded;
use super::rate_limits::Host;

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn the_log_shows_syncs_entries_and_pushes_and_more_verbose_each_git_process() {
    let team = Team::with_seats(&FOUR, 2);
    let bob = &team.seats[1];
    let proposal = team.seats[0].propose("greeting");
    let (_, log) = bob.noted(&["-v", "approve", &proposal]);
    for event in ["synced remote=\"origin\" ms=", "appended id=", "/lane/bob"] {
        assert!(log.contains(event), "{event}: {log}");
    }
    assert!(!log.contains("git fetch"), "{log}");
    let (_, log) = bob.noted(&["sync", "-vv"]);
    assert!(log.contains("git ls-remote ms="), "{log}");
    let (_, log) = bob.with("GIT_QUORUM_LOG", "repo=debug").noted(&["sync"]);
    assert!(
        log.contains("git ls-remote") && !log.contains("synced"),
        "{log}"
    );
}

#[test]
fn nothing_is_logged_unless_asked_for_and_the_log_leaves_standard_output_alone() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let quiet = alice.run(&["sync", "--json"]);
    assert_eq!(quiet.err, "");
    assert_eq!(alice.run(&["sync", "--json", "-vv"]).out, quiet.out);
    let (_, note) = alice.with("GIT_QUORUM_LOG", "loud").noted(&["sync"]);
    assert!(note.contains("names no level"), "{note}");
}

#[test]
fn the_log_has_no_secret_of_an_address_a_setting_a_variable_or_an_argument() {
    let team = guarded();
    let alice = team.seats[0].with("GIT_QUORUM_PASSPHRASE", "hunter2");
    let host = Host::start(&alice);
    let plain = alice.git(&["config", "remote.origin.url"]);
    let url = plain.replace("http://", "http://hunter2:hunter2@");
    alice.git(&["config", "http.extraHeader", "X-Token: hunter2"]);
    alice.commit("greeting", "hello");
    let (data, mut log) = alice.noted(&["-vvv", "propose", "-m", "hello", "--remote", &url]);
    let proposal = testutils::world::id(&data);
    let run = [
        "-vvv",
        "check",
        &proposal,
        "--name",
        "unit",
        "--env",
        "TOKEN=hunter2",
        "--",
        "true",
    ];
    log += &team.seats[4].noted(&run).1;
    host.refuse(Some("GET"), 500);
    log += &alice
        .run(&["-vvv", "sync", "--remote", &format!("{url}?hunter2")])
        .err;
    let lines: Vec<_> = log
        .lines()
        .filter(|line| line.starts_with("log: "))
        .collect();
    let events = lines.join("\n");
    for event in ["pushed remote=\"127.0.0.1:", "sync failed"] {
        assert!(events.contains(event), "{event}: {log}");
    }
    let key = std::fs::read_to_string(team.world.key("alice")).unwrap();
    assert!(key.lines().all(|line| !events.contains(line)), "{events}");
    assert!(!events.contains("hunter2"), "{events}");
}
