//! Runs the sessions of the README and of other pages. The commands must work as written, and
//! answer as shown.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use crate::session::{Step, compare, empty_folder, page, run, run_steps, steps, without_ids};

/// The line of the tutorial up to which the README's session needs it.
const README_STARTS_HERE: &str = "<!-- The README's session starts here.";

/// The pages that continue the tutorial. Pages in one row continue each other.
const SEQUELS: [&[&str]; 5] = [
    &["guides/audit", "reference/evidence"],
    &["guides/members-and-keys"],
    &["guides/questions"],
    &["guides/recovery"],
    &["reference/charter-file"],
];

/// The README's session and the sequels continue from the directory that the tutorial leaves. So
/// the tutorial runs once, and the test copies its directory for each of them. The copy keeps the
/// directory's name, because Git's settings contain it. The pages also use the variables of the
/// tutorial's shell.
#[test]
fn the_tutorial_the_readme_and_the_pages_after_them_run_as_written_and_answer_as_shown() {
    let command = |script: &str| Step {
        script: script.to_owned(),
        answer: Vec::new(),
    };
    let tutorial = page("docs/getting-started/team.md");
    let (before, after) = tutorial
        .split_once(README_STARTS_HERE)
        .expect("the tutorial marks where the README's session starts");
    let mut all = steps(before);
    all.push(command("cp -a . ../for-the-readme"));
    all.extend(steps(after));
    all.push(command("cp -a . ../for-pages"));
    // Running all pages takes long.
    let count = if cfg!(has_time) { SEQUELS.len() } else { 1 };
    for sequel in &SEQUELS[..count] {
        all.push(command(&go_back_to("for-pages")));
        all.push(command("("));
        for name in *sequel {
            all.extend(steps(&page(&format!("docs/{name}.md"))));
        }
        all.push(command(")"));
    }
    let parent = empty_folder();
    let directory = parent.path().join("here");
    fs::create_dir(&directory).unwrap();
    run_steps(&directory, &all);

    let outcome = run(&directory, &go_back_to("for-the-readme"));
    assert!(outcome.succeeded, "{}", outcome.output);
    run_readme(&directory);
}

/// Returns a script that replaces the working directory `here` by a copy that was kept beside it.
fn go_back_to(kept: &str) -> String {
    format!("cd .. && rm -rf here && cp -a {kept} here && cd here")
}

/// Reads the README's session: its console blocks. A line `NAME$ COMMAND` is run in that member's
/// clone, and the lines below it are the answer.
fn readme_session(readme: &str) -> Vec<Step> {
    let mut blocks = readme.split("```console\n");
    blocks.next();
    let lines = blocks.flat_map(|after| {
        let (block, _) = after.split_once("```").expect("the block ends");
        block.lines()
    });
    let mut session: Vec<Step> = Vec::new();
    for line in lines {
        if let Some((member, command)) = line.split_once("$ ") {
            session.push(Step {
                script: format!("cd {member} && {command}"),
                answer: Vec::new(),
            });
        } else {
            let step = session.last_mut().expect("a command comes first");
            step.answer.push(line.to_owned());
        }
    }
    session
}

/// Returns the id with which a line begins, if it does.
fn leading_id(line: &str) -> Option<&str> {
    let word = line.split_whitespace().next()?;
    (without_ids(word) == "#").then_some(word)
}

/// Runs the README's session in a directory where the tutorial has reached its mark.
fn run_readme(directory: &Path) {
    // Maps each id on the page to the id in this run.
    let mut ids: BTreeMap<String, String> = BTreeMap::new();
    for step in readme_session(&page("README.md")) {
        let mut script = step.script;
        for (shown, actual) in &ids {
            script = script.replace(shown, actual);
        }
        let outcome = run(directory, &script);
        let is_refused = step.answer.iter().any(|line| line.contains("refused"));
        assert_eq!(
            outcome.succeeded, !is_refused,
            "{script}\n{}",
            outcome.output
        );
        compare(&step.answer, &outcome.output, &script);
        let shown = step.answer.iter().find_map(|line| leading_id(line));
        let actual = outcome.output.lines().find_map(leading_id);
        if let (Some(shown), Some(actual)) = (shown, actual) {
            ids.insert(shown.to_owned(), actual.to_owned());
        }
    }
}

/// Runs the story of a charter to copy, in a directory that has its files as this repository does.
fn run_story(name: &str) {
    let directory = empty_folder();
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
#[cfg_attr(not(has_time), ignore = "takes long: GIT_QUORUM_REQUIRE=long")]
fn tests_come_before_reviews() {
    run_story("tests-first");
}

#[test]
#[cfg_attr(not(has_time), ignore = "takes long: GIT_QUORUM_REQUIRE=long")]
fn design_comes_before_code_and_a_person_comes_last() {
    run_story("design-first");
}

#[test]
#[cfg_attr(not(has_time), ignore = "takes long: GIT_QUORUM_REQUIRE=long")]
fn a_release_needs_another_model() {
    run_story("other-model");
}

#[test]
#[cfg_attr(not(has_time), ignore = "takes long: GIT_QUORUM_REQUIRE=long")]
fn edits_of_one_file_merge_or_conflict() {
    run_story("shared-files");
}
