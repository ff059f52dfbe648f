//! Reads `tools.toml`, and compares it with the program's tables of tools.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_repository::confine::MANAGERS;
use serde::Deserialize;

#[derive(Deserialize)]
pub struct Catalog {
    pub tools: BTreeMap<String, Tool>,
    untested: BTreeMap<String, Vec<String>>,
}

/// The comment in `tools.toml` describes the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tool {
    #[serde(default)]
    pub files: Vec<String>,
    manager: Option<String>,
    pub checkout: Option<String>,
    pub set: String,
    pub get: String,
}

impl Catalog {
    pub fn read() -> Self {
        toml::from_str(&std::fs::read_to_string("tests/long/ecosystems/tools.toml").unwrap())
            .unwrap()
    }
}

fn tool_settings() -> toml::Table {
    let text = include_str!("../../../crates/team/src/detection/tool_settings.toml");
    toml::from_str(text).unwrap()
}

#[test]
fn each_variable_is_exported_for_a_real_tool() {
    let catalog = Catalog::read();
    let lines = catalog.tools.values().flat_map(|tool| tool.set.lines());
    let exports = lines.filter_map(|line| line.strip_prefix("export "));
    let assignments = exports.flat_map(str::split_whitespace);
    let exported = Vec::from_iter(assignments.filter_map(|word| Some(word.split_once('=')?.0)));
    for row in tool_settings()["variables"].as_array().unwrap() {
        for pattern in row.as_str().unwrap().split('|') {
            let is_exported = match pattern.split_once('*') {
                Some((start, end)) => exported
                    .iter()
                    .any(|name| name.starts_with(start) && name.ends_with(end)),
                None => exported.contains(&pattern),
            };
            assert!(is_exported, "no row of tools.toml exports {pattern}");
        }
    }
}

#[test]
fn each_file_of_settings_and_each_version_manager_has_a_real_tool() {
    let table = tool_settings();
    let mut known = BTreeSet::from_iter(MANAGERS.iter().map(|manager| manager.0.to_owned()));
    for row in table["files"].as_array().unwrap() {
        let paths = row["paths"].as_array().unwrap().iter();
        known.extend(paths.map(|path| path.as_str().unwrap().to_owned()));
    }
    let catalog = Catalog::read();
    let mut listed = BTreeSet::from_iter(catalog.untested.into_values().flatten());
    for tool in catalog.tools.into_values() {
        listed.extend(tool.files);
        listed.extend(tool.manager);
    }
    assert_eq!(listed, known);
}
