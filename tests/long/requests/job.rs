//! `preview --post` in a job on GitHub. `tests/action/` runs the whole action on Gitea.

use std::fs;

use serde_json::json;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::requests::mock_forge::APP;
use testutils::fixtures::requests::mock_forge::MockForge;
use testutils::world::Seat;

const APPROVAL: &str = "found no blocking problem";

/// Returns the owner's clone with the variables of a job for request 1.
fn job_for(hosted: &Hosted, base: &str, head: &str) -> Seat {
    let token = hosted.host.mock().user(APP).token;
    let api = hosted.project.url().replace("ann/app.git", "api/v3");
    let file = hosted.solo.world.path("event.json");
    let request = json!({
        "number": 1,
        "base": {"ref": "main", "sha": base},
        "head": {"ref": "work", "sha": head},
    });
    fs::write(&file, json!({"pull_request": request}).to_string()).unwrap();
    let clone = &hosted.solo.app;
    clone
        .with("GITHUB_EVENT_NAME", "pull_request")
        .with("GITHUB_EVENT_PATH", file.to_str().unwrap())
        .with("GITHUB_API_URL", &api)
        .with("GITHUB_REPOSITORY", "ann/app")
        .with("GITHUB_TOKEN", &token)
}

#[test]
fn a_job_reviews_only_its_request_and_leaves_no_stale_result_in_its_comment() {
    let hosted = Hosted::unstarted_on(Host::Mock(MockForge::like_github()));
    let Hosted {
        project, solo, bob, ..
    } = &hosted;
    let only_comment = || {
        let posts = hosted.forge().posts(1).unwrap();
        assert_eq!(posts.len(), 1, "{posts:?}");
        posts[0].body.clone()
    };
    let post = ["preview", "--post", "--reviewer=a=../review.sh"];

    // The clone's copy of `main` lacks this commit, which is not the request's.
    let base = project.commit(&hosted.ann, "main", "other", "bug\n");
    let head = project.commit(bob, "work", "code", "fine\n");
    project.open(bob, "work", "main", "Work");
    solo.app.git(&["fetch", "-q", "origin", "work:work"]);
    let job = job_for(&hosted, &base, &head);
    job.ok(&post);
    assert!(only_comment().contains(APPROVAL));

    // The `main` of a fork says nothing about the target, whether it is ahead or behind.
    let fork = solo.world.seat("fork", solo.app.dir.to_str().unwrap());
    fork.git(&["update-ref", "refs/remotes/origin/main", &head]);
    job.at(fork.dir.clone()).ok(&post);
    let newer = project.commit(&hosted.ann, "main", "REVIEW.md", "Be strict.\n");
    job_for(&hosted, &newer, &head)
        .at(fork.dir.clone())
        .run(&post);
    assert!(only_comment().contains("This checkout lacks"));
    let job = job_for(&hosted, &base, &head);

    let no_checkout = solo.world.path("empty");
    fs::create_dir(&no_checkout).unwrap();
    job.at(no_checkout).no(3, "NO_REPOSITORY", &post);
    let failure = only_comment();
    assert!(failure.contains("no approval"), "{failure}");

    // Somebody pushes while the reviewer reads.
    solo.app.git(&["switch", "-q", "work"]);
    solo.app.commit("code", "bug\n");
    let clone = solo.app.dir.display();
    let script = format!("cd '{clone}' && git push -q origin work && exec ../review.sh");
    solo.world.script("late.sh", &script);
    let late = ["preview", "--post", "--reviewer=a=../late.sh"];
    job.no(1, "NO_RESULT", &late);
    assert_eq!(only_comment(), failure);
}

#[test]
fn a_panel_takes_the_projects_tests_if_its_only_workflow_is_such_a_job() {
    let hosted = Hosted::unstarted();
    let advice = "{on: pull_request, jobs: {a: {steps: [{uses: ann/git-quorum@1}]}}}";
    for (file, text) in [
        (".github/workflows/review.yml", advice),
        ("Makefile", "test:\n\ttrue\n"),
    ] {
        hosted.project.commit(&hosted.ann, "main", file, text);
    }
    hosted.instruct_agents();
    let started = hosted.start(&[]);
    assert_eq!(started["pull_requests"]["expected"], json!([]));
    assert!(hosted.charter().to_string().contains("make "));
}
