//! `propose` uploads no commit that adds a credential.

use testutils::world::{Seat, Team, id};

const ALLOW: &str = "--allow-credentials";

/// The parts are joined here, so that no scanner takes this file for a leak.
fn token() -> String {
    format!("ghp_{}", "q7Zp".repeat(9))
}

fn alone(options: &[&str]) -> Team {
    let team = Team::with_options(&["alice"], options);
    team.seats[0].git(&["switch", "-q", "-c", "topic"]);
    team
}

/// Returns the message with which `propose` refuses, after checking that nothing has left the clone.
fn refusal(seat: &Seat, args: &[&str]) -> String {
    let before = seat.git(&["ls-remote", "origin"]);
    let refused = seat.no(2, "BAD_INPUT", &[&["propose"], args].concat());
    assert!(!refused.to_string().contains(&token()), "{refused}");
    assert!(refused["hint"].to_string().contains(ALLOW), "{refused}");
    seat.sync();
    assert_eq!(seat.git(&["ls-remote", "origin"]), before);
    refused["message"].as_str().unwrap().to_owned()
}

#[test]
fn a_token_stays_in_the_clone_and_a_fix_lands_without_it() {
    let team = alone(&["--history", "linear"]);
    let alice = &team.seats[0];
    alice.commit("app.conf", &format!("user = app\ntoken = {}\n", token()));
    for options in [&[][..], &["--dry-run"], &["--wait"], &["--rewrite"]] {
        let said = refusal(alice, &[&["-m", "Configure"], options].concat());
        assert!(said.contains("a token in app.conf:2"), "{said}");
    }
    alice.commit("app.conf", "user = app\n");
    alice.ok(&["propose", "--wait"]);
    let server = alice.at(team.server.clone());
    assert!(!server.git(&["log", "-p", "--all"]).contains(&token()));
}

#[test]
fn every_commit_that_is_kept_counts_with_its_message() {
    let team = alone(&[]);
    let alice = &team.seats[0];
    let added = alice.commit("app.conf", &token());
    alice.commit("app.conf", "nothing\n");
    let words = format!("Note\n\nUse {}", token());
    alice.git(&["commit", "-q", "--allow-empty", "-m", &words]);
    let said = refusal(alice, &[]);
    let place = format!("app.conf:1 of commit {}", &added[..12]);
    assert!(said.contains(&place), "{said}");
    assert!(said.contains("line 3 of the message"), "{said}");
}

#[test]
fn the_message_of_a_tag_counts_too() {
    let team = alone(&["--protect", "refs/tags/*"]);
    let alice = &team.seats[0];
    alice.git(&["tag", "-a", "v1", "-m", &token()]);
    let said = refusal(alice, &["v1", "--onto", "refs/tags/v1", "-m", "Release"]);
    assert!(said.contains("line 1 of the message"), "{said}");
}

#[test]
fn she_can_insist_and_a_credential_that_has_landed_is_not_new_anywhere() {
    let team = alone(&["--history", "linear"]);
    let alice = &team.seats[0];
    alice.commit("fixture", &token());
    alice.ok(&["propose", "--wait", ALLOW]);
    alice.commit("fixture", &format!("edited\n{}", token()));
    alice.commit("copy", &format!("key = {}", token()));
    alice.commit("manual", &["AKIA", "IOSFODNN7EXAMPLE"].concat());
    alice.ok(&["propose", "--wait"]);
    alice.commit("fixture", &format!("{}\n{}9", token(), token()));
    let said = refusal(alice, &[]);
    assert!(
        said.contains("fixture:2") && !said.contains("fixture:1"),
        "{said}"
    );
}

#[test]
fn a_private_level_of_a_stack_is_refused_at_once_and_keeps_her_answer() {
    let team = alone(&["--history", "linear"]);
    let alice = &team.seats[0];
    alice.commit("lower", "1\n");
    let lower = id(&alice.ok(&["propose", "--no-approve"]));
    alice.commit("fixture", &token());
    assert!(refusal(alice, &["-m", "Upper"]).contains("fixture:1"));
    let upper = id(&alice.ok(&["propose", "-m", "Upper", ALLOW]));
    alice.commit("notes", "1\n");
    alice.ok(&["propose", "--replaces", &upper]);
    alice.approve(&lower);
    alice.sync();
    alice.ok(&["land"]);
    assert_eq!(alice.git(&["show", "origin/main:fixture"]), token());
}

#[test]
fn a_new_env_file_is_refused_but_not_its_example_or_one_that_has_landed() {
    let team = alone(&[]);
    let alice = &team.seats[0];
    alice.commit(".env.example", "PASSWORD=fill-in\n");
    alice.commit(".env", "PASSWORD=\n");
    alice.ok(&["propose", "--wait"]);

    // The first commit has only the content of the example, which is known.
    alice.commit(".env", "PASSWORD=fill-in\n");
    let filled = alice.commit(".env", "PASSWORD=sesame\n");
    let said = refusal(alice, &[]);
    let place = format!("like secrets in .env of commit {}.", &filled[..12]);
    assert!(said.contains(&place), "{said}");
    alice.ok(&["propose", "--wait", ALLOW]);

    alice.commit(".env.local", "PASSWORD=sesame\n");
    alice.commit(".env", "PASSWORD=sesame\nPORT=80\n");
    alice.ok(&["propose", "--wait"]);
}

#[test]
fn reviewers_are_warned_of_what_she_insists_on_and_a_revision_is_refused_only_for_more() {
    for history in ["linear", "merges"] {
        let team = Team::with_options(&["alice", "bob"], &["--history", history]);
        let alice = &team.seats[0];
        let bob = &team.seats[1];
        alice.git(&["switch", "-q", "-c", "topic"]);
        alice.commit("recorded.json", &format!("\"Your token:\\n{}\"", token()));
        alice.commit(".env", "PORT=80\n");
        assert!(refusal(alice, &[]).contains("a token in recorded.json:1"));
        let mut change = id(&alice.ok(&["propose", ALLOW]));
        for port in [81, 82] {
            alice.commit(".env", &format!("PORT={port}\n"));
            change = id(&alice.ok(&["propose", "--replaces", &change]));
        }
        bob.sync();
        let shown = bob.works(&format!("git quorum show {change}"));
        for place in ["a token in recorded.json:1", "secrets in .env"] {
            assert!(shown.contains(place), "{place}: {shown}");
        }

        alice.commit("other", &format!("{}9", token()));
        let said = refusal(alice, &["--replaces", &change]);
        assert!(
            said.contains("other:1") && !said.contains("recorded"),
            "{said}"
        );
    }
}
