//! A ledger of format version 1 is upgraded, and goes on under `lane2/`.

use std::path::Path;

use git_quorum::charter::{Charter, ProposedCharter, Version};
use git_quorum::ledger::{CharterProposal, Statement};
use git_quorum::store::{Trust, load_from_tips};

use crate::world::{Seat, Team, id};

/// Lets the first two seats decide a proposal of the first one.
fn decide(team: &Team, proposal: &str) {
    team.seats[1].approve(proposal);
    for seat in [0, 1, 0] {
        team.seats[seat].sync();
    }
    assert_eq!(team.seats[0].state(proposal), "decided");
}

fn upgrade(team: &Team) {
    decide(
        team,
        &id(&team.seats[0].ok(&["charter", "upgrade", "--yes"])),
    );
}

/// Checks that the refs with this text in their names hold version 1 only, and show the upgrade.
fn assert_old_readers_stop(team: &Team, git_dir: &Path, part: &str) {
    let whole = team.world.load(git_dir);
    let mut tips = whole.tips.clone();
    tips.retain(|name, _| name.contains(part) || name.ends_with("/genesis"));
    let ledger = whole.tally.dag().ledger();
    let old = load_from_tips(&team.world.open(git_dir), ledger, tips, Trust::Cache).unwrap();
    let dag = old.tally.dag();
    assert_eq!(dag.version(old.tally.charter_in_force()), Version::TWO);
    for (_, entry) in dag.entries() {
        assert_eq!(dag.version(entry.charter), Version::ONE);
    }
}

fn gate(team: &Team) {
    team.seats[0]
        .at(team.server.clone())
        .ok(&["install", "--server"]);
}

fn second_machine(team: &Team, member: &str) -> Seat {
    let seat = team.seats[0].elsewhere("laptop", &team.server, false);
    seat.join(member);
    seat
}

#[test]
fn an_upgrade_needs_a_gate_that_knows_it_or_a_confirmation() {
    let team = Team::of_version_1(&["alice", "bob"]);
    let alice = &team.seats[0];
    let before = alice.git(&["ls-remote", "origin"]);
    alice.no(2, "NOT_CONFIRMED", &["charter", "upgrade"]);
    let hook = team.server.join("hooks/pre-receive");
    team.world.script(
        &hook,
        "read old new ref; echo \"$ref: refused [STRAY_NAME]\"; exit 1",
    );
    alice.no(7, "UPGRADE_NEEDED", &["charter", "upgrade", "--yes"]);
    assert_eq!(alice.git(&["ls-remote", "origin"]), before);

    std::fs::remove_file(hook).unwrap();
    gate(&team);
    let proposal = id(&alice.ok(&["charter", "upgrade"]));
    assert_eq!(id(&alice.ok(&["charter", "upgrade"])), proposal);
    assert!(
        alice
            .run(&["show", &proposal])
            .out
            .contains("UPGRADES the format")
    );
    decide(&team, &proposal);
    alice.no(6, "NOTHING_TO_PROPOSE", &["charter", "upgrade"]);
    team.decide("later");
    assert_old_readers_stop(&team, &team.server, "/lane/");
    assert_old_readers_stop(&team, &alice.dir.join(".git"), "/remote/");

    let misplaced = format!(
        "{}:{}",
        team.ledger_ref("lane2/alice"),
        team.ledger_ref("lane/alice")
    );
    let pushed = team
        .world
        .command("git", &alice.dir)
        .args(["push", "origin", &misplaced])
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&pushed.stderr).contains("[BAD_ENTRY]"));
}

#[test]
fn a_vote_of_the_old_version_loses_against_a_machine_that_went_on() {
    let team = Team::of_version_1(&["alice", "bob", "carol"]);
    let (alice, carol) = (&team.seats[0], &team.seats[2]);
    let laptop = second_machine(&team, "carol");
    let old = alice.propose("old");
    // The laptop signs a vote that does not reach the server.
    let hook = laptop.dir.join(".git/hooks/pre-push");
    team.world.script(&hook, "exit 1");
    assert_ne!(laptop.run(&["approve", &old]).code, 0);
    std::fs::remove_file(hook).unwrap();

    upgrade(&team);
    carol.approve(&alice.propose("new"));
    assert_old_readers_stop(&team, &team.server, "/lane/carol");
    laptop.sync();
    let loaded = team.world.load(&team.server);
    let dag = loaded.tally.dag();
    for (_, entry) in dag.entries() {
        if entry.member.as_str() == "carol" && entry.charter == dag.ledger() {
            assert!(entry.statements.is_empty());
        }
    }
    assert_eq!(dag.tips(&crate::lab::name("carol")).len(), 1);
    team.sync(1);
    team.assert_honest();
}

#[test]
fn a_late_entry_of_the_old_version_arrives_through_lane2() {
    let team = Team::of_version_1(&["alice", "bob"]);
    gate(&team);
    let laptop = second_machine(&team, "bob");
    laptop.commit("late", "late");
    let late = id(&laptop.ok(&["propose", "-m", "late", "--local"]));
    upgrade(&team);
    team.seats[1].propose("new");
    laptop.sync();
    laptop.sync();
    team.sync(1);
    assert_eq!(team.seats[0].state(&late), "open");
    assert_old_readers_stop(&team, &team.server, "/lane/bob");
    team.assert_honest();
}

#[test]
fn a_member_without_an_old_lane_shows_the_upgrade_to_another_server() {
    let team = Team::of_version_1(&["alice", "bob"]);
    upgrade(&team);
    let key = format!("{}.pub", team.world.key("erin").display());
    decide(
        &team,
        &id(&team.seats[0].ok(&["charter", "add-member", "erin", &key])),
    );
    let erin = second_machine(&team, "erin");
    erin.propose("first");
    let mirror = team.world.server("mirror.git");
    erin.git(&["remote", "add", "mirror", mirror.to_str().unwrap()]);
    erin.ok(&["sync", "--remote", "mirror"]);
    assert_old_readers_stop(&team, &mirror, "/lane/");

    team.world.git(
        &team.server,
        &["update-ref", "-d", &team.ledger_ref("lane2/bob")],
    );
    let said = erin.run(&["sync"]);
    assert!(said.err.contains("bob"), "{}", said.err);
}

#[test]
fn an_older_installation_pulls_decisions_after_one_exchange() {
    let team = Team::of_version_1(&["alice", "bob", "carol"]);
    let (alice, carol) = (&team.seats[0], &team.seats[2]);
    // The hooks allow any value until they know a first decision.
    team.decide("first");
    carol.ok(&["install"]);
    carol.git(&["config", "--unset", "remote.origin.fetch", "lane2"]);
    upgrade(&team);
    carol.git(&["fetch", "-q"]);
    assert!(
        carol
            .run(&["doctor"])
            .out
            .contains("do not bring the lanes")
    );
    carol.sync();
    let proposal = alice.propose("later");
    decide(&team, &proposal);
    alice.ok(&["land", &proposal]);
    carol.git(&["pull", "-q", "--ff-only"]);
    assert_eq!(
        carol.git(&["rev-parse", "main"]),
        alice.git(&["rev-parse", "HEAD"])
    );
}

#[test]
fn nobody_approves_an_upgrade_that_changes_more() {
    let team = Team::of_version_1(&["alice", "bob"]);
    let loaded = team.world.load(&team.server);
    let base = loaded.tally.charter_in_force();
    let old = &loaded.tally.dag().charter(base).unwrap().charter;
    let protect = vec!["refs/heads/other".parse().unwrap()];
    let other = Charter::new(old.members().to_vec(), protect, vec![], old.rules().clone());
    let statement = Statement::ProposeCharter(CharterProposal {
        base,
        charter: ProposedCharter::Known(Box::new(other.unwrap().upgraded())),
        text: String::new(),
        title: "Upgrade".to_owned(),
    });
    let (proposal, commit) =
        team.world
            .forge_under(&team.server, "bob", base, &[], vec![statement]);
    team.place("bob", commit);
    let alice = &team.seats[0];
    alice.no(2, "BAD_CHARTER", &["approve", &proposal.to_string()]);
    assert!(
        alice
            .run(&["show", &proposal.to_string()])
            .out
            .contains("ENDS the ledger")
    );
}
