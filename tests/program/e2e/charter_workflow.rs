//! The workflow in charter files, in options, and in what reviewers see.

use serde_json::json;
use testutils::world::Team;

#[test]
fn a_workflow_survives_its_file_and_no_change_of_it_is_hidden() {
    let team = Team::with_options(&["alice", "bob"], &["--check", "make", "--lines", "/src/"]);
    let alice = &team.seats[0];
    let toml = alice.run(&["charter", "show", "--toml"]).out;
    let propose = |from: &str, to: &str| {
        std::fs::write(alice.dir.join("next.toml"), toml.replace(from, to)).unwrap();
        let run = alice.run(&[
            "charter",
            "propose",
            "--file",
            "next.toml",
            "-m",
            "x",
            "--dry-run",
        ]);
        run.out + &run.err
    };
    assert!(propose("", "").contains("equals the one in force"));
    let (run, lines) = ("run = \"make\"", "lines = [\"/src/\"]");
    assert!(propose(run, "").contains("NO LONGER: tests runs \"make\""));
    assert!(propose(lines, "review_after = [\"tests\"]").contains("reviews come after tests"));
    for (from, to) in [
        (run, "run = \"\""),
        (run, "after = [\"tests\"]"),
        (run, "after = [\"lint\"]"),
        (run, "answer = true"),
        (lines, "lines = [\"\"]"),
        (lines, "review_after = [\"lint\"]"),
    ] {
        let line = 1 + toml.lines().position(|line| line == from).unwrap();
        let answer = propose(from, to);
        assert!(
            answer.contains(&format!("next.toml, line {line},")),
            "{answer}"
        );
    }
    let changed = alice.ok(&["charter", "require-check", "tests", "--run", "ma\u{200b}ke"]);
    let expected = [
        r#"NO LONGER: tests runs "make""#,
        r#"tests runs "ma\u{200b}ke""#,
    ];
    assert_eq!(changed["changes"], json!(expected));
    let other = alice.ok(&["charter", "set", "--patience", "3", "--dry-run"]);
    assert_eq!(
        other["changes"],
        json!(["the round timeout is 3 s instead of 10 s"])
    );
}
