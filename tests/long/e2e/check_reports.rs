//! What a report on a check tells the author and the auditor.

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use testutils::world::{Seat, Team, id};

fn last_judgement(seat: &Seat, proposal: &str) -> Value {
    let shown = seat.ok(&["show", proposal]);
    let judgements = shown["judgements"]["shown"].as_array().unwrap();
    judgements.last().unwrap().clone()
}

/// Returns the log that a member keeps under a digest.
fn kept_log(team: &Team, seat: &Seat, digest: &str) -> Vec<u8> {
    let caches = team
        .world
        .open(&seat.dir.join(".git"))
        .cache_folder()
        .unwrap();
    std::fs::read(caches.join(format!("failures/{digest}.log"))).unwrap()
}

/// Returns the decisions that a question of the audit finds.
fn exceptions(seat: &Seat, question: &str) -> Value {
    let report = seat.ok(&["audit"]);
    let mut exceptions = report["exceptions"].as_array().unwrap().iter();
    exceptions.find(|it| it["question"] == question).unwrap()["decisions"].clone()
}

#[test]
fn a_failure_keeps_its_log_and_the_author_reads_the_end() {
    let command = "test ! -e bad || { seq -f %080g 99; echo $TOKEN is wrong-$((6*7)); false; }";
    let team = Team::with_options(&["alice", "bob"], &["--check", command]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let watch = || {
        bob.run(&["watch", "--checks", "--once", "--env", "TOKEN=hunter2"])
            .out
    };
    let bad = alice.propose("bad");
    bob.approve(&bad);
    let news = watch();
    assert!(
        news.contains("tests FAILED") && news.contains("/failures/"),
        "{news}"
    );
    bob.approve(&alice.propose("good"));
    assert!(watch().contains("tests passed"));

    alice.sync();
    let shown = alice.run(&["show", &bad]).out;
    assert!(
        shown.contains("status 1.") && shown.contains("*** is wrong-42"),
        "{shown}"
    );
    let report = last_judgement(alice, &bad);
    assert_eq!(
        report["statement"]["text"],
        "The command ended with status 1."
    );
    let excerpt = report["log"]["excerpt"].as_str().unwrap();
    assert_eq!(excerpt.lines().count(), 21, "{report}");
    let digest = report["statement"]["log"].as_str().unwrap();
    assert_eq!(
        hex::encode(Sha256::digest(kept_log(&team, bob, digest))),
        digest
    );
}

#[test]
fn check_and_review_keep_the_log_of_a_failure_too() {
    let tests = "echo why; test ! -e a";
    let team = Team::with_options(&["alice", "bob"], &["--check", tests]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let proposal = alice.propose("a");
    let review = [
        "review",
        &proposal,
        "--abstain",
        "-m",
        "red",
        "--run",
        "echo tried; false",
    ];
    bob.ok(&review);
    alice.sync();
    let review = last_judgement(alice, &proposal);
    assert_eq!(review["statement"]["text"], "red");
    assert_eq!(review["log"]["excerpt"], "The output ends with:\ntried");
    let digest = hex::encode(Sha256::digest("tried\n"));
    assert_eq!(kept_log(&team, bob, &digest), b"tried\n");

    let check = ["check", &proposal, "tests", "-m", "red"];
    bob.no(6, "CHECK_FAILED", &check);
    let report = last_judgement(bob, &proposal);
    assert_eq!(report["statement"]["text"], "red");
    assert_eq!(report["log"]["excerpt"], "The output ends with:\nwhy");
    assert_eq!(
        kept_log(&team, bob, report["statement"]["log"].as_str().unwrap()),
        b"why\n"
    );
}

#[test]
fn a_pass_without_the_command_of_the_charter_is_marked() {
    let team = Team::with_options(&["alice"], &["--check", "test -n x"]);
    let alice = &team.seats[0];
    let ways: [(&[&str], bool); 5] = [
        (&["--pass"], true),
        (&["--pass", "--log", "/dev/null"], true),
        (&["--", "true"], true),
        (&["--", "test", "-n", "x"], false),
        (&[], false),
    ];
    let mut marked = Vec::new();
    for (number, (way, is_by_hand)) in ways.into_iter().enumerate() {
        let proposal = alice.propose(&format!("file-{number}"));
        let run = alice.at_terminal(&[&["check", &proposal, "tests", "-m", "Fine."], way].concat());
        assert_eq!(run.code, 0, "{run:?}");
        alice.ok(&["land"]);
        let why = alice.run(&["why", &proposal, "--all"]).out;
        assert_eq!(why.contains("tests passed (BY HAND)"), is_by_hand, "{why}");
        if is_by_hand {
            marked.push(proposal);
        }
    }
    assert_eq!(exceptions(alice, "passed-by-hand"), json!(marked));
}

#[test]
fn a_batch_goes_to_a_tester_that_wrote_no_part_and_an_author_that_counts_is_named() {
    let team = Team::with_options(&["alice", "bob", "carol"], &["--check", "true"]);
    team.patience("600");
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    let first = alice.propose("first");
    let parts = [bob.propose("a"), bob.propose("b")];
    for part in &parts {
        alice.approve(part);
    }
    bob.approve(&first);
    // Whoever reported on the base usually comes first.
    bob.ok(&["check", &first, "tests"]);
    alice.run(&["land"]);
    carol.ok(&["land"]);
    alice.git(&["config", "quorum.patience", "0"]);
    let batch = id(&alice.sync()["renewed"][0]);
    alice.git(&["config", "quorum.patience", "600"]);

    let watch = |seat: &Seat| {
        seat.sync();
        seat.run(&["watch", "--checks", "--once", "--local"]).out
    };
    let news = watch(bob);
    assert!(!news.contains("checking"), "{news}");
    let news = watch(carol);
    assert!(news.contains("tests passed"), "{news}");

    for title in ["c", "d"] {
        alice.approve(&bob.propose(title));
    }
    bob.ok(&["check", &batch, "tests"]);
    // `land` makes no batch, so it stays with alice to make the next one.
    alice.run(&["land"]);
    bob.ok(&["land"]);
    let why = bob.run(&["why", &parts[0], "--all"]).out;
    assert!(
        why.contains("on the batch by bob; AN AUTHOR COUNTED: bob"),
        "{why}"
    );
    let found = exceptions(bob, "checked-by-author");
    assert!(
        parts.iter().all(|part| found.to_string().contains(part)),
        "{found}"
    );
    assert!(!found.to_string().contains(&first), "{found}");

    // Carol's report never arrived, so the next batch does not wait for her.
    alice.git(&["config", "quorum.patience", "0"]);
    assert_eq!(alice.sync()["renewed"].as_array().unwrap().len(), 1);
    let news = watch(bob);
    assert!(news.contains("tests passed"), "{news}");
}

#[test]
fn a_huge_log_keeps_its_end() {
    let command = "test ! -e a || { head -c 17000000 /dev/zero; echo; echo last; false; }";
    let team = Team::with_options(&["alice"], &["--check", command]);
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    alice.run(&["watch", "--checks", "--once"]);
    let report = last_judgement(alice, &proposal);
    let excerpt = report["log"]["excerpt"].as_str().unwrap();
    assert!(excerpt.ends_with("\nlast"));
    let log = kept_log(&team, alice, report["statement"]["log"].as_str().unwrap());
    assert!(log.len() <= 1_000_000 && log.ends_with(b"\nlast\n"));
}
