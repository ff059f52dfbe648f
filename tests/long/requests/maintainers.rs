//! A team of three decides on the forge, and nobody uses the owner's key.

use git_quorum_forge::CheckState;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::requests::posts::EXPECT_CI;

/// Copies a command from the summary, and gives it a reason.
fn offered(hosted: &Hosted, number: u64, verb: &str) -> String {
    let start = format!("/quorum {verb} ");
    let summary = hosted.wait_for_summary(number, &start);
    let command = summary.split('`').find(|it| it.starts_with(&start));
    command.unwrap().replace("WHY", "The release is today.")
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_second_verifier)),
    ignore = "needs gitea and Python with PyNaCl"
)]
fn a_maintainer_accepts_a_defect_approves_a_file_for_ci_and_waives_ci() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let bea = hosted.host.user("bea");
    hosted.project.add_collaborator(&bea, "write");
    decide_on_three_requests(&hosted);
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_second_verifier)),
    ignore = "needs gitea and Python with PyNaCl"
)]
fn a_maintainer_who_writes_through_a_team_does_the_same() {
    let mut hosted = Hosted::unstarted_on(Host::SharedGitea);
    hosted.project.move_to_organization();
    hosted
        .project
        .add_team(&[&hosted.host.user("bea")], "write");
    let url = hosted.project.clone_url(&hosted.ann);
    hosted.solo.app.git(&["remote", "set-url", "origin", &url]);
    hosted.write_token(&[
        "write:repository",
        "write:issue",
        "read:user",
        "read:organization",
    ]);
    decide_on_three_requests(&hosted);
}

fn decide_on_three_requests(hosted: &Hosted) {
    let project = &hosted.project;
    let bea = hosted.host.user("bea");
    hosted.instruct_agents();
    hosted.start(&[EXPECT_CI, "--maintainer=@Bea,bob"]);
    hosted.hurry("");
    let (defect, with_bug) = hosted.request("defect", "code", "bug\n");
    let (update, with_ci_file) = hosted.request("update", ".github/dependabot.yml", "version: 2\n");
    let (flaky, with_red_ci) = hosted.request("flaky", "other", "fine\n");
    hosted.ci(&with_bug, "success");
    hosted.ci(&with_ci_file, "success");
    hosted.ci(&with_red_ci, "failure");

    hosted.wait_for_summary(defect, "Found by both");
    let accept = offered(hosted, defect, "accept");
    project.comment(&hosted.bob, defect, &accept);
    hosted
        .solo
        .wait(|| hosted.posts_with(defect, "somebody else must decide").len() == 1);
    project.comment(&bea, defect, &accept);
    hosted.wait_for_words(&with_ci_file, "A maintainer must approve");
    project.approve(&bea, update);
    project.comment(&bea, flaky, &offered(hosted, flaky, "waive"));
    for (number, head) in [
        (defect, &with_bug),
        (update, &with_ci_file),
        (flaky, &with_red_ci),
    ] {
        hosted.wait_for_status(head, CheckState::Success);
        project.merge(&hosted.bob, number, "squash");
    }

    let auditor = hosted.wait_until_verified();
    assert_eq!(auditor.second_results(), ["backed"; 3]);
    let audit = auditor.run(&["audit"]).out;
    for words in [
        "by bea over the objection of a",
        "It is a bug.",
        "waived",
        "The release is today.",
    ] {
        assert!(audit.contains(words), "{words}: {audit}");
    }
}
