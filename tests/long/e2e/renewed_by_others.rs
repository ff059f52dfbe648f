//! Tests that a change lands although its author has gone, and what its commit looks like.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::json;
use testutils::fixtures::checks::{pass_by_hand, try_to_pass_by_hand};
use testutils::world::{Team, id};

const THREE: [&str; 3] = ["alice", "bob", "carol"];

/// Carol's change has its approvals, and has lost its slot. She has not synced since.
fn overtaken(rules: &[&str]) -> (Team, String) {
    let team = Team::with_options(&THREE, rules);
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    carol.git(&["checkout", "-q", "--detach", "origin/main"]);
    carol.commit("left", "left");
    let author = [
        "--author=Carol Ü <carol@example.org>",
        "--date=1700000000 +0530",
    ];
    carol.git(&[&["commit", "-q", "--amend", "-m", "Leave"][..], &author].concat());
    let left = id(&carol.ok(&["propose", "-m", "Leave"]));
    let first = alice.propose("first");
    bob.approve(&first);
    try_to_pass_by_hand(bob, &first);
    for seat in [alice, bob, alice] {
        seat.run(&["land"]);
    }
    bob.approve(&left);
    (team, left)
}

#[test]
fn another_member_cherry_picks_the_change_and_its_author_cannot_pass_the_check() {
    let (team, left) = overtaken(&["--history", "linear", "--check", "true"]);
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    assert_eq!(bob.state(&left), "queued");
    bob.git(&["config", "quorum.patience", "0"]);
    let renewal = bob.sync()["renewed"][0].take();
    assert_eq!(
        [&renewal["proposer"], &renewal["renewed_by"]],
        ["carol", "bob"]
    );
    bob.git(&["config", "--unset", "quorum.patience"]);

    assert_eq!(carol.sync()["renewed"], json!([]));
    assert_eq!(
        id(&carol.ok(&["propose", "--replaces", &left])),
        id(&renewal)
    );
    let refused = try_to_pass_by_hand(carol, &id(&renewal));
    assert!(refused.out.contains("WOULD_NOT_COUNT"), "{refused:?}");
    pass_by_hand(bob, &id(&renewal));
    for seat in [alice, bob, alice] {
        seat.run(&["land"]);
    }
    assert_eq!(alice.state(&left), "landed");
    let on_server = |args: &[&str]| team.world.git(&team.server, args);
    assert_eq!(
        on_server(&["log", "--format=%s", "main"]),
        "Leave\nfirst\nreadme"
    );
    assert_eq!(
        on_server(&[
            "log",
            "-1",
            "--date=raw",
            "--format=%an <%ae> %ad %cn",
            "main"
        ]),
        "Carol Ü <carol@example.org> 1700000000 +0530 git-quorum"
    );
    on_server(&["fsck", "--strict"]);
    alice.verify();
}

#[test]
fn a_wrong_renewal_by_another_member_holds_nothing_up() {
    let (team, left) = overtaken(&["--format", "3"]);
    let (world, server, carol) = (&team.world, &team.server, &team.seats[2]);
    let first: EntryId = left.parse().unwrap();
    let tally = world.load(server).tally;
    let base = tally.slot_for_renewal(first).unwrap().base;
    let lie = RefProposal {
        base,
        from: tally.ref_change(base).unwrap().to,
        renews: Some(first),
        ..tally.ref_change(first).unwrap().clone()
    };
    let parents = ["bob", "alice", "carol"].map(|name| world.tip(server, name));
    let (lie, commit) = world.forge(server, "bob", &parents, vec![Statement::Propose(lie)]);
    team.place("bob", commit);
    assert!(world.load(server).tally.is_accepted(lie));

    team.seats[0].sync();
    assert_eq!(team.seats[0].state(&left), "queued");
    let renewal = id(&carol.sync()["renewed"][0]);
    team.settle(&renewal);
    assert!(
        world
            .load(server)
            .tally
            .is_decided(renewal.parse().unwrap())
    );
}

#[test]
fn before_format_3_only_the_author_renews() {
    let (team, left) = overtaken(&[]);
    team.patience("0");
    assert_eq!(team.seats[1].sync()["renewed"], json!([]));
    assert_eq!(team.seats[2].sync()["renewed"][0]["change_id"], left);
}
