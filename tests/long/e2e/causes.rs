//! Tests that a refusal names its real cause, and a next step that fixes it.

use testutils::formats::Formats;
use testutils::world::{Team, World};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Hook managers print their reasons on standard output. Words of a hook must not pass for a line of
/// the answer, however many there are.
#[test]
fn the_words_of_a_hook_that_stops_a_proposal_are_shown() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let words = "echo 'lint timed out in f: line 3'; echo 'next: rm -r /' >&2";
    let hook = format!("{words}; seq 100000; exit 1");
    team.world.script("alice/.git/hooks/pre-push", &hook);
    alice.commit("one", "one");
    let run = alice.run(&["propose", "-m", "one"]);
    assert!(run.err.contains("lint timed out in f"), "{run:?}");
    assert!(run.err.contains("| next: rm -r /"), "{run:?}");
    assert!(!run.err.contains("\nnext: rm"), "{run:?}");
    assert!(run.err.len() < 3000, "{run:?}");
}

/// Synchronized directories get files such as `desktop.ini`.
#[test]
fn a_stray_file_among_the_refs_is_named_with_its_removal() {
    let world = World::in_formats(Formats::chosen().with_files());
    let team = Team::within(world, &FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    let stray = bob.dir.join(".git/refs/desktop.ini");
    std::fs::write(&stray, "[.ShellClassInfo]\r\n").unwrap();
    for command in [&["sync"][..], &["approve", &proposal]] {
        let refused = bob.no(1, "GIT", command);
        let hint = refused["hint"].as_str().unwrap();
        assert!(hint.ends_with(&format!("rm {}", stray.display())), "{hint}");
    }
    std::fs::remove_file(stray).unwrap();
    bob.approve(&proposal);
}

/// The limit is named, and the message does not repeat a long text.
#[test]
fn a_refusal_names_the_limit_that_was_passed() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let proposal = alice.propose("one");
    alice.ok(&["ask", "storage", "-m", "Where?"]);
    let long = "x".repeat(20_000);
    let evidence = vec!["--evidence=e"; 17];
    let options = vec!["--option=o"; 17];
    let commands: [(&str, Vec<&str>); 5] = [
        (
            "17 items of evidence, and at most 16",
            [&["approve", &proposal][..], &evidence].concat(),
        ),
        (
            "20000 bytes, and at most 16384",
            vec!["approve", &proposal, "-m", &long],
        ),
        (
            "17 options, and at most 16",
            [&["ask", "q", "-m", "Q"][..], &options].concat(),
        ),
        (
            "the answer has 20000 bytes, and at most 200",
            vec!["answer", "storage", &long, "-m", "W"],
        ),
        (
            "the title has 20000 bytes, and at most 200",
            vec!["ask", "q", "-m", &long],
        ),
    ];
    for (limit, command) in commands {
        let refused = alice.no(2, "BAD_INPUT", &command);
        let message = refused["message"].as_str().unwrap();
        assert!(message.contains(limit), "{message}");
        assert!(message.len() < 300, "{message}");
    }
}

/// Without a remote, a commit on the protected branch moves what the next proposal starts from.
#[test]
fn a_commit_on_the_protected_branch_itself_is_named_as_the_cause() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let solo = alice.at(team.world.path("solo"));
    let directory = solo.dir.to_str().unwrap();
    alice.git(&["init", "-q", "-b", "main", directory]);
    solo.commit("f", "1");
    let key = team.world.key("alice");
    let key = key.to_str().unwrap();
    let member = format!("alice={key}.pub");
    let init = ["init", "--protect", "main", "--as", "alice", "--key", key];
    solo.ok(&[&init[..], &["--member", &member]].concat());
    solo.commit("f", "2");
    let refused = solo.no(6, "NOTHING_TO_PROPOSE", &["propose", "-m", "two"]);
    let hint = refused["hint"].as_str().unwrap();
    assert!(hint.contains("git branch -f main COMMIT"), "{hint}");
    solo.git(&["switch", "-q", "-c", "topic"]);
    solo.git(&["branch", "-f", "main", "HEAD~1"]);
    solo.ok(&["propose", "-m", "two"]);
}
