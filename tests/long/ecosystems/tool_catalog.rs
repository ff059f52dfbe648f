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
    pub set: String,
    pub get: String,
}

impl Catalog {
    pub fn read() -> Self {
        toml::from_str(&std::fs::read_to_string("tests/long/ecosystems/tools.toml").unwrap())
            .unwrap()
    }
}

#[test]
fn each_file_of_settings_and_each_version_manager_has_a_real_tool() {
    let table: toml::Table = toml::from_str(include_str!(
        "../../../crates/team/src/detection/tool_settings.toml"
    ))
    .unwrap();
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
