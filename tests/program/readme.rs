//! Runs the sessions of the README, the tutorial and other pages. The commands must work as written, and
//! answer as shown.

use std::fs;

use testutils::needs::has_time;
use testutils::session::{Shell, Step, compare, page, paste_steps, run_steps, session_on, steps};
use testutils::test_dir::TestDir;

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

#[test]
fn the_story_of_the_readme_can_be_pasted_into_bash() {
    paste_readme(Shell::Bash);
}

#[test]
#[cfg_attr(not(has_zsh), ignore = "zsh is not installed")]
fn the_story_of_the_readme_can_be_pasted_into_zsh() {
    paste_readme(Shell::Zsh);
}

/// Plays the README's story, which must also print what the first screen shows.
fn paste_readme(shell: Shell) {
    let all = story(&page("README.md"));
    let output = paste_steps(shell, TestDir::new().path(), &all);
    let first_screen = session_on("README.md", "$ git push");
    let shown = first_screen.lines().filter(|line| !line.starts_with("$ "));
    compare(
        &Vec::from_iter(shown.map(str::to_owned)),
        &output,
        "the story",
    );
}

/// Returns the steps of the README's story, in a small project. The story
/// must find the demo's program by itself, so it is taken off the `PATH`.
fn story(readme: &str) -> Vec<Step> {
    let (_, rest) = readme.split_once("\n## Try it").unwrap();
    let (story, _) = rest.split_once("\n## ").unwrap();
    // The story has commands that are refused, so only the output shows whether it works.
    let mut all = vec![command(
        "git init -q -b main project && cd project
         touch code
         git add . && git commit -qm Begin
         mkdir target && ln -s \"${PATH%%:*}\" target/debug && PATH=${PATH#*:}
         set +e",
    )];
    all.extend(steps(story));
    all.push(command("wait"));
    all
}

fn command(script: &str) -> Step {
    Step {
        script: script.to_owned(),
        answer: Vec::new(),
    }
}

/// Returns a script that replaces the working directory `here` by a copy that was kept beside it.
fn go_back_to(kept: &str) -> String {
    format!("cd .. && rm -rf here && cp -a {kept} here && cd here")
}
