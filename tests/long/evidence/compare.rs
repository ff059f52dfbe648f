//! The long stories that go with `tests/program/evidence/compare.rs`.

use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use serde_json::{Value, json};
use testutils::fixtures::evidence::files;
use testutils::lab::{approve, prevote, review};
use testutils::world::{Seat, Team};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Copies the server. Dave's key then signs one entry on each of the two. Returns the copy and the
/// ids of the entries.
fn split(team: &Team, said: [Statement; 2]) -> (PathBuf, [EntryId; 2]) {
    let world = &team.world;
    let copy = world.path("copy.git");
    world.git(
        &world.path(""),
        &["clone", "-q", "--mirror", "server.git", "copy.git"],
    );
    let genesis = world.load(&team.server).tally.dag().ledger();
    let lane = team.ledger_ref("lane/dave");
    let sign = |server: &PathBuf, said: Statement| {
        let parents = [genesis, said.proposal().unwrap()];
        let (id, commit) = world.forge(server, "dave", &parents, vec![said]);
        world.git(server, &["update-ref", &lane, &commit.to_string()]);
        id
    };
    let [here, there] = said;
    let ids = [sign(&team.server, here), sign(&copy, there)];
    (copy, ids)
}

/// The lane of a member in an answer.
fn lane<'a>(data: &'a Value, member: &str) -> &'a Value {
    let mut lanes = data["lanes"].as_array().unwrap().iter();
    lanes.find(|lane| lane["member"] == member).unwrap()
}

fn compare_with(seat: &Seat, copy: &Path) -> Value {
    let before = files(&seat.dir);
    let found = seat.no(7, "SPLIT_VIEW", &["compare", copy.to_str().unwrap()]);
    assert!(
        files(&seat.dir) == before,
        "the comparison changed something"
    );
    found["data"].clone()
}

#[test]
fn a_lane_that_is_shown_differently_to_two_clones_is_proved_by_two_entries() {
    let team = Team::with_seats(&MEMBERS, 3);
    let alice = &team.seats[0];
    let proposal: EntryId = alice.propose("one").parse().unwrap();
    let said = [approve(proposal), review(proposal, Verdict::Reject)];
    let (copy, [here, there]) = split(&team, said);
    alice.sync();

    let found = compare_with(alice, &copy);
    assert_eq!(found["relation"], "forked");
    assert_eq!(lane(&found, "alice")["relation"], "same");
    let fork = &lane(&found, "dave")["fork"];
    assert_eq!(fork["here"]["entry"], json!(here));
    assert_eq!(fork["there"]["entry"], json!(there));
    // Two machines of one member can do that.
    assert_eq!(found["faults"]["shown"], json!([]));

    // Another command keeps the evidence. This also shows that the check above would notice a
    // change.
    let before = files(&alice.dir);
    let keep = ["faults", "--remote", copy.to_str().unwrap()];
    alice.run(&keep);
    assert!(files(&alice.dir) != before);
}

#[test]
fn votes_that_contradict_each_other_only_in_two_copies_convict_their_member() {
    let team = Team::with_seats(&MEMBERS, 3);
    let rivals = team
        .rivals()
        .map(|proposal| proposal.parse::<EntryId>().unwrap());
    let (copy, _) = split(&team, rivals.map(|proposal| prevote(proposal, 0)));
    let alice = &team.seats[0];
    alice.sync();
    let convicted = |data: &Value| {
        let faults = data["faults"]["shown"].as_array().unwrap().iter();
        let kinds = faults.map(|fault| format!("{}: {}", fault["member"], fault["kind"]));
        kinds.collect::<Vec<_>>()
    };
    let both = "\"dave\": \"equivocation\"".to_owned();
    let known = alice.no(7, "FAULTS", &["faults"]);
    assert!(!convicted(&known["data"]).contains(&both), "{known}");
    let found = compare_with(alice, &copy);
    assert!(convicted(&found).contains(&both), "{found}");
}

#[test]
fn a_copy_that_is_behind_or_ahead_contradicts_nothing() {
    let team = Team::with_seats(&MEMBERS, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.propose("one");
    assert_eq!(alice.ok(&["compare", "origin"])["relation"], "same");
    let found = alice.ok(&["compare", "../bob"]);
    assert_eq!(found["relation"], "ahead");
    // The proposal, and its approval.
    assert_eq!(lane(&found, "alice")["only_here"], 2);
    let found = bob.ok(&["compare", "origin"]);
    assert_eq!(found["relation"], "behind");
    bob.sync();
    assert_eq!(bob.ok(&["compare", "../alice"])["relation"], "same");

    team.world.server("empty.git");
    alice.no(3, "NO_LEDGER", &["compare", "../empty.git"]);
    alice.no(3, "NO_REMOTE", &["compare", "nowhere"]);
}

#[test]
fn bytes_that_nobody_signed_damage_a_copy_and_accuse_nobody() {
    let team = Team::with_seats(&MEMBERS, 2);
    let alice = &team.seats[0];
    let (world, lane_of_bob) = (&team.world, team.ledger_ref("lane/bob"));
    bob_signs_something(&team);
    alice.sync();
    let raw = world.git(&team.server, &["cat-file", "commit", &lane_of_bob]);
    let altered = format!("{raw}\n").replace("\"seq\":1", "\"seq\":2");
    let altered = world.store(&team.server, "commit", altered.as_bytes());
    world.git(&team.server, &["update-ref", &lane_of_bob, &altered]);

    let found = alice.no(7, "FAULTS", &["compare", "origin"]);
    let data = &found["data"];
    assert_eq!(data["damaged"][0]["ref"], json!(lane_of_bob));
    assert_eq!(data["relation"], "ahead", "{data}");
    assert_eq!(data["faults"]["shown"], json!([]));
}

/// Gives Bob's lane its first entry.
fn bob_signs_something(team: &Team) {
    let proposal = team.seats[0].propose("one");
    team.seats[1].approve(&proposal);
}
