//! What `team new`, `charter`, `doctor` and `propose` refuse, so that no change waits in vain.

use git_quorum_forge::testing::Gitea;

use super::team::{CiTeam, Site, WORKFLOW};

fn said(seat: &testutils::world::Seat, arguments: &[&str]) -> String {
    let run = seat.run(arguments);
    assert_ne!(run.code, 0, "{run:?}");
    run.out + &run.err
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn team_new_refuses_what_would_never_get_a_result() {
    let site = Site::with_workflow(&WORKFLOW.replace("'quorum-ci/**'", "main"));
    let refusal = |options: &[&str]| {
        let command = [&["team", "new", "alice", "bob"], options].concat();
        let text = said(&site.tester, &command);
        assert_eq!(
            site.tester.git(&["ls-remote", "origin", "refs/quorum/*"]),
            ""
        );
        text
    };
    let text = refusal(&["--ci", "ci.yml"]);
    assert!(text.contains("add 'quorum-ci/**' to"), "{text}");
    let text = refusal(&["--ci", "tests.yml"]);
    assert!(text.contains("name one of these: ci.yml"), "{text}");
    site.push_workflow(&WORKFLOW.replace("  push:", "  push:\n    paths: [src]"));
    let text = refusal(&["--ci", "ci.yml"]);
    assert!(text.contains("filters pushes by their paths"), "{text}");

    let condition = "  test:\n    if: github.event_name == 'pull_request'";
    site.push_workflow(&WORKFLOW.replace("  test:", condition));
    let text = refusal(&["--ci", "ci.yml"]);
    assert!(text.contains("--ci ci.yml --optional-job test"), "{text}");
    let named = ["--ci", "ci.yml", "--optional-job", "test"];
    let text = refusal(&[&named[..], &["--protect", "refs/heads/*"]].concat());
    assert!(text.contains("refs/heads/* protects them"), "{text}");
    let writer = Gitea::shared("").user("ben");
    site.project.add_collaborator(&writer, "write");
    std::fs::write(&site.token_file, &writer.token).unwrap();
    let file = site.token_file.to_str().unwrap();
    let text = refusal(&[&named[..], &["--token-file", file]].concat());
    assert!(text.contains("token of the repository's owner"), "{text}");

    let path = ".gitea/workflows/ci.yml";
    let run = site.tester.run(&[
        "team",
        "new",
        "alice",
        "bob",
        "--ci",
        path,
        "--optional-job",
        "test",
    ]);
    assert_eq!(run.code, 0, "{run:?}");
    assert!(run.err.contains("git config quorum.ciTokenFile"), "{run:?}");
    assert!(!run.err.contains("confine"), "{run:?}");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn doctor_tries_the_token_and_the_charter_keeps_the_check_possible() {
    let team = CiTeam::new();
    let report = team.tester.works("git quorum doctor --all");
    assert!(report.contains("the token reads"), "{report}");
    assert!(!report.contains("confinement"), "{report}");
    let report = team.ann.run(&["doctor", "--all"]).out;
    assert!(
        report.contains("ci.yml") && !report.contains("ci-token"),
        "{report}"
    );
    let file = team.tester.git(&["config", "quorum.ciTokenFile"]);
    std::fs::write(file, "expired").unwrap();
    let report = said(&team.tester, &["doctor"]);
    assert!(report.contains("does not accept the token"), "{report}");

    let charter = team.ann.works("git quorum charter show");
    assert!(
        charter.contains("tests waits for the forge's workflow \"ci.yml\""),
        "{charter}"
    );
    for (edit, words) in [
        ("require-check tests --ci lint.yml", "does not exist"),
        ("protect refs/heads/quorum-ci/*", "protects them"),
        (
            "require docs --role approver --after tests",
            "Reviews cannot wait",
        ),
    ] {
        let command = Vec::from_iter(["charter"].into_iter().chain(edit.split(' ')));
        let text = said(&team.ann, &command);
        assert!(text.contains(words), "{edit}: {text}");
    }
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn propose_refuses_a_message_or_a_title_that_skips_ci() {
    // A squash would leave those words out of the message of an earlier commit.
    let options = ["--ci", "ci.yml", "--history", "merges"];
    let team = CiTeam::on(Site::with_workflow(WORKFLOW), &options);
    team.coder.git(&["switch", "-qc", "docs"]);
    team.coder.commit("one", "one");
    team.coder
        .git(&["commit", "-q", "--amend", "-m", "Docs [Skip CI]"]);
    team.coder.commit("two", "two");
    let text = said(&team.coder, &["propose"]);
    assert!(
        text.contains("The message of") && text.contains("[skip ci]"),
        "{text}"
    );

    team.coder.git(&["reset", "-q", "--soft", "origin/main"]);
    team.coder.git(&["commit", "-q", "-m", "Docs"]);
    let text = said(&team.coder, &["propose", "-m", "Docs [no ci]"]);
    assert!(text.contains("The title has"), "{text}");
    team.coder.ok(&["propose"]);
}
