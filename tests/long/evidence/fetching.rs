//! Audits judge what the remote has now, and say so if they cannot.

use testutils::fixtures::bypass::{slip, team};
use testutils::world::Team;

fn take_server_away(team: &Team) {
    std::fs::rename(&team.server, team.world.path("gone.git")).unwrap();
}

#[test]
fn a_bypass_on_the_server_fails_without_a_sync() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.ok(&["verify"]);
    slip(&team.world.seat("operator", team.server.to_str().unwrap()));
    alice.ok(&["verify", "--offline"]);
    alice.no(7, "VERIFICATION_FAILED", &["verify"]);
}

#[test]
fn after_a_failed_fetch_each_report_is_whole_and_stale_and_no_evidence_is_written() {
    let (team, _) = team();
    let alice = &team.seats[0];
    take_server_away(&team);
    for command in [
        "verify",
        "audit",
        "audit --format=csv",
        "audit --format=html",
        "audit --format=json",
    ] {
        let run = alice.sh(&format!("git quorum {command} >../report"));
        assert_eq!(run.code, 1, "{run:?}");
        let report = std::fs::read_to_string(alice.dir.join("../report")).unwrap();
        assert!(report.contains("STALE"), "{report}");
        let verdicts = ["Not verified", "not-verified"];
        assert!(verdicts.iter().any(|it| report.contains(it)), "{report}");
        alice.works(&format!("git quorum {command} --offline >../report"));
    }
    alice.no(1, "EXCHANGE_INCOMPLETE", &["export", "../evidence"]);
    alice.ok(&["export", "../evidence", "--offline"]);
}

#[test]
fn a_failed_fetch_hides_no_violation() {
    let (team, _) = team();
    let alice = &team.seats[0];
    slip(alice);
    alice.sync();
    take_server_away(&team);
    alice.no(7, "VERIFICATION_FAILED", &["verify"]);
}

#[test]
fn a_branch_without_decisions_passes_only_at_its_start() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let alice = &team.seats[0];
    alice.git(&["commit", "--allow-empty", "-m", "Own work"]);
    alice.ok(&["verify"]);
    slip(alice);
    let failed = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    assert_eq!(failed["data"]["verdict"], "not-verified");
}
