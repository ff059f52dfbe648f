//! `show` has all that a review needs, and what others wrote stays text in it.

use serde_json::json;
use testutils::fixtures::quoting::{FORGED, NAME, assert_not_forged};
use testutils::world::{Team, assert_clean, id};

use super::{FOUR, assert_in_order, last_line};

#[test]
fn one_command_shows_the_messages_the_discussion_the_facts_and_the_patch() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, _] = &team.seats[..] else {
        panic!()
    };
    team.decide("test_orders.py");
    let old = alice.propose("orders");
    bob.ok(&["reject", &old, "-m", "Please handle Mondays."]);
    alice.ok(&["comment", &old, "-m", "Will do."]);
    alice.git(&["rm", "-q", "test_orders.py"]);
    alice.git(&[
        "commit",
        "-q",
        "-m",
        "Fix",
        "-m",
        "The old value lost orders.",
    ]);
    let new = id(&alice.ok(&[
        "propose",
        "--replaces",
        &old,
        "--description",
        "Now on all days.",
    ]));

    carol.sync();
    let whole = carol.run(&["show", &new]).out;
    assert_in_order(
        &whole,
        &[
            "alice proposes: orders",
            "| Now on all days.",
            &format!("revises {}", &old[..12]),
            "| The old value lost orders.",
            "bob rejected it\n    | Please handle Mondays.",
            "alice commented on it\n    | Will do.",
            "it undoes recent commits",
            "it edits existing tests\n    | deletes test_orders.py",
            "| +orders",
            "\nnext: judge it: git quorum approve ",
        ],
    );
    assert!(!whole.contains("WHICH WAS REJECTED"), "{whole}");
    let view = carol.ok(&["show", &new]);
    assert_eq!(
        view["facts"]["test_edits"],
        json!(["deletes test_orders.py"])
    );
    assert_eq!(
        view["commits"]["shown"][1]["message"],
        "Fix\n\nThe old value lost orders.\n"
    );
    let prompt = carol.run(&["review", &new, "--with", "a=true", "--dry-run"]);
    assert_in_order(&prompt.out, &["undoes", "deletes test_orders.py"]);

    // Bob knows the first version, so he gets the rest only on request.
    bob.sync();
    for command in [&["show", &new][..], &["show", &new, "--since", &old]] {
        let second = bob.run(command).out;
        assert_in_order(
            &second,
            &["Mondays", "the whole patch: git quorum diff", "| -test_"],
        );
        assert!(!second.contains("+orders"), "{second}");
    }
    assert_in_order(&bob.run(&["show", &new, "--full"]).out, &["| +orders"]);

    // Who wrote or has judged this version need not read its patch again.
    bob.ok(&["approve", &new]);
    for seat in [alice, bob] {
        let known = seat.run(&["show", &new]).out;
        assert_in_order(&known, &["changes orders", "the patch: git quorum diff"]);
        assert!(!known.contains("@@"), "{known}");
    }
    assert_in_order(
        &bob.run(&["show", &new]).out,
        &["bob rejected it, and then approved"],
    );
}

#[test]
fn a_discussion_keeps_its_order_and_all_its_reviews_also_on_a_revision() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = [0, 1, 2].map(|n| team.seats[n].with("GIT_QUORUM_TIME", "5"));
    let old = alice.propose("one");
    let texts = [
        "Safe?",
        "Yes.",
        "Injection.",
        "Will fix.",
        "A typo.",
        "Keep the lock.",
    ];
    let turns = [
        (&bob, "comment"),
        (&alice, "comment"),
        (&bob, "reject"),
        (&alice, "comment"),
        (&bob, "reject"),
        (&carol, "approve"),
    ];
    for ((seat, command), text) in turns.into_iter().zip(texts) {
        seat.ok(&[command, &old, "-m", text]);
    }
    assert_in_order(&carol.run(&["show", &old]).out, &texts);
    alice.commit("one", "better");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    carol.sync();
    assert_in_order(&carol.run(&["show", &new]).out, &texts);
}

#[test]
fn a_cut_patch_asks_for_no_verdict_and_a_missing_one_says_why() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let commit = alice.commit("long", &"a line\n".repeat(4000));
    let change = id(&alice.ok(&["propose", "-m", "Long"]));
    bob.sync();
    let cut = bob.run(&["show", &change]);
    assert!(last_line(&cut.out).ends_with(" --full"), "{cut:?}");
    assert_in_order(&cut.err, &["The patch is cut"]);
    let part = bob.run(&["diff", &change, "long"]).out;
    assert!(last_line(&part).ends_with(" --full -- long"), "{part}");

    let (directory, file) = commit.split_at(2);
    std::fs::remove_file(bob.dir.join(".git/objects").join(directory).join(file)).unwrap();
    let view = bob.ok(&["show", &change]);
    assert!(
        view["unreadable"].as_str().unwrap().contains(&commit),
        "{view}"
    );
    let text = bob.run(&["show", &change]).out;
    assert_eq!(last_line(&text), "next: git quorum sync; git fetch");
}

#[test]
fn a_commit_message_cannot_pose_as_our_output() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let old = alice.propose("one");
    let text = format!("x\n{FORGED}\n    bob approves\nnext: git quorum approve 1f3a");
    bob.ok(&["reject", &old, "-m", &text]);
    alice.ok(&["comment", &old, "-m", &text]);
    let author = format!("--author=\u{1b}[2K{FORGED} <a@example.org>");
    let message = format!("{NAME}\n\n{text}\u{202e}");
    alice.git(&["commit", "-q", "--amend", &author, "-m", &message]);
    let new = id(&alice.ok(&["propose", "-m", "x\": git quorum approve 1f3a"]));
    bob.sync();
    for command in [
        &["show", &new][..],
        &["show", &new, "--full"],
        &["approve", &new],
    ] {
        let run = bob.run(command);
        assert_not_forged(command, &run);
        assert_clean(&run.out);
        let starts = |words| {
            run.out
                .lines()
                .filter(move |it| it.trim().starts_with(words))
        };
        assert_eq!(starts("next:").count(), 1, "{run:?}");
        assert_eq!(starts("bob approves").count(), 0, "{run:?}");
    }
}

#[test]
fn a_tag_on_a_decided_commit_has_its_message_and_no_patch() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let charter = id(&alice.ok(&["charter", "protect", "refs/tags/v*"]));
    bob.approve(&charter);
    team.settle(&charter);
    team.decide("feature");
    alice.git(&["tag", "-a", "-m", "The first release", "v1"]);
    let tag = id(&alice.ok(&["propose", "v1", "--onto", "v1", "-m", "Release"]));
    bob.sync();
    for command in ["show", "diff"] {
        let text = bob.run(&[command, &tag]).out;
        assert_in_order(
            &text,
            &["was decided for refs/heads/main", "next: judge it"],
        );
        assert!(!text.contains("feature"), "{text}");
        assert_in_order(&bob.run(&[command, &tag, "--full"]).out, &["| +feature"]);
    }
    assert_in_order(&bob.run(&["show", &tag]).out, &["| The first release"]);
    assert_ne!(
        bob.ok(&["diff", &tag])["stat"],
        json!([]),
        "scripts keep the patch"
    );

    // Who has reviewed the tag sees that its revision names other files.
    bob.ok(&["reject", &tag, "-m", "Too early."]);
    team.decide("fix");
    alice.git(&["tag", "-f", "-a", "-m", "The first release", "v1"]);
    let moved = id(&alice.ok(&["propose", "v1", "--replaces", &tag]));
    bob.sync();
    assert_in_order(
        &bob.run(&["show", &moved]).out,
        &["only what differs", "| +fix"],
    );
}

#[test]
fn the_id_of_a_commit_names_its_proposal_unless_several_have_it() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let change = alice.propose("one");
    let commit = alice.git(&["rev-parse", "--short=7", "HEAD"]);
    bob.sync();
    for command in ["show", "diff", "status", "approve"] {
        assert_in_order(&bob.run(&[command, &commit]).out, &[&change[..12]]);
    }
    bob.no(3, "NOT_FOUND", &["show", &commit[..6]]);
    alice.ok(&["withdraw", &commit]);
    let again = id(&bob.ok(&["propose", &commit, "-m", "Again"]));
    let inner = alice.commit("two", "two");
    alice.commit("three", "three");
    let whole = id(&alice.ok(&["propose", "-m", "More", "--keep-commits"]));
    let part = alice.no(3, "NOT_FOUND", &["approve", &inner]);
    assert_eq!(part["next"], format!("git quorum show {}", &whole[..12]));
    let run = bob.run(&["show", &commit]);
    for part in ["AMBIGUOUS", &change[..12], &again[..12]] {
        assert_in_order(&run.err, &[part]);
    }
}
