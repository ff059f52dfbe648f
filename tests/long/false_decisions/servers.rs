//! Tests servers that hide entries or show other values than before, with and without a member's
//! help.

use std::collections::BTreeSet;

use ed25519_dalek::Signer as _;
use git_quorum_core::consensus::{agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Precommit, RefProposal, Round, Statement, Verdict};
use serde_json::json;
use testutils::lab::{approve, name, prevote, review, signing_key};
use testutils::world::{Seat, Team, id};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Makes one landed decision by alice, bob and carol.
fn decided() -> (Team, String) {
    let team = Team::with_seats(&MEMBERS, 3);
    let proposal = team.decide("one");
    team.sync(1);
    (team, proposal)
}

fn newcomer(team: &Team, name: &str) -> Seat {
    let seat = team.world.seat(name, team.server.to_str().unwrap());
    seat.ok(&["join"]);
    seat
}

/// Moves every lane on the server back to its last entry that does not know this entry.
fn hide(team: &Team, hidden: EntryId) {
    let tally = team.world.load(&team.server).tally;
    let dag = tally.dag();
    let hidden = dag.find(hidden).unwrap();
    for member in &MEMBERS[..3] {
        let mut tip = dag.tips(&name(member))[0];
        while dag.reaches(hidden, tip) {
            tip = dag.entry(tip).parents[0];
        }
        team.place(member, dag.entry(tip).oid);
    }
}

/// The server hides a precommit and all entries that know it, so the decision is not visible. A
/// clone that saw the decision keeps it. A clone that did not sees that no decision backs main. The
/// next member that syncs restores the entries.
#[test]
fn a_server_that_hides_votes_takes_no_decision_from_a_clone_that_saw_them() {
    let (team, proposal) = decided();
    let decision = team
        .world
        .load(&team.server)
        .tally
        .decision(proposal.parse().unwrap())
        .unwrap();
    hide(&team, decision.precommits[&name("carol")]);

    let late = newcomer(&team, "late");
    assert_eq!(
        late.state(&proposal),
        "approved",
        "main has its value, and the votes for it are missing"
    );
    let found = late.no(7, "VERIFICATION_FAILED", &["verify", "--backed"]);
    assert!(
        found["message"]
            .as_str()
            .unwrap()
            .contains("refs/heads/main"),
        "{found}"
    );

    let alice = &team.seats[0];
    let (_, noted) = alice.noted(&["sync"]);
    assert!(noted.contains("lane of carol"), "{noted}");
    assert_eq!(alice.state(&proposal), "landed");
    late.ok(&["sync"]);
    late.verify();
}

/// Dave's lane held an approval. The server removes it, and Dave grows another branch. A clone
/// that saw the approval keeps both branches, and no decision is in doubt.
#[test]
fn a_clone_keeps_both_branches_of_a_lane_that_a_server_replaced() {
    let (team, proposal) = decided();
    let (world, server) = (&team.world, &team.server);
    let next = team.seats[0].propose("two");
    let voted: EntryId = next.parse().unwrap();
    let genesis = world.load(server).tally.dag().ledger();
    let (_, first) = world.forge(server, "dave", &[genesis, voted], vec![approve(voted)]);
    team.place("dave", first);
    team.seats[1].sync();
    let (_, second) = world.forge(
        server,
        "dave",
        &[genesis, voted],
        vec![review(voted, Verdict::Reject)],
    );
    team.place("dave", second);

    let bob = &team.seats[1];
    let (_, noted) = bob.noted(&["sync"]);
    assert!(noted.contains("The lane of dave is forked"), "{noted}");
    assert_eq!(
        bob.ok(&["status"])["forks"],
        json!([{"member": "dave", "tips": 2}])
    );
    assert_eq!(
        bob.ok(&["status"])["evidence"]["shown"],
        json!([]),
        "two reviews are no fault"
    );
    assert_eq!(bob.state(&proposal), "landed");
    let late = newcomer(&team, "late");
    assert_eq!(late.state(&proposal), "landed");
    assert_eq!(
        late.ok(&["show", &next])["id"],
        json!(id(&bob.ok(&["show", &next])))
    );
}

/// The server hides the charter change. A new clone believes that the old charter is in force, and
/// sees that later decisions are not backed.
#[test]
fn a_server_that_hides_a_charter_change_backs_no_later_decision() {
    let (team, _) = decided();
    let lanes = team.ledger_ref("lane/");
    let listing = |team: &Team| {
        team.world.git(
            &team.server,
            &["for-each-ref", "--format=%(refname) %(objectname)", &lanes],
        )
    };
    let before = listing(&team);
    let alice = &team.seats[0];
    let shown = alice.run(&["charter", "show", "--toml"]).out;
    let file = team.world.path("charter.toml");
    std::fs::write(
        &file,
        shown.replace("protect = [", "protect = [\"refs/tags/v*\", "),
    )
    .unwrap();
    let change = id(&alice.ok(&[
        "charter",
        "propose",
        "--file",
        file.to_str().unwrap(),
        "-m",
        "tags",
    ]));
    team.seats[1..]
        .iter()
        .for_each(|seat| drop(seat.approve(&change)));
    team.settle(&change);
    let two = team.decide("two");
    for line in before.lines() {
        let (name, oid) = line.split_once(' ').unwrap();
        team.world.git(&team.server, &["update-ref", name, oid]);
    }
    let late = newcomer(&team, "late");
    late.no(7, "VERIFICATION_FAILED", &["verify"]);
    // A clone that saw the change reports what the server hides.
    let (_, noted) = alice.noted(&["sync"]);
    assert!(noted.contains("lane of"), "{noted}");
    assert_ne!(
        alice.ok(&["status"])["charter"],
        late.ok(&["status"])["charter"]
    );
    assert_eq!(alice.state(&two), "landed");
    late.ok(&["sync"]);
    late.verify();
    assert_eq!(
        late.state(&two),
        "landed",
        "a member that has the entries brings them back"
    );
}

/// Members whose tools look at nothing decide a proposal that says something else than its commits
/// hold. `verify` reports it, and `land` refuses to move the ref.
#[test]
fn a_decision_that_does_not_match_its_commits_is_reported() {
    let team = Team::with_seats(&MEMBERS, 1);
    let (world, server) = (&team.world, &team.server);
    let alice = &team.seats[0];
    let honest = alice.propose("one");
    alice.sync();
    let shown = alice.ok(&["show", &honest]);
    let loaded = world.load(server);
    let Some(content) = loaded.tally.ref_change(honest.parse().unwrap()) else {
        panic!("{shown}")
    };
    let false_one = RefProposal {
        change: Digest::new([7; 32]),
        ..content.clone()
    };
    let forge = |member: &str, parents: &[EntryId], said| {
        let (id, oid) = world.forge(server, member, parents, said);
        team.place(member, oid);
        id
    };
    let genesis = loaded.tally.dag().ledger();
    let p = forge("bob", &[genesis], vec![Statement::Propose(false_one)]);
    let members = ["bob", "carol", "dave"];
    let approvals = members.map(|member| {
        let parents = if member == "bob" {
            vec![p]
        } else {
            vec![genesis, p]
        };
        forge(member, &parents, vec![approve(p)])
    });
    // Each member builds on the last entries of all three, its own first.
    let own_first = |mut last: [EntryId; 3], number: usize| {
        last.rotate_left(number);
        last
    };
    let prevotes = [0, 1, 2].map(|number| {
        let parents = own_first(approvals, number);
        forge(members[number], &parents, vec![prevote(p, 0)])
    });
    let tally = world.load(server).tally;
    let body = pre_authentication_encoding(
        &agreement_statement(&tally, genesis, p, Round::FIRST).unwrap(),
    );
    for (number, member) in members.into_iter().enumerate() {
        let signature = signing_key(member).sign(&body).to_bytes();
        let said = Statement::Precommit(Precommit {
            proposal: p,
            round: Round::FIRST,
            signature,
        });
        forge(member, &own_first(prevotes, number), vec![said]);
    }
    alice.sync();
    let found = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    let message = found["message"].as_str().unwrap();
    assert!(
        message.contains(&p.to_string()[..8]) && message.contains("change digest"),
        "{found}"
    );

    let before = world.git(server, &["rev-parse", "main"]);
    alice.no(7, "FALSE_PROPOSAL", &["land"]);
    alice.no(7, "FALSE_PROPOSAL", &["land", &p.to_string()]);
    assert_eq!(world.git(server, &["rev-parse", "main"]), before);
}

/// Every value of main was decided. So only a clone that saw the later decision can notice the move
/// back.
#[test]
fn a_clone_that_saw_a_later_decision_notices_that_main_was_moved_back() {
    let (team, one) = decided();
    let server = |args: &[&str]| team.world.git(&team.server, args);
    let older = server(&["rev-parse", "main"]);
    let two = team.decide("two");
    team.sync(1);
    let newer = server(&["rev-parse", "main"]);
    let alice = &team.seats[0];
    alice.ok(&["verify", "--backed"]);

    server(&["update-ref", "refs/heads/main", &older]);
    for _ in 0..2 {
        let (_, noted) = alice.noted(&["sync"]);
        assert!(
            noted.contains(&one[..12]) && noted.contains(&two[..12]) && noted.contains("back"),
            "{noted}"
        );
        let notes: BTreeSet<_> = noted.lines().collect();
        assert_eq!(notes.len(), noted.lines().count(), "each once: {noted}");
        for args in [
            &["verify"][..],
            &["verify", "--backed"],
            &["verify", "main"],
        ] {
            let found = alice.no(7, "VERIFICATION_FAILED", args);
            let kind = &found["data"]["violations"]["shown"][0]["kind"];
            assert_eq!(
                (kind, &found["next"]),
                (&json!("set-back"), &json!("git quorum land"))
            );
        }
    }
    alice.no(7, "FAULTS", &["faults", "--remote", "origin"]);
    // For a newcomer, the later decision may just not have landed yet.
    let late = newcomer(&team, "late");
    late.ok(&["verify", "--backed"]);

    alice.ok(&["land"]);
    assert_eq!(server(&["rev-parse", "main"]), newer);
    let (_, noted) = alice.noted(&["sync"]);
    assert_eq!(noted, "");
    alice.ok(&["verify", "--backed"]);
}
