//! Tests split votes, members that are silent, late or lying, and a charter change in between.

use git_quorum_core::consensus::State;
use git_quorum_core::ledger::Verdict;
use serde_json::{Value, json};
use testutils::lab::{approve, prevote, review};
use testutils::world::{Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

fn decided(team: &Team, proposals: &[String; 2]) -> (usize, Value) {
    for _ in 0..40 {
        team.sync(1);
        let states: Vec<_> = proposals.iter().map(|p| team.seats[0].state(p)).collect();
        if let Some(winner) = states.iter().position(|s| s == "decided") {
            team.sync(1);
            let shown = team.seats[3 % team.seats.len()].ok(&["show", &proposals[winner]]);
            // Its id finds the renewal, if there is one. The ledger knows what became of itself.
            let tally = team.world.load(&team.server).tally;
            let loser = tally.state(proposals[1 - winner].parse().unwrap());
            assert!(
                matches!(loser, Some(State::Superseded | State::Queued)),
                "{loser:?}"
            );
            return (winner, shown["decision"].clone());
        }
        std::thread::sleep(std::time::Duration::from_millis(30));
    }
    panic!("{}", team.seats[0].ok(&["show", &proposals[0]]));
}

#[test]
fn two_against_two_is_decided_in_a_later_round() {
    let team = Team::new(&FOUR);
    team.patience("50ms");
    let [low, high] = team.split();
    let dave = &team.seats[3];
    dave.sync();
    let round = &dave.ok(&["status", &low])["rounds"]["shown"][0];
    assert_eq!(round["prevotes"][&high], json!(["alice", "carol"]));
    assert_eq!(round["prevotes"][&low], json!(["bob", "dave"]));
    let (winner, decision) = decided(&team, &[low, high]);
    assert!(
        winner < 2 && decision["round"].as_u64().unwrap() >= 1,
        "{decision}"
    );
    team.assert_honest();
    team.seats[0].verify();
}

#[test]
fn a_silent_member_stops_nobody() {
    let team = Team::with_seats(&FOUR, 3);
    team.patience("20ms");
    let (_, decision) = decided(&team, &team.split());
    assert!(
        decision["round"].as_u64().unwrap() >= 1,
        "two against one against nobody: {decision}"
    );
    team.assert_honest();
    team.seats[0].ok(&["land"]);
    team.decide("next");
}

#[test]
fn a_liar_and_an_entry_that_arrives_late_change_nothing() {
    let team = Team::with_seats(&FOUR, 3);
    team.patience("20ms");
    let [alice, bob, carol] = team.seats.as_slice() else {
        panic!()
    };
    let [first, second] = team.rivals();
    // Each proposal has two approvals. Dave adds the third one and prevotes, on two branches that
    // do not know each other. He shows one to all.
    carol.approve(&first);
    carol.approve(&second);
    let ids = [&first, &second].map(|text| text.parse().unwrap());
    let genesis = team.world.load(&team.server).tally.dag().ledger();
    let parents = [genesis, team.world.tip(&team.server, "carol")];
    let lies = ids.map(|id| {
        let said = vec![approve(id), prevote(id, 0)];
        team.world.forge(&team.server, "dave", &parents, said)
    });
    team.place("dave", lies[0].1);
    for seat in [alice, bob] {
        seat.approve_rival(&first);
        seat.approve_rival(&second);
    }
    let (winner, _) = decided(&team, &[first.clone(), second.clone()]);
    let decision = alice.ok(&["show", [&first, &second][winner]])["decision"].clone();

    // The other branch arrives late. It convicts dave, and undoes nothing.
    team.place("dave", lies[1].1);
    let (_, noted) = carol.noted(&["sync"]);
    assert!(noted.contains("The lane of dave is forked"), "{noted}");
    team.sync(1);
    for seat in &team.seats {
        let status = seat.ok(&["status"]);
        let evidence = status["evidence"]["shown"].as_array().unwrap();
        assert!(
            !evidence.is_empty() && evidence.iter().all(|e| e["member"] == "dave"),
            "{status}"
        );
        assert_eq!(
            seat.ok(&["show", [&first, &second][winner]])["decision"],
            decision
        );
    }
    // The evidence names dave, and `verify` still succeeds.
    alice.ok(&["land"]);
    assert_eq!(alice.verify()["evidence"]["shown"][0]["member"], "dave");
    // A vote does not count if it knows the member's own vote for a rival.
    let both = vec![
        prevote(ids[0], 0),
        prevote(ids[1], 0),
        review(ids[0], Verdict::Reject),
    ];
    let parents = [lies[1].0];
    let (late, oid) = team.world.forge(&team.server, "dave", &parents, both);
    team.place("dave", oid);
    carol.sync();
    let shown = carol.ok(&["show", &late.to_string()]);
    assert!(
        shown["discounted"].to_string().contains("SECOND_VOTE"),
        "{shown}"
    );
    team.decide("next");
}

fn charter_without(team: &Team, leave_out: &str, add: &str) -> String {
    let text = team.seats[0].run(&["charter", "show", "--toml"]).out;
    let mut tables: Vec<_> = text.split("\n[[members]]\n").map(str::to_owned).collect();
    tables.retain(|table| !table.contains(&format!("name = \"{leave_out}\"")));
    tables[0] = tables[0]
        .lines()
        .filter(|line| !line.starts_with("quorum"))
        .collect::<Vec<_>>()
        .join("\n");
    if !add.is_empty() {
        tables.push(format!(
            "name = \"{add}\"\nkey_file = \"{}.pub\"\n",
            team.world.key(add).display()
        ));
    }
    let path = team.world.path("next.toml");
    std::fs::write(&path, tables.join("\n[[members]]\n")).unwrap();
    path.to_str().unwrap().to_owned()
}

#[test]
fn the_charter_changes_while_a_slot_is_open() {
    let mut team = Team::new(&FOUR);
    team.patience("20ms");
    let proposal = team.seats[0].propose("open");
    team.seats[1].approve(&proposal);

    // Erin joins while the proposal has two approvals.
    let file = charter_without(&team, "", "erin");
    let change =
        id(&team.seats[0].ok(&["charter", "propose", "--file", &file, "-m", "erin comes in"]));
    let again = team.seats[0].ok(&["charter", "propose", "--file", &file, "-m", "erin comes in"]);
    assert_eq!(
        (id(&again), &again["existing"]),
        (change.clone(), &json!(true))
    );
    for seat in &team.seats[1..] {
        seat.approve(&change);
    }
    team.settle(&change);
    assert_eq!(team.seats[2].ok(&["charter", "show"])["id"], json!(change));
    assert_eq!(team.seats[2].ok(&["status"])["n"], 5);

    let erin = team.world.seat("erin", team.server.to_str().unwrap());
    erin.join("erin");
    erin.git(&["config", "quorum.patience", "20ms"]);
    team.seats.push(erin);
    // Approvals count only under the charter of their entry, so the members approve again.
    for seat in &team.seats {
        seat.approve(&proposal);
    }
    team.settle(&proposal);
    team.seats[4].ok(&["land"]);
    team.seats[4].verify();

    // The members remove dave. They do not admit his later entries.
    let open = team.seats[1].propose("second");
    team.seats[3].approve(&open);
    team.sync(1);
    let file = charter_without(&team, "dave", "");
    let change = id(&team.seats[1].ok(&["charter", "propose", "--file", &file, "-m", "dave goes"]));
    let dave = team.seats.remove(3);
    for seat in &team.seats {
        seat.approve(&change);
    }
    team.settle(&change);
    dave.no(6, "MEMBER_REMOVED", &["review", &open, "--approve"]);
    for seat in &team.seats {
        seat.approve(&open);
    }
    team.settle(&open);
    let seen = team.seats[0].git(&["rev-parse", &team.ledger_ref("remote/origin/dave")]);
    let loaded = team.world.load(&team.server);
    let dag = loaded.tally.dag();
    let tip = dag.entry(dag.tips(&testutils::lab::name("dave"))[0]).id;
    let said = vec![review(open.parse().unwrap(), Verdict::Reject)];
    let charter = dag
        .lineage(loaded.tally.charter_in_force())
        .nth(1)
        .unwrap()
        .0;
    let (_, oid) = team
        .world
        .forge_under(&team.server, "dave", charter, &[tip], said);
    team.place("dave", oid);
    let (_, noted) = team.seats[0].noted(&["sync"]);
    assert!(noted.contains("former member dave"), "{noted}");
    assert_eq!(
        team.seats[0].git(&["rev-parse", &team.ledger_ref("remote/origin/dave")]),
        seen
    );
    team.assert_honest();
    team.seats[0].ok(&["land"]);
    team.seats[0].verify();
}

/// Dave's own vote decides the charter that removes him. His command dies before anybody gets the
/// vote. His tool must still publish it, although he is no longer a member.
#[test]
fn a_member_that_votes_for_its_own_removal_publishes_that_vote() {
    let team = Team::new(&FOUR);
    team.patience("3600");
    let file = charter_without(&team, "dave", "");
    let change = id(&team.seats[0].ok(&["charter", "propose", "--file", &file, "-m", "dave goes"]));
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    // Without dave, the others get only two of the three precommits that they need.
    bob.approve(&change);
    carol.approve(&change);
    for seat in [alice, bob, alice] {
        seat.sync();
    }
    let mut command = dave
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &dave.dir);
    command
        .env("GIT_QUORUM_STATE", &dave.state)
        .envs(dave.env.iter().cloned());
    let died = command
        .env("GIT_QUORUM_FAULT", "append.moved")
        .arg("sync")
        .status()
        .unwrap();
    assert!(!died.success());
    let is_decided = || {
        team.world
            .load(&team.server)
            .tally
            .is_decided(change.parse().unwrap())
    };
    assert!(!is_decided(), "nobody else has the deciding vote");
    dave.no(6, "MEMBER_REMOVED", &["sync"]);
    assert!(is_decided());
    team.assert_honest();
}
