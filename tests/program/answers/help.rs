//! The help of every command, as a snapshot.

use insta::assert_snapshot;
use testutils::world::World;

fn help(path: &[&str]) -> String {
    help_in_columns(path, "--help", 100)
}

fn help_in_columns(path: &[&str], flag: &str, columns: usize) -> String {
    let world = World::new();
    let output = world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &world.path(""))
        .args(path)
        .arg(flag)
        .env("COLUMNS", columns.to_string())
        .output()
        .unwrap();
    assert!(output.status.success(), "{path:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The names in the lists of commands of a help text.
fn commands(help: &str) -> Vec<String> {
    let (_, list) = help.split_once("Usage:").unwrap();
    let lines = list
        .lines()
        .take_while(|line| !line.starts_with("Options") && *line != "Arguments:");
    lines
        .filter(|line| line.starts_with("  ") && !line.starts_with("   "))
        .filter_map(|line| line.split_whitespace().next())
        .filter(|name| *name != "help")
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_command_explains_itself() {
    let top = help(&[]);
    assert_snapshot!("help", top);
    let mut count = 0;
    for name in commands(&top) {
        let page = help(&[&name]);
        for sub in commands(&page) {
            assert_snapshot!(format!("help_{name}_{sub}"), help(&[&name, &sub]));
            count += 1;
        }
        assert_snapshot!(format!("help_{name}"), page);
        count += 1;
    }
    assert!(count > 20, "{count}");
}

#[test]
fn the_summary_fits_a_terminal_of_40_lines_and_80_columns() {
    let summary = help_in_columns(&[], "-h", 80);
    // The prompt needs the last line.
    assert!(summary.lines().count() < 40, "{summary}");
    for line in summary.lines() {
        assert!(line.chars().count() <= 80, "{line}");
    }
}

#[test]
fn the_summary_leads_with_hooks_proposals_and_audits_and_points_to_the_other_commands() {
    let summary = help_in_columns(&[], "-h", 80);
    assert_eq!(
        commands(&summary).join(" "),
        "team install doctor demo \
         propose next review show approve reject status \
         verify why audit \
         preview start dashboard stop"
    );
    assert!(
        summary.contains("`git quorum help` lists all commands"),
        "{summary}"
    );
}
