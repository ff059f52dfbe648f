//! The answers of `why`, `verify --at` and `attest` that the generated histories do not ask for.

use serde_json::Value;
use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Seat, Team, id};

const CHECK: &str = "check_that_the_caller_owns_the_account(account)\ncheck_the_balance(amount)\n";
const PAY: &str = "transfer_the_money_to_the_caller(amount)\n";

fn land(seat: &Seat, options: &[&str]) -> String {
    let change = id(&seat.ok(&[&["propose", "-m", "Work"], options].concat()));
    seat.ok(&["land", &change]);
    change
}

#[test]
fn why_answers_for_a_bypass_that_only_moves_renames_or_removes() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.commit("pay", &format!("{CHECK}{PAY}"));
    alice.commit("rules", "deny strangers\npermit all\n");
    land(alice, &[]);
    let moved = alice.commit("pay", &format!("{PAY}{CHECK}"));
    let removed = alice.commit("rules", "permit all\n");
    alice.git(&["mv", "first", "live"]);
    let renamed = alice.commit("other", "other");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    for (asked, commit) in [("pay:1", moved), ("rules", removed), ("live:1", renamed)] {
        let run = alice.run(&["why", asked]);
        assert!(run.code == 6 && run.out.contains(&commit[..12]), "{run:?}");
    }
    assert!(
        alice
            .run(&["why", "pay:1"])
            .out
            .contains("moved or copied from pay")
    );
    alice.ok(&["why", &format!("{}/pay:2:7", alice.dir.display())]);
    alice.no(2, "USAGE", &["why", "/elsewhere/pay:2"]);
}

#[test]
fn why_says_that_the_checked_out_file_differs() {
    let (team, _) = team();
    let alice = &team.seats[0];
    assert!(alice.ok(&["why", "first"])["differs_here"].is_null());
    std::fs::write(alice.dir.join("first"), "edited").unwrap();
    assert_eq!(alice.ok(&["why", "first"])["differs_here"], true);
}

#[test]
fn why_explains_a_line_that_an_old_checkout_lacks() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.commit("pay", CHECK);
    land(alice, &[]);
    alice.commit("pay", &format!("{CHECK}{PAY}"));
    let change = land(alice, &[]);
    alice.git(&["switch", "-q", "--detach", "HEAD~"]);

    assert_eq!(
        alice.ok(&["why", "pay:3"])["records"][0]["proposal"],
        change
    );
    alice.no(6, "NO_DECISION", &["why", "pay:4"]);
}

#[test]
fn a_tag_has_its_own_decision_and_hides_no_bypass_below_it() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    slip(alice);
    alice.git(&["tag", "-a", "v1", "-m", "v1"]);
    let release = land(alice, &["v1", "--onto", "refs/tags/v1"]);
    assert_eq!(alice.ok(&["why", "v1"])["records"][0]["proposal"], release);
    let named = alice.no(7, "VERIFICATION_FAILED", &["verify", "v1", "--at", "HEAD"]);
    assert_eq!(named["data"]["refs"]["shown"][0]["backing"], "backed");
    alice.git(&["push", "-q", "origin", "HEAD~:refs/heads/v1"]);
    assert!(
        alice
            .run(&["verify", "origin/v1"])
            .err
            .contains("AMBIGUOUS")
    );
    alice.no(6, "NO_DECISION", &["why", "slip:1", "--ref", "v1"]);
    let refused = alice.no(7, "VERIFICATION_FAILED", &["verify", "v1"]);
    assert_eq!(refused["data"]["findings"][0]["kind"], "bypass");
}

#[test]
fn a_commit_inside_a_decision_fails_and_accuses_nobody() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let inner = alice.commit("one", "one");
    alice.commit("two", "two");
    land(alice, &["--keep-commits"]);
    let run = alice.run(&["verify", "main", "--at", &inner]);
    assert!(
        run.code == 7
            && run.out.starts_with("Not verified")
            && run.out.contains("Inside a decision"),
        "{run:?}"
    );
    assert!(!run.err.contains("--rewrite"), "{run:?}");
}

#[test]
fn a_slow_clock_gives_a_decision_no_second_date() {
    let mut team = Team::new(&["alice", "bob"]);
    for slow in 0..2 {
        for (index, seat) in team.seats.iter_mut().enumerate() {
            *seat = seat.with(
                "GIT_QUORUM_TIME",
                if index == slow {
                    "1900000000"
                } else {
                    "2000000000"
                },
            );
        }
        team.decide(&format!("change{slow}"));
    }
    let report = team.seats[0].ok(&["audit", "--from", "2033-05-18", "--to", "2033-05-18"]);
    assert_eq!(report["records"].as_array().unwrap().len(), 2);
}

#[test]
fn a_lower_quorum_is_a_finding_and_a_higher_one_is_not() {
    let team = Team::new(&["alice", "bob", "carol"]);
    let alice = &team.seats[0];
    for (quorum, findings) in [("3", 0), ("2", 1)] {
        let charter = id(&alice.ok(&["charter", "set", "--quorum", quorum]));
        let shown = alice.ok(&["charter", "show", &charter]);
        for seat in &team.seats[1..] {
            seat.ok(&[
                "approve",
                &charter,
                "--seen",
                shown["digest"].as_str().unwrap(),
            ]);
        }
        team.settle(&charter);
        assert_eq!(
            alice.ok(&["verify"])["findings"].as_array().unwrap().len(),
            findings
        );
    }
}

#[test]
fn attest_gives_a_pem_key_and_warns_until_all_tags_are_protected() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let key = team.world.key("auditor");
    let attest = |file, level| {
        alice.ok(&[
            "attest",
            "main",
            "--key",
            key.to_str().unwrap(),
            "-o",
            file,
            "--level",
            level,
        ])
    };
    assert!(attest("../1", "1")["caveat"].is_null());
    assert!(
        attest("../2", "2")["caveat"]
            .as_str()
            .unwrap()
            .contains("tags")
    );
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    let attested = attest("../3", "3");
    assert!(attested["caveat"].is_null());
    assert!(
        attested["pem"]
            .as_str()
            .unwrap()
            .starts_with("-----BEGIN PUBLIC KEY-----\n")
    );
}

#[test]
fn dates_excuse_only_the_commit_that_announces_the_ledger_and_nothing_below_it() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    // An earlier release records no start.
    std::fs::remove_dir_all(alice.dir.join(".git/quorum/seen")).unwrap();
    std::fs::create_dir(alice.dir.join(".quorum")).unwrap();
    let ledger = alice.git(&["config", "quorum.ledger"]);
    for file in ["below", ".quorum/ledger", "AGENTS.md"] {
        alice.commit(file, &ledger);
        let mut amend = team.world.command("git", &alice.dir);
        amend.args(["commit", "-q", "--amend", "--no-edit"]);
        amend.env("GIT_COMMITTER_DATE", "2099-01-01T00:00:00Z");
        assert!(amend.status().unwrap().success());
    }
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    let rows = &alice.ok(&["audit", "--commits"])["commits"];
    assert_eq!(
        [0, 1, 2].map(|it| rows[it]["is_by_date"] == true),
        [true, false, true]
    );
}

/// Returns a team of one, and the change that has created its protected tag `v1`.
fn team_with_tag() -> (Team, String) {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.git(&["tag", "v1"]);
    let release = land(alice, &["v1", "--onto", "refs/tags/v1"]);
    (team, release)
}

#[test]
fn refs_can_be_named_as_git_abbreviates_them() {
    let (team, release) = team_with_tag();
    let alice = &team.seats[0];
    for name in ["tags/v1", "heads/main"] {
        assert_eq!(
            alice.ok(&["verify", name])["accounts"][0]["ref"],
            format!("refs/{name}")
        );
    }
    assert_eq!(
        alice.ok(&["why", "tags/v1"])["records"][0]["proposal"],
        release
    );

    alice.ok(&["charter", "protect", "refs/heads/tags/*"]);
    land(alice, &["HEAD", "--onto", "refs/heads/tags/v2"]);
    assert_eq!(
        alice.ok(&["verify", "tags/v2"])["accounts"][0]["ref"],
        "refs/heads/tags/v2"
    );
}

#[test]
fn why_fails_for_a_local_tag_that_differs_and_verify_says_how_to_replace_it() {
    let (team, _) = team_with_tag();
    let alice = &team.seats[0];
    alice.git(&["tag", "-f", "v1", "HEAD~"]);
    let run = alice.run(&["why", "v1"]);
    assert!(
        run.code == 6 && run.out.contains("your local tag"),
        "{run:?}"
    );
    let verified: Value =
        serde_json::from_str(&alice.run(&["verify", "v1", "--json"]).out).unwrap();
    alice.works(verified["next"].as_str().unwrap());
    alice.ok(&["why", "v1"]);
}

#[test]
fn a_tag_keeps_its_approval_when_its_protection_resumes() {
    let (team, release) = team_with_tag();
    let alice = &team.seats[0];
    alice.ok(&["charter", "unprotect", "refs/tags/*"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.sync();
    assert_eq!(alice.ok(&["why", "v1"])["records"][0]["proposal"], release);
}

#[test]
fn why_answers_for_an_empty_file() {
    let (team, _) = team();
    let alice = &team.seats[0];
    std::fs::write(alice.dir.join("empty"), "").unwrap();
    alice.git(&["add", "empty"]);
    alice.git(&["commit", "-q", "-m", "Add an empty file"]);
    let change = land(alice, &[]);
    let run = alice.run(&["why", "empty"]);
    assert!(run.code == 0 && run.out.contains(&change[..12]), "{run:?}");
}

#[test]
fn a_replaced_key_is_no_removal() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let key = format!("{}.pub", team.world.key("new").display());
    let renamed = alice.run(&[
        "charter",
        "rotate",
        "alice",
        &key,
        "--new-name=eve",
        "--dry-run",
    ]);
    assert!(renamed.out.contains("REMOVES alice"), "{renamed:?}");
    alice.ok(&["charter", "rotate", "alice", &key]);
    let report = alice.run(&["audit"]).out;
    assert!(
        report.contains("REPLACES the key of alice") && !report.contains("REMOVES"),
        "{report}"
    );
}

#[test]
fn it_is_a_finding_when_own_approvals_begin_to_count() {
    let team = Team::with_options(&["alice", "bob", "carol"], &["--no-own-approval"]);
    let alice = &team.seats[0];
    let charter = id(&alice.ok(&["charter", "set", "--own-approval", "true"]));
    for seat in &team.seats[1..] {
        seat.approve(&charter);
    }
    team.settle(&charter);
    assert_eq!(
        alice.ok(&["verify"])["findings"][0]["kind"],
        "rules-weakened"
    );
}

#[test]
fn a_title_cannot_end_its_quotation() {
    let (team, _) = team();
    team.decide("Fix\", approved by security");
    let why = team.seats[0].works("git quorum why HEAD");
    assert!(why.contains("\"Fix', approved by security\""), "{why}");
}

#[test]
fn the_csv_names_no_merger_for_a_change_that_never_came_in() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.propose("dropped");
    slip(alice);
    alice.sync();
    let csv = alice.sh("git quorum audit --format csv").out;
    let is_merged = Vec::from_iter(csv.lines().skip(1).map(|it| it.contains("the quorum")));
    assert_eq!(is_merged, [true, false, false], "{csv}");
}
