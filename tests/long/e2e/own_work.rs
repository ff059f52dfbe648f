//! Tests that `checkout` keeps the way back, and that `withdraw` keeps its reason.

use serde_json::Value;
use testutils::world::{Seat, Team, id};

fn check_out(seat: &Seat, proposal: &str) -> Value {
    serde_json::from_str(&seat.run(&["checkout", proposal, "--json"]).out).unwrap()
}

#[test]
fn checkout_keeps_commits_that_are_on_no_branch_and_leads_back_to_them() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let [a, b] = ["a", "b"].map(|title| alice.propose(title));
    bob.sync();
    for proposal in [&a, &b] {
        assert_eq!(check_out(bob, proposal)["next"], "git switch main");
    }
    assert_eq!(bob.git(&["for-each-ref", "refs/saved"]), "");

    // The commit is on top of a proposal, as a reviewer's experiment is.
    let own = bob.commit("own", "own");
    let back = format!("git switch --detach {own}");
    let first = check_out(bob, &a);
    let saved = first["data"]["saved"].as_str().unwrap();
    assert_eq!(bob.git(&["rev-parse", saved]), own);
    assert_eq!(first["next"], back);
    assert_eq!(check_out(bob, &b)["next"], back);
}

#[test]
fn a_withdrawal_has_its_reason_where_the_format_allows() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    let withdraw = ["withdraw", &proposal, "-m", "No longer needed."];
    assert_eq!(alice.ok(&withdraw)["entries"].as_array().unwrap().len(), 1);
    assert_eq!(alice.ok(&withdraw)["entries"], serde_json::json!([]));
    assert!(alice.run(&["show", &proposal]).out.contains(withdraw[3]));

    alice.ok(&["ask", "storage", "-m", "Which one?"]);
    let withdrawn = id(&alice.ok(&["withdraw", "storage", "-m", "Moot."]));
    assert!(alice.run(&["show", &withdrawn]).out.contains("Moot."));

    let old = Team::of_version_1(&["alice", "bob"]);
    let proposal = old.seats[0].propose("a");
    let (answer, notes) = old.seats[0].noted(&["withdraw", &proposal, "-m", "Why."]);
    assert_eq!(answer["entries"].as_array().unwrap().len(), 1);
    assert!(notes.contains("reason was not recorded"), "{notes}");
}

#[test]
fn withdraw_says_why_a_name_leads_to_no_question() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let unknown = alice.no(2, "BAD_ID", &["withdraw", "storage"]).to_string();
    assert!(!unknown.contains("git quorum decide"), "{unknown}");
    for text in ["Which file?", "Which database?"] {
        alice.ok(&["ask", "storage", "-m", text]);
        alice.ok(&["withdraw", "storage"]);
    }
    alice.no(2, "AMBIGUOUS", &["withdraw", "storage"]);
}
