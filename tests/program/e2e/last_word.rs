//! Tests that members learn what their last word does, and what it no longer can.

use testutils::world::Team;

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn waiting_says_who_is_against_the_proposal_and_why() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let proposal = alice.propose("one");
    bob.ok(&["reject", &proposal, "-m", "It panics."]);
    let late = alice.no(6, "TIMEOUT", &["wait", &proposal, "--timeout", "0"]);
    let message = late["message"].as_str().unwrap();
    assert!(message.contains("objection by \"bob: It panics."), "{late}");
    assert_eq!(late["data"]["objection"], "bob: It panics.");
    let notes = late["notes"].to_string();
    assert!(notes.contains("carol and dave can still approve"), "{late}");
}
