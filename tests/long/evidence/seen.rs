//! What members sign about the values that their server shows, and what an auditor learns from it.

use serde_json::{Value, json};
use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Seat, Team, World, id};

pub(super) const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Audits the server from a new clone.
pub(super) fn audit(team: &Team, clone: &str) -> Value {
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat(clone, team.server.to_str().unwrap());
    auditor.ok(&["audit", "--genesis", &ledger])
}

pub(super) fn kinds(report: &Value) -> Vec<&str> {
    report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["kind"].as_str().unwrap())
        .collect()
}

pub(super) fn on_server(team: &Team, args: &[&str]) -> String {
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
fn a_mistyped_name_that_a_pattern_covers_fails_a_strict_verification() {
    let (team, _) = team();
    let alice = &team.seats[0];
    on_server(&team, &["tag", "v1", "main"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.sync();
    alice.ok(&["verify", "--strict", "main", "v1"]);
    assert_eq!(kinds(&alice.ok(&["verify", "main", "vl"])), ["missing"]);
    alice.no(7, "VERIFICATION_FAILED", &["verify", "--strict", "vl"]);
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
    let stale = auditor.no(1, "EXCHANGE_INCOMPLETE", &["audit", "--genesis", &ledger]);
    assert_eq!(kinds(&stale["data"]), ["ledger-damaged", "not-synced"]);
}

/// Creates a ledger whose only member is Alice, and returns its id.
pub(super) fn init(alice: &Seat, options: &[&str]) -> String {
    let key = alice.world.key("alice").display().to_string();
    let member = format!("--member=alice={key}.pub");
    let args = [
        "init",
        "--protect=main",
        "--as=alice",
        "--key",
        &key,
        &member,
    ];
    let created = alice.ok(&[&args, options].concat());
    created["ledger"].as_str().unwrap().to_owned()
}

#[test]
fn a_ledger_that_was_created_offline_starts_when_it_reaches_the_remote() {
    for repeats_init in [false, true] {
        let world = World::new();
        let server = world.server("server.git");
        let url = server.to_str().unwrap();
        let alice = world.seat("alice", url);
        alice.commit("old", "old");
        alice.git(&["push", "-q", "origin", "HEAD:refs/heads/main"]);
        let unfetched = slip(&world.seat("bob", url));
        let ledger = init(&alice, &["--local"]);
        if repeats_init {
            init(&alice, &[]);
        } else {
            alice.sync();
        }
        alice.ok(&["land", &alice.propose("first")]);
        let report = world
            .seat("auditor", url)
            .ok(&["audit", "--genesis", &ledger]);
        assert_eq!(report["verdict"], "verified");
        assert_eq!(report["accounts"][0]["start"], unfetched);
        assert_eq!(report["accounts"][0]["start_recorded_by"], "alice");
    }
}

#[test]
fn a_successor_has_a_start_and_its_weaker_charter_is_a_finding() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let last = alice.propose("last");
    team.seats[1].approve(&last);
    team.settle(&last);
    on_server(&team, &["tag", "old", "main"]);
    let ledger = init(
        alice,
        &["--succeeds=Bob has left.", "--protect=refs/tags/*"],
    );
    // This moves `main` away from its start, but is no bypass.
    alice.ok(&["land", &last]);
    alice.ok(&["switch-ledger", &ledger, "--accept"]);
    alice.ok(&["land", &alice.propose("next")]);
    assert_eq!(kinds(&audit(&team, "before")), ["rules-weakened"]);

    on_server(&team, &["tag", "forged", "old"]);
    let report = audit(&team, "after");
    assert_eq!(kinds(&report), ["bypass", "rules-weakened"]);
    assert_eq!(report["findings"][0]["ref"], "refs/tags/forged");
}

#[test]
fn only_an_earlier_decision_about_the_same_ref_excuses_a_sighting() {
    let (team, first) = team();
    let alice = &team.seats[0];
    let ledger = alice.git(&["config", "quorum.ledger"]);
    let value = on_server(&team, &["rev-parse", "main"]);
    let note = |branch: &str, time: u32| {
        let sighting =
            json!({"after": first, "ref": format!("refs/heads/{branch}"), "value": value});
        let noted = json!({"seen": {"sighting": sighting}, "time": time});
        let file = alice
            .dir
            .join(format!(".git/quorum/seen/{ledger}/{branch}.json"));
        std::fs::write(file, noted.to_string()).unwrap();
    };
    note("main", u32::MAX);
    note("release", u32::MAX);
    assert_eq!(kinds(&alice.ok(&["audit"])), ["sighting"]);
    note("main", 1);
    assert_eq!(kinds(&alice.ok(&["audit"])), ["sighting", "sighting"]);
}

#[test]
fn a_new_key_does_not_sign_what_its_clone_saw_before() {
    let (team, _) = team();
    let alice = &team.seats[0];
    slip(alice);
    alice.sync();
    on_server(&team, &["update-ref", "refs/heads/main", "main~"]);
    let key = team.world.key("alice-2").display().to_string();
    alice.ok(&["charter", "rotate", "alice", &format!("{key}.pub")]);
    alice.ok(&["join", "--as", "alice-2", "--key", &key]);
    team.decide("later");
    assert_eq!(sightings(alice), 1);
}
