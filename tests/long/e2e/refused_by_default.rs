//! Commands that could do harm with only a warning do the safe thing, or stop.

use testutils::world::{Team, id};

#[test]
fn a_token_in_the_evidence_stays_out_of_the_ledger() {
    let team = Team::with_options(&["alice", "bob"], &["--check", "true"]);
    let bob = &team.seats[1];
    let token = format!("ghp_{}", "aB3x".repeat(9));
    let evidence = format!("curl -H 'Authorization: {token}' example.org");
    let change = team.seats[0].propose("a");
    bob.ok(&["approve", &change, "--evidence", &evidence]);
    bob.ok(&["check", &change, "tests", "--evidence", &evidence]);
    let ledger = team.world.git(&team.server, &["log", "--all"]);
    assert_eq!(ledger.matches("curl -H").count(), 2);
    assert!(!ledger.contains(&token));
}

#[test]
fn a_successor_keeps_the_requirements_and_the_protected_refs() {
    let options = ["--format", "5", "--protect", "refs/tags/*"];
    let team = Team::with_options(&["alice", "bob"], &options);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let rule = id(&alice.ok(&["charter", "require", "owner", "--member", "alice"]));
    bob.approve(&rule);
    team.settle(&rule);
    let init = |member: &str| {
        let key = team.world.key(member).display().to_string();
        format!(
            "git quorum init --succeeds Gone. --protect main --as {member} --key {key} \
             --member {member}={key}.pub"
        )
    };
    let without_owner = bob.sh(&init("bob"));
    assert!(
        without_owner.code == 2 && without_owner.err.contains("--charter"),
        "{without_owner:?}"
    );

    alice.works(&init("alice"));
    let new = alice.git(&[
        "for-each-ref",
        "--format=%(refname:lstrip=2)",
        "refs/quorum-successor",
    ]);
    let shown = alice.run(&["switch-ledger", &new]).out;
    assert!(shown.contains("would continue"), "{shown}");
    assert!(
        !shown.contains("DROPS") && !shown.contains("NO LONGER"),
        "{shown}"
    );
}
