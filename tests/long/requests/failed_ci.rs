//! What a panel signs about a job of the forge's CI that has failed.

use git_quorum_forge::CheckState;
use git_quorum_forge::testing::{Ending, Runner};
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;

const WORKFLOW: &str =
    "on: pull_request\njobs:\n  test:\n    runs-on: mock\n    steps:\n      - run: make test\n";

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_log_of_a_failed_job_reaches_the_author_but_not_the_ledger() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let project = &hosted.project;
    project.commit(&hosted.ann, "main", ".gitea/workflows/ci.yml", WORKFLOW);
    hosted.instruct_agents();
    let runner = Runner::register(project);
    hosted.start(&[]);
    hosted.hurry("");
    let (number, head) = hosted.request("topic", "code", "fine\n");
    runner.end(&runner.take(), Ending::Failure, "no login with swordfish");
    hosted.wait_for_status(&head, CheckState::Failure);

    let app = &hosted.solo.app;
    hosted.solo.wait(|| {
        app.run(&["sync"]);
        let shown = app.run(&["show", &format!("#{number}")]).out;
        shown.contains("| no login with swordfish")
    });
    let ledger = app.git(&["log", "--format=%B", "--glob=refs/quorum/*"]);
    assert!(ledger.contains("In the job test.") && !ledger.contains("swordfish"));
}
