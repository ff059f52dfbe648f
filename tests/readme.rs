//! Runs the sessions of the tutorial and of other pages. The commands must work as written, and
//! answer as shown.

use std::fs;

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
