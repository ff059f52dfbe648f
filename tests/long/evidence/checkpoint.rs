//! The long stories that go with `tests/program/evidence/checkpoint.rs`.

use serde_json::{Value, json};
use testutils::world::{Seat, Team};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// A decision that has landed, and a checkpoint of alice that has seen it.
fn decided_and_seen() -> (Team, String) {
    let team = Team::with_seats(&MEMBERS, 3);
    let proposal = team.decide("one");
    team.sync(1);
    let written = team.seats[0].ok(&["checkpoint", "-o", "../seen.json"]);
    assert_eq!(written["signed_by"], "alice");
    (team, proposal)
}

fn newcomer(team: &Team) -> Seat {
    let seat = team.world.seat("new", team.server.to_str().unwrap());
    seat.ok(&["join"]);
    seat
}

/// The relations of the lanes that are not the same.
fn differences(found: &Value) -> Value {
    let lanes = found["lanes"].as_array().unwrap().iter();
    let lanes = lanes.filter(|lane| lane["relation"] != "same");
    lanes
        .map(|lane| json!([lane["member"], lane["relation"]]))
        .collect()
}

#[test]
fn a_new_clone_learns_from_a_checkpoint_what_the_server_hides() {
    let (team, _) = decided_and_seen();
    let same = newcomer(&team).ok(&["compare", "../seen.json"]);
    assert_eq!(same["relation"], "same");
    assert_eq!(same["checkpoint"]["signed_by"], "alice");

    // The server drops the last entry of the ledger. No other entry builds on it.
    let loaded = team.world.load(&team.server);
    let dag = loaded.tally.dag();
    let last = dag.entry(dag.childless().next().unwrap());
    let last = last.member.to_string();
    let lane = team.ledger_ref(&format!("lane/{last}"));
    let before = format!("{lane}~1");
    let update = ["update-ref", &lane, &before];
    team.world.git(&team.server, &update);
    let late = team.world.seat("late", team.server.to_str().unwrap());
    late.ok(&["join"]);
    let found = late.ok(&["compare", "../seen.json"]);
    assert_eq!(differences(&found), json!([[last, "behind"]]));
    // The member's key signs another entry in its place.
    let (_, commit) = team.world.forge(&team.server, &last, &[], vec![]);
    team.place(&last, commit);
    late.sync();
    let found = late.no(7, "SPLIT_VIEW", &["compare", "../seen.json"]);
    assert_eq!(differences(&found["data"]), json!([[last, "forked"]]));
    let mut lanes = found["data"]["lanes"].as_array().unwrap().iter();
    let lane = lanes.find(|lane| lane["member"] == last).unwrap();
    let there = &lane["fork"]["there"];
    assert_eq!(
        there["commit"],
        Value::Null,
        "no server has shown this entry"
    );
}

#[test]
fn a_new_clone_learns_from_a_checkpoint_that_main_was_moved_back() {
    let (team, proposal) = decided_and_seen();
    let main = "refs/heads/main";
    team.world
        .git(&team.server, &["update-ref", main, "main~1"]);
    let new = newcomer(&team);
    // All entries are there, so it looks as if the decision had not landed yet.
    new.verify();
    let found = new.no(7, "SPLIT_VIEW", &["compare", "../seen.json"]);
    let expected = json!([{"ref": main, "seen": proposal, "now": null}]);
    assert_eq!(found["data"]["set_back"], expected);
}
