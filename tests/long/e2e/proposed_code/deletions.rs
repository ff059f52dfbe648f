//! The deletion of a protected ref lands like any other change.

use testutils::world::{Team, id};

/// Returns a team of two with tests, and a proposal to delete its tag `v1`.
fn team_that_deletes_a_tag() -> (Team, String) {
    let options = ["--check", "true", "--protect", "refs/tags/*"];
    let team = Team::with_options(&["alice", "bob"], &options);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let onto = ["--onto", "refs/tags/v1", "-m", "v1"];
    alice.commit("a", "a");
    for ref_options in [&["--onto", "main"][..], &onto] {
        bob.approve(&id(&alice.ok(&[&["propose"], ref_options].concat())));
        work(&team);
    }
    assert!(has_tag(&team));
    let deletion = id(&alice.ok(&[&["propose", "--delete"][..], &onto].concat()));
    (team, deletion)
}

fn work(team: &Team) {
    for seat in team.seats.iter().cycle().take(6) {
        seat.works("git quorum watch --checks --land --once");
    }
}

fn has_tag(team: &Team) -> bool {
    !team.world.git(&team.server, &["tag"]).is_empty()
}

#[test]
fn watchers_pass_and_land_a_deletion_and_the_audit_has_nothing_against_it() {
    let (team, deletion) = team_that_deletes_a_tag();
    team.seats[1].approve(&deletion);
    work(&team);
    assert!(!has_tag(&team));
    team.seats[1].ok(&["verify", "--strict"]);
}

#[test]
fn git_fetch_works_while_the_server_still_has_the_deleted_tag() {
    let (team, deletion) = team_that_deletes_a_tag();
    let bob = &team.seats[1];
    bob.works("git quorum install && git fetch -q --tags");
    bob.approve(&deletion);
    bob.ok(&["check", &deletion, "tests"]);
    team.settle(&deletion);
    bob.works("git quorum sync && git tag -d v1 && git fetch -q");
    assert!(has_tag(&team));
}

#[test]
fn git_fetch_prunes_a_deleted_tag_before_it_has_the_decision() {
    let (team, deletion) = team_that_deletes_a_tag();
    let reader = team.world.seat("reader", team.server.to_str().unwrap());
    reader.works("git quorum join && git quorum install && git fetch -q --tags");
    team.seats[1].approve(&deletion);
    work(&team);
    reader.works("git fetch -q --prune --prune-tags");
    assert_eq!(reader.git(&["tag"]), "");
}
