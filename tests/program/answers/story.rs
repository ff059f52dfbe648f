//! One proposal from the founding of a ledger to its landing, with the answer of every command.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::{team, words};

#[test]
fn every_command_of_a_decision_answers_in_text_and_json() {
    let mut stage = Stage::new();
    let alice = stage.seat("alice");
    let init = stage.init_args();
    assert_snapshot!("init", stage.show(&alice, &words(&init)));
    let bob = stage.seat("bob");
    let key = stage.key("bob");
    assert_snapshot!(
        "join",
        stage.show(&bob, &["join", "--as", "bob", "--key", &key])
    );
    let carol = stage.seat("carol");
    carol.ok(&["join", "--as", "carol", "--key", &stage.key("carol")]);
    let observer = stage.seat("observer");
    assert_snapshot!("join_as_observer", stage.show(&observer, &["join"]));

    stage.commit(&alice, "main.rs", "fn main() { println!(\"hello\"); }\n");
    let propose = ["propose", "-m", "Say hello", "--description", "It greets."];
    assert_snapshot!("propose", stage.show(&alice, &propose));
    let id = alice.ok(&propose)["id"].as_str().unwrap().to_owned();
    let short = &id[..12];

    let status = |stage: &mut Stage, seat| stage.show(seat, &["status"]);
    assert_snapshot!("sync", stage.show(&bob, &["sync"]));
    assert_snapshot!("status", status(&mut stage, &bob));
    assert_snapshot!(
        "wait_timeout",
        stage.show(&observer, &["wait", short, "--timeout", "0"])
    );
    assert_snapshot!("land_too_early", stage.show(&bob, &["land", short]));
    let review = [
        "review",
        short,
        "--approve",
        "-m",
        "It says hello.",
        "--evidence",
        "cargo run: hello",
    ];
    assert_snapshot!("review", stage.show(&bob, &review));
    assert_snapshot!("status_of_proposal", stage.show(&bob, &["status", short]));
    carol.ok(&["review", short, "--approve"]);
    for seat in [&alice, &bob, &carol, &alice, &bob] {
        seat.ok(&["sync"]);
    }
    assert_snapshot!("wait", stage.show(&bob, &["wait", short]));
    assert_snapshot!("land", stage.show(&bob, &["land"]));
    assert_snapshot!("land_again", stage.show(&bob, &["land", short]));
    assert_snapshot!("status_landed", status(&mut stage, &bob));
    assert_snapshot!("show", stage.show(&bob, &["show", short]));
    assert_snapshot!("log", stage.show(&bob, &["log", "-n", "4"]));
    assert_snapshot!("log_graph", stage.show(&bob, &["log", "--graph"]));
    assert_snapshot!("verify", stage.show(&bob, &["verify"]));
    assert_snapshot!("faults", stage.show(&bob, &["faults"]));
    bob.git(&["checkout", "-q", "--detach", "origin/main"]);
    assert_snapshot!("why", stage.show(&bob, &["why", "main.rs:1"]));
    assert_snapshot!("why_older", stage.show(&bob, &["why", "HEAD~1"]));
}

#[test]
fn an_agent_is_primed_waits_and_comments() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let (alice, bob) = (&seats[0], &seats[1]);
    let wait = ["next", "--wait", "--timeout", "0"];
    assert_snapshot!("next_wait_idle", stage.show(bob, &wait));
    stage.commit(alice, "main.rs", "fn main() { greet(); }\n");
    let proposed = alice.ok(&["propose", "-m", "Say hello"]);
    let id = &proposed["id"].as_str().unwrap()[..12];
    let seen = bob.ok(&wait)["seen"].as_str().unwrap().to_owned();
    assert_snapshot!("next_wait", stage.show(bob, &wait).replace(&seen, "<seen>"));
    assert_snapshot!("prime", stage.show(bob, &["prime"]));
    assert!(
        bob.run(&["prime"]).out.len() < 2500,
        "1,000 tokens, with room for more tasks"
    );
    assert_snapshot!(
        "comment",
        stage.show(bob, &["comment", id, "-m", "To whom?"])
    );
    assert_snapshot!("show_full", stage.show(bob, &["show", id, "--full"]));
}
