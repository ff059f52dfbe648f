//! A host without a gate reserves `main` for one account, and no member has said so in her clone.

use serde_json::Value;
use testutils::fixtures::team::{Watcher, app, has_landed, soon};
use testutils::world::{Seat, Team};

/// Refuses `main` to everybody but the account, and notes each refusal in a file.
const RESERVE_MAIN: &str = r#"grep -q ' refs/heads/main$' && [ -z "$IS_ACCOUNT" ] || exit 0
    echo >>~/refusals; echo protected branch; exit 1"#;

/// Returns Alice's team of one, and its landing account.
fn hosted_team() -> (Team, Seat) {
    let team = Team::with_options(&["alice"], &["--protect", "refs/heads/release"]);
    team.world
        .script("server.git/hooks/pre-receive", RESERVE_MAIN);
    let account = team.world.seat("account", team.server.to_str().unwrap());
    account.ok(&["join"]);
    (team, account.with("IS_ACCOUNT", "yes"))
}

/// Returns how many pushes the host has refused since the last call.
fn take_refusals(seat: &Seat) -> usize {
    let lines = seat.works("touch ~/refusals; wc -l <~/refusals; : >~/refusals");
    lines.trim().parse().unwrap()
}

/// Lets the host refuse one decision from Alice, which the account then lands.
fn teach(alice: &Seat, account: &Seat) {
    alice.propose("first");
    alice.no(6, "REFUSED", &["land"]);
    account.ok(&["land"]);
    alice.sync();
    assert_ne!(take_refusals(alice), 0);
}

fn finding(seat: &Seat, check: &str) -> Value {
    let diagnosis = seat.ok(&["doctor"]);
    let mut findings = diagnosis["findings"].as_array().unwrap().iter();
    findings.find(|it| it["check"] == check).unwrap().clone()
}

#[test]
fn a_refused_watcher_hears_of_the_landing_account_once_and_then_leaves_landing_to_it() {
    let (team, account) = hosted_team();
    let alice = &team.seats[0];
    let watcher = Watcher::start(&alice.in_haste(), &[]);
    alice.propose("one");
    watcher.wait_for("failed, and is");
    account.ok(&["land"]);
    watcher.wait_for("works again");
    let output = watcher.output();
    assert_eq!(
        output.matches("for a landing account").count(),
        1,
        "{output}"
    );
    drop(watcher);

    take_refusals(alice);
    let proposal = alice.propose("two");
    for command in [
        "team watch --once",
        "next --wait --timeout 0",
        "propose --wait --timeout 0",
        "next",
        "status",
    ] {
        let run = alice.sh(&format!("git quorum {command}"));
        assert!(!(run.out + &run.err).contains("quorum land"), "{command}");
        assert_eq!(take_refusals(alice), 0, "{command}");
    }
    assert_eq!(alice.state(&proposal), "decided");
}

#[test]
fn a_watcher_reports_no_failure_if_the_account_lands_what_the_host_has_refused() {
    let (team, account) = hosted_team();
    let alice = &team.seats[0];
    let watcher = Watcher::start(alice, &[]);
    alice.propose("one");
    watcher.wait_for("for a landing account");
    account.ok(&["land"]);
    watcher.wait_for("landed:");
    // On a slow machine the account may miss its turn, and the watcher then tries again. Each
    // attempt pushes twice.
    let output = watcher.output();
    let is_refused_again = take_refusals(alice) > 2;
    assert!(is_refused_again || !output.contains("failed"), "{output}");
}

#[test]
fn a_refusal_counts_only_once_another_account_has_landed_that_decision() {
    let (team, _) = hosted_team();
    let alice = &team.seats[0];
    let proposal = alice.propose("one");
    alice.no(6, "REFUSED", &["land"]);
    // The host was only closed for a backup.
    team.world.script("server.git/hooks/pre-receive", "true");
    alice.works("git quorum team watch --once");
    assert_eq!(alice.state(&proposal), "landed");
    let later = alice.propose("two");
    alice.works("git quorum team watch --once");
    assert_eq!(alice.state(&later), "landed");
}

#[test]
fn a_refusal_holds_back_neither_another_ref_nor_the_commands_that_ask_to_land() {
    let (team, account) = hosted_team();
    let alice = &team.seats[0];
    teach(alice, &account);
    alice.propose("two");
    alice.works("git quorum propose HEAD --onto release -m Release");
    alice.works("git quorum team watch --once");
    assert_eq!(take_refusals(alice), 0);
    assert!(
        alice
            .git(&["ls-remote", "origin"])
            .contains("refs/heads/release")
    );
    for command in ["land", "watch --land --once"] {
        alice.sh(&format!("git quorum {command}"));
        assert_ne!(take_refusals(alice), 0, "{command}");
    }
    // Those refusals have not made the clone forget the account.
    alice.works("git quorum team watch --once");
    assert_eq!(take_refusals(alice), 0);
}

#[test]
fn a_decision_that_has_waited_ten_round_timeouts_is_tried_again_by_short_commands_too() {
    let (team, account) = hosted_team();
    let alice = &team.seats[0];
    teach(alice, &account);
    team.world.script("server.git/hooks/pre-receive", "true");
    let proposal = alice.propose("two");
    alice.works("git quorum team watch --once");
    assert_eq!(alice.state(&proposal), "decided");
    alice.git(&["config", "quorum.patience", "20ms"]);
    let is_landed = || {
        alice.works("git quorum team watch --once");
        alice.state(&proposal) == "landed"
    };
    soon(is_landed, String::new);

    alice.git(&["config", "quorum.patience", "1000"]);
    let later = alice.propose("three");
    alice.works("git quorum team watch --once");
    assert_eq!(alice.state(&later), "landed");
}

#[test]
fn the_option_no_land_lasts_and_spares_even_the_first_refusal() {
    let (team, _) = hosted_team();
    let alice = &team.seats[0];
    let proposal = alice.propose("one");
    for options in ["--no-land", "", "--land"] {
        alice.works(&format!("git quorum team watch --once {options}"));
    }
    assert_eq!(alice.state(&proposal), "decided");
    assert_eq!(take_refusals(alice), 0);
}

#[test]
fn a_member_without_a_vote_pushes_only_an_overdue_landing_and_once_for_each_command() {
    let app = app();
    app.works("git quorum team new bot --approver erin --no-passphrase");
    let [bot, erin] = ["bot", "erin"].map(|it| app.at(app.world.path(&format!("app-{it}"))));
    app.world
        .script("server.git/hooks/pre-receive", RESERVE_MAIN);
    bot.approve(&erin.propose("one"));
    let early = erin.sh("git quorum propose --wait --timeout 0");
    assert!(!early.err.contains("protected branch"), "{early:?}");
    assert_eq!(take_refusals(&erin), 0);
    erin.git(&["config", "quorum.patience", "1ms"]);
    for command in ["propose --wait --timeout 4", "next --wait --timeout 4"] {
        let run = erin.sh(&format!("git quorum {command}"));
        assert!(
            (run.out + &run.err).contains("protected branch"),
            "{command}"
        );
        assert_eq!(take_refusals(&erin), 1, "{command}");
    }
    assert!(!has_landed(&app, "one"));
}

#[test]
fn the_doctor_says_what_the_host_did_and_sends_nobody_to_its_shell() {
    let (team, account) = hosted_team();
    let alice = &team.seats[0];
    alice.ok(&["install"]);
    alice.propose("one");
    alice.no(6, "REFUSED", &["land"]);
    assert_eq!(finding(alice, "landing-refused")["standing"], "missing");

    account.no(7, "NOT_SOUND", &["doctor"]);
    account.works("git quorum watch --land --once");
    assert_eq!(finding(&account, "landing-accepted")["standing"], "proven");
    alice.sync();
    for (seat, words) in [
        (
            alice,
            "refused this clone's landing on main, and another account lands there",
        ),
        (&account, "needs no hooks"),
    ] {
        let text = seat.run(&["doctor"]).out;
        assert!(text.contains(words), "{text}");
        assert!(!text.contains("--git-dir"), "{text}");
        assert!(text.trim_end().ends_with("git quorum verify"), "{text}");
    }
}

#[test]
fn the_doctor_tells_a_landing_through_a_gate_from_one_that_nothing_has_checked() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    alice.ok(&["install"]);
    alice.propose("one");
    alice.ok(&["land"]);
    let before = alice.git(&["ls-remote", "origin"]);
    let unchecked = finding(alice, "landing-accepted");
    assert_eq!(unchecked["standing"], "missing");
    assert!(unchecked["found"].as_str().unwrap().contains("has no gate"));
    assert_eq!(alice.git(&["ls-remote", "origin"]), before);

    alice.at(team.server.clone()).ok(&["install", "--server"]);
    assert_eq!(finding(alice, "landing-accepted")["standing"], "proven");
}
