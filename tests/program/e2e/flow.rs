//! A charter with a step that nobody can take is refused. `docs/reference/charters/` has the stories of others.

use testutils::world::{Team, World};

#[test]
fn a_charter_under_which_nothing_can_be_decided_is_not_proposed() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let alice = &team.seats[0];
    let toml = alice.run(&["charter", "show", "--toml"]).out;
    let dead = toml.replace("own_approval_counts = true", "own_approval_counts = false");
    std::fs::write(alice.dir.join("next.toml"), dead).unwrap();
    let checked = alice.no(2, "BAD_CHARTER", &["flow", "--check", "next.toml"]);
    assert_eq!(checked["data"]["check"]["findings"][0]["kind"], "dead");
    let propose = ["charter", "propose", "--file", "next.toml", "-m", "x"];
    alice.no(2, "BAD_CHARTER", &propose);
    assert_eq!(alice.ok(&["log"])["entries"].as_array().unwrap().len(), 1);
}

#[test]
fn no_ledger_is_founded_in_which_nothing_can_be_decided() {
    let world = World::new();
    let alice = world.seat("alice", world.server("server.git").to_str().unwrap());
    alice.commit("a", "a");
    let key = world.key("alice").display().to_string();
    let member = format!("alice={key}.pub");
    let init = ["init", "--as", "alice", "--key", &key, "--protect", "main"];
    let alone = ["--member", &member, "--no-own-approval"];
    alice.no(2, "BAD_CHARTER", &[&init[..], &alone].concat());
    assert_eq!(alice.git(&["for-each-ref", "refs/quorum/"]), "");
}
