//! Checks with real build tools see every edit, as a fresh clone does.
//!
//! The tests of a project print what they have seen of each input. That tells more than a verdict,
//! and takes one run for each edit, where a refusal takes two.

mod real_tools;
mod tool_catalog;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use serde::Deserialize;
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::needs::present;
use testutils::world::Seat;

/// The variables of the machine that toolchains and downloads need.
const INHERITED: [&str; 8] = [
    "JAVA_HOME",
    "NODE_EXTRA_CA_CERTS",
    "PIP_CERT",
    "PYENV_ROOT",
    "REQUESTS_CA_BUNDLE",
    "RUSTUP_HOME",
    "RUSTUP_TOOLCHAIN",
    "SSL_CERT_FILE",
];

type Files = BTreeMap<String, String>;

#[derive(Deserialize)]
struct Catalog {
    projects: BTreeMap<String, Project>,
    shared: BTreeMap<String, Files>,
}

/// The comment in `projects.toml` describes the fields.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Project {
    entries: Vec<String>,
    shared: Option<String>,
    files: Files,
    inputs: Vec<String>,
    lock: String,
    check: String,
    reuse: String,
}

fn catalog() -> Catalog {
    toml::from_str(&fs::read_to_string("tests/long/ecosystems/projects.toml").unwrap()).unwrap()
}

/// Returns the seat in a shell that has all tools.
fn with_tools(seat: &Seat) -> Seat {
    let tools = std::env::var("GIT_QUORUM_ECOSYSTEMS").ok();
    let tools = present(
        tools,
        "the tools of .ci/ecosystems in GIT_QUORUM_ECOSYSTEMS",
    );
    let path = format!(
        "{tools}/bin:{tools}/gradle/bin:{}",
        seat.world.path_with_program()
    );
    let rustup = format!("{}/.rustup", std::env::var("HOME").unwrap());
    let mut equipped = seat.with("PATH", &path).with("RUSTUP_HOME", &rustup);
    for name in INHERITED {
        if let Ok(value) = std::env::var(name) {
            equipped = equipped.with(name, &value);
        }
    }
    equipped
}

/// Commits a project on `main`, with the script `check.sh`.
fn commit(solo: &Solo, project: &Project, shared: Option<&Files>) {
    let check = format!(
        "set -e\nif test $1 = job && grep -q 202 {}; then\n:\n{}\nfi\n{}",
        project.inputs[0], project.reuse, project.check
    );
    let mut files = shared.cloned().unwrap_or_default();
    files.extend(project.files.clone());
    files.insert("check.sh".to_owned(), check);
    for input in &project.inputs {
        files.entry(input.clone()).or_insert("101\n".to_owned());
    }
    for (name, text) in files {
        let path = solo.app.dir.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    solo.works(&project.lock);
    solo.works("git add -A && git commit -qm project && git push -q origin HEAD:main");
}

/// Returns the numbers after each `saw` of an output.
fn seen(output: &str) -> Vec<&str> {
    let lines = output.lines().filter_map(|line| line.split_once("saw "));
    lines.map(|(_, numbers)| numbers.trim()).collect()
}

/// Returns the logs that were written since the last call.
fn take_logs(directory: &Path) -> String {
    let mut all = String::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        all += &fs::read_to_string(&path).unwrap();
        fs::remove_file(path).unwrap();
    }
    all
}

/// Lands an edit of each input of a project. Each job must see it, in its first run.
fn sees_each_edit(name: &str) {
    let catalog = catalog();
    let project = &catalog.projects[name];
    let mut solo = Solo::unstarted();
    solo.app = with_tools(&solo.app);
    commit(
        &solo,
        project,
        project.shared.as_ref().map(|it| &catalog.shared[it]),
    );
    // Some tools print other words in each run, which looks like a service if any port listens.
    solo.works("git config quorum.testsNeedService false");
    solo.start(&[PANEL[0], "--check=sh check.sh job"]);
    let logs = solo.panel().join("logs");
    let mut numbers = vec!["101"; project.inputs.len()];
    assert_eq!(seen(&take_logs(&logs)), [numbers.join(" ")]);

    for (index, input) in project.inputs.iter().enumerate() {
        let text = fs::read_to_string(solo.app.dir.join(input)).unwrap();
        solo.write(input, &text.replace("101", "202"));
        let run = solo.app.run(&["propose", "--wait", "--timeout=300"]);
        let output = take_logs(&logs);
        numbers[index] = "202";
        assert_eq!(seen(&output), [numbers.join(" ")], "{input}: {output}");
        assert_eq!(run.code, 0, "{input}: {run:?}");
        assert!(!solo.panel().join("failures").exists(), "{input}");
    }

    let fresh = "git clone -q . ../fresh && cd ../fresh && mkdir ../fresh-home && \
                 HOME=$PWD/../fresh-home GRADLE_USER_HOME=$PWD/../fresh-home GOFLAGS=-modcacherw \
                 sh check.sh clone";
    assert_eq!(seen(&solo.works(fresh)), [numbers.join(" ")]);
}

#[test]
fn each_entry_of_the_list_has_a_project() {
    let list: BTreeMap<String, serde::de::IgnoredAny> = toml::from_str(include_str!(
        "../../../crates/repository/src/repo/warm/kept/list.toml"
    ))
    .unwrap();
    let projects = catalog().projects.into_values();
    let tested = BTreeSet::from_iter(projects.flat_map(|project| project.entries));
    assert_eq!(tested, BTreeSet::from_iter(list.into_keys()));
}
