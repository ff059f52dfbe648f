//! What was approved under an earlier ledger or an earlier protection stays approved.

use testutils::fixtures::bypass::team;
use testutils::world::{Seat, Team, id};

use super::seen::{init, kinds, on_server};

/// Lets Alice go on alone. Returns her clone and the new ledger.
fn succeed(team: &Team) -> (Seat, String) {
    let old = team.seats[0].git(&["config", "quorum.ledger"]);
    let alice = team.world.seat("alice", team.server.to_str().unwrap());
    alice.ok(&["join", "--genesis", &old]);
    let new = init(
        &alice,
        &["--succeeds=Bob has left.", "--protect=refs/tags/*"],
    );
    alice.ok(&["switch-ledger", &new, "--accept"]);
    alice.join("alice");
    (alice, new)
}

#[test]
fn a_stolen_key_backs_nothing_even_if_the_server_hides_the_handover() {
    let team = Team::new(&["bob"]);
    team.decide("first");
    let thief = team.seats[0].elsewhere("thief", &team.server, false);
    thief.join("bob");
    let backup = on_server(
        &team,
        &["for-each-ref", "--format=update %(refname) %(objectname)"],
    ) + "\n";
    team.decide("second");
    let (_, new) = succeed(&team);
    team.world
        .git_with(&team.server, &["update-ref", "--stdin"], backup.as_bytes());
    thief.ok(&["land", &thief.propose("evil")]);

    let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
    let verify = [
        "verify",
        "--genesis",
        &new,
        "--backed",
        "main",
        "--at",
        "HEAD",
    ];
    auditor.no(7, "VERIFICATION_FAILED", &verify);
    let report = auditor.ok(&["audit", "--commits", "--genesis", &new]);
    assert_eq!(report["commits"][0]["title"], "evil");
    assert_ne!(report["commits"][0]["status"], "approved");
}

#[test]
fn a_successor_and_the_ledger_before_it_accept_each_others_decisions() {
    let team = Team::new(&["bob"]);
    let bob = &team.seats[0];
    bob.ok(&["charter", "protect", "refs/tags/*"]);
    team.decide("first");
    let first = on_server(&team, &["rev-parse", "main"]);
    team.decide("second");
    let old = bob.git(&["config", "quorum.ledger"]);

    let (alice, new) = succeed(&team);
    alice.ok(&["verify", "--backed", "origin/main"]);

    alice.ok(&["land", &alice.propose("third")]);
    alice.ok(&["verify", "main", "--at", &first]);

    let tag = alice.ok(&["propose", "HEAD", "--onto=refs/tags/v2", "-m", "v2"]);
    alice.ok(&["land", &id(&tag)]);
    let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
    let report = auditor.ok(&["audit", "--genesis", &new, "--earlier", &old]);
    assert_eq!(kinds(&report), [""; 0]);
}

#[test]
fn a_ref_keeps_its_approvals_when_its_protection_ends() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.ok(&["charter", "unprotect", "refs/heads/main"]);
    alice.git(&["fetch", "-q", "origin"]);
    alice.ok(&["why", "origin/main", "--ref", "main"]);
    let report = alice.ok(&["audit", "--ref", "main"]);
    assert_eq!(report["accounts"][0]["counts"]["approved"], 1);

    alice.ok(&["charter", "protect", "refs/heads/main"]);
    let ledger = alice.git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
    let printed = auditor.works(&format!("git quorum verify --genesis {ledger} 2>&1"));
    assert!(!printed.contains("no decision about"), "{printed}");
}

#[test]
fn an_earlier_decision_backs_neither_a_rollback_nor_a_commit_that_the_ref_has_lost() {
    let (team, _) = team();
    let alice = &team.seats[0];
    team.decide("second");
    let second = on_server(&team, &["rev-parse", "main"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.ok(&["charter", "unprotect", "refs/heads/main"]);
    on_server(&team, &["update-ref", "refs/heads/main", "main~"]);
    alice.ok(&["charter", "protect", "refs/heads/main"]);
    alice.sync();
    alice.no(
        7,
        "VERIFICATION_FAILED",
        &["verify", "--backed", "origin/main"],
    );
    alice.no(
        7,
        "VERIFICATION_FAILED",
        &["verify", "--backed", "main", "--at", &second],
    );
}
