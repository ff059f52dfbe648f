//! What members sign about the values that their server shows, and what an auditor learns from it.

use serde_json::{Value, json};
use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Audits the server from a new clone.
fn audit(team: &Team, clone: &str) -> Value {
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat(clone, team.server.to_str().unwrap());
    auditor.ok(&["audit", "--genesis", &ledger])
}

fn kinds(report: &Value) -> Vec<&str> {
    report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["kind"].as_str().unwrap())
        .collect()
}

fn on_server(team: &Team, args: &[&str]) -> String {
    team.world.git(&team.server, args)
}

fn sightings(seat: &Seat) -> usize {
    seat.git(&["log", "--all", "--format=%B"])
        .matches("saw an undecided value: ")
        .count()
}

#[test]
fn an_undone_bypass_is_a_claim_of_one_witness_and_a_finding_of_two() {
    let team = Team::new(&FOUR);
    team.decide("first");
    let good = on_server(&team, &["rev-parse", "main"]);
    for (witness, kind, verdict) in [(1, "claim", "verified"), (2, "sighting", "with-exceptions")] {
        let seat = &team.seats[witness];
        slip(seat);
        seat.sync();
        seat.commit("more", kind);
        seat.git(&["push", "-q", "origin", "HEAD:main"]);
        seat.sync();
        assert_eq!(sightings(seat), witness, "a second value adds none");
        on_server(&team, &["update-ref", "refs/heads/main", &good]);
        let report = audit(&team, kind);
        assert_eq!(kinds(&report), [kind]);
        assert_eq!(report["verdict"], verdict);
    }
    let alice = &team.seats[0];
    alice.sync();
    alice.ok(&["verify"]);
    alice.no(7, "VERIFICATION_FAILED", &["verify", "--strict"]);
    let later = team.decide("later");
    alice.ok(&["verify", "--strict", "--from", &later]);
}

#[test]
fn a_clone_that_cannot_sign_keeps_its_sighting() {
    let team = Team::of_version_1(&["alice"]);
    team.decide("first");
    let alice = &team.seats[0];
    slip(alice);
    alice.sync();
    on_server(&team, &["update-ref", "refs/heads/main", "main~"]);
    alice.sync();
    assert_eq!(sightings(alice), 0);
    assert_eq!(kinds(&alice.ok(&["audit"])), ["sighting"]);
}

#[test]
fn a_restored_backup_causes_no_sighting() {
    let (team, _) = team();
    let backup = on_server(
        &team,
        &["for-each-ref", "--format=update %(refname) %(objectname)"],
    ) + "\n";
    team.decide("second");
    team.world
        .git_with(&team.server, &["update-ref", "--stdin"], backup.as_bytes());
    team.sync(2);
    assert_eq!(sightings(&team.seats[0]), 0);
    assert_eq!(kinds(&audit(&team, "auditor")), ["not-landed"]);
}

#[test]
fn a_small_start_tells_a_forged_tag_from_many_old_ones() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let create = |numbers: std::ops::Range<usize>| {
        let lines = String::from_iter(numbers.map(|it| format!("create refs/tags/v{it} main\n")));
        team.world
            .git_with(&team.server, &["update-ref", "--stdin"], lines.as_bytes());
    };
    create(0..300);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.sync();
    assert_eq!(alice.ok(&["verify", "--strict"])["findings"], json!([]));

    create(999..1000);
    let report = audit(&team, "auditor");
    assert_eq!(kinds(&report), ["bypass"]);
    assert_eq!(report["findings"][0]["ref"], "refs/tags/v999");

    create(1000..1040);
    team.sync(2);
    assert_eq!(sightings(alice), 16);
    assert!(
        kinds(&alice.ok(&["audit"])).contains(&"missing"),
        "some groups have two new tags"
    );
}

#[test]
fn approvers_who_see_another_start_outweigh_the_proposer() {
    let team = Team::new(&FOUR);
    team.decide("first");
    let charter = id(&team.seats[0].ok(&["charter", "protect", "refs/heads/release"]));
    on_server(&team, &["branch", "release", "main"]);
    for seat in &team.seats[1..3] {
        seat.sync();
        let shown = seat.ok(&["charter", "show", &charter]);
        seat.ok(&[
            "approve",
            &charter,
            "--seen",
            shown["digest"].as_str().unwrap(),
        ]);
    }
    team.settle(&charter);
    let report = audit(&team, "auditor");
    assert_eq!(kinds(&report), ["claim"]);
    assert_eq!(
        report["accounts"][1]["start"],
        on_server(&team, &["rev-parse", "main"])
    );
}

#[test]
fn a_ledger_that_the_server_has_dropped_is_a_finding() {
    let (team, _) = team();
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
    assert_eq!(
        auditor.ok(&["audit", "--genesis", &ledger])["verdict"],
        "verified"
    );
    let all = on_server(
        &team,
        &["for-each-ref", "--format=delete %(refname)", "refs/quorum"],
    ) + "\n";
    team.world
        .git_with(&team.server, &["update-ref", "--stdin"], all.as_bytes());
    assert_eq!(
        kinds(&auditor.ok(&["audit", "--genesis", &ledger])),
        ["ledger-damaged", "not-synced"]
    );
}
