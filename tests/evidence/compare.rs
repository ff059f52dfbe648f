//! `git quorum compare` finds copies that contradict each other. It accuses nobody without a
//! signature.

use std::path::{Path, PathBuf};

use git_quorum::audit::{LaneComparison, Relation, compare_lanes};
use git_quorum::id::EntryId;
use git_quorum::ledger::{Statement, Verdict};
use serde_json::{Value, json};

use crate::evidence::files;
use crate::lab::{Lab, approve, prevote, review};
use crate::world::{Seat, Team};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Compares two copies whose lanes end at these entries. Returns the lane of a member.
fn lane_of(lab: &Lab, member: &str, here: &[EntryId], there: &[EntryId]) -> LaneComparison {
    let dag = lab.tally.dag();
    let places = |ids: &[EntryId]| -> Vec<_> {
        let found = ids.iter().map(|id| dag.find(*id).unwrap());
        found.collect()
    };
    let mut lanes = compare_lanes(dag, &places(here), &places(there)).into_iter();
    lanes.find(|lane| lane.member.as_str() == member).unwrap()
}

#[test]
fn a_lane_is_forked_if_each_copy_has_entries_of_it_that_the_other_lacks() {
    let mut lab = Lab::new(&["alice", "bob"]);
    let genesis = lab.ledger;
    let mut entry = |member: &str, parents: &[EntryId]| lab.entry(member, genesis, parents, vec![]);
    let first = entry("alice", &[genesis]);
    let left = entry("alice", &[first]);
    let left_end = entry("alice", &[left]);
    let right = entry("alice", &[first]);
    let joined = entry("alice", &[left_end, right]);
    let by_bob = entry("bob", &[genesis, left]);

    let alice = |here: &[EntryId], there: &[EntryId]| {
        let lane = lane_of(&lab, "alice", here, there);
        assert_eq!(lane.fork.is_some(), lane.relation == Relation::Forked);
        (lane.relation, lane.only_here, lane.only_there)
    };
    assert_eq!(alice(&[left], &[left]), (Relation::Same, 0, 0));
    assert_eq!(alice(&[first], &[left_end]), (Relation::Behind, 0, 2));
    assert_eq!(alice(&[left_end], &[first]), (Relation::Ahead, 2, 0));
    assert_eq!(alice(&[left_end], &[right]), (Relation::Forked, 2, 1));
    // A copy that has both branches contradicts no other copy.
    assert_eq!(alice(&[right], &[joined]), (Relation::Behind, 0, 3));
    assert_eq!(alice(&[left, right], &[right]), (Relation::Ahead, 1, 0));
    // An entry of another member also shows what it builds on.
    assert_eq!(alice(&[by_bob], &[right]), (Relation::Forked, 1, 1));

    let fork = lane_of(&lab, "alice", &[left_end], &[right]).fork.unwrap();
    assert_eq!((fork.here.entry, fork.there.entry), (left, right));
}

#[test]
fn a_whole_copy_is_forked_if_one_lane_is() {
    use Relation::{Ahead, Behind, Forked, Mixed, Same};
    for (lanes, whole) in [
        (&[][..], Same),
        (&[Same, Same], Same),
        (&[Same, Behind], Behind),
        (&[Ahead, Same], Ahead),
        (&[Behind, Ahead], Mixed),
        (&[Behind, Forked, Ahead], Forked),
    ] {
        assert_eq!(Relation::of_lanes(lanes.iter().copied()), whole);
    }
}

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
#[ignore = "takes long"]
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
#[ignore = "takes long"]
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
#[ignore = "takes long"]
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
#[ignore = "takes long"]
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
