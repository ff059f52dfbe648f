//! The long stories that go with `tests/program/readme.rs`.

use std::path::Path;

use testutils::session::{Step, page, run, run_steps, steps};
use testutils::test_dir::TestDir;

/// Runs the story of a charter to copy, in a directory that has its files as this repository does.
fn run_story(name: &str) {
    let directory = TestDir::new();
    let charters = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/charters");
    let prepare = Step {
        script: format!(
            "mkdir -p docs/reference && cp -r '{}' docs/reference && export TMPDIR=$PWD",
            charters.display()
        ),
        answer: Vec::new(),
    };
    let mut all = vec![prepare];
    all.extend(steps(&page(&format!("docs/reference/charters/{name}.md"))));
    run_steps(directory.path(), &all);
}

#[test]
fn tests_come_before_reviews() {
    run_story("tests-first");
}

#[test]
fn design_comes_before_code_and_a_person_comes_last() {
    run_story("design-first");
}

#[test]
fn a_release_needs_another_model() {
    run_story("other-model");
}

#[test]
fn edits_of_one_file_merge_or_conflict() {
    run_story("shared-files");
}

#[test]
#[cfg_attr(not(has_python), ignore = "Python is not installed")]
fn four_example_agents_land_a_good_change_and_outvote_one_that_approves_everything() {
    let source = env!("CARGO_MANIFEST_DIR");
    let script = format!(
        "agent='{source}/examples/agent.py'\n{}",
        page("tests/long/agents.sh")
    );
    let outcome = run(TestDir::new().path(), &script);
    assert!(outcome.succeeded, "{}", outcome.output);
}
