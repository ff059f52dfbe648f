//! The long stories that go with `tests/program/e2e/inbox.rs`.

use serde_json::json;
use testutils::fixtures::checks::pass_by_hand;
use testutils::fixtures::inbox::{FOUR, after, look, tasks};
use testutils::world::{Team, id};

#[test]
fn waiting_votes_lands_and_renews_and_none_of_that_wakes_a_member() {
    let team = Team::new(&FOUR);
    team.patience("50ms");
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    let (one, two) = (alice.propose("one"), bob.propose("two"));
    let both = look(dave);
    assert_eq!(tasks(&both, "kind"), json!(["review", "review"]));
    assert_eq!(look(dave), both, "a lost answer comes again");
    bob.approve(&one);
    carol.approve(&one);
    for _ in 0..20 {
        look(alice);
        look(carol);
        assert_eq!(tasks(&after(dave, &both), "kind"), json!([]));
        if dave.state(&one) == "landed" {
            break;
        }
    }
    assert_eq!(dave.state(&one), "landed");
    assert_eq!(
        dave.state(&two),
        "open",
        "it is on its way before its renewal too"
    );
    assert_eq!(tasks(&look(dave), "proposal"), json!([two]));
    look(bob);
    let renewed = after(dave, &both);
    assert_eq!(
        (tasks(&renewed, "kind"), &renewed["still_due"]),
        (json!([]), &json!(1))
    );
    let again = look(dave);
    assert_ne!(tasks(&again, "proposal"), json!([two]));
    assert_eq!(
        tasks(&again, "command"),
        json!([format!("git quorum show {}", &two[..12])])
    );
}

#[test]
fn comments_rejections_and_questions_reach_those_whom_they_concern() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = &team.seats[..] else {
        panic!()
    };
    let one = alice.propose("one");
    let woken = std::thread::scope(|scope| {
        let waiting = scope.spawn(|| alice.ok(&["next", "--wait"]));
        bob.ok(&["comment", &one, "-m", "Why?"]);
        waiting.join().unwrap()
    });
    assert_eq!(tasks(&woken, "reason"), json!(["bob: Why?"]));
    alice.ok(&["comment", &one, "-m", &"Because. ".repeat(200)]);
    assert_eq!(tasks(&look(alice), "kind"), json!([]));
    assert_eq!(tasks(&look(bob), "kind"), json!(["review", "comment"]));
    assert!(bob.run(&["show", &one]).out.len() < 1600);
    assert_eq!(
        bob.run(&["show", &one, "--full"])
            .out
            .matches("Because.")
            .count(),
        200
    );

    bob.ok(&["reject", &one, "-m", "It panics."]);
    for name in ["storage", "colour"] {
        bob.ok(&["ask", name, "-m", name]);
    }
    let told = after(alice, &woken);
    assert_eq!(tasks(&told, "reason"), json!(["bob: It panics.", ""]));
    assert_eq!(tasks(&told, "title"), json!(["one", "storage"]));
    let events = carol.run(&["watch", "--once"]).out;
    for words in ["(\"Why?\")", "(\"It panics.\")", "asked by bob"] {
        assert!(events.contains(words), "{events}");
    }

    carol.propose("two");
    alice.commit("one", "no panic");
    let new = id(&alice.ok(&["propose", "--replaces", &one]));
    let second_look = format!("git quorum show {} --since {}", &new[..12], &one[..12]);
    // Carol has her turn first, because Bob's last review was for Alice.
    assert_eq!(tasks(&look(bob), "command")[1], second_look);
}

#[test]
fn a_review_opens_after_the_check_that_comes_before_it() {
    let team = Team::with_options(&["alice", "bob"], &["--check", "true"]);
    team.patience("50ms");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let charter = id(&alice.ok(&["charter", "set", "--review-after", "tests"]));
    bob.approve(&charter);
    team.settle(&charter);
    let one = alice.propose("one");
    let first = look(bob);
    let check = format!("git quorum check {} --name tests", &one[..12]);
    assert_eq!(tasks(&first, "command"), json!([check]));
    pass_by_hand(bob, &one);
    assert_eq!(tasks(&after(bob, &first), "kind"), json!(["review"]));
}
