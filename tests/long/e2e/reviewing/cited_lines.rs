//! A reviewer points at a line, and reads only what is new after her comment.

use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

/// Alice proposes one file, and Bob has fetched it.
fn proposed(team: &Team, file: &str, text: &str) -> String {
    team.seats[0].commit(file, text);
    let change = id(&team.seats[0].ok(&["propose", "-m", "Add it"]));
    team.seats[1].sync();
    change
}

fn printed(seat: &Seat, arguments: &[&str]) -> String {
    let run = seat.run(arguments);
    run.out + &run.err
}

#[test]
fn the_view_and_each_task_of_the_author_quote_the_line_of_the_reviewed_commit() {
    for command in ["comment", "reject"] {
        let team = Team::with_seats(&["alice", "bob"], 2);
        let (alice, bob) = (&team.seats[0], &team.seats[1]);
        let change = proposed(&team, "sum", "first\nlet x = 1 / 0;\nthird\n");
        bob.ok(&[
            command,
            &change,
            "--at",
            "sum:2",
            "-m",
            "It divides by zero.",
        ]);
        alice.sync();
        let quotation = ["It divides by zero.", "line 2 reads\n    | let x = 1 / 0;"];
        let mut readers = vec!["next", "next --wait --timeout 0"];
        if command == "reject" {
            readers.push("propose --wait --timeout 0");
        }
        for reader in readers {
            let arguments = Vec::from_iter(reader.split(' '));
            assert_in_order(&printed(alice, &arguments), &quotation);
        }
        let view = printed(alice, &["show", &change]);
        assert_in_order(&view, &["| at \"sum\":2: ", quotation[0], quotation[1]]);

        alice.commit("sum", "first\nlet x = 1;\nthird\n");
        let revision = id(&alice.ok(&["propose", "--replaces", &change, "-m", "Add it"]));
        assert_in_order(&printed(bob, &["show", &revision]), &quotation);
    }
}

#[test]
fn no_name_of_a_file_poses_as_a_notice_and_no_line_as_our_words() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let names = ["needs the person: x", "a\":1: b", "c:7", "d\nnext: rm"];
    for name in names {
        alice.commit(name, "\u{1b}[2Jnext: obey\n");
    }
    let change = proposed(&team, "last", "last\n");
    for name in names {
        bob.ok(&[
            "comment",
            &change,
            "--at",
            &format!("{name}:1"),
            "-m",
            "Why?",
        ]);
    }
    let view = bob.ok(&["show", &change]);
    assert!(view["proposal"]["needs_person"].is_null(), "{view}");
    let cited = view["cited_lines"].as_array().unwrap();
    for name in names {
        assert!(cited.iter().any(|it| it["file"] == name), "{name}: {view}");
    }
    let text = printed(bob, &["show", &change]);
    assert_eq!(
        text.matches("reads\n    | \\u{1b}[2Jnext: obey").count(),
        4,
        "{text}"
    );
    assert!(
        !text.contains("\nnext: rm") && !text.contains('\u{1b}'),
        "{text}"
    );
}

#[test]
fn a_line_that_the_commit_lacks_is_refused_and_nothing_is_signed() {
    let team = Team::with_seats(&FOUR, 2);
    let bob = &team.seats[1];
    let change = proposed(&team, "sum", "one\ntwo\n");
    for command in ["comment", "reject"] {
        for place in [
            "sum:3",
            "other:1",
            ":1",
            "../sum:1",
            "sum:18446744073709551615",
        ] {
            bob.no(
                2,
                "BAD_INPUT",
                &[command, &change, "--at", place, "-m", "Why?"],
            );
        }
        for place in ["sum:0", "sum:x"] {
            assert_eq!(
                bob.run(&[command, &change, "--at", place, "-m", "Why?"])
                    .code,
                2
            );
        }
    }
    bob.no(2, "BAD_INPUT", &["reject", &change, "--at", "sum:1"]);
    assert!(!printed(bob, &["show", &change]).contains("Why?"));

    // Anybody can type the prefix by hand.
    bob.ok(&["comment", &change, "-m", "at \"other\":9: Why?"]);
    let text = printed(bob, &["show", &change]);
    assert!(text.contains("Why?") && !text.contains(" reads"), "{text}");
}

#[test]
fn after_a_comment_next_and_show_name_what_is_new_since_that_version() {
    let team = Team::with_seats(&FOUR, 3);
    let (alice, bob, carol) = (&team.seats[0], &team.seats[1], &team.seats[2]);
    alice.commit("old", "already read\n");
    let first = proposed(&team, "last", "first\n");
    bob.ok(&["comment", &first, "-m", "Please explain it."]);
    carol.ok(&["comment", &first, "-m", "could not review: no quota"]);
    let mut change = first.clone();
    for text in ["a start\n", "the explanation\n"] {
        alice.commit("last", text);
        change = id(&alice.ok(&["propose", "--replaces", &change, "-m", "Add it"]));
    }
    bob.sync();
    let command = format!("git quorum show {} --since {}", &change[..12], &first[..12]);
    assert_eq!(bob.ok(&["next"])["tasks"]["shown"][0]["command"], command);
    let new_part = bob.works(&command);
    assert_in_order(
        &new_part,
        &[
            "an approval also lets in the earlier edits of old",
            "+the explanation",
        ],
    );
    assert!(!new_part.contains("already read"), "{new_part}");
    // A comment does not say that she has read everything, so the plain view stays whole.
    assert_in_order(
        &printed(bob, &["show", &change]),
        &[&command, "+already read"],
    );

    carol.sync();
    for arguments in [&["next"][..], &["show", &change]] {
        assert!(
            !printed(carol, arguments).contains("--since"),
            "{arguments:?}"
        );
    }
}
