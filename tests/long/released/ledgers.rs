//! The ledgers that earlier releases wrote open whole, and their members go on with their keys and
//! sign states.

use std::collections::BTreeMap;

use serde_json::Value;
use testutils::fixtures::released::ledgers::{
    decide_and_land, decide_open_proposal, run_check_and_land, unpack,
};
use testutils::fixtures::released::{RELEASES, released};
use testutils::world::{Team, id};

#[test]
fn an_old_team_that_has_upgraded_to_format_4_runs_its_check_and_goes_on() {
    run_check_and_land(&unpack("0.4.0-5059ef47", "team"), "later");
}

const RELEASES_OF_FORMAT_3: [&str; 2] = ["0.2.0-50304846", "0.3.0-2ced8cca"];

/// Checks what every member of a ledger is told about it.
fn opens_whole(team: &Team, expected: &Value) {
    assert!(team.seats.len() >= 3);
    for seat in &team.seats {
        seat.ok(&["status"]);
        seat.ok(&["audit"]);
        let verified = seat.verify();
        assert!(!verified.to_string().contains("not-compared"), "{verified}");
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
fn an_old_team_goes_on_through_its_old_gate() {
    let team = unpack("0.1.0-64ee9b3", "team");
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
fn an_old_proposal_is_decided_by_new_votes() {
    let team = unpack("0.1.0-64ee9b3", "questions");
    decide_open_proposal(&team);
    upgrade(&team);
    decide_and_land(&team, &team.seats[1].propose("upgraded"));
}

#[test]
fn an_old_team_with_sha256_objects_goes_on() {
    let team = unpack("0.1.0-64ee9b3", "sha256");
    let proposal = team.seats[3].propose("later");
    decide_and_land(&team, &proposal);
    upgrade(&team);
    decide_and_land(&team, &team.seats[3].propose("upgraded"));
}

#[test]
fn an_old_team_of_format_2_runs_its_check_and_goes_on() {
    run_check_and_land(&unpack("0.1.0-0efa4c36", "team"), "later");
}

#[test]
fn an_old_team_that_has_upgraded_decides_its_open_proposal() {
    let team = unpack("0.1.0-0efa4c36", "upgraded");
    decide_open_proposal(&team);
    decide_and_land(&team, &team.seats[1].propose("later"));
}

#[test]
fn an_old_team_of_format_2_with_sha256_objects_goes_on() {
    let team = unpack("0.1.0-0efa4c36", "sha256");
    decide_and_land(&team, &team.seats[3].propose("later"));
}

#[test]
fn an_old_team_of_format_3_runs_its_check_and_goes_on() {
    for release in RELEASES_OF_FORMAT_3 {
        run_check_and_land(&unpack(release, "team"), "later");
    }
}

#[test]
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
fn the_teams_of_0_5_0_go_on() {
    run_check_and_land(&unpack("0.5.0-68018691", "team"), "later");
    decide_open_proposal(&unpack("0.5.0-68018691", "sha256"));
}

#[test]
fn the_teams_of_0_6_0_go_on() {
    run_check_and_land(&unpack("0.6.0-adc4772c", "team"), "later");
    decide_open_proposal(&unpack("0.6.0-adc4772c", "sha256"));
}

#[test]
fn the_teams_of_0_7_0_go_on() {
    run_check_and_land(&unpack("0.7.0-c6f0bcb9", "team"), "later");
    decide_open_proposal(&unpack("0.7.0-c6f0bcb9", "sha256"));
}

#[test]
fn the_teams_of_0_9_0_go_on() {
    run_check_and_land(&unpack("0.9.0-ddb7ee23", "team"), "later");
    decide_open_proposal(&unpack("0.9.0-ddb7ee23", "sha256"));
}

#[test]
fn the_teams_of_0_11_0_go_on() {
    run_check_and_land(&unpack("0.11.0-2196394b", "team"), "later");
    decide_open_proposal(&unpack("0.11.0-2196394b", "sha256"));
}

#[test]
fn the_teams_of_0_8_0_go_on() {
    for release in ["0.8.0-241385de", "0.8.0-97135239"] {
        run_check_and_land(&unpack(release, "team"), "later");
        decide_open_proposal(&unpack(release, "sha256"));
    }
}

#[test]
fn every_older_ledger_goes_on_in_format_3() {
    for release in ["0.1.0-64ee9b3", "0.1.0-0efa4c36"] {
        let text = std::fs::read_to_string(released(release, "decisions.json")).unwrap();
        let ledgers: BTreeMap<String, Value> = serde_json::from_str(&text).unwrap();
        for ledger in ledgers.keys() {
            let team = unpack(release, ledger);
            if release == "0.1.0-64ee9b3" {
                upgrade_with(&team, &["--format", "3"]);
            }
            upgrade_with(&team, &["--format", "3"]);
            match (release, ledger.as_str()) {
                ("0.1.0-64ee9b3", "team") => check_and_land(&team, "three"),
                ("0.1.0-0efa4c36", "team") => run_check_and_land(&team, "three"),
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

#[test]
fn an_old_team_of_format_4_with_sha256_objects_decides_its_open_proposal() {
    decide_open_proposal(&unpack("0.4.0-5059ef47", "sha256"));
}
