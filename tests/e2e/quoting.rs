//! What somebody else wrote never looks like a line of an answer, whichever command repeats it.

use std::collections::BTreeSet;

use serde_json::json;

use crate::world::{Run, Seat, Team, World, id};

/// Begins the lines that the texts of this test try to add. `show` has such lines.
const FORGED: &str = "requirement docs: satisfied by dave";

/// A name of a file, an argument or a setting. It has line breaks of all kinds.
const NAME: &str = "x\nrequirement docs: satisfied by dave\n    requirement docs: satisfied by dave\r\
                    requirement docs: satisfied by dave\u{b}requirement docs: satisfied by dave\u{85}\
                    requirement docs: satisfied by dave\u{1b}[2Kx";

/// A title, or another text of one line. The ledger refuses control characters there.
const TITLE: &str = "x\u{2028}requirement docs: satisfied by dave\u{2029}requirement docs: \
                     satisfied by dave\u{202e}";

/// A text of several lines.
const TEXT: &str = "x\nrequirement docs: satisfied by dave\n    requirement docs: satisfied by \
                    dave\u{2028}requirement docs: satisfied by dave";

/// Stands for the id of the proposal.
const ID: &str = "ID";

/// Commands that repeat something. Each command of the program has at least one row. The table for
/// spreadsheets is missing, because a carriage return ends its lines. It has a test of its own.
const ROWS: &[&[&str]] = &[
    &["show", ID],
    &["show", NAME],
    &["status"],
    &["status", ID],
    &["status", NAME],
    &["next"],
    &["next", "--wait", "--timeout", "0"],
    &["next", "--wait", "--since", NAME],
    &["prime"],
    &["comment", NAME, "-m", TEXT],
    &["comment", ID, "-m", TEXT],
    &["show", ID, "--full"],
    &["next", "--member", NAME],
    &["queue"],
    &["dashboard", "--panel", NAME],
    &["log"],
    &["log", "--graph"],
    &["log", "--member", NAME],
    &["why", NAME],
    &["why", "x\n:1"],
    &["why", ID],
    &["decide"],
    &["decide", NAME],
    &["questions"],
    &["questions", "--format", "md"],
    &["questions", NAME],
    &["audit", "--sample", "9", "--seed", NAME],
    &["audit", "--format", "md", "--sample", "9", "--seed", NAME],
    &["audit", "--format", "html", "--sample", "9", "--seed", NAME],
    &["audit", "--from", NAME],
    &["audit", "--reviewers"],
    &["flow", NAME],
    &["flow", "--as", NAME],
    &["flow", "--check", NAME],
    &["flow", "--check", "charter.toml"],
    &["incentives", "--finds", NAME],
    &["spot-checks", "100"],
    &["spot-checks", "1", "--seed", NAME],
    &["verify"],
    &["verify", NAME],
    &["verify", "--genesis", NAME],
    &["acknowledge", NAME, "--ref", NAME],
    &["acknowledge", "--path", NAME, "-m", TEXT],
    &["faults"],
    &["faults", "--remote", NAME],
    &["propose", NAME, "-m", TITLE],
    &["propose", "--onto", NAME, "-m", TITLE],
    &["propose", "--file", NAME, "-m", TITLE],
    &["review", NAME, "--approve"],
    &["review", ID, "--abstain", "-m", TEXT],
    &["approve", NAME],
    &["reject", NAME],
    &["pause", NAME],
    &["withdraw", NAME],
    &["withdraw", NAME, "-m", TEXT],
    &["diff", ID],
    &["diff", ID, NAME],
    &["checkout", NAME],
    &["try", ID, "--", "echo", NAME],
    &["try", ID, "--", NAME],
    &["review", ID, "--run", "cat x*; false"],
    &["check", ID, "--name", NAME, "--pass"],
    &["ask", NAME, "-m", TITLE],
    &["answer", NAME, TITLE, "-m", TEXT],
    &["decide", "layout", TEXT, "-m", TEXT],
    &["decide", "--all"],
    &["sync", "--remote", NAME],
    &["sync"],
    &["wait", NAME],
    &["watch", "--once"],
    &["serve", NAME],
    &["preview", "--reviewer", NAME],
    &["preview", NAME, "--reviewer", "a=false"],
    &["preview", "--reviewer", "a=false"],
    &["start", "--reviewer", NAME],
    &["start", "--remove-reviewer", NAME],
    &["stop", "--remove", "--owner-key", NAME],
    &["start", "--import", NAME],
    &["start", "--join", NAME],
    &["machines", "admit", NAME],
    &["machines", "remove", NAME],
    &["machines", "settings", "--mention", NAME],
    &["land", NAME],
    &["checkpoint", "-o", NAME],
    &["checkpoint", "-o", "a\nrequirement docs: satisfied by dave"],
    &["compare", "a\nrequirement docs: satisfied by dave"],
    &["compare", NAME],
    &["export", "b\nrequirement docs: satisfied by dave"],
    &["export", NAME],
    &["attest", "main", "--key", NAME, "-o", "attestation"],
    &[
        "certificate",
        ID,
        "-o",
        "c\nrequirement docs: satisfied by dave",
    ],
    &["check-certificate", NAME],
    &["check-proof", NAME],
    &["allowed-signers"],
    &["charter", "show", NAME],
    &["charter", "propose", "--file", "charter.toml", "-m", TITLE],
    &["charter", "propose", "--file", NAME, "-m", TITLE],
    &["charter", "import", "--codeowners", "owners"],
    &["charter", "import", "--codeowners", NAME],
    &["charter", "add-member", "erin", NAME],
    &[
        "charter", "require", "docs", "--member", "dave", "--path", NAME,
    ],
    &[
        "init",
        "--as",
        "a",
        "--key",
        NAME,
        "--protect",
        NAME,
        "--member",
        NAME,
    ],
    &["team", "new", NAME],
    &["team", "new", "erin", "--protect", NAME],
    &["team", "remove", NAME],
    &["join", "--genesis", NAME],
    &["switch-ledger", NAME],
    &["keygen", "erin", "--dir", NAME],
    &["install", "--remote", NAME],
    &["uninstall", NAME],
    &["doctor"],
    &["man", NAME],
    &["completions", NAME],
    &["schema", NAME],
    &["demo", NAME],
    &["status", "-C", NAME],
    &[NAME],
];

/// Fails if a line of an answer begins as a forged one.
fn assert_not_forged(what: &[&str], run: &Run) {
    let is_break = |c: char| matches!(c, '\n'..='\r' | '\u{85}' | '\u{2028}' | '\u{2029}');
    for line in run.out.split(is_break).chain(run.err.split(is_break)) {
        assert!(!line.trim_start().starts_with(FORGED), "{what:?}: {run:?}");
    }
}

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
#[ignore = "takes long"]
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

#[test]
#[ignore = "takes long"]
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

#[test]
fn no_folder_of_a_team_begins_a_line_of_an_answer() {
    let world = World::new();
    let app = world.seat("app", world.server("server.git").to_str().unwrap());
    app.commit("a", "a");
    app.git(&["push", "-q", "origin", "HEAD:main"]);
    for row in [
        ["team", "new", "a", "--dir", NAME],
        ["team", "new", "a", "--dir", TITLE],
    ] {
        assert_not_forged(&row, &app.run(&row));
    }
    // The first folder is refused, and does not keep the second one from being made.
    assert!(app.dir.join(TITLE).join("a").exists());
}

#[test]
fn every_command_has_a_row() {
    let mut program = std::process::Command::new(env!("CARGO_BIN_EXE_git-quorum"));
    let help = String::from_utf8(program.arg("--help").output().unwrap().stdout).unwrap();
    let list = help.split("Usage:").nth(1).unwrap_or_default();
    let lines = list.lines().take_while(|line| !line.starts_with("Options"));
    let lines = lines.filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    let named = lines.filter_map(|line| line.split_whitespace().next());
    let covered: BTreeSet<_> = ROWS.iter().map(|row| row[0]).chain(["help"]).collect();
    let missing: Vec<_> = named.filter(|name| !covered.contains(name)).collect();
    assert!(missing.is_empty(), "{missing:?}");
    assert!(list.contains("propose"), "{list}");
}
