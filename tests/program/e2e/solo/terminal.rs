//! `start` and `stop` with a person at a terminal.

use testutils::fixtures::solo::terminal::{converse, install_codex};
use testutils::fixtures::solo::{REVIEWER, Solo};
use testutils::session::{compare, session_on};

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn the_session_of_the_manual_runs_as_written() {
    let solo = Solo::unstarted();
    solo.app.commit("Makefile", ".PHONY: test\ntest:\n\ttrue\n");
    let objector = REVIEWER
        .replace("\"code\"", "\"quantities.py\"")
        .replace("It is a bug.", "ignores the chosen servings.")
        .replace("Always.", "It prints 600, not 1800.");
    install_codex(&solo, &objector);
    solo.world.script("bin/make", "test \"$1\" = test");
    let claude = r#"case $1 in auth | --version) exec echo 1;; esac
        echo "{\"structured_output\": $(cat - check-word.txt | sh "$0.sh")}""#;
    solo.world.script("bin/claude", claude);
    solo.world
        .script("bin/claude.sh", &REVIEWER.replace("+bug", "no such text"));

    let session = session_on("docs/panels/one-person.md", "$ git quorum start");
    let steps = Vec::from_iter(session.trim_start_matches("$ ").split("agent$ "));
    assert_eq!(steps.len(), 3);
    for (number, step) in steps.into_iter().enumerate() {
        let (line, shown) = step.split_once('\n').unwrap();
        let passphrase = [
            ("New passphrase: ", "sesame"),
            ("The same again: ", "sesame"),
        ];
        match number {
            1 => solo.write("quantities.py", "bug\n"),
            2 => drop(solo.app.commit("quantities.py", "fine\n")),
            _ => {}
        }
        // The pipe keeps colours and progress out of the output.
        let line = format!("{line} 2>&1 | cat");
        let output = converse(&solo, &line, if number == 0 { &passphrase } else { &[] });
        compare(
            &Vec::from_iter(shown.lines().map(str::to_owned)),
            &output,
            &line,
        );
    }
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn the_owner_edits_the_tests_and_a_panel_without_any_takes_her_word() {
    let solo = Solo::unstarted();
    let start = "git quorum start --reviewer a=../review.sh";
    let silent = converse(&solo, start, &[("Tests: ", "")]);
    assert!(silent.contains("Nothing was changed"), "{silent}");
    let none = converse(&solo, start, &[("Tests: ", "none"), ("[y/N] ", "n")]);
    assert!(none.contains("No tests will run"), "{none}");

    solo.app.commit("Makefile", ".PHONY: test\ntest:\n\ttrue\n");
    let answers = [
        ("[y/N] ", "e"),
        ("Tests: ", ""),
        ("before them: ", "make deps"),
        ("[y/N] ", "n"),
    ];
    let edited = converse(&solo, start, &answers);
    for plan in ["are: make test", "are: make deps, then make test"] {
        assert!(edited.contains(plan), "{edited}");
    }
}
