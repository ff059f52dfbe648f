//! Tests the commands that change one part of the charter, and certificates of decisions.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Proposes a change of the charter, and lets the others decide it. Returns what it changes.
fn change(team: &Team, args: &[&str]) -> Vec<String> {
    let args = [&["charter"], args].concat();
    let planned = team.seats[0].ok(&[&args[..], &["--dry-run"]].concat());
    assert_eq!(team.seats[0].sync()["entries"], json!([]), "nothing signed");
    let proposed = team.seats[0].ok(&args);
    assert_eq!(proposed["changes"], planned["changes"]);
    let proposal = id(&proposed);
    for seat in &team.seats[1..] {
        seat.approve(&proposal);
    }
    team.settle(&proposal);
    team.sync(1);
    let changes = planned["changes"].as_array().unwrap().iter();
    changes
        .map(|change| change.as_str().unwrap().to_owned())
        .collect()
}

fn key(seat: &Seat, member: &str) -> String {
    format!("{}.pub", seat.world.key(member).display())
}

#[test]
fn a_charter_changes_by_one_command_at_a_time() {
    // Dave has no seat, so the other four are exactly a quorum of five, and of six.
    let team = Team::with_seats(&["alice", "bob", "carol", "frank", "dave"], 4);
    team.patience("50ms");
    let alice = &team.seats[0];

    let erin_key = alice.world.key("erin");
    let ask = ["join", "--as", "erin", "--key", erin_key.to_str().unwrap()];
    let asked = alice.ok(&[&ask[..], &["--request"]].concat());
    let command = asked["command"].as_str().unwrap().to_owned();
    let line = command.strip_prefix("git quorum charter add-member erin '");
    let line = line.and_then(|rest| rest.strip_suffix('\'')).unwrap();
    let erin = change(&team, &["add-member", "erin", line]);
    assert!(erin[0].starts_with("the quorum is 4 of 6"), "{erin:?}");
    assert!(erin[1].starts_with("adds erin, "), "{erin:?}");
    let back = change(&team, &["remove-member", "erin"]);
    assert!(back[1].starts_with("REMOVES erin"), "{back:?}");
    alice.no(
        2,
        "BAD_CHARTER",
        &["charter", "add-member", "erin", &key(alice, "erin")],
    );

    // Dave has lost his key. The others give him a new one, under a new name.
    let rotated = change(&team, &["rotate", "dave", &key(alice, "dave two")]);
    assert!(
        rotated
            .iter()
            .any(|change| change.contains("called dave-2"))
    );

    let old = alice.run(&["charter", "show", "--toml"]).out;
    change(&team, &["protect", "release/*"]);
    alice.no(3, "NOT_FOUND", &["charter", "unprotect", "develop"]);
    let docs = ["require", "docs", "--member", "bob", "--path", "docs/"];
    let docs = change(&team, &docs);
    assert_eq!(docs, ["adds the requirement docs by bob, for docs/"]);
    change(&team, &["set", "--patience", "30", "--carry-over", "false"]);
    change(&team, &["unrequire", "docs"]);
    alice.no(2, "USAGE", &["charter", "set"]);
    alice.no(6, "NOTHING_TO_PROPOSE", &["charter", "protect", "main"]);

    // A file that was made before all this would undo it.
    std::fs::write(alice.dir.join("old.toml"), &old).unwrap();
    let propose = ["charter", "propose", "--file", "old.toml", "-m", "Old"];
    alice.no(6, "SUPERSEDED", &propose);
    let line = old.lines().find(|line| line.starts_with("follows"));
    let on_purpose = old.replace(line.unwrap(), "");
    std::fs::write(alice.dir.join("old.toml"), on_purpose).unwrap();
    alice.ok(&[&propose[..], &["--dry-run"]].concat());

    let history = alice.ok(&["charter", "history"]);
    let charters = history["charters"].as_array().unwrap();
    assert_eq!(charters.len(), 8);
    assert_eq!(charters[1]["title"], "Add erin");
    let last = charters[7]["charter"].as_str().unwrap();
    let diff = alice.ok(&["charter", "diff", last]);
    assert_eq!(diff["changes"], charters[7]["changes"]);
    alice.verify();
}

#[test]
fn approvals_outlive_a_change_of_the_charter() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, bob, _, dave] = team.seats.as_slice() else {
        panic!()
    };
    team.decide("base");
    alice.ok(&["land"]);

    // The approvals of alice and bob are older than the charter, and dave's completes them.
    let one = alice.propose("one");
    bob.approve(&one);
    change(&team, &["set", "--patience", "2"]);
    assert_eq!(alice.state(&one), "open");
    dave.approve(&one);
    team.settle(&one);
    alice.ok(&["land"]);

    // The next charter has a requirement that the proposal cannot name. Its author renews it.
    let two = alice.propose("two");
    bob.approve(&two);
    change(
        &team,
        &["require", "docs", "--member", "dave", "--path", "two"],
    );
    dave.sync();
    let open = dave.ok(&["status"])["proposals"]["shown"].clone();
    let renewed = &open[0];
    assert_eq!(renewed["renews"], json!(two), "{open}");
    let renewed = renewed["id"].as_str().unwrap();
    let found = dave.ok(&["status", &two]);
    assert_eq!(found["id"], open[0]["id"], "the old id finds the renewal");
    dave.approve(renewed);
    team.settle(renewed);
    let shown = dave.ok(&["show", renewed]);
    assert_eq!(
        shown["proposal"]["approvals"],
        json!(["alice", "bob", "dave"])
    );
}

/// GitLab, CVE-2026-6883: rules went away together with records of an older policy.
#[test]
fn a_requirement_outlives_a_member_that_it_does_not_name() {
    // Dave has no seat. The others are exactly a quorum.
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 3);
    team.patience("50ms");
    let [alice, bob, carol] = team.seats.as_slice() else {
        panic!()
    };
    let require = ["require", "docs", "--member", "carol", "--path", "docs"];
    change(&team, &require);
    change(&team, &["remove-member", "dave"]);
    let proposal = alice.propose("docs");
    bob.approve(&proposal);
    let report = alice.ok(&["status", &proposal]);
    let conditions = report["proposal"]["conditions"].to_string();
    assert!(conditions.contains("docs"), "{report}");
    team.sync(2);
    assert_eq!(alice.state(&proposal), "open");
    carol.approve(&proposal);
    team.settle(&proposal);
}

fn read(path: &std::path::Path) -> Value {
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

#[test]
fn a_certificate_convinces_whoever_knows_the_charter() {
    let team = Team::with_seats(&FOUR, 3);
    team.patience("50ms");
    let alice = &team.seats[0];
    let proposal = team.decide("one");
    let open = alice.propose("open");
    alice.no(6, "NOT_DECIDED", &["certificate", &open, "-o", "x"]);
    let written = alice.ok(&["certificate", &proposal, "-o", "one.cert"]);
    let digest = written["charter"].as_str().unwrap();
    assert_eq!(alice.ok(&["charter", "show"])["digest"], digest);
    alice.no(
        4,
        "FILE_EXISTS",
        &["certificate", &proposal, "-o", "one.cert"],
    );

    let check = ["check-certificate", "one.cert"];
    alice.no(7, "UNPINNED", &check);
    let pinned = [&check[..], &["--charter", digest]].concat();
    let checked = alice.ok(&pinned);
    assert_eq!(checked["signers"], json!(["alice", "bob", "carol"]));
    assert_eq!(checked["ref"], "refs/heads/main");
    let other = "00".repeat(32);
    alice.no(
        7,
        "BAD_PROOF",
        &[&check[..], &["--charter", &other]].concat(),
    );

    // One signature too few, the same one twice, another statement, and another charter.
    let path = alice.dir.join("one.cert");
    let honest = read(&path);
    let mut fewer = honest.clone();
    fewer["signatures"].as_array_mut().unwrap().pop();
    let mut twice = fewer.clone();
    let again = twice["signatures"][0].clone();
    twice["signatures"].as_array_mut().unwrap().push(again);
    let mut changed = honest.clone();
    let payload = changed["payload"].as_str().unwrap().replacen("ey", "eZ", 1);
    changed["payload"] = json!(payload);
    let mut weaker = honest.clone();
    weaker["charter"]["rules"]["quorum"] = json!(4);
    for bad in [fewer, twice, changed, weaker] {
        std::fs::write(&path, bad.to_string()).unwrap();
        alice.no(7, "BAD_PROOF", &pinned);
    }
}

#[test]
fn a_dry_run_refuses_the_words_that_the_real_run_refuses() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    alice.commit("a", "1");
    let title = "x".repeat(201);
    for command in ["charter set --quorum 4", "propose"] {
        let [dry, real] =
            ["--dry-run", ""].map(|it| alice.sh(&format!("git quorum {command} -m {title} {it}")));
        assert!(real.err.contains("the title has 201 bytes"), "{real:?}");
        assert_eq!((dry.code, dry.err), (real.code, real.err));
    }
}
