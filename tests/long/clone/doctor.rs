//! `git quorum doctor` in a clone.

use std::path::Path;

use serde_json::Value;
use testutils::fixtures::clone::desk::{Git, executable};
use testutils::fixtures::team::{NEW, app, seats};
use testutils::world::{Seat, Team};

testutils::with_each_git! {
    the_doctor_finds_missing_hooks_and_names_the_command_that_installs_them,
    a_hook_without_its_run_bit_is_noticed,
    the_doctor_says_that_it_did_not_test_the_server,
}

/// The exit status, and the checks that report a missing protection. No ref may move.
fn missing(seat: &Seat) -> (i32, Vec<String>) {
    let before = seat.git(&["for-each-ref"]);
    let run = seat.run(&["--json", "doctor"]);
    assert_eq!(
        seat.git(&["for-each-ref"]),
        before,
        "the doctor moves nothing"
    );
    let answer: Value = serde_json::from_str(&run.out).unwrap();
    let findings = answer["data"]["findings"].as_array().unwrap();
    let hole = |f: &&Value| f["standing"] == "missing" && f["weight"] == "needed";
    let mut checks: Vec<_> = findings
        .iter()
        .filter(hole)
        .map(|f| f["check"].as_str().unwrap().to_owned())
        .collect();
    checks.dedup();
    (run.code, checks)
}

fn clone(team: &Team) -> &Seat {
    team.seats.first().unwrap()
}

fn the_doctor_finds_missing_hooks_and_names_the_command_that_installs_them(git: &Git) {
    let team = git.team_of_four();
    let seat = clone(&team);
    let (code, checks) = missing(seat);
    assert_eq!(code, 7);
    assert_eq!(
        checks,
        [
            "installed",
            "reference-transaction",
            "pre-merge-commit",
            "pre-push"
        ]
    );
    seat.ok(&["install"]);
    assert_eq!(missing(seat), (0, vec![]));
    let proven = seat.ok(&["doctor"]);
    let standings = proven["findings"]
        .as_array()
        .unwrap()
        .iter()
        // That one depends on the kernel.
        .filter(|f| f["check"] != "confinement")
        // That one is about the charter, which `init` has made.
        .filter(|f| f["check"] != "linear-history")
        .map(|f| f["standing"].as_str().unwrap());
    assert!(
        standings.clone().all(|standing| standing == "proven"),
        "{proven}"
    );
    assert!(standings.count() > 8);
    seat.git(&["switch", "-q", "-c", "topic"]);
    let elsewhere = seat.ok(&["doctor"]);
    let merge = elsewhere["findings"]
        .as_array()
        .unwrap()
        .iter()
        .find(|f| f["check"] == "pre-merge-commit")
        .unwrap();
    assert_eq!(
        merge["standing"], "proven",
        "the doctor must try this as if main were checked out"
    );
    seat.ok(&["uninstall"]);
    assert_eq!(missing(seat).0, 7);
}

fn a_hook_without_its_run_bit_is_noticed(git: &Git) {
    let team = git.team_of_four();
    let seat = clone(&team);
    seat.ok(&["install"]);
    let places = [".git/hooks/quorum/hooks", ".git/hooks"]
        .map(|directory| seat.dir.join(directory).join("reference-transaction"));
    let hook = places.iter().find(|path| path.exists()).unwrap();
    executable(hook, false);
    let (code, checks) = missing(seat);
    assert_eq!(code, 7);
    assert!(checks.contains(&"installed".to_owned()), "{checks:?}");
    seat.ok(&["install"]);
    assert!(Path::new(hook).exists());
    assert_eq!(missing(seat), (0, vec![]));
}

fn the_doctor_says_that_it_did_not_test_the_server(git: &Git) {
    let team = git.team_of_four();
    let seat = clone(&team);
    seat.ok(&["install"]);
    let run = seat.run(&["doctor"]);
    assert_eq!(run.code, 0, "{run:?}");
    let verdict = "This clone's hooks work. The server was not tested";
    assert!(run.out.starts_with(verdict), "{run:?}");
    assert!(
        run.out
            .ends_with("next: in the server's repository, run: git --git-dir=. quorum doctor\n"),
        "{run:?}"
    );

    let run = seat.at(team.server.clone()).run(&["doctor"]);
    assert_eq!(run.code, 7, "{run:?}");
    assert!(
        run.out.starts_with("This server has no working gate."),
        "{run:?}"
    );
    assert!(run.out.ends_with(" quorum install --server\n"), "{run:?}");
}

#[test]
fn a_clone_with_core_bare_is_no_server_unless_it_has_the_gate() {
    let app = app();
    let [alice, _] = seats(&app, &app.ok(&NEW));
    for seat in [&app, &alice] {
        app.git(&["config", "core.bare", "true"]);
        let failure = seat.no(7, "NOT_SOUND", &["doctor"]);
        assert_eq!(missing(seat).1, ["core-bare"]);
        assert!(!failure.to_string().contains("--server"), "{failure}");
        seat.works(failure["data"]["findings"][0]["mend"].as_str().unwrap());
        seat.ok(&["doctor"]);
    }
    app.git(&["config", "core.bare", "true"]);
    app.git(&["config", "receive.procReceiveRefs", "refs/quorum"]);
    assert_eq!(
        app.no(7, "NOT_SOUND", &["doctor"])["data"]["role"],
        "server"
    );
}
