//! Tests what `propose` does about overrides and objections.

use serde_json::json;
use testutils::world::{Team, id};

#[test]
fn only_a_holder_proposes_with_an_override_and_a_stacked_change_keeps_it() {
    let team = Team::with_options(&["alice", "bob"], &["--override", "alice"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    bob.commit("b", "b");
    let known = bob.sync()["known"].clone();
    bob.no(6, "WOULD_NOT_COUNT", &["propose", "-m", "b", "--override"]);
    assert_eq!(bob.ok(&["status"])["entries"], known);

    alice.commit("a", "a");
    let propose = ["propose", "-m", "Urgent", "--override"];
    let lower = alice.ok(&propose);
    assert_eq!(lower["proposal"]["overridden_by"], json!(["alice"]));
    assert_eq!(alice.ok(&propose)["entries"], json!([]));
    alice.commit("c", "c");
    let upper = id(&alice.ok(&propose));
    team.settle(&id(&lower));
    let status = alice.ok(&["status", &upper]);
    assert_eq!(status["proposal"]["overridden_by"], json!(["alice"]));
}

#[test]
fn the_owner_of_a_clone_overrides_what_its_author_has_proposed_offline() {
    let team = Team::with_options(&["alice", "bob"], &["--override", "alice"]);
    let bob = &team.seats[1];
    let key = bob.world.key("alice");
    bob.git(&["config", "quorum.owner", "alice"]);
    bob.git(&["config", "quorum.ownerKey", key.to_str().unwrap()]);
    bob.commit("b", "b");
    let proposed = bob.ok(&["propose", "-m", "Urgent", "--override", "--local"]);
    assert_eq!(proposed["proposal"]["proposer"], "bob");
    assert_eq!(proposed["proposal"]["overridden_by"], json!(["alice"]));
}

#[test]
fn an_objection_passes_to_the_replacement_of_a_withdrawn_proposal() {
    let team = Team::with_options(&["alice", "bob"], &["--objections"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let old = alice.propose("a");
    bob.ok(&["reject", &old, "-m", "no"]);
    alice.ok(&["withdraw", &old]);
    alice.commit("a", "revised");
    let run = alice.run(&["propose", "--replaces", &old]);
    let told = format!("objection of bob to {} has passed", &old[..12]);
    assert!(run.err.contains(&told), "{run:?}");
    let again = alice.ok(&["propose", "--replaces", &old]);
    assert_eq!(again["entries"], json!([]));
    assert_eq!(again["proposal"]["objections"][0]["member"], "bob");
}
