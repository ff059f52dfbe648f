//! Tests the walks in `ledger-spec/vectors/walks/`.

use std::collections::BTreeSet;
use std::path::Path;

use git_quorum_audit::walk::{CommitResult, Walk, walk};
use git_quorum_core::id::Oid;
use serde_json::{Map, Value, json};
use testutils::forge_lab::files::write_ledger;
use testutils::forge_lab::main_branch;
use testutils::ledger_form::tally_of;

use super::Repository;
use crate::vectors::walks::form::{self, WalkVector};

fn spec() -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("ledger-spec")
}

/// Returns the checked-in walks, each with its name.
pub fn checked_in() -> Vec<(String, WalkVector)> {
    let mut vectors = Vec::new();
    for file in std::fs::read_dir(spec().join("vectors/walks")).unwrap() {
        let path = file.unwrap().path();
        let json = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        vectors.push((name, WalkVector::from_json(&json)));
    }
    vectors.sort_by(|a, b| a.0.cmp(&b.0));
    vectors
}

/// Writes a ledger into a repository, unless it has no entries.
pub fn write_entries(repository: &Repository, entries: &[Vec<u8>]) {
    if !entries.is_empty() {
        write_ledger(repository.path(), &tally_of(entries), entries);
    }
}

/// Returns the findings of a walk in the form of `expected`, which names the commits for `at`.
fn findings(walk: &Walk, expected: &Value) -> Value {
    let commits = walk.commits().map(|it| {
        let is_checked = it.merge.is_some_and(|merge| merge.is_on_checked_tree);
        let is_backed = it.result == CommitResult::Backed;
        form::commit(it.commit, json!(it.result), is_backed && is_checked)
    });
    let receipts = walk
        .receipts()
        .map(|(it, code)| form::receipt(it, json!(code)));
    let mut at = Map::new();
    for (commit, _) in expected["at"].as_object().into_iter().flatten() {
        let obstacle = walk.obstacle_at(commit.parse::<Oid>().unwrap());
        at.insert(commit.clone(), json!(obstacle.is_none()));
    }
    json!({
        "at": at,
        "commits": commits.collect::<Vec<_>>(),
        "open_gaps": walk.open_gaps().collect::<Vec<_>>(),
        "receipts": receipts.collect::<Vec<_>>(),
        "rewritten": walk.rewrite().is_some(),
    })
}

#[test]
fn every_walk_gives_its_expected_findings() {
    let mut failures = Vec::new();
    for (name, vector) in checked_in() {
        let repository = Repository::new(vector.objects.format);
        vector.objects.write_to(repository.path());
        write_entries(&repository, &vector.entries);
        write_entries(&repository, &vector.old_entries);
        let tally = tally_of(&vector.entries);
        let period = tally.period(&main_branch()).unwrap();
        let walked = walk(&tally, &repository.objects(), &period, vector.value);
        let found = match &walked {
            Ok(walk) => findings(walk, &vector.expected),
            Err(_) => Value::Null,
        };
        if found != vector.expected {
            let error = walked.err();
            failures.push(format!(
                "{name}: expected {}, found {found} {error:?}",
                vector.expected
            ));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn every_code_of_the_specification_has_a_walk() {
    let page = std::fs::read_to_string(spec().join("pull-requests.md")).unwrap();
    let (_, section) = page.split_once("### Step 2: check each receipt").unwrap();
    let (section, _) = section.split_once("### Step 3").unwrap();
    let cells = section
        .lines()
        .filter_map(|line| line.strip_suffix(" |")?.rsplit(' ').next());
    let mut codes: BTreeSet<_> = cells
        .filter(|it| it.starts_with(char::is_uppercase))
        .collect();
    codes.extend(["FITS", "IGNORED"]);
    let vectors = checked_in();
    let receipts = vectors
        .iter()
        .filter_map(|(_, it)| it.expected["receipts"].as_array());
    let shown = receipts.flatten().map(|it| it["code"].as_str().unwrap());
    assert_eq!(shown.collect::<BTreeSet<_>>(), codes);
}
