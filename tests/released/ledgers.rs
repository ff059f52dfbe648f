//! The ledgers that earlier releases wrote open whole, and their members go on with their keys and
//! sign states.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use serde_json::Value;

use super::{RELEASES, released};
use crate::world::{Seat, Team, World, id};

/// The members that can have a clone.
const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

const RELEASES_OF_FORMAT_3: [&str; 2] = ["50304846", "2ced8cca"];

/// Unpacks a ledger with its server and its clones, and sets the paths in their settings and hooks.
pub(super) fn unpack(release: &str, ledger: &str) -> Team {
    let world = World::new();
    let root = world.path("");
    let archive = released(release, "ledgers.tgz");
    // `-o`: the files belong to whoever runs the test, otherwise Git refuses the repositories.
    let args = ["-xozf", archive.to_str().unwrap(), ledger, "state"];
    let status = world.command("tar", &root).args(args).status().unwrap();
    assert!(status.success(), "tar {args:?}");
    let server = root.join(ledger).join("server.git");
    set_paths(&server, &root);
    let clones = MEMBERS.iter().map(|member| root.join(ledger).join(member));
    let seats = clones.filter(|dir| dir.is_dir()).map(|dir| {
        set_paths(&dir.join(".git"), &root);
        seat(&world, dir)
    });
    Team {
        seats: seats.collect(),
        server,
        world,
    }
}

fn seat(world: &Arc<World>, dir: std::path::PathBuf) -> Seat {
    Seat {
        world: world.clone(),
        dir,
        state: world.path("state"),
        env: vec![],
    }
}

/// Replaces the paths of the machine that wrote a repository.
fn set_paths(git_dir: &Path, root: &Path) {
    let root = format!("{}/", root.display().to_string().trim_end_matches('/'));
    let mut files = vec![git_dir.join("config")];
    for hook in std::fs::read_dir(git_dir.join("hooks")).unwrap() {
        files.push(hook.unwrap().path());
    }
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        let program = env!("CARGO_BIN_EXE_git-quorum");
        let moved = text
            .replace("/srv/", &root)
            .replace("/usr/local/bin/git-quorum", program);
        // Writing in place keeps the run bit of a hook.
        std::fs::write(&file, moved).unwrap();
    }
}

/// Checks what every member of a ledger is told about it.
fn opens_whole(team: &Team, expected: &Value) {
    assert!(team.seats.len() >= 3);
    for seat in &team.seats {
        seat.ok(&["status"]);
        seat.ok(&["audit"]);
        let verified = seat.verify();
        assert_eq!(verified["charter"], expected["charter"]);
        assert_eq!(verified["entries"], expected["entries"]);
        let decisions = verified["decisions"]["shown"].as_array().unwrap();
        let known = expected["decisions"].as_array().unwrap();
        assert_eq!(decisions.len(), known.len(), "{decisions:#?}");
        for (decision, known) in decisions.iter().zip(known) {
            for (field, value) in known.as_object().unwrap() {
                assert_eq!(&decision[field], value, "{field} of {decision:#}");
            }
        }
        let log = seat.ok(&["log", "-n", "1000"]);
        for entry in log["entries"].as_array().unwrap() {
            assert_eq!(entry["discounted"], serde_json::json!([]), "{entry:#}");
        }
    }
}

/// Lets the other seats approve a proposal until it is decided, and checks that `main` follows.
fn decide_and_land(team: &Team, proposal: &str) {
    for seat in &team.seats {
        seat.approve(proposal);
    }
    team.settle(proposal);
    team.seats[0].ok(&["land", proposal]);
    let decided = team.seats[0].ok(&["show", proposal])["proposal"]["to"].clone();
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_eq!(decided, main.as_str());
    team.seats.iter().for_each(|seat| drop(seat.verify()));
    team.assert_honest();
}

fn decide_open_proposal(team: &Team) {
    let status = team.seats[0].ok(&["status"]);
    decide_and_land(team, &id(&status["proposals"]["shown"][0]));
}

/// Decides the upgrade, and checks that it is in force.
fn upgrade(team: &Team) {
    upgrade_with(team, &[]);
}

fn upgrade_with(team: &Team, options: &[&str]) {
    let proposal = id(&team.seats[0].ok(&[&["charter", "upgrade", "--yes"], options].concat()));
    for seat in &team.seats[1..] {
        seat.approve(&proposal);
    }
    team.settle(&proposal);
    assert_eq!(team.seats[0].verify()["charter"], proposal.as_str());
}

#[test]
#[ignore = "takes long"]
fn every_member_can_read_the_old_ledgers() {
    for release in RELEASES {
        let text = std::fs::read_to_string(released(release, "decisions.json")).unwrap();
        let ledgers: BTreeMap<String, Value> = serde_json::from_str(&text).unwrap();
        for (ledger, expected) in &ledgers {
            opens_whole(&unpack(release, ledger), expected);
        }
    }
}

#[test]
#[ignore = "takes long"]
fn an_old_team_goes_on_through_its_old_gate() {
    let team = unpack("64ee9b3", "team");
    check_and_land(&team, "later");
    upgrade(&team);
    check_and_land(&team, "upgraded");
}

fn check_and_land(team: &Team, title: &str) {
    let proposal = team.seats[1].propose(title);
    let robot = team.world.path("team/keys/robot");
    let mut report = vec!["check", proposal.as_str(), "--name", "tests", "--pass"];
    report.extend(["--as", "robot", "--key", robot.to_str().unwrap()]);
    team.seats[0].ok(&report);
    decide_and_land(team, &proposal);
}

#[test]
#[ignore = "takes long"]
fn an_old_proposal_is_decided_by_new_votes() {
    let team = unpack("64ee9b3", "questions");
    decide_open_proposal(&team);
    upgrade(&team);
    decide_and_land(&team, &team.seats[1].propose("upgraded"));
}

#[test]
#[ignore = "takes long"]
fn an_old_team_with_sha256_objects_goes_on() {
    let team = unpack("64ee9b3", "sha256");
    let proposal = team.seats[3].propose("later");
    decide_and_land(&team, &proposal);
    upgrade(&team);
    decide_and_land(&team, &team.seats[3].propose("upgraded"));
}

#[test]
#[ignore = "takes long"]
fn an_old_team_of_format_2_runs_its_check_and_goes_on() {
    run_check_and_land(&unpack("0efa4c36", "team"), "later");
}

fn run_check_and_land(team: &Team, title: &str) {
    let proposal = team.seats[1].propose(title);
    for tester in &team.seats[2..] {
        tester.ok(&["check", &proposal, "tests"]);
    }
    decide_and_land(team, &proposal);
}

#[test]
#[ignore = "takes long"]
fn an_old_team_that_has_upgraded_decides_its_open_proposal() {
    let team = unpack("0efa4c36", "upgraded");
    decide_open_proposal(&team);
    decide_and_land(&team, &team.seats[1].propose("later"));
}

#[test]
#[ignore = "takes long"]
fn an_old_team_of_format_2_with_sha256_objects_goes_on() {
    let team = unpack("0efa4c36", "sha256");
    decide_and_land(&team, &team.seats[3].propose("later"));
}

#[test]
#[ignore = "takes long"]
fn an_old_team_of_format_3_runs_its_check_and_goes_on() {
    for release in RELEASES_OF_FORMAT_3 {
        run_check_and_land(&unpack(release, "team"), "later");
    }
}

#[test]
#[ignore = "takes long"]
fn old_teams_of_format_3_go_on_after_an_upgrade_and_with_sha256_objects() {
    for release in RELEASES_OF_FORMAT_3 {
        let upgraded = unpack(release, "upgraded");
        decide_open_proposal(&upgraded);
        for team in [upgraded, unpack(release, "sha256")] {
            decide_and_land(&team, &team.seats[1].propose("later"));
        }
    }
}

#[test]
fn an_old_team_that_has_upgraded_to_format_4_runs_its_check_and_goes_on() {
    run_check_and_land(&unpack("5059ef47", "team"), "later");
}

#[test]
fn an_old_team_of_format_4_with_sha256_objects_decides_its_open_proposal() {
    decide_open_proposal(&unpack("5059ef47", "sha256"));
}

#[test]
#[ignore = "takes long"]
fn the_teams_of_0_5_0_go_on() {
    run_check_and_land(&unpack("68018691", "team"), "later");
    decide_open_proposal(&unpack("68018691", "sha256"));
}

#[test]
#[ignore = "takes long"]
fn every_older_ledger_goes_on_in_format_3() {
    for release in ["64ee9b3", "0efa4c36"] {
        let text = std::fs::read_to_string(released(release, "decisions.json")).unwrap();
        let ledgers: BTreeMap<String, Value> = serde_json::from_str(&text).unwrap();
        for ledger in ledgers.keys() {
            let team = unpack(release, ledger);
            if release == "64ee9b3" {
                upgrade_with(&team, &["--format", "3"]);
            }
            upgrade_with(&team, &["--format", "3"]);
            match (release, ledger.as_str()) {
                ("64ee9b3", "team") => check_and_land(&team, "three"),
                ("0efa4c36", "team") => run_check_and_land(&team, "three"),
                _ => decide_and_land(&team, &team.seats[1].propose("three")),
            }
            let lanes = team
                .world
                .git(&team.server, &["for-each-ref", "refs/quorum/*/lane3/*"]);
            assert!(
                lanes.lines().count() >= team.seats.len(),
                "{release} {ledger}"
            );
        }
    }
}
