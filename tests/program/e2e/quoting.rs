//! What somebody else wrote never looks like a line of an answer, whichever command repeats it.

use std::collections::BTreeSet;

use testutils::fixtures::quoting::{NAME, ROWS, TITLE, assert_not_forged};
use testutils::world::World;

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
