//! The long stories that go with `tests/program/e2e/daily.rs`.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use serde_json::{Value, json};
use testutils::fixtures::daily::{FOUR, Watching};
use testutils::test_dir::send_signal;
use testutils::world::{Seat, Team, id};

fn commands(agenda: &Value) -> Vec<&str> {
    let tasks = agenda["tasks"]["shown"].as_array().unwrap().iter();
    tasks
        .map(|task| task["command"].as_str().unwrap())
        .collect()
}

/// Changes the last commit, as an author does after a review.
fn amend(seat: &Seat, file: &str, text: &str) {
    std::fs::write(seat.dir.join(file), text).unwrap();
    seat.git(&["commit", "-q", "-a", "--amend", "-m", file]);
}

#[test]
fn an_author_revises_what_was_rejected_and_reviewers_see_what_is_new() {
    let team = Team::with_seats(&FOUR, 4);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let nothing = "nothing waits for alice here; to fetch what is new: git quorum sync\n";
    assert_eq!(alice.run(&["next"]).out, nothing);
    let two = bob.propose("two");
    let short = &two[..12];
    carol.sync();
    let review = format!("git quorum show {short}");
    assert_eq!(commands(&carol.ok(&["next"])), [review.as_str()]);
    carol.ok(&["review", &two, "--reject", "-m", "It panics."]);
    let waits = "nothing waits for carol here; 1 proposal waits for others; to fetch what is new: \
                 git quorum sync\n";
    assert_eq!(carol.run(&["next"]).out, waits);
    dave.ok(&["review", &two, "--reject"]);

    bob.sync();
    let told = bob.run(&["next"]).out;
    let mend = format!(
        "fix \"two\" (\"carol: It panics.\"): commit the revision, then: git quorum propose --replaces \
         {short}\n"
    );
    assert!(told == mend, "{told}");
    assert_eq!(alice.ok(&["next", "--member", "dave"])["member"], "dave");
    alice.no(3, "NO_SUCH_MEMBER", &["next", "--member", "nobody"]);

    bob.no(6, "NOTHING_TO_PROPOSE", &["propose", "--replaces", &two]);
    amend(bob, "two", "two, without a panic");
    alice.no(6, "WOULD_NOT_COUNT", &["propose", "--replaces", &two]);
    bob.no(3, "NOT_FOUND", &["propose", "--replaces", "00000000"]);
    let revised = bob.ok(&["propose", "--replaces", short]);
    assert_eq!(
        (&revised["replaces"], &revised["proposal"]["title"]),
        (&json!(two), &json!("two"))
    );
    let entry = bob.ok(&["show", &id(&revised)]);
    let said = entry["statements"].as_array().unwrap();
    assert_eq!(
        (&said[1]["kind"], &said[1]["proposal"]),
        (&json!("withdraw"), &json!(two))
    );
    assert_eq!(bob.state(&two), "withdrawn");
    let again = bob.ok(&["propose", "--replaces", short]);
    assert_eq!(
        (id(&again), &again["entries"]),
        (id(&revised), &json!([])),
        "once"
    );

    carol.sync();
    let since = carol.ok(&["show", &id(&revised), "--since", short]);
    assert_eq!(since["files"]["shown"], json!(["two"]));
    let difference = &since["difference"];
    assert_eq!(difference["by"], "diff");
    assert!(
        difference["text"]
            .as_str()
            .unwrap()
            .contains("+two, without a panic")
    );
}

#[test]
fn ten_open_proposals_fit_into_500_characters() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    for number in 0..10 {
        bob.propose(&format!(
            "a rather long title, which has the number {number}"
        ));
    }
    alice.sync();
    let told = alice.run(&["next"]).out;
    assert!(told.chars().count() <= 500, "{told}");
    assert!(told.contains("more: git quorum next --all"), "{told}");
    assert_eq!(commands(&alice.ok(&["next", "--all"])).len(), 10);
    assert!(
        alice
            .run(&["sync"])
            .out
            .contains("10 things wait for you: git quorum next")
    );
    let mine = |seat: &Seat| seat.ok(&["status", "--mine"])["proposals"]["shown"].clone();
    assert_eq!(mine(alice), json!([]));
    assert_eq!(mine(bob).as_array().unwrap().len(), 10);
}

#[test]
fn a_watcher_votes_survives_a_failure_of_the_network_and_ends_at_once() {
    let team = Team::with_seats(&FOUR, 3);
    team.patience("50ms");
    let [alice, bob, carol] = team.seats.as_slice() else {
        panic!()
    };
    let mut command = team
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &carol.dir);
    command.env("GIT_QUORUM_STATE", &carol.state);
    command.args(["watch", "--json", "--land", "--interval", "1"]);
    let child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
    let mut watching = Watching(child.unwrap());
    let output = BufReader::new(watching.0.stdout.take().unwrap());
    let mut events = output.lines().map(|line| {
        let envelope: Value = serde_json::from_str(&line.unwrap()).unwrap();
        envelope["data"]["event"].as_str().unwrap().to_owned()
    });

    let one = alice.propose("one");
    assert_eq!(events.next().unwrap(), "proposed");
    let aside = team.world.path("aside.git");
    std::fs::rename(&team.server, &aside).unwrap();
    assert_eq!(events.next().unwrap(), "failed");
    std::fs::rename(&aside, &team.server).unwrap();
    assert_eq!(events.next().unwrap(), "recovered");

    bob.approve(&one);
    assert_eq!(events.next().unwrap(), "approved");
    carol.ok(&["review", &one, "--approve"]);
    while alice.state(&one) != "landed" {
        alice.sync();
        bob.sync();
    }
    assert!(events.any(|event| event == "landed"));

    assert!(send_signal("TERM", watching.0.id()));
    assert_eq!(watching.0.wait().unwrap().code(), Some(0));
    carol.verify();
    let decided = carol.ok(&["log", "--decisions"]);
    assert_eq!(decided["entries"].as_array().unwrap().len(), 1);
    assert_eq!(decided["entries"][0]["id"], json!(one));
}
