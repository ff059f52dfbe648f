//! Keeps the lists in the reference equal to those in the code. The constants are private, so these
//! tests read them from the source.
//!
//! `INSTA_UPDATE=always cargo test --test program manual::` rewrites the generated lists.

use std::collections::BTreeSet;
use std::path::Path;

use regex_lite::Regex;

use super::generated::check;
use super::read;

const GUARDED: &str = "crates/team/src/charter/guarded_files.rs";
const AGENTS: &str = "crates/team/src/agent_program.rs";
const WIDTH: usize = 96;

/// Returns the first group of each match. There must be one.
fn captures(text: &str, pattern: &str) -> Vec<String> {
    let regex = Regex::new(pattern).unwrap();
    let found = Vec::from_iter(regex.captures_iter(text).map(|it| it[1].to_owned()));
    assert!(!found.is_empty(), "nothing matches {pattern}");
    found
}

fn find_in(file: &str, pattern: &str) -> Vec<String> {
    captures(&read(Path::new(file)), pattern)
}

/// Returns the source of the values of all constants whose names match.
fn constants(file: &str, names: &str) -> String {
    find_in(file, &format!(r"(?s)const (?:{names}):[^=]*=(.*?);\n")).concat()
}

fn strings(source: &str) -> Vec<String> {
    captures(source, r#""([^"]*)""#)
}

/// Returns the words in all strings.
fn words(source: &str) -> Vec<String> {
    captures(&strings(source).join(" "), r"([^\s\\]+)")
}

/// Returns the string with which each tuple begins.
fn first_column(source: &str) -> Vec<String> {
    captures(source, r#"\(\s*"([^"]*)""#)
}

/// Compares a generated part of a reference page with these items, sorted and wrapped.
fn check_list(page: &str, name: &str, items: Vec<String>) {
    let mut lines: Vec<String> = Vec::new();
    for item in BTreeSet::from_iter(items) {
        match lines.last_mut() {
            Some(line) if line.len() + item.len() < WIDTH => *line += &format!("  {item}"),
            _ => lines.push(item),
        }
    }
    let block = format!("```text\n{}\n```\n\n", lines.join("\n"));
    check(&format!("docs/{page}.md"), name, &block);
}

/// Checks that a page has each of these names as a whole word.
fn check_mentions(page: &str, names: Vec<String>) {
    let mentioned = find_in(page, r"([\w-]+)");
    for name in names {
        assert!(mentioned.contains(&name), "{page} does not mention {name}");
    }
}

#[test]
fn the_files_that_guards_know_are_listed() {
    let locks = constants(
        "crates/repository/src/repo/objects/lock_files.rs",
        "LOCK_FILES",
    );
    check_list("reference/guards", "lock files", first_column(&locks));
    let formats = constants(
        "crates/team/src/changes/hazards/binaries.rs",
        "MEDIA|OTHER_FORMATS",
    );
    check_list("reference/guards", "binary formats", words(&formats));
    check_list(
        "reference/guards",
        "guarded files",
        words(&(constants(GUARDED, r"\w+") + &constants(AGENTS, "OBEYED"))),
    );
}

#[test]
fn the_files_that_force_a_cold_build_are_listed() {
    for (name, constant) in [
        ("build files", "BUILD_FILES"),
        ("build directories", "BUILD_DIRECTORIES"),
    ] {
        let source = constants("crates/repository/src/repo/warm/plan.rs", constant);
        check_list("panels/reference/warm-checks", name, words(&source));
    }
}

#[test]
fn the_tools_and_settings_that_reach_a_test_are_listed() {
    let managers = constants("crates/repository/src/confine/readable.rs", "MANAGERS");
    check_list(
        "reference/confinement",
        "toolchains",
        first_column(&managers),
    );
    let files = find_in(
        "crates/team/src/detection/tool_settings.toml",
        r"\npaths = (.*)",
    );
    check_list(
        "panels/reference/projects",
        "settings of tools",
        strings(&files.concat()),
    );
    let languages = find_in(
        "crates/team/src/detection/ecosystems.toml",
        r#"\nlanguage = "(.*)""#,
    );
    check_mentions("docs/panels/reference/projects.md", languages);
    let caches = find_in(
        "crates/repository/src/repo/warm/kept/list.toml",
        r#"\n\["?(\w+)"#,
    );
    check_mentions("docs/panels/reference/warm-checks.md", caches);
}

#[test]
fn the_names_that_matter_to_a_review_are_listed() {
    let renamed = constants(AGENTS, "OBEYED")
        + &constants(
            "crates/panel/src/reviewer/export.rs",
            "TOOL_SETTINGS|WORD_FILE",
        );
    check_list(
        "panels/reference/reviewer-contract",
        "renamed files",
        words(&renamed),
    );
    let network = constants("crates/team/src/network.rs", "NETWORK");
    check_list(
        "panels/reference/reviewer-environment",
        "network",
        words(&network),
    );
    let directories = find_in(
        "crates/team/src/changes/checks/test_files.rs",
        r#"directories: (".*")"#,
    );
    check_list(
        "panels/reference/prompts",
        "test directories",
        words(&directories.concat()),
    );
}

#[test]
fn every_setting_of_a_reviewer_and_every_input_of_the_action_is_mentioned() {
    let settings = find_in(
        "crates/panel/src/reviewer/settings.rs",
        r"(?s)\nreviewer_settings! \{(.*?)\n\}",
    );
    let fields = captures(&settings.concat(), r"\n +(\w+):");
    check_mentions("docs/panels/reference/panel-settings.md", fields);
    let inputs = find_in("action.yml", r"([\w-]+):\n +description:");
    check_mentions("docs/panels/action.md", inputs);
}

#[test]
fn the_command_of_codex_is_that_of_its_preset() {
    let command = find_in(
        "crates/panel/src/reviewer/presets.toml",
        r"(?s)\[codex\]\n(command = .*?\n\])",
    )
    .concat();
    let lines = Vec::from_iter(command.lines().filter(|it| !it.trim().starts_with('#')));
    let block = format!("```toml\npreset = \"codex\"\n{}\n```\n\n", lines.join("\n"));
    check("docs/panels/reference/presets.md", "codex", &block);
}
