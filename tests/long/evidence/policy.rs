//! Evidence under format version 3: cherry-picks, renewals by others, overrides and objections.

use serde_json::{Value, json};
use testutils::fixtures::checks::pass_by_hand;
use testutils::world::{Seat, Team, id};

const THREE: [&str; 3] = ["alice", "bob", "carol"];

fn team(options: &str) -> (Team, [Seat; 3]) {
    let team = Team::with_options(&THREE, &Vec::from_iter(options.split(' ')));
    let seats = [0, 1, 2].map(|n| team.seats[n].clone());
    (team, seats)
}

/// Proposes one commit with these files, whose Git author is no member. Returns both ids.
fn propose(seat: &Seat, files: &[(&str, &str)]) -> (String, String) {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    for (path, text) in files {
        std::fs::write(seat.dir.join(path), text).unwrap();
    }
    seat.git(&["add", "."]);
    seat.git(&[
        "commit",
        "-q",
        "--author",
        "Eve <eve@example.org>",
        "-m",
        files[0].0,
    ]);
    (
        id(&seat.ok(&["propose", "-m", files[0].0])),
        seat.git(&["rev-parse", "HEAD"]),
    )
}

/// Two members, who are a quorum, vote on what is accepted and land it.
fn land([one, other]: [&Seat; 2]) {
    for seat in [one, other, one] {
        seat.sync();
    }
    other.ok(&["land"]);
}

/// The member makes a renewal or batch, without waiting for its turn.
fn carry(seat: &Seat) -> String {
    seat.git(&["config", "quorum.patience", "0"]);
    let synced = seat.sync();
    seat.git(&["config", "--unset", "quorum.patience"]);
    assert_eq!(synced["renewed"].as_array().unwrap().len(), 1, "{synced}");
    id(&synced["renewed"][0])
}

fn record(seat: &Seat, asked: &str) -> Value {
    seat.ok(&["why", asked])["decisions"]["shown"][0].take()
}

fn exception(report: &Value, question: &str) -> Value {
    let mut all = report["exceptions"].as_array().unwrap().iter();
    all.find(|it| it["question"] == question).unwrap()["decisions"].clone()
}

fn assert_everywhere(seat: &Seat, change: &str, words: &str) {
    for args in [
        &["why", change, "--all"][..],
        &["audit", "--all"],
        &["audit", "--format", "csv"],
        &["audit", "--format", "md", "--all"],
        &["audit", "--format", "html"],
    ] {
        // `Seat::run` refuses the line ends of CSV.
        let mut command = seat
            .world
            .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
        let text = String::from_utf8(command.args(args).output().unwrap().stdout).unwrap();
        assert!(text.contains(words), "{args:?} lacks {words}: {text}");
    }
}

/// Attests main. Returns the levels, or `None` if the level is refused.
fn attest(seat: &Seat, level: &str) -> Option<String> {
    let (key, file) = (seat.world.key("auditor"), seat.world.path("vsa.json"));
    let _ = std::fs::remove_file(&file);
    let line = format!(
        "attest main --key {} -o {} --level {level} --resource-uri https://example.org/r",
        key.display(),
        file.display()
    );
    let run = seat.run(&Vec::from_iter(line.split(' ')));
    assert!(run.code == 0 || run.err.contains("two persons"), "{run:?}");
    (run.code == 0).then_some(run.out)
}

#[test]
fn each_cherry_pick_of_a_batch_leads_to_its_change_also_without_the_proposed_commits() {
    let (team, [alice, bob, carol]) = team("--history linear");
    let (first, _) = propose(&alice, &[("a", "a\n"), ("same", "same\n")]);
    let by_bob = propose(&bob, &[("b", "b\n"), ("same", "same\n")]);
    let by_carol = propose(&carol, &[("c", "c\n")]);
    bob.approve(&first);
    alice.sync();
    bob.ok(&["land"]);
    // Alice waits for her turn, so both changes are approved before anybody carries one over.
    alice.git(&["config", "quorum.patience", "3600"]);
    alice.approve(&by_bob.0);
    alice.approve(&by_carol.0);
    let batch = carry(&alice);
    land([&bob, &alice]);

    alice.git(&["pull", "-q", "--rebase", "origin", "main"]);
    assert_eq!(alice.git(&["rev-list", "--merges", "HEAD"]), "");
    for (file, author, (change, commit)) in [("b", "bob", &by_bob), ("c", "carol", &by_carol)] {
        let pick = alice.git(&["log", "-1", "--format=%H", "--", file]);
        for asked in [&format!("{file}:1"), &pick, commit] {
            let found = record(&alice, asked);
            assert_eq!(found["proposal"], json!(change), "{asked}");
            assert_eq!(found["proposer"]["name"], author);
            assert_eq!(found["cherry_pick"], json!(pick));
            assert_eq!(found["decision"]["approvals"][1]["name"], author);
        }
    }
    let text = alice.run(&["why", "b:1", "--all"]).out;
    assert!(text.contains("a tool left out same, whose edits"), "{text}");
    assert!(
        text.contains("only a claim") && !text.contains("merged lines"),
        "{text}"
    );
    let rows = alice.ok(&["audit"])["decisions"].take();
    let commits: Vec<_> = rows
        .as_array()
        .unwrap()
        .iter()
        .map(|row| &row["commits"])
        .collect();
    assert_eq!(commits, [1, 0, 1, 1]);

    // An export has the proposed commits. Without them the branch is not certified.
    let ledger = alice.git(&["config", "quorum.ledger"]);
    alice.ok(&["export", "../evidence"]);
    let copy = alice.at(team.world.server("copy.git"));
    copy.git(&["fetch", "-q", "../evidence/ledger.bundle", "refs/*:refs/*"]);
    let verify = || copy.noted(&["verify", "--genesis", &ledger]);
    assert_eq!(
        verify().0["decisions"]["shown"][1]["unchecked"],
        Value::Null
    );
    for name in copy.git(&["for-each-ref", "--format=%(refname)"]).lines() {
        if name.contains("/proposal/") || name.contains("/kept/") {
            copy.git(&["update-ref", "-d", name]);
        }
    }
    copy.git(&["gc", "-q", "--prune=now"]);
    let refused = copy.no(7, "VERIFICATION_FAILED", &["verify", "--genesis", &ledger]);
    let notes = refused["notes"].to_string();
    let last = &refused["data"]["decisions"]["shown"][1];
    assert_eq!(last["proposal"], json!(batch));
    assert!(
        last["unchecked"]
            .as_str()
            .unwrap()
            .contains("only its cherry-pick")
    );
    assert!(notes.contains("NOT compared"), "{notes}");
    let unknown = copy.no(6, "NO_DECISION", &["why", "c:1"])["data"].take();
    assert_eq!(
        unknown["origins"]["shown"][0]["decision"],
        json!(by_carol.0)
    );
    assert_eq!(unknown["commits"][0]["status"], "unknown");

    // A revert names the cherry-pick, and is not the exact inverse.
    let pick = alice.git(&["log", "-1", "--format=%H", "--", "c"]);
    alice.commit("c", "less\n");
    alice.git(&[
        "commit",
        "-q",
        "--amend",
        "-m",
        &format!("Undo\n\nThis reverts commit {pick}."),
    ]);
    bob.approve(&id(&alice.ok(&["propose", "-m", "Undo"])));
    alice.sync();
    bob.sync();
    assert_eq!(
        bob.ok(&["audit", "--reviewers"])["reviewers"][0]["reverted"],
        1
    );
}

#[test]
fn a_renewal_by_another_member_keeps_its_author_and_names_its_lists() {
    let (_team, [alice, bob, carol]) = team("--history linear --check true --lists readme");
    alice.commit("readme", "head\n");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    let (first, _) = propose(&alice, &[("readme", "head\nalice\n")]);
    let (change, commit) = propose(&bob, &[("readme", "head\nbob\n")]);
    alice.approve(&change);
    carol.approve(&first);
    pass_by_hand(&carol, &first);
    alice.sync();
    carol.git(&["config", "quorum.patience", "3600"]);
    carol.ok(&["land"]);
    let renewal = carry(&carol);
    pass_by_hand(&carol, &renewal);
    land([&alice, &carol]);

    let found = record(&carol, &commit);
    assert_eq!(found["proposal"], json!(renewal));
    assert_eq!(
        (&found["proposer"]["name"], &found["renewed_by"]),
        (&json!("bob"), &json!("carol"))
    );
    assert_eq!(found["merges"][0]["lists"], json!(["readme"]));
    assert!(
        carol
            .run(&["verify", "--all"])
            .out
            .contains("proposed by bob, renewed by carol")
    );
    // Carol only renewed it, so she may do its spot check.
    carol.ok(&["spot-checks", "100"]);
    let due = carol.run(&["next"]).out;
    assert!(due.contains(&change[..12]), "{due}");
}

#[test]
fn an_override_is_an_exception_and_later_approvals_do_not_make_it_a_review() {
    let (_team, [alice, bob, carol]) = team("--objections --override alice --kind human");
    let change = alice.propose("urgent");
    carol.ok(&["reject", &change, "-m", "Untested"]);
    alice.ok(&["approve", &change, "--override", "-m", "The site is down"]);
    land([&bob, &alice]);
    bob.approve(&change);

    assert_everywhere(
        &bob,
        &change,
        "OVERRIDE by alice, over the rejection by carol: The site is down",
    );
    let report = bob.ok(&["audit"]);
    assert_eq!(report["violations"], json!([]));
    assert_eq!(exception(&report, "overridden"), json!([change]));
    assert_eq!(exception(&report, "own-domain-only"), json!([change]));
    assert_eq!(
        report["decisions"][0]["decision"]["approved_later"],
        json!(["bob"])
    );
    let verified = &bob.verify()["decisions"]["shown"][0];
    assert_eq!(
        (&verified["approvals"], &verified["overridden_by"]),
        (&json!(["alice"]), &json!(["alice"]))
    );
    assert!(
        bob.run(&["certificate", &change, "-o", "../cert"])
            .out
            .contains("OVERRIDE by alice")
    );
    assert_eq!(bob.ok(&["export", "../evidence"])["overridden"], 1);
    assert_eq!(attest(&bob, "4"), None);
    let levels = attest(&bob, "3").unwrap();
    assert!(
        levels.contains("LEVEL_3, ORG_SOURCE_OVERRIDE\n"),
        "{levels}"
    );
}

#[test]
fn overruled_and_late_objections_stay_exceptions_after_the_charter_drops_objections() {
    let (_team, [alice, bob, carol]) = team("--objections");
    let overruled = alice.propose("one");
    carol.ok(&["reject", &overruled, "-m", "It leaks"]);
    bob.ok(&[
        "approve",
        &overruled,
        "--overrule",
        "carol",
        "-m",
        "It is closed in drop",
    ]);
    land([&alice, &bob]);
    let late = alice.propose("two");
    bob.approve(&late);
    land([&alice, &bob]);
    carol.ok(&["reject", &late, "-m", "It hangs"]);
    let charter = id(&alice.ok(&["charter", "set", "--objections", "false"]));
    bob.approve(&charter);
    alice.sync();
    bob.sync();

    assert_everywhere(
        &bob,
        &overruled,
        "bob OVERRULED carol: It is closed in drop",
    );
    let words = format!(
        "OBJECTION STANDS: carol rejected {late:.12} (no deciding vote knew this): It hangs"
    );
    assert_everywhere(&bob, &late, &words);
    let report = bob.ok(&["audit"]);
    assert_eq!(exception(&report, "overruled"), json!([overruled]));
    assert_eq!(exception(&report, "standing-objection"), json!([late]));
    assert_eq!(exception(&report, "weakens-policy"), json!([charter]));
}
