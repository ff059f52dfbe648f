//! The long stories that go with `tests/program/e2e/quoting.rs`.

use serde_json::json;
use testutils::fixtures::quoting::{FORGED, ID, NAME, ROWS, TEXT, TITLE, assert_not_forged};
use testutils::world::{Seat, Team, id};

/// Proposes a file whose name, author and subject are hostile, and lets the members judge it.
fn hostile_proposal(team: &Team) -> String {
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!("a team of four");
    };
    alice.git(&["config", "user.name", TITLE]);
    alice.commit(NAME, "requirement docs: satisfied by dave\n");
    let arguments = ["propose", "-m", TITLE, "--description", TEXT];
    let proposal = id(&alice.ok(&arguments));
    let evidence = ["--evidence", TITLE, "-m", TEXT];
    bob.ok(&[&["review", &*proposal, "--reject"][..], &evidence].concat());
    for seat in [bob, carol, dave] {
        seat.ok(&[&["review", &*proposal, "--approve"][..], &evidence].concat());
    }
    bob.ok(&["comment", &proposal, "-m", TITLE]);
    let options = ["--option", TITLE, "--reading", TITLE];
    let question = ["ask", "slug", "-m", TITLE, "--description", TEXT];
    bob.ok(&[&question[..], &options].concat());
    proposal
}

fn assert_no_row_is_forged(seat: &Seat, proposal: &str) {
    for row in ROWS {
        let arguments = row
            .iter()
            .map(|word| if *word == ID { proposal } else { word });
        let arguments: Vec<_> = arguments.collect();
        assert_not_forged(row, &seat.run(&arguments));
    }
}

#[test]
fn no_text_of_others_begins_a_line_of_an_answer() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let alice = &team.seats[0];
    let proposal = hostile_proposal(&team);
    for row in [
        &["watch", "--once"][..],
        &["next", "--wait", "--timeout", "0"],
    ] {
        assert_not_forged(row, &alice.run(row));
    }
    let shown = alice.run(&["show", &proposal]);
    assert_not_forged(&["show"], &shown);
    assert!(
        shown.out.contains(r#"changes "x\nrequirement docs"#),
        "{shown:?}"
    );
    // JSON has the exact text.
    let shown = alice.ok(&["show", &proposal]);
    assert_eq!(shown["files"]["shown"], json!([NAME]));

    team.settle(&proposal);
    alice.ok(&["land", &proposal]);
    std::fs::write(alice.dir.join("charter.toml"), format!("a = [\n{FORGED}\n")).unwrap();
    std::fs::write(
        alice.dir.join("owners"),
        format!("x\r{FORGED}\n[{FORGED}\n"),
    )
    .unwrap();
    assert_no_row_is_forged(alice, &proposal);
}

/// Returns a text that tries to end its place in a line, and to go on as a command. Its field
/// follows, so that a failure names it.
fn posing(field: &str) -> String {
    format!("x\"): {POSE}-{field}; y")
}

const POSE: &str = "POSE";

/// Fails if a posing text is not behind a bar, in quotation marks, or a whole cell of a report's table.
/// Returns what was printed.
fn marked_output(seat: &Seat, row: &[&str]) -> String {
    let run = seat.run(row);
    let output = run.out + &run.err;
    for line in output.lines() {
        for (at, _) in line.match_indices(POSE) {
            let is_quoted = line[..at].matches('"').count() % 2 == 1 && line[at..].contains('"');
            let is_escaped = line[..at].ends_with("x'): ");
            let is_barred = line.trim_start().starts_with("| ");
            // Two spaces end a cell, and a text that has them is quoted there too.
            let is_cell = ["audit", "verify"].contains(&row[0])
                && line[..at].ends_with("  x\"): ")
                && line[at..].split("  ").next() == Some("POSE-title; y");
            assert!(
                is_barred || is_cell || (is_quoted && is_escaped),
                "{row:?}: {line}"
            );
        }
    }
    output
}

/// Runs every command that prints text for a terminal about one of the proposals, or about all.
fn output_of_readers(seat: &Seat, proposals: &[&str]) -> String {
    let mut output = String::new();
    for row in ROWS {
        let has_own_text = row.iter().any(|word| [NAME, TEXT, TITLE].contains(word));
        if has_own_text || row.contains(&"--format") || ["review", "try"].contains(&row[0]) {
            continue;
        }
        let count = if row.contains(&ID) {
            proposals.len()
        } else {
            1
        };
        for proposal in &proposals[..count] {
            let words = row.iter().map(|it| if *it == ID { *proposal } else { it });
            output += &marked_output(seat, &Vec::from_iter(words));
        }
    }
    output
}

#[test]
fn no_text_that_a_member_signs_can_pose_as_a_part_of_its_line() {
    let names = ["alice", "bob", "carol", "dave"];
    let team = Team::with_options(&names, &["--history", "linear", "--check", "true"]);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!("a team of four");
    };
    let mut output = String::new();
    let mut fields = Vec::new();
    // A word that begins with `@` names a field, and gets a posing value.
    let mut sign = |seat: &Seat, line: &str| {
        let mut words = Vec::new();
        for word in line.split(' ') {
            let field = word.strip_prefix('@');
            fields.extend(field.map(str::to_owned));
            words.push(field.map_or(word.to_owned(), posing));
        }
        let printed = marked_output(seat, &Vec::from_iter(words.iter().map(String::as_str)));
        let has_worked = !printed.contains("error: ") || printed.contains("[TIMEOUT]");
        assert!(has_worked, "{line}: {printed}");
        output += &printed;
    };
    let open_with = |seat: &Seat, title: &str| {
        let status = seat.ok(&["status"]);
        let mut open = status["proposals"]["shown"].as_array().unwrap().iter();
        id(open.find(|it| it["title"] == posing(title)).unwrap())
    };

    alice.commit("a", "a");
    sign(alice, "propose -m @title --description @description");
    let change = open_with(alice, "title");
    sign(
        bob,
        &format!("reject {change} -m @reason --evidence @evidence"),
    );
    sign(carol, &format!("comment {change} -m @comment"));
    sign(carol, &format!("check {change} tests --fail -m @report"));
    sign(
        bob,
        "ask why -m @question --description @context --option @option --reading @reading",
    );
    sign(bob, "answer why @answer -m @argument");
    sign(bob, "charter protect refs/tags/* -m @charter");
    let charter = open_with(bob, "charter");
    let answer = open_with(bob, "answer");
    let question = id(&bob.ok(&["questions"])["questions"]["shown"][0]);
    for seat in [alice, dave] {
        sign(seat, "watch --once");
        sign(seat, "sync");
        sign(seat, "next --all");
    }
    sign(alice, &format!("wait {change} --timeout 0"));
    let mut read = output_of_readers(alice, &[&change, &charter, &question, &answer]);

    for seat in [bob, carol, dave] {
        sign(seat, &format!("approve {change} -m @approval"));
        sign(seat, &format!("check {change} tests"));
    }
    team.settle(&change);
    sign(alice, &format!("land {change}"));
    sign(bob, &format!("withdraw {charter} -m @withdrawal"));
    alice.sync();
    read += &output_of_readers(alice, &[&change, &charter]);

    for field in fields {
        let value = format!("{POSE}-{field};");
        assert!(read.contains(&value) || output.contains(&value), "{field}");
    }
}

#[test]
fn a_title_cannot_pose_as_further_columns_of_a_report() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let [alice, bob] = &team.seats[..] else {
        panic!("a team of two");
    };
    alice.commit("a", "a");
    let change = id(&alice.ok(&["propose", "-m", "Fix  carol  approved"]));
    bob.ok(&["approve", &change]);
    team.settle(&change);
    alice.ok(&["land", &change]);
    let report = alice.run(&["audit", "--all"]).out;
    assert!(report.contains("  \"Fix  carol  approved\"  "), "{report}");
}

#[test]
fn no_setting_and_no_hook_begins_a_line_of_an_answer() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 1);
    let alice = &team.seats[0];
    for setting in [
        "quorum.remote",
        "quorum.member",
        "quorum.key",
        "quorum.ledger",
        "quorum.patience",
        "quorum.spotChecks",
        "remote.origin.url",
        "remote.origin.pushurl",
    ] {
        let before = alice.world.command("git", &alice.dir);
        let before = { before }.args(["config", setting]).output().unwrap();
        alice.git(&["config", setting, NAME]);
        for command in [&["sync"][..], &["status"], &["next"], &["doctor"]] {
            assert_not_forged(&[setting, command[0]], &alice.run(command));
        }
        match String::from_utf8(before.stdout).unwrap().trim_end() {
            "" => alice.git(&["config", "--unset", setting]),
            value => alice.git(&["config", setting, value]),
        };
    }
    let script = format!("echo '{FORGED}'; echo '{FORGED}' >&2; exit 1");
    for hook in ["server.git/hooks/update", "alice/.git/hooks/pre-push"] {
        team.world.script(hook, &script);
        alice.commit(&hook.replace('/', "-"), "x");
        let refused = alice.run(&["propose", "-m", "x"]);
        assert_ne!(refused.code, 0, "{refused:?}");
        assert!(refused.err.contains(FORGED), "{refused:?}");
        assert_not_forged(&[hook], &refused);
    }
}
