//! What `team new` of 0.7.0 to 0.9.0 made goes on.

use std::fs;

use serde_json::{Value, json};
use testutils::fixtures::released::ledgers::{seat, unpack_box, unpack_worktrees};
use testutils::fixtures::released::released;
use testutils::fixtures::team::watch_until;
use testutils::world::{Seat, Team, id};

const RELEASE: &str = "0.7.0-c6f0bcb9";

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Returns the recorded team, the clone that made it, and its changes by name.
fn old_team(release: &str) -> (Team, Seat, Value) {
    let team = unpack_worktrees(release);
    let app = seat(&team.world, team.world.path("worktrees/app"));
    let changes = fs::read_to_string(released(release, "team.json")).unwrap();
    (team, app, serde_json::from_str(&changes).unwrap())
}

fn main_has(team: &Team, file: &str) -> bool {
    let files = team
        .world
        .git(&team.server, &["ls-tree", "--name-only", "main"]);
    files.lines().any(|it| it == file)
}

#[test]
fn an_old_team_lands_its_open_and_stacked_changes_and_revises_the_rejected_one() {
    land_and_revise(RELEASE);
    land_and_revise("0.8.0-241385de");
}

#[test]
fn an_old_team_with_an_approver_lands_its_private_stacked_change_and_asks_for_her_approval() {
    land_and_revise("0.8.0-97135239");
}

#[test]
fn an_old_team_of_format_5_lands_its_public_stack() {
    land_and_revise("0.9.0-ddb7ee23");
}

#[test]
fn an_old_box_lands_its_open_stack_with_the_approval_of_a_rotated_key() {
    let release = "0.9.0-ddb7ee23";
    let team = unpack_box(release);
    let [tester, ann, ben, _, coder] = &team.seats[..] else {
        panic!("the team has five members");
    };
    let changes = fs::read_to_string(released(release, "box.json")).unwrap();
    let changes: Value = serde_json::from_str(&changes).unwrap();
    for (name, change) in changes.as_object().unwrap() {
        assert_eq!(change["state"], tester.state(&id(change)), "{name}");
    }
    ben.sync();
    assert_eq!(
        ben.ok(&words("verify --backed origin/main"))["verdict"],
        "verified"
    );

    // The story must also pass on a machine that cannot confine tests.
    tester.works("git config quorum.confine false");
    ann.approve(&id(&changes["lower"]));
    watch_until(tester, || main_has(&team, "upper"));
    let later = coder.propose("later");
    ben.approve(&later);
    watch_until(tester, || main_has(&team, "later"));

    ben.sync();
    assert_eq!(
        ben.ok(&words("verify --backed origin/main"))["verdict"],
        "verified"
    );
    let upper = ben.ok(&["why", &id(&changes["upper"])]);
    assert_eq!(upper["records"][0]["other_people"][0]["name"], "ann-2");
}

/// Lets the team's approver, if it has one, give the last approval that a change needs.
fn approve_as_person(approvers: &[Seat], proposal: &str) {
    for approver in approvers {
        approver.sync();
        let status = approver.ok(&["status", proposal]);
        let missing = status["proposal"]["missing"].as_array().unwrap();
        assert!(missing.contains(&json!("erin")), "{status}");
        approver.approve(proposal);
    }
}

fn land_and_revise(release: &str) {
    let (team, app, changes) = old_team(release);
    let [alice, bob, carol, dave, approvers @ ..] = &team.seats[..] else {
        panic!("the team has four voters");
    };
    for (name, change) in changes.as_object().unwrap() {
        assert_eq!(change["state"], alice.state(&id(change)), "{name}");
    }

    alice.approve(&id(&changes["open"]));
    watch_until(&app, || main_has(&team, "open"));
    app.works("git quorum team watch --once");
    let stacked = id(&bob.ok(&["status", &id(&changes["stacked"])])["proposal"]);
    alice.approve(&stacked);
    carol.approve(&stacked);
    approve_as_person(approvers, &stacked);
    watch_until(&app, || main_has(&team, "stacked"));
    assert!(!main_has(&team, "rejected"));

    dave.commit("rejected", "corrected");
    let rejected = id(&changes["rejected"]);
    let revised = id(&dave.ok(&["propose", "--replaces", &rejected]));
    alice.approve(&revised);
    bob.approve(&revised);
    approve_as_person(approvers, &revised);
    watch_until(&app, || main_has(&team, "rejected"));

    // The bypass was undone, so it fails nothing, but it stays on record.
    assert_eq!(alice.verify()["verdict"], "with-exceptions");
    team.assert_honest();
}

#[test]
fn an_old_team_is_accepted_by_its_old_command_and_can_take_the_new_defaults() {
    let (team, app, _) = old_team(RELEASE);
    let charter = || app.ok(&["charter", "show"])["charter"].take();
    let mut new = words("team new alice bob carol dave --check");
    new.push("test -f list");
    assert_eq!(app.ok(&new)["founded"]["existing"], true);
    assert_eq!(charter()["v"], 2);

    for command in ["charter upgrade --format 3", "charter set --merge-lines"] {
        let proposal = id(&team.seats[0].ok(&words(command)));
        for reviewer in &team.seats[1..3] {
            reviewer.approve(&proposal);
        }
        team.settle(&proposal);
    }
    let upgraded = charter();
    assert_eq!(upgraded["workflow"]["lines"][0], "**");
    assert!(
        upgraded["policy"]["lines_except"]
            .to_string()
            .contains("CODEOWNERS")
    );
}
