//! Tests that nobody supports a proposal by mistake that its author has given up.

use git_quorum_core::ledger::{RefProposal, Withdraw};
use serde_json::json;
use testutils::fixtures::checks::reports;
use testutils::world::{Seat, Team, id};

use super::conditions::{guarded, propose};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn a_proposal_that_was_replaced_twice_leads_to_the_last_one() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let first = alice.propose("first");
    alice.commit("second", "second");
    let second = id(&alice.ok(&["propose", "--replaces", &first]));
    alice.commit("third", "third");
    let third = id(&alice.ok(&["propose", "--replaces", &second]));
    let refused = bob.no(6, "WITHDRAWN", &["approve", &first]);
    assert_eq!(refused["data"]["replaced_by"], third, "{refused}");
}

/// The ledger does not say that one proposal follows another one if no entry does both.
#[test]
fn a_withdrawal_alone_names_what_its_author_still_proposes() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let old = alice.propose("old");
    alice.ok(&["withdraw", &old]);
    let refused = bob.no(6, "WITHDRAWN", &["approve", &old]);
    assert_eq!(refused["data"]["open"], json!([]), "{refused}");
    let other = alice.propose("other");
    let refused = bob.no(6, "WITHDRAWN", &["approve", &old]);
    assert_eq!(refused["data"]["replaced_by"], json!(null), "{refused}");
    assert_eq!(refused["data"]["open"], json!([other]), "{refused}");
}

#[test]
fn a_withdrawn_charter_change_or_answer_gets_no_approval_either() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let change = id(&alice.ok(&["charter", "protect", "refs/heads/release"]));
    alice.ok(&["ask", "storage", "-m", "Where are recipes?"]);
    let answer = id(&alice.ok(&["answer", "storage", "SQLite", "-m", "Because."]));
    for proposal in [change, answer] {
        alice.ok(&["withdraw", &proposal]);
        bob.no(6, "WITHDRAWN", &["approve", &proposal]);
    }
}

fn approvals(seat: &Seat, proposal: &str) -> String {
    seat.ok(&["status", proposal])["proposal"]["approvals"].to_string()
}

#[test]
fn a_late_approval_of_a_replaced_proposal_is_refused_and_names_the_new_one() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = team.seats.as_slice() else {
        panic!()
    };
    let old = alice.propose("old");
    bob.approve(&old);
    alice.commit("new", "new");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    for approval in [
        &["approve", &old, "-m", "fine"][..],
        &["review", &old, "--approve"],
    ] {
        let refused = carol.no(6, "WITHDRAWN", approval);
        let message = refused["message"].as_str().unwrap();
        assert!(message.contains(&new[..12]), "{message}");
        assert_eq!(refused["data"]["replaced_by"], new, "{refused}");
        assert_eq!(
            refused["hint"],
            format!("git quorum show {}", &new[..12]),
            "{refused}"
        );
    }
    assert_eq!(approvals(carol, &old), "[]");
    // Bob has approved it before, but not since it was replaced.
    bob.no(6, "WITHDRAWN", &["approve", &old]);
    carol.ok(&["reject", &old, "-m", "The new one is better."]);
    carol.ok(&["review", &old, "--abstain"]);
    carol.ok(&["approve", &old, "--anyway"]);
    bob.ok(&["approve", &old, "--anyway"]);
    assert_eq!(approvals(bob, &old), r#"["bob","carol"]"#);
    let again = bob.ok(&["approve", &old, "--anyway"]);
    assert_eq!(again["entries"], json!([]), "the same again adds nothing");
}

#[test]
fn a_check_signs_nothing_if_the_proposal_is_withdrawn_before_it_or_while_it_runs() {
    let team = guarded();
    let (alice, robot) = (&team.seats[0], &team.seats[4]);
    let proposal = propose(alice, "a");
    let mut script = format!("cd {} || exit 9\n", alice.dir.display());
    let state = (
        "GIT_QUORUM_STATE".to_owned(),
        alice.state.display().to_string(),
    );
    for (name, value) in team.world.env().into_iter().chain([state]) {
        script += &format!("export {name}='{value}'\n");
    }
    let program = env!("CARGO_BIN_EXE_git-quorum");
    script += &format!("exec {program} withdraw {proposal}");
    team.world.script("withdraw", &script);
    let script = team.world.path("withdraw");
    let check = ["check", &proposal, "--name", "unit"];
    let running = [&check[..], &["--", script.to_str().unwrap()]].concat();
    robot.no(6, "WITHDRAWN", &running);
    for how in [&["--pass"][..], &["--fail"], &["--", "true"]] {
        robot.no(6, "WITHDRAWN", &[&check[..], how].concat());
    }
    assert_eq!(reports(&team, &proposal), 0);
    robot.ok(&[&check[..], &["--anyway", "--", "true"]].concat());
    assert_eq!(reports(&team, &proposal), 1);
}

#[test]
fn a_renewal_that_withdraws_itself_is_not_its_own_successor() {
    let team = Team::with_seats(&FOUR, 3);
    let (world, server) = (&team.world, &team.server);
    let lost = team.seats[1].propose("lost");
    // Nothing renews a withdrawn proposal, so the forged renewal is the only one.
    team.seats[1].ok(&["withdraw", &lost]);
    let base = team.decide("won").parse().unwrap();
    let proposal = lost.parse().unwrap();
    let tally = world.load(server).tally;
    let renewal = RefProposal {
        base,
        from: tally.ref_change(base).unwrap().to,
        renews: Some(proposal),
        ..tally.ref_change(proposal).unwrap().clone()
    };
    let parents = ["bob", "alice", "carol"].map(|name| world.tip(server, name));
    let said = vec![renewal.into(), Withdraw { proposal }.into()];
    let (forged, oid) = world.forge(server, "bob", &parents, said);
    team.place("bob", oid);
    assert!(world.load(server).tally.proposal(forged).is_some());
    let refused = team.seats[2].no(6, "WITHDRAWN", &["approve", &lost]);
    assert!(refused["data"]["replaced_by"].is_null(), "{refused}");
}
