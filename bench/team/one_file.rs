//! Counts the runs of the tests that bring many approved changes of one file into `main`.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Instant;

use super::crew::{Crew, FOUR, proposal_in, wait_until};
use super::timing::Form;

const FILE: &str = "settings";

/// The file after some of the changes. The first argument is the number of all changes.
type Content = fn(usize, Range<usize>) -> String;

/// Measures changes of different lines.
pub fn measure(form: Form) {
    land_all(form, "of one file", settings, &[]);
}

/// Measures changes that each add a line at one place.
pub fn measure_changelog(form: Form) {
    let rules = ["--lists", FILE, "--history", "linear"];
    land_all(
        form,
        "that add a changelog line at one place",
        changelog,
        &rules,
    );
}

/// Lets four `watch --checks` land the changes, and prints what it cost.
fn land_all(form: Form, what: &str, content: Content, rules: &[&str]) {
    let (changes, seconds) = (form.pick(5, 30), form.pick(1, 10));
    let mut crew = Crew::with_clones(&FOUR);
    crew.commit_on_head(FOUR[0], &[(FILE, &content(changes, 0..0))]);
    // The command records its own start, so a run counts even if it is ended or never reported.
    let log = crew.path("runs");
    let tests = format!("cksum {FILE} >> '{}' && sleep {seconds}", log.display());
    crew.found(
        &FOUR.map(|name| (name, "")),
        &[&["--check", &tests, "--lines", FILE], rules].concat(),
    );
    propose_and_approve(&crew, changes, content);

    let (start, wanted) = (Instant::now(), content(changes, 0..changes));
    crew.watch(&["--checks"]);
    let show = ["show", &format!("main:{FILE}")];
    // No author proposes again, so this ends only if no change goes back.
    wait_until(|| sorted(&crew.git(&crew.path("server"), &show)) == sorted(&wanted));
    let took = start.elapsed();
    let decisions = crew.decisions();
    crew.quorum(FOUR[0], &["verify"]);

    let runs = std::fs::read_to_string(log).unwrap();
    let tested: BTreeSet<_> = runs.lines().collect();
    println!("\n{changes} approved changes {what}, tests of {seconds} s");
    println!(
        "  runs of the tests, by all members {:>6}",
        runs.lines().count()
    );
    println!("  contents that they tested         {:>6}", tested.len());
    println!("  decisions                         {decisions:>6}");
    println!("  seconds until all are in main     {:>6}", took.as_secs());
}

/// Members take turns to propose. The two members after the author approve.
fn propose_and_approve(crew: &Crew, changes: usize, content: Content) {
    let mut proposals = Vec::new();
    for (number, author) in (0..changes).zip(FOUR.iter().cycle()) {
        crew.commit(author, &[(FILE, &content(changes, number..number + 1))]);
        let title = format!("Turn on feature {number}");
        proposals.push(proposal_in(
            &crew.quorum(author, &["propose", "-m", &title]),
        ));
    }
    for (place, member) in FOUR.iter().enumerate() {
        crew.quorum(member, &["sync"]);
        for (number, id) in proposals.iter().enumerate() {
            if (1..=2).any(|step| (number + step) % FOUR.len() == place) {
                crew.quorum(member, &["approve", id, "--local"]);
            }
        }
        crew.quorum(member, &["sync"]);
    }
}

/// Returns the file, with a heading and a switch for each feature.
pub fn settings(features: usize, on: Range<usize>) -> String {
    let sections: Vec<_> = (0..features)
        .map(|number| format!("[feature-{number}]\non = {}\n", on.contains(&number)))
        .collect();
    sections.concat()
}

fn changelog(_: usize, added: Range<usize>) -> String {
    let entries: Vec<_> = added
        .map(|number| format!("- Feature {number}\n"))
        .collect();
    format!(
        "# Changelog\n\n## Unreleased\n\n{}\n## 1.0\n\n- The first release\n",
        entries.concat()
    )
}

/// The order of lines that were added at one place depends on the order of the decisions.
fn sorted(file: &str) -> Vec<&str> {
    let mut lines: Vec<_> = file.lines().collect();
    lines.sort_unstable();
    lines
}
