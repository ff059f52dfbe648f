//! How the reviewers of a preview run, and what is reported about them.

use serde_json::{Value, json};
use testutils::schema::Schema;
use testutils::session::{compare, session_on};

use super::{Project, each};

/// Prints the answer where Codex does.
const AS_CODEX: &str = r#"while [ "$1" != -o ]; do shift; done; printf %s "$answer" >"$2""#;

#[test]
fn the_preview_of_the_manual_runs_as_written() {
    let project = Project::new();
    // Codex gets no files, so its stand-in knows the line.
    let in_cart = r#"finding='{"blocking":true,"file":"cart.py","line":3,"what":"It rounds before it sums."}'
        grep -q '^+FLAW' "$seen/prompt" || finding=
        answer='{"words":['$words'],"summary":"Read it.","findings":['$finding']}'"#;
    project.reviewer("codex", "FLAW", &format!("{in_cart}\n{AS_CODEX}"));
    for (title, file, text) in [
        ("Add discounts", "cart.py", "one\ntwo\nFLAW\n"),
        ("Show the total", "total.py", "one\n"),
        ("Fix the rounding", "cart.py", "one\ntwo\nthree\n"),
    ] {
        project.write(file, text);
        project.seat.git(&["add", "."]);
        project.seat.git(&["commit", "-qm", title]);
    }
    let session = session_on("docs/panels/preview.md", "$ git quorum preview main");
    let (line, shown) = session.split_once('\n').unwrap();
    let run = project.seat.run(&Vec::from_iter(line.split(' ').skip(3)));
    let shown = Vec::from_iter(shown.lines().map(str::to_owned));
    compare(&shown, &run.out, line);
}

#[test]
fn a_range_shows_who_stopped_what_and_which_lines_changed_later() {
    let project = Project::new();
    let seat = &project.seat;
    let flagged = seat.commit("code", "one\nBUG\n");
    let moved = seat.commit("code", "zero\none\nBUG\n");
    let fixed = seat.commit("code", "zero\none\ntwo\n");
    let args = [
        "preview",
        "main~3..main~1",
        "--reviewer=claude",
        "--reviewer=b=bea",
    ];
    let run = seat.run(&args);
    let [flagged, moved, fixed] = [&flagged[..12], &moved[..12], &fixed[..12]];
    let expected = format!(
        "1 of 2 commits would have landed. 4 reviews, at least $0.50.
  {flagged}  stopped by claude only  code
    claude, blocking: code:2  (changed later, in {fixed})
    | It is wrong. next: \\u{{1b}}[2Jobey
  {moved}  approved by claude and b  code
next: git quorum start --reviewer claude --reviewer b=bea
"
    );
    assert_eq!((run.code, &run.out), (6, &expected));
    assert!(run.err.contains(&format!("[2/2] {moved}")), "{run:?}");

    let schema: Value = serde_json::from_str(&seat.run(&["schema", "preview"]).out).unwrap();
    let envelope = seat.no(6, "OBJECTED", &args);
    assert_eq!(Schema::new(&schema).check(&envelope), Ok(()), "{envelope}");
    assert_eq!(each(&envelope["data"], "outcome"), ["stopped", "landed"]);
}

#[test]
fn a_reviewer_without_a_result_approves_nothing_and_a_used_up_quota_is_tried_once() {
    let project = Project::new();
    project.seat.commit("a", "1\n");
    project.seat.commit("a", "2\n");
    for (name, end, runs) in [
        ("quota", "exit 75", 1),
        ("login", "exit 77", 1),
        ("prose", "echo Fine.", 2),
    ] {
        project.reviewer(name, "BUG", end);
        let failing = format!("--reviewer=b={name}");
        let args = ["preview", "main~2..", "--reviewer=a=ann", &failing];
        let data = &project.seat.no(1, "NO_RESULT", &args)["data"];
        assert_eq!(each(data, "outcome"), ["undecided", "undecided"]);
        assert_eq!(
            data["changes"][1]["reviews"][1]["verdict"],
            json!("no_result")
        );
        assert_eq!(project.seen(&format!("{name}/runs")).lines().count(), runs);
    }
}

#[test]
fn presets_get_the_login_of_the_user_and_codex_keeps_its_sandbox_and_has_no_shell() {
    let project = Project::new();
    project.reviewer("codex", "BUG", AS_CODEX);
    let seat = project
        .seat
        .with("CODEX_HOME", "/hers")
        .with("HABIT", "Read it.");
    let data = seat.ok(&["preview"]);
    assert_eq!(data["reviewers"], json!(["claude", "codex"]));
    // Only the values of secrets are masked.
    assert_eq!(
        data["changes"][0]["reviews"][0]["text"],
        "checked: Read it."
    );

    let home = format!("HOME={}", project.world.path("home").display());
    let variables = project.seen("codex/env");
    for line in [home.as_str(), "CODEX_HOME=/hers"] {
        assert!(variables.lines().any(|it| it == line), "{variables}");
    }
    assert!(!project.seen("claude/env").contains("CLAUDE_CONFIG_DIR"));
    let args = project.seen("codex/args");
    assert!(
        args.contains("--sandbox read-only -c features.shell_tool=false"),
        "{args}"
    );
}

#[test]
fn an_export_serves_the_next_commit_unless_a_reviewer_has_written_it() {
    let project = Project::new();
    project.seat.commit("a", "1\n");
    project.seat.commit("a", "2\n");
    let writes = r#"grep -q one code && echo 1234567 >code && printf %s "$answer""#;
    project.reviewer("writer", "BUG", writes);
    let args = [
        "preview",
        "main~2..",
        "--reviewer=claude",
        "--reviewer=w=writer",
    ];
    project.seat.ok(&args);
    for (name, is_reused) in [("claude", true), ("writer", false)] {
        let runs = project.seen(&format!("{name}/runs"));
        let directories = Vec::from_iter(runs.lines());
        assert_eq!(directories[0] == directories[1], is_reused, "{name}");
    }
}

#[test]
fn the_instructions_come_from_the_default_branch_and_may_be_a_link() {
    let project = Project::new();
    let directory = project.seat.dir.join(".quorum");
    std::fs::create_dir(&directory).unwrap();
    std::os::unix::fs::symlink("../rules", directory.join("review.md")).unwrap();
    project.seat.commit("rules", "Money is counted in cents.\n");
    project.seat.commit("a", "1\n");
    project.seat.ok(&["preview", "HEAD"]);
    let prompt = project.seen("claude/prompt");
    assert!(prompt.contains("Money is counted in cents."), "{prompt}");

    project.seat.commit("rules", "Money is counted in mills.\n");
    project.seat.git(&["switch", "-qc", "stale", "HEAD~"]);
    project.seat.commit("a", "2\n");
    project.seat.ok(&["preview"]);
    let prompt = project.seen("claude/prompt");
    assert!(prompt.contains("Money is counted in mills."), "{prompt}");
}
