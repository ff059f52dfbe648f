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
