//! A ledger is upgraded, and goes on under `lane2/` and `lane3/`.

use std::path::Path;

use git_quorum_core::charter::{Charter, ProposedCharter, Version};
use git_quorum_core::ledger::{CharterProposal, Statement};
use git_quorum_repository::store::{Trust, load_from_tips};
use testutils::world::{Seat, Team, World, id};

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

/// Decides the next upgrade on the way to version 3.
fn upgrade_towards_3(team: &Team) {
    let proposed = team.seats[0].ok(&["charter", "upgrade", "--format", "3", "--yes"]);
    decide(team, &id(&proposed));
}

/// Checks that the refs with this text in their names hold version 1 only, and show the upgrade.
fn assert_old_readers_stop(team: &Team, git_dir: &Path, part: &str) {
    assert_readers_stop(team, git_dir, &[part], Version::ONE);
}

/// Checks that the refs with these texts in their names hold no later version, and show its end.
fn assert_readers_stop(team: &Team, git_dir: &Path, parts: &[&str], version: Version) {
    let whole = team.world.load(git_dir);
    let mut tips = whole.tips.clone();
    tips.retain(|name, _| {
        parts.iter().any(|part| name.contains(part)) || name.ends_with("/genesis")
    });
    let ledger = whole.tally.dag().ledger();
    let old = load_from_tips(&team.world.open(git_dir), ledger, tips, Trust::Cache).unwrap();
    let dag = old.tally.dag();
    assert_eq!(
        Some(dag.version(old.tally.charter_in_force())),
        version.next()
    );
    for (_, entry) in dag.entries() {
        assert!(dag.version(entry.charter) <= version);
    }
}

/// Installs a stand-in for the gate of version 2.
fn gate_of_version_2(world: &World, server: &Path) {
    let script = "read old new ref; case $ref in */lane2/*) exit 0 ;; */genesis) code=BAD_GENESIS ;; *) code=STRAY_NAME ;; esac\n\
         echo \"$ref: refused [$code]\"; exit 1";
    world.script(server.join("hooks/pre-receive"), script);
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
    laptop.git(&["config", "remote.origin.receivepack", "false"]);
    assert_ne!(laptop.run(&["approve", &old]).code, 0);
    laptop.git(&["config", "--unset", "remote.origin.receivepack"]);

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
    assert_eq!(dag.tips(&testutils::lab::name("carol")).len(), 1);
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
            .contains("do not fetch the ledger")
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

#[test]
fn version_3_needs_its_option_and_a_gate_that_knows_it() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let plain = alice.no(6, "NOTHING_TO_PROPOSE", &["charter", "upgrade"]);
    assert!(plain["hint"].as_str().unwrap().contains("--format 3"));
    let to_3 = ["charter", "upgrade", "--format", "3"];
    gate_of_version_2(&team.world, &team.server);
    alice.no(7, "UPGRADE_NEEDED", &[&to_3[..], &["--yes"]].concat());
    std::fs::remove_file(team.server.join("hooks/pre-receive")).unwrap();

    gate(&team);
    alice.ok(&["install"]);
    alice.git(&["config", "--unset-all", "remote.origin.fetch", "lane3|kept"]);
    let (proposed, notes) = alice.noted(&to_3);
    assert!(!notes.contains("Another upgrade"), "{notes}");
    decide(&team, &id(&proposed));
    alice.no(6, "NOTHING_TO_PROPOSE", &to_3);
    team.decide("later");
    assert_readers_stop(&team, &team.server, &["/lane/"], Version::TWO);
    let refspecs = alice.git(&["config", "--get-all", "remote.origin.fetch"]);
    assert!(refspecs.contains("/lane3/*") && refspecs.contains("/kept/*"));
}

#[test]
fn a_gate_that_cannot_read_the_genesis_is_named_as_the_cause() {
    let world = World::new();
    let server = world.server("server.git");
    gate_of_version_2(&world, &server);
    let alice = world.seat("alice", server.to_str().unwrap());
    let key = world.key("alice").display().to_string();
    let line =
        format!("init --format 3 --protect main --as alice --key {key} --member alice={key}.pub");
    alice.no(7, "UPGRADE_NEEDED", &line.split(' ').collect::<Vec<_>>());
    alice.no(7, "UPGRADE_NEEDED", &["sync"]);
}

#[test]
fn members_that_missed_both_upgrades_go_on_and_stop_older_programs() {
    let team = Team::of_version_1(&["alice", "bob", "carol"]);
    let (alice, carol) = (&team.seats[0], &team.seats[2]);
    gate(&team);
    let laptop = second_machine(&team, "carol");
    laptop.commit("late", "late");
    let late = id(&laptop.ok(&["propose", "-m", "late", "--local"]));
    let (_, notes) = alice.noted(&["charter", "upgrade", "--format", "3", "--dry-run"]);
    assert!(notes.contains("Another upgrade follows"), "{notes}");
    upgrade_towards_3(&team);
    upgrade_towards_3(&team);
    let key = format!("{}.pub", team.world.key("erin").display());
    decide(
        &team,
        &id(&alice.ok(&["charter", "add-member", "erin", &key])),
    );

    carol.propose("awake");
    laptop.sync();
    laptop.sync();
    assert_old_readers_stop(&team, &team.server, "/lane/carol");
    assert_readers_stop(&team, &team.server, &["/lane2/carol"], Version::TWO);

    let erin = team.seats[0].elsewhere("erin", &team.server, false);
    erin.join("erin");
    erin.propose("first");
    let mirror = team.world.server("mirror.git");
    erin.git(&["remote", "add", "mirror", mirror.to_str().unwrap()]);
    erin.ok(&["sync", "--remote", "mirror"]);
    assert_old_readers_stop(&team, &mirror, "/lane/");
    assert_readers_stop(&team, &mirror, &["/lane/", "/lane2/"], Version::TWO);
    assert_readers_stop(
        &team,
        &erin.dir.join(".git"),
        &["/remote/", "/remote2/"],
        Version::TWO,
    );
    team.sync(1);
    assert_eq!(alice.state(&late), "open");
    team.assert_honest();
}
