//! A year of two people and one box. Only the loss of the box needs a recovery.

use serde_json::Value;
use testutils::fixtures::team::has_landed;
use testutils::world::{Seat, id};

use super::people::{People, new_machine, propose_request, words};

#[test]
fn a_team_lives_through_a_hire_a_departure_a_rejection_a_lost_key_and_a_dead_box() {
    let team = People::new();
    team.ann.approve(&team.coder.propose("january"));
    assert!(team.lands("january"));

    let carla = hire_carla(&team);
    let_ben_go(&team, &carla);
    let carla = reject_and_lose_the_key(&team, &carla);
    team.ann.sync();
    team.ann.ok(&["verify"]);
    replace_the_box(&team, &carla);
}

fn count_for_charters(team: &People) -> Value {
    team.charter()["approval"]["charter"]["count"].take()
}

fn hire_carla(team: &People) -> Seat {
    let carla = new_machine(&team.tester, "carla");
    let request = carla.ok(&words(
        "join --as carla --request --approver --no-passphrase",
    ));
    propose_request(&team.ann, &request);
    assert_eq!(count_for_charters(team), 2);
    team.join(&carla);
    carla.approve(&team.ann.propose("march"));
    assert!(team.lands("march"));
    carla
}

fn let_ben_go(team: &People, carla: &Seat) {
    let held = team.coder.propose("may");
    team.ben
        .ok(&["reject", &held, "-m", "It breaks the import."]);
    let (removal, notes) = team.ann.noted(&words("charter remove-member ben"));
    assert!(
        notes.contains(&format!("only objections to {}", &held[..8])),
        "{notes}"
    );
    assert_eq!(count_for_charters(team), 2);

    // Ben cannot keep himself in the team.
    let removal = id(&removal);
    team.ben.ok(&["reject", &removal, "-m", "No."]);
    for seat in [carla, &team.ann] {
        let asked = seat.run(&[
            "approve",
            &removal,
            "--overrule",
            "ben",
            "-m",
            "Left.",
            "--json",
        ]);
        let asked: Value = serde_json::from_str(&asked.out).unwrap();
        if let Some(seen) = asked["data"]["seen"].as_str() {
            seat.ok(&[
                "approve",
                &removal,
                "--overrule",
                "ben",
                "-m",
                "Left.",
                "--seen",
                seen,
            ]);
        }
    }
    assert_eq!(count_for_charters(team), 1);
    team.coder.ok(&["withdraw", &held]);
}

/// Returns Carla's new machine.
fn reject_and_lose_the_key(team: &People, carla: &Seat) -> Seat {
    let change = team.coder.propose("august");
    team.ann.approve(&change);
    carla.ok(&["reject", &change, "-m", "It logs the password."]);
    assert!(!team.lands("august"));

    let laptop = new_machine(&team.tester, "laptop");
    let request = laptop.ok(&words(
        "join --as carla --request --new-key --no-passphrase",
    ));
    let rotation = propose_request(&team.ann, &request);
    assert!(
        !team.lands("august"),
        "the objection follows her to the new key"
    );
    assert_eq!(team.tester.ok(&["charter", "show"])["id"], rotation);

    team.join(&laptop);
    laptop.approve(&change);
    assert!(team.lands("august"));
    laptop
}

fn replace_the_box(team: &People, carla: &Seat) {
    let old = team.charter();
    let tester = new_machine(&team.tester, "new-box");
    team.join(&tester);
    let key = tester.world.key("box").display().to_string();
    let mut members = vec![format!("--member=box={key}.pub")];
    for member in old["members"].as_array().unwrap() {
        if member["name"] != "box" {
            let name = member["name"].as_str().unwrap();
            members.push(format!(
                "--member={name}={}",
                member["key"].as_str().unwrap()
            ));
        }
    }
    let mut command = words("init --succeeds Dead --protect main --as box --key");
    command.push(&key);
    command.extend(members.iter().map(String::as_str));
    let ledger = tester.ok(&command)["ledger"].take();
    for seat in [&team.server(), &tester, &team.ann, carla] {
        seat.ok(&["switch-ledger", ledger.as_str().unwrap(), "--accept"]);
    }

    tester.ok(&["join", "--as", "box", "--key", &key]);

    let new = tester.ok(&["charter", "show"])["charter"].take();
    for field in ["v", "approval", "policy", "rules", "workflow"] {
        assert_eq!(new[field], old[field], "{field}");
    }
    carla.approve(&team.ann.propose("december"));
    for _ in 0..2 {
        tester.works("git quorum team watch --once");
    }
    assert!(has_landed(&tester, "december"));
}
