//! `next --wait` wakes a member for new judgements only, and does all other work itself.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use serde_json::{Value, json};
use testutils::fixtures::daily::Watching;
use testutils::fixtures::inbox::{FOUR, after, look, tasks};
use testutils::world::Team;

#[test]
fn a_wait_outlasts_the_remote_and_only_reads_beside_a_watch() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.propose("one");
    let mut command = team
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &bob.dir);
    command.env("GIT_QUORUM_STATE", &bob.state).arg("watch");
    let mut watching = Watching(command.stdout(Stdio::piped()).spawn().unwrap());
    let mut events = BufReader::new(watching.0.stdout.take().unwrap()).lines();
    events.next().unwrap().unwrap();
    // From now on, only the watcher reaches the server.
    let upload = r#"test -z "$CUT" && git upload-pack"#;
    bob.git(&["config", "remote.origin.uploadpack", upload]);
    let bob = &bob.with("CUT", "yes");
    let beside = look(bob);
    assert_eq!(
        (tasks(&beside, "kind"), &beside["outage"]),
        (json!(["review"]), &Value::Null)
    );
    drop(watching);
    assert!(after(bob, &beside)["outage"]["since"].is_string());
}

#[test]
fn status_counts_a_wait_from_the_moment_at_which_this_clone_saw_it() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let one = alice.with("GIT_QUORUM_TIME", "5").propose("one");
    bob.with("GIT_QUORUM_TIME", "1000").sync();
    bob.approve(&one);
    let soon = bob.with("GIT_QUORUM_TIME", "1059");
    assert!(!soon.run(&["status"]).out.contains("due for"));
    assert!(
        soon.run(&["status", "--all"])
            .out
            .contains("due for under 1 min")
    );
    let text = bob.with("GIT_QUORUM_TIME", "1720").run(&["status"]).out;
    assert!(
        text.contains("carol: review due for 12 min") && !text.contains("bob: review"),
        "{text}"
    );
}

#[test]
fn a_comment_in_a_ledger_of_version_1_names_the_upgrade() {
    let team = Team::of_version_1(&["alice"]);
    let alice = &team.seats[0];
    let one = alice.propose("one");
    let refused = alice.no(6, "WOULD_NOT_COUNT", &["comment", &one, "-m", "Why?"]);
    assert_eq!(refused["next"], "git quorum charter upgrade");
}
