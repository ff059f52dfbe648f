//! Scripts go on working: every command and option of the last release is still accepted.

use std::collections::BTreeMap;

use testutils::fixtures::released::{LAST_RELEASE, released};
use testutils::world::World;

/// The id of no entry.
const NO_ENTRY: &str = "0000000000000000000000000000000000000000000000000000000000000000";

/// An option, with the placeholder of its value. The placeholder is empty if it takes none.
struct Flag {
    short: String,
    long: String,
    placeholder: String,
}

impl Flag {
    /// Returns the arguments that give this option, with its short name if that is asked for.
    fn arguments(&self, command: &str, by_short_name: bool) -> Vec<&str> {
        let short = self.long.is_empty() || (by_short_name && !self.short.is_empty());
        let name = if short { &self.short } else { &self.long };
        let value = match (self.long.as_str(), self.placeholder.as_str()) {
            (_, "") => return vec![name],
            ("--color", _) => "never",
            ("--format", "<FORMAT>") if command == "flow" => "mermaid",
            ("--format", "<FORMAT>") => "md",
            (_, "<true|false>") => "true",
            (_, "<linear|merges>") => "linear",
            (_, "<KIND>") if command == "team new" => "human",
            (_, "<KIND>") => "ci",
            ("--merge-method", _) => "squash",
            (_, "<ID>") => NO_ENTRY,
            ("--forge", _) => "gitlab",
            ("--ci", "<FILE>") => "ci.yml",
            // A number, a name and a text alike.
            _ => "1",
        };
        vec![name, value]
    }
}

/// Returns the old options of each old command.
fn commands(release: &str) -> BTreeMap<String, Vec<Flag>> {
    let mut commands: BTreeMap<String, Vec<Flag>> = BTreeMap::new();
    let rows = std::fs::read_to_string(released(release, "flags.tsv")).unwrap();
    for row in rows.lines() {
        let cells: Vec<_> = row.split('\t').map(str::to_owned).collect();
        let [command, short, long, placeholder] = cells.try_into().unwrap();
        let flags = commands.entry(command).or_default();
        let is_option = !short.is_empty() || !long.is_empty();
        // These two end the parsing.
        if is_option && !["--help", "--version"].contains(&long.as_str()) {
            flags.push(Flag {
                short,
                long,
                placeholder,
            });
        }
    }
    commands
}

#[test]
fn every_old_command_accepts_its_old_options() {
    let world = World::new();
    let mut refused = vec![];
    for (command, flags) in commands(LAST_RELEASE) {
        for by_short_name in [false, true] {
            let options = flags
                .iter()
                .flat_map(|flag| flag.arguments(&command, by_short_name));
            // `--help` ends the parsing before options that exclude each other are noticed. An
            // unknown option, or one with a value that it did not take, is an error before that.
            let output = world
                .command(env!("CARGO_BIN_EXE_git-quorum"), &world.path(""))
                .args(command.split_whitespace())
                .args(options)
                .arg("--help")
                .output()
                .unwrap();
            if !output.status.success() {
                // With `--json`, errors go to standard output.
                refused.push(String::from_utf8_lossy(&output.stdout).into_owned());
            }
        }
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}
