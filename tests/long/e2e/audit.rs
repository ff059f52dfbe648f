//! `git quorum audit`: the report is complete, shows the exceptions, and is safe in every format.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

/// A title that could do harm in HTML, Markdown and spreadsheets.
const HOSTILE: &str =
    "=cmd() \"><script>alert(1)</script>|<img src=http://evil.example/x> \u{202e}abc";

/// The beginning of a link that contains its own text.
const DATA: &str = "data:application/json,";

/// Returns the text in such a link.
fn decoded(link: &str) -> String {
    let mut parts = link.split('%');
    let mut text = parts.next().unwrap().to_owned();
    for part in parts {
        let (code, rest) = part.split_at(2);
        text.push(char::from(u8::from_str_radix(code, 16).unwrap()));
        text.push_str(rest);
    }
    text
}

/// Lets everybody approve, decide and land a proposal of the first seat.
fn decide(team: &Team, proposal: &str, text: &str) {
    for seat in &team.seats[1..] {
        seat.ok(&["review", proposal, "--approve", "-m", text]);
    }
    team.settle(proposal);
    team.seats[0].ok(&["land", proposal]);
}

/// Lets everybody sync until a file is on the server's main.
fn sync_until_landed(team: &Team, file: &str) {
    for _ in 0..20 {
        let found = team
            .world
            .git(&team.server, &["ls-tree", "--name-only", "main", file]);
        if !found.is_empty() {
            return;
        }
        team.sync(1);
    }
    panic!("{file} does not land");
}

fn question<'a>(report: &'a Value, name: &str) -> &'a Value {
    let exceptions = report["exceptions"].as_array().unwrap();
    let found = exceptions.iter().find(|found| found["question"] == name);
    &found.unwrap()["decisions"]
}

/// Runs the command and returns what it prints, byte for byte.
fn document(seat: &Seat, format: &str) -> String {
    let mut command = seat
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
    let args = ["audit", "--format", format];
    let output = command
        .env("GIT_QUORUM_STATE", &seat.state)
        .args(args)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_report_is_complete_and_names_what_is_unusual() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let alice = &team.seats[0];
    let first = alice.propose("first");
    decide(&team, &first, "Fine.");
    let silent = alice.propose("silent");
    decide(&team, &silent, "");
    let dropped = alice.propose("dropped");
    alice.ok(&["withdraw", &dropped]);
    // Somebody moves main around the gate, and the next decision starts from there.
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("forced", "forced");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    let report = alice.ok(&["audit"]);
    assert_eq!(report["violations"][0]["kind"], "not-backed");
    let after = alice.propose_ratifying("after");
    decide(&team, &after, "Fine.");
    alice.sync();

    let report = alice.ok(&["audit"]);
    let population = &report["population"];
    assert_eq!(population["is_complete"], true, "{population}");
    assert_eq!(
        (&population["decided"], &population["listed"]),
        (&json!(3), &json!(3))
    );
    let rows: Vec<_> = report["decisions"].as_array().unwrap().iter().collect();
    let ids: Vec<_> = rows.iter().map(|row| row["proposal"].clone()).collect();
    assert_eq!(ids, [json!(first), json!(silent), json!(after)]);
    assert_eq!(question(&report, "no-review-text"), &json!([silent]));
    assert_eq!(question(&report, "unexplained-start"), &json!([after]));
    assert_eq!(population["unexplained"][0]["before"], json!(after));
    assert_eq!(report["undecided"][0]["state"], "withdrawn");
    let pair = json!({"approver": "bob", "author": "alice", "approved": 3, "silent": 1});
    assert!(
        report["matrix"].as_array().unwrap().contains(&pair),
        "{}",
        report["matrix"]
    );

    // The bypass counts as a change, and its row stands before the change that ratified it.
    let text = alice.run(&["audit"]).out;
    assert!(text.contains("approved 3 of 4 changes"), "{text}");
    let (_, table) = text.split_once("Changes on main").unwrap();
    let rows = ["silent", "forced", "after"].map(|title| table.find(&format!("  {title}  ")));
    assert!(rows[0].is_some() && rows.is_sorted(), "{table}");

    // A period includes both of its ends. The report counts what is outside.
    let part = alice.ok(&["audit", "--from", &silent, "--to", &silent]);
    let count = &part["population"];
    assert_eq!(
        (&count["listed"], &count["outside_period"]),
        (&json!(1), &json!(2))
    );
    assert_eq!(count["is_complete"], true);
    let none = alice.ok(&["audit", "--to", "2001-01-01"]);
    assert_eq!(none["population"]["outside_period"], 3);
    alice.no(2, "USAGE", &["audit", "--from", "yesterday"]);

    let draw = |seed| alice.ok(&["audit", "--sample", "2", "--seed", seed])["sample"].take();
    assert_eq!(draw("7")["drawn"].as_array().unwrap().len(), 2);
    assert_eq!(draw("7"), draw("7"));
}

#[test]
fn what_members_write_stays_text_in_every_format() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let alice = &team.seats[0];
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("a", "a");
    let proposal = id(&alice.ok(&["propose", "-m", HOSTILE]));
    decide(
        &team,
        &proposal,
        "<style>@import url(http://evil.example)</style>",
    );

    let html = document(alice, "html");
    for part in [
        "<img",
        "<link",
        "<iframe",
        "@import url",
        "src=\"",
        "url(\"",
    ] {
        let allowed = part == "@import url";
        let found = html.contains(part);
        assert_eq!(found, allowed, "{part}");
    }
    assert!(html.contains("&lt;style&gt;@import url") && html.contains("&lt;script&gt;"));
    assert!(html.contains("\\u{202e}abc") && !html.contains('\u{202e}'));
    assert!(html.contains("default-src 'none'"));
    // A browser loads nothing. Every link leads into the page, or contains a certificate.
    let links = html.split("href=\"").skip(1);
    let (certificates, links): (Vec<_>, Vec<_>) = links.partition(|link| link.starts_with(DATA));
    assert!(links.len() > 1 && links.iter().all(|link| link.starts_with('#')));
    assert_eq!(html.matches("<style>").count(), 1);
    assert_eq!(html.matches("<script>").count(), 1);
    alice.ok(&["certificate", &proposal, "-o", "file.cert"]);
    let file = std::fs::read_to_string(alice.dir.join("file.cert")).unwrap();
    let (link, _) = certificates[0][DATA.len()..].split_once('"').unwrap();
    assert_eq!(decoded(link), file);

    let csv = document(alice, "csv");
    assert!(csv.contains(",\"'=cmd() \"\"><script>"), "{csv}");
    assert!(csv.ends_with("\r\n") && !csv.replace("\r\n", "").contains(['\r', '\n']));
    assert_eq!(csv.matches("\r\n").count(), 2, "a head and a row");

    let markdown = document(alice, "md");
    assert!(
        markdown.contains(r"\<script\>alert(1)\</script\>\|\<img"),
        "{markdown}"
    );
    let json: Value = serde_json::from_str(&document(alice, "json")).unwrap();
    assert_eq!(json["decisions"][0]["title"], HOSTILE);
}

/// Returns the columns of a row of the CSV file. No cell of these tests has a comma.
fn column(csv: &str, row: &str, name: &str) -> String {
    let cells = |line: &str| -> Vec<String> {
        let cells = line
            .trim_end()
            .split("\",\"")
            .map(|cell| cell.trim_matches('"'));
        cells.map(str::to_owned).collect()
    };
    // Numbers have no quotation marks, so the places are counted from the end.
    let head = cells(csv.lines().next().unwrap());
    let row = cells(csv.lines().find(|line| line.contains(row)).unwrap());
    let from_end = head.len() - head.iter().position(|cell| cell == name).unwrap();
    row[row.len() - from_end].clone()
}

/// A member rejects three changes that a quorum approves. The second and third one lose their slot,
/// and land in a batch. The second one was renewed before.
#[test]
fn the_report_tells_who_judged_each_change_of_a_batch() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 4);
    team.patience("50ms");
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    alice
        .at(team.server.clone())
        .ok(&["install", "--server", "--auto-land"]);
    let changes = [
        alice.propose("one"),
        bob.propose("two"),
        carol.propose("three"),
    ];
    for proposal in &changes {
        dave.ok(&["review", proposal, "--reject", "-m", "It breaks the build."]);
    }
    for proposal in &changes {
        for seat in [alice, bob, carol] {
            seat.ok(&["review", proposal, "--approve", "-m", "I read it."]);
        }
    }
    for file in ["one", "two", "three"] {
        sync_until_landed(&team, file);
    }
    dave.sync();

    let report = dave.ok(&["audit"]);
    let rows = report["decisions"].as_array().unwrap();
    let batch = rows
        .iter()
        .find_map(|row| row["decision"]["batch"].as_str());
    let batch = batch.expect("two changes wait together");
    assert_eq!(rows.len(), 4, "three changes and a batch");
    assert_eq!(report["population"]["decided"], 4);
    assert_eq!(report["population"]["is_complete"], true);
    assert_eq!(report["undecided"], json!([]));
    assert_eq!(question(&report, "no-review-text"), &json!([]));
    let objections = question(&report, "objection").as_array().unwrap();
    assert_eq!(objections.len(), 3, "{objections:?}");
    assert!(changes.iter().all(|id| objections.contains(&json!(id))));
    for author in ["alice", "bob", "carol"] {
        let pair = json!({"approver": "carol", "author": author, "approved": 1, "silent": 0});
        assert!(report["matrix"].as_array().unwrap().contains(&pair));
    }
    let commits: u64 = rows
        .iter()
        .map(|row| row["commits"].as_u64().unwrap())
        .sum();
    assert_eq!(commits, 5, "a commit for each change, and two merges");

    // A batch contains nothing of its own, so nobody has to examine it.
    let drawn = dave.ok(&["audit", "--sample", "9", "--seed", "7"])["sample"].take();
    assert_eq!(drawn["of"], 3);
    assert!(!drawn["drawn"].as_array().unwrap().contains(&json!(batch)));
    let csv = document(dave, "csv");
    let part = rows.iter().find(|row| row["decision"]["batch"].is_string());
    let part = part.unwrap()["proposal"].as_str().unwrap();
    assert_eq!(column(&csv, part, "rejected_by"), "dave");
    assert_eq!(column(&csv, part, "batch"), batch);
    let html = document(dave, "html");
    let (summary, details) = html.split_once("<details").unwrap();
    for part in [summary, details] {
        assert_eq!(part.matches("It breaks the build.").count(), 3);
    }

    // The id of a part is enough for a certificate, which names the batch.
    let file = dave.world.path("part.cert");
    let file = file.to_str().unwrap();
    let written = dave.ok(&["certificate", &part[..12], "-o", file]);
    assert_eq!(written["proposal"], batch);
    assert_eq!(written["asked"], part);
    dave.ok(&["export", "../evidence"]);
}

#[test]
fn an_approval_that_was_taken_back_is_shown_as_such() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 4);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    dave.ok(&["review", &proposal, "--approve", "-m", "Fine."]);
    dave.ok(&["review", &proposal, "--reject", "-m", "I missed a bug."]);
    for seat in [bob, carol] {
        seat.ok(&["review", &proposal, "--approve", "-m", "I read it."]);
    }
    team.settle(&proposal);
    alice.ok(&["land", &proposal]);
    alice.sync();

    let report = alice.ok(&["audit"]);
    assert_eq!(question(&report, "taken-back"), &json!([proposal]));
    assert_eq!(question(&report, "objection"), &json!([proposal]));
    let text = alice.run(&["audit", "--sample", "1", "--seed", "7"]).out;
    assert!(text.contains("rejected by dave: I missed a bug."), "{text}");
    assert!(
        text.contains("approved by dave (agent), RETRACTED later"),
        "{text}"
    );
    let csv = document(alice, "csv");
    assert_eq!(column(&csv, &proposal, "taken_back_by"), "dave");
    let html = document(alice, "html");
    assert!(html.contains("approved by dave (agent), RETRACTED later"));
}

#[test]
fn every_view_names_who_rejected_and_why_and_never_as_an_approver() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 4);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let refused = dave.propose("refused");
    for seat in [alice, bob] {
        seat.ok(&["reject", &refused, "-m", "A backdoor.\nVerified: <img>"]);
    }
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("outvoted", "text");
    alice.git(&[
        "commit",
        "-q",
        "--amend",
        "-m",
        "A",
        "-m",
        "Co-authored-by: [Bot](x) & Co <bot@example.org>",
    ]);
    let outvoted = id(&alice.ok(&["propose", "-m", "Add discounts"]));
    dave.ok(&["reject", &outvoted, "-m", "It rounds."]);
    for seat in [bob, carol] {
        seat.approve(&outvoted);
    }
    // The tool of dave votes for the change too.
    dave.sync();
    team.settle(&outvoted);
    alice.ok(&["land", &outvoted]);

    let verdict = alice.run(&["verify"]).out;
    assert!(
        verdict.starts_with("Verified:") && verdict.contains("the quorum outvoted a rejection"),
        "{verdict}"
    );
    let reports = ["text", "md", "html"].map(|format| document(alice, format));
    let others = [["verify", "--all"], ["why", "outvoted:1"]].map(|args| alice.run(&args).out);
    for text in reports.iter().chain(&others) {
        assert_eq!(
            text.matches("rejected by dave: It rounds.").count(),
            1,
            "{text}"
        );
        assert!(!text.contains("Responsible"), "{text}");
    }
    for text in &others {
        assert_eq!(text.matches("dave").count(), 1, "{text}");
    }
    // The manual reads the id from this line.
    assert!(others[1].contains(&format!(" let in by decision {outvoted:.12}\n")));
    for text in reports.iter().chain([&alice.run(&["why", &refused]).out]) {
        assert!(
            text.contains("rejected by alice and bob: ") && text.contains("A backdoor. Verified:"),
            "{text}"
        );
    }
    let [_, markdown, html] = reports;
    assert!(
        markdown.contains(r"\[Bot\]\[x\] \& Co") && markdown.contains(r"\<img\>"),
        "{markdown}"
    );
    assert!(html.contains("[Bot][x] &amp; Co") && !html.contains("<img"));
}
