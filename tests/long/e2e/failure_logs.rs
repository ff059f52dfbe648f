//! The output of a failure travels beside the ledger, and does not stay for ever.

use std::time::{SystemTime, UNIX_EPOCH};

use testutils::fixtures::team::{NEW, app, seats};
use testutils::world::{Seat, Team, World, id};

/// The charter does not have the word that this prints.
const COMMAND: &str = "test ! -e bad || { echo error: sword$(echo fish); seq 30; false; }";
const SECRET: &str = "swordfish";
const ASK_BOB: &str = "the log is not available here, so ask bob for it";

fn team() -> Team {
    Team::with_options(&["alice", "bob"], &["--check", COMMAND])
}

/// Alice proposes a change, and Bob reports its failure.
fn failed(team: &Team) -> String {
    let change = team.seats[0].propose("bad");
    team.seats[1].no(6, "CHECK_FAILED", &["check", &change, "tests"]);
    team.seats[0].sync();
    change
}

fn log_refs(team: &Team) -> String {
    let list = ["for-each-ref", "--format=%(refname)", "refs/quorum-logs"];
    team.world.git(&team.server, &list)
}

fn ledger_has(team: &Team, text: &str) -> bool {
    let log = ["log", "--format=%B", "--glob=refs/quorum/*"];
    team.world.git(&team.server, &log).contains(text)
}

fn days_later(seat: &Seat, days: u64) -> Seat {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    let time = now.as_secs() + days * 24 * 3600;
    seat.with("GIT_QUORUM_TIME", &time.to_string())
}

#[test]
fn the_author_reads_the_error_and_the_whole_log_but_the_ledger_has_neither() {
    let team = team();
    let alice = &team.seats[0];
    let change = failed(&team);
    assert!(ledger_has(&team, "status 1.") && !ledger_has(&team, SECRET));

    let wait = ["propose", "--wait", "--timeout", "0"];
    for command in [&wait[..], &["show", &change]] {
        let text = alice.run(command).out;
        assert!(text.contains("| error: swordfish\n"), "{text}");
        let (_, rest) = text.split_once("the whole log: ").unwrap();
        let log = std::fs::read_to_string(rest.lines().next().unwrap()).unwrap();
        assert_eq!(log.lines().count(), 31);
    }
    let complaint = &alice.no(6, "CHECK_FAILED", &wait)["data"]["complaints"][0];
    assert!(complaint["text"].as_str().unwrap().ends_with("\n29\n30"));
}

#[test]
fn a_pass_takes_one_push_and_leaves_no_log() {
    let team = team();
    let change = team.seats[0].propose("good");
    let bob = team.seats[1].counting_pushes();
    bob.ok(&["check", &change, "tests"]);
    assert_eq!((bob.tried(), log_refs(&team)), (1, String::new()));
}

#[test]
fn a_replaced_log_is_not_shown() {
    let team = team();
    let alice = &team.seats[0];
    let change = failed(&team);
    let forged = alice.commit("log", "All is well.\n");
    let refspec = format!("+{forged}:{}", log_refs(&team).trim());
    alice.git(&["push", "-q", "origin", &refspec]);
    let text = alice.run(&["show", &change]).out;
    assert!(text.contains(ASK_BOB) && !text.contains("well"), "{text}");
}

#[test]
fn a_withheld_log_stays_with_its_tester() {
    let team = team();
    team.seats[1].git(&["config", "quorum.logLines", "0"]);
    failed(&team);
    assert_eq!(log_refs(&team), "");
    let waited = team.seats[0].run(&["propose", "--wait", "--timeout", "0"]);
    assert!(waited.out.contains(ASK_BOB), "{waited:?}");
}

#[test]
fn a_refused_log_holds_nothing_up_and_is_not_pushed_again() {
    let team = team();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let hide = ["config", "receive.hideRefs", "refs/quorum-logs"];
    team.world.git(&team.server, &hide);
    let change = alice.propose("bad");
    let checked = bob.run(&["check", &change, "tests"]);
    assert!(checked.err.contains("was not sent"), "{checked:?}");
    alice.sync();
    let text = alice.run(&["show", &change]).out;
    assert!(
        text.contains("tests fails") && text.contains(ASK_BOB),
        "{text}"
    );

    let counted = bob.counting_pushes();
    counted.ok(&["comment", &change, "-m", "Ask me."]);
    assert_eq!(counted.tried(), 1);
}

#[test]
fn the_log_of_a_report_that_was_signed_offline_follows_with_it() {
    let team = team();
    let bob = &team.seats[1];
    let change = team.seats[0].propose("bad");
    bob.sync();
    bob.no(6, "CHECK_FAILED", &["check", &change, "tests", "--local"]);
    assert_eq!(log_refs(&team), "");
    bob.sync();
    assert!(log_refs(&team).contains(&change));
}

#[test]
fn a_log_goes_thirty_days_after_its_change_has_ended() {
    let team = team();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let change = failed(&team);
    days_later(bob, 40).sync();
    days_later(alice, 40).ok(&["withdraw", &change]);
    days_later(bob, 69).sync();
    assert!(log_refs(&team).contains(&change));
    days_later(bob, 71).ok(&["watch", "--once"]);
    assert_eq!(log_refs(&team), "");
}

#[test]
fn a_team_without_a_remote_keeps_its_logs_in_its_clone_for_thirty_days() {
    let world = World::new();
    world.git(&world.path(""), &["init", "-q", "-b", "main", "app"]);
    let server = world.server("unused.git");
    let owner = world.seat("owner", server.to_str().unwrap());
    let app = owner.at(world.path("app"));
    app.commit("readme", "one\n");
    app.ok(&["team", "new", "alice", "--check", COMMAND]);
    let alice = &app.at(world.path("app-alice"));
    alice.git(&["switch", "-qc", "work"]);
    alice.commit("bad", "bad\n");
    let change = id(&alice.ok(&["propose"]));
    alice.no(6, "CHECK_FAILED", &["check", &change, "tests"]);
    std::fs::remove_dir_all(app.dir.join(".git/quorum/logs")).unwrap();
    assert!(alice.run(&["show", &change]).out.contains(SECRET));
    alice.ok(&["withdraw", &change]);
    days_later(alice, 31).sync();
    assert!(!alice.run(&["show", &change]).out.contains(SECRET));
}

#[test]
fn a_log_is_uploaded_only_if_a_member_works_in_another_clone() {
    for (layout, is_uploaded) in [(None, false), (Some("--clones"), true)] {
        let app = app();
        let new = [&NEW[..], &["--check", COMMAND], layout.as_slice()].concat();
        let [alice, bob] = seats(&app, &app.ok(&new));
        let change = alice.propose("bad");
        bob.no(6, "CHECK_FAILED", &["check", &change, "tests"]);
        alice.sync();
        assert!(alice.run(&["show", &change]).out.contains(SECRET));
        let uploaded = app.git(&["ls-remote", "origin", "refs/quorum-logs/*"]);
        assert_eq!(uploaded.contains(&change), is_uploaded, "{layout:?}");
    }
}

#[test]
fn a_report_of_an_earlier_release_still_shows_its_lines() {
    let team = team();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let change = alice.propose("bad");
    let old = "It failed.\nThe output ends with:\n1 != 2";
    bob.run(&[
        "check",
        &change,
        "tests",
        "--fail",
        "-m",
        old,
        "--log",
        ".git/HEAD",
    ]);
    alice.sync();
    let text = alice.run(&["show", &change]).out;
    assert!(
        text.contains("| 1 != 2") && !text.contains(ASK_BOB),
        "{text}"
    );
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "the kernel has no Landlock")]
fn a_confined_run_without_a_result_signs_no_output_either() {
    let command = "echo sword$(echo fish); false";
    let team = Team::with_options(&["alice", "bob"], &["--check", command]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let change = alice.propose("good");
    bob.run(&["check", &change, "tests", "--confine"]);
    assert!(ledger_has(&team, "could not check") && !ledger_has(&team, SECRET));
    alice.sync();
    let text = alice.run(&["show", &change]).out;
    assert!(text.contains("| swordfish\n"), "{text}");
}
