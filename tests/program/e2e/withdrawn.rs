//! Tests that nobody supports a proposal by mistake that its author has given up.

use serde_json::json;
use testutils::world::{Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn a_proposal_that_was_replaced_twice_leads_to_the_last_one() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let first = alice.propose("first");
    alice.commit("second", "second");
    let second = id(&alice.ok(&["propose", "--replaces", &first]));
    alice.commit("third", "third");
    let third = id(&alice.ok(&["propose", "--replaces", &second]));
    let refused = bob.no(6, "WITHDRAWN", &["approve", &first]);
    assert_eq!(refused["data"]["replaced_by"], third, "{refused}");
}

/// The ledger does not say that one proposal follows another one if no entry does both.
#[test]
fn a_withdrawal_alone_names_what_its_author_still_proposes() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let old = alice.propose("old");
    alice.ok(&["withdraw", &old]);
    let refused = bob.no(6, "WITHDRAWN", &["approve", &old]);
    assert_eq!(refused["data"]["open"], json!([]), "{refused}");
    let other = alice.propose("other");
    let refused = bob.no(6, "WITHDRAWN", &["approve", &old]);
    assert_eq!(refused["data"]["replaced_by"], json!(null), "{refused}");
    assert_eq!(refused["data"]["open"], json!([other]), "{refused}");
}

#[test]
fn a_withdrawn_charter_change_or_answer_gets_no_approval_either() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let change = id(&alice.ok(&["charter", "protect", "refs/heads/release"]));
    alice.ok(&["ask", "storage", "-m", "Where are recipes?"]);
    let answer = id(&alice.ok(&["answer", "storage", "SQLite", "-m", "Because."]));
    for proposal in [change, answer] {
        alice.ok(&["withdraw", &proposal]);
        bob.no(6, "WITHDRAWN", &["approve", &proposal]);
    }
}
