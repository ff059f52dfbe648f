//! The long stories that go with `tests/program/e2e/bypass.rs`.

use serde_json::{Value, json};
use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Seat, Team, id};

const WARNING: &str = "NOBODY DECIDED";

/// Runs the command that the note of `sync` gives after these words, and lands its proposal.
fn take_way_out(seat: &Seat, words: &str) -> String {
    let (_, notes) = seat.noted(&["sync"]);
    let line = notes.lines().find(|line| line.contains(words));
    let (_, command) = line.expect(&notes).split_once("git quorum ").unwrap();
    let proposal = id(&seat.ok(&command.split(' ').collect::<Vec<_>>()));
    seat.ok(&["land"]);
    assert!(!seat.noted(&["sync"]).1.contains(WARNING));
    proposal
}

fn files_of_main(team: &Team) -> String {
    let listed = team
        .world
        .git(&team.server, &["ls-tree", "--name-only", "main"]);
    listed.replace('\n', " ")
}

#[test]
fn every_daily_command_reports_a_bypass_and_none_suggests_to_land() {
    let (team, first) = team();
    let alice = &team.seats[0];
    let stuck = alice.propose("second");
    assert!(!alice.noted(&["sync"]).1.contains(WARNING));
    slip(alice);
    for command in [
        &["sync"][..],
        &["status"],
        &["status", &stuck],
        &["show", &stuck],
        &["diff", &stuck],
        &["wait", &stuck],
        &["next"],
        &["next", "--wait", "--timeout", "0"],
        &["watch", "--once"],
        &["watch", "--once", "--land"],
        &["queue"],
        &["log"],
        &["prime"],
        &["land"],
        &["verify"],
    ] {
        let run = alice.run(command);
        let has_ways = run.err.contains("--ratify") && run.err.contains("--rewrite");
        assert!(
            run.err.contains(WARNING) && has_ways,
            "{command:?}: {run:?}"
        );
        // The guide of `prime` lists the command among others.
        let printed = (run.out + &run.err).replace("Land by hand: ", "");
        let suggests_land = printed.contains(": git quorum land");
        assert!(!suggests_land, "{command:?}");
    }
    let status = alice.ok(&["status"]);
    assert_eq!(status["subjects"]["shown"][0]["landed"], 1);
    assert_eq!(status["proposals"]["shown"][0]["blocker"], "cannot-land");
    assert_eq!(alice.state(&first), "landed");
    assert!(alice.run(&["doctor"]).out.contains("that nobody decided"));
    let refused = alice.no(6, "CANNOT_LAND", &["land", &stuck]);
    assert!(
        refused["hint"].to_string().contains("--ratify"),
        "{refused}"
    );

    take_way_out(alice, "To keep it");
    let files = files_of_main(&team);
    assert!(
        files.contains("second") && files.contains("slip"),
        "{files}"
    );
    assert_eq!(alice.state(&stuck), "landed");
}

#[test]
fn an_undone_move_and_an_undone_deletion_stay_on_record() {
    let (team, _) = team();
    let alice = &team.seats[0];
    slip(alice);
    take_way_out(alice, "To undo it");
    team.world
        .git(&team.server, &["update-ref", "-d", "refs/heads/main"]);
    take_way_out(alice, "To undo it");
    let files = files_of_main(&team);
    assert!(
        files.contains("first") && !files.contains("slip"),
        "{files}"
    );
    let moves = alice.verify()["unexplained"]["shown"].clone();
    assert_eq!(
        [&moves[0]["is_undone"], &moves[1]["is_undone"]],
        [true, true]
    );
}

#[test]
fn a_decision_that_a_ratified_move_leaves_out_has_not_landed() {
    let (team, first) = team();
    let alice = &team.seats[0];
    let left_out = alice.propose("second");
    slip(alice);
    alice.propose_ratifying("third");
    let next = alice.run(&["status", &left_out]).out;
    assert!(next.ends_with("next: git quorum land\n"), "{next}");
    alice.ok(&["land"]);
    alice.sync();
    assert_eq!(alice.state(&first), "landed");
    assert_eq!(alice.state(&left_out), "decided");
    let rows = alice.ok(&["audit"])["decisions"].clone();
    let landed: Vec<_> = (0..3).map(|row| rows[row]["landed"].clone()).collect();
    assert_eq!(landed, [true, false, true]);
}

#[test]
fn a_ratified_move_is_named_with_its_content_and_only_in_its_period() {
    let (team, first) = team();
    let alice = &team.seats[0];
    let commit = slip(alice);
    let ratifying = alice.propose_ratifying("second");
    alice.ok(&["land"]);
    let later = team.decide("third");
    alice.sync();

    let moved = alice.verify()["unexplained"]["shown"][0].clone();
    assert_eq!(moved["before"], json!(ratifying));
    assert_eq!(moved["content"]["files"]["shown"], json!(["slip"]));
    assert_eq!(
        moved["content"]["commits"]["shown"][0]["commit"],
        json!(commit)
    );
    let author = alice.git(&["log", "-1", "--format=%an", &commit]);
    let time = moved["content"]["commits"]["shown"][0]["time"]
        .as_str()
        .unwrap();
    for command in [
        &["verify"][..],
        &["audit"],
        &["audit", "--format", "md"],
        &["audit", "--format", "html"],
    ] {
        let printed = alice.run(command).out;
        let line = printed
            .lines()
            .find(|line| line.contains(&format!("commit {commit:.12} by")));
        assert!(
            line.is_some_and(|it| it.contains(&author) && it.contains(&time[..10])),
            "{printed}"
        );
        assert!(printed.contains("changed files: slip"), "{printed}");
    }
    let moves = |period: &[&str]| -> Value {
        alice.ok(&[&["audit"], period].concat())["population"]["unexplained"].clone()
    };
    assert_eq!(
        moves(&["--from", &ratifying, "--to", &ratifying]),
        json!([moved])
    );
    for period in [
        ["--to", &first],
        ["--from", &later],
        ["--to", "1999-12-31"],
        ["--from", "2999-01-01"],
    ] {
        assert_eq!(moves(&period), json!([]), "{period:?}");
    }
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "needs OpenSSL 3 and Python 3")]
fn the_script_of_an_export_fails_for_what_nobody_decided_until_it_is_ratified() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let ledger = alice.git(&["config", "quorum.ledger"]);
    let verify = |directory: &str, status| {
        alice.sync();
        alice.ok(&["export", &format!("../{directory}")]);
        let mut script = team.world.command("sh", &team.world.path(directory));
        let output = script.args(["verify.sh", &ledger]).output().unwrap();
        assert_eq!(output.status.code(), Some(status), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let except = "except what is said above about refs/heads/main.\n";
    assert!(verify("clean", 0).ends_with("decided this.\n"));

    let decided = team.world.git(&team.server, &["rev-parse", "main"]);
    team.world
        .git(&team.server, &["update-ref", "-d", "refs/heads/main"]);
    let printed = verify("deleted", 7);
    assert!(
        printed.contains("main is absent") && printed.contains("\nFAILED: "),
        "{printed}"
    );
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &decided]);

    let commit = slip(alice);
    alice.commit("second", "second");
    take_way_out(alice, "To keep it");
    let printed = verify("ratified", 0);
    for words in [
        "ratified that",
        &format!("commit {commit:.12} by"),
        "value in slip",
    ] {
        assert!(
            printed.contains(words) && printed.ends_with(except),
            "{printed}"
        );
    }
}
