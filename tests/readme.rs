//! Runs the sessions of the tutorial and of other pages. The commands must work as written, and
//! answer as shown.

use std::fs;
use std::path::Path;

use crate::needs::has_time;
use crate::session::{Step, page, run_steps, steps};
use crate::test_dir::TestDir;

/// The pages that continue the tutorial. Pages in one row continue each other.
const SEQUELS: [&[&str]; 5] = [
    &["guides/audit", "reference/evidence"],
    &["guides/members-and-keys"],
    &["guides/questions"],
    &["guides/recovery"],
    &["reference/charter-file"],
];

/// The sequels continue from the directory that the tutorial leaves. So
/// the tutorial runs once, and the test copies its directory for each of them. The copy keeps the
/// directory's name, because Git's settings contain it. The pages also use the variables of the
/// tutorial's shell.
#[test]
fn the_tutorial_and_the_pages_after_it_run_as_written_and_answer_as_shown() {
    let command = |script: &str| Step {
        script: script.to_owned(),
        answer: Vec::new(),
    };
    let mut all = steps(&page("docs/getting-started/team.md"));
    all.push(command("cp -a . ../for-pages"));
    // Running all pages takes long.
    let count = if has_time() { SEQUELS.len() } else { 1 };
    for sequel in &SEQUELS[..count] {
        all.push(command(&go_back_to("for-pages")));
        all.push(command("("));
        for name in *sequel {
            all.extend(steps(&page(&format!("docs/{name}.md"))));
        }
        all.push(command(")"));
    }
    let parent = TestDir::new();
    let directory = parent.path().join("here");
    fs::create_dir(&directory).unwrap();
    run_steps(&directory, &all);
}

/// Returns a script that replaces the working directory `here` by a copy that was kept beside it.
fn go_back_to(kept: &str) -> String {
    format!("cd .. && rm -rf here && cp -a {kept} here && cd here")
}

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
#[ignore = "takes long"]
fn tests_come_before_reviews() {
    run_story("tests-first");
}

#[test]
#[ignore = "takes long"]
fn design_comes_before_code_and_a_person_comes_last() {
    run_story("design-first");
}

#[test]
#[ignore = "takes long"]
fn a_release_needs_another_model() {
    run_story("other-model");
}

#[test]
#[ignore = "takes long"]
fn edits_of_one_file_merge_or_conflict() {
    run_story("shared-files");
}
