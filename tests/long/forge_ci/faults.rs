//! What goes wrong between the push and the result.

use git_quorum_forge::testing::Ending;
use testutils::fixtures::team::{Watcher, soon};

use super::team::{CiTeam, Site, WORKFLOW};

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_killed_tester_resumes_its_wait_and_deletes_what_it_has_left() {
    let team = CiTeam::new();
    team.approved("one");
    let mut watcher = team.watch();
    let task = team.runner.take();
    watcher.process.kill().unwrap();
    watcher.process.wait().unwrap();
    // Gitea starts no run for a commit without workflows.
    let others = ["quorum-ci/box/notes", "quorum-ci/other/0123456789ab-1"];
    for name in ["quorum-ci/box/0123456789ab-1"].iter().chain(&others) {
        let refspec = format!("origin/main~1:refs/heads/{name}");
        team.ann.git(&["push", "-q", "origin", &refspec]);
    }

    let watcher = team.watch();
    watcher.wait_for("waiting for ci.yml");
    team.runner.end(&task, Ending::Success, "ok");
    team.await_landing("one", &watcher);
    let names = || {
        let listing = team.scratch_branches();
        let names = listing.lines().filter_map(|it| it.split("heads/").nth(1));
        Vec::from_iter(names.map(str::to_owned))
    };
    soon(|| names() == others, || team.scratch_branches());
    assert_eq!(team.runs(), 1);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_cancelled_or_skipped_run_fails_and_check_pushes_again() {
    let team = CiTeam::new();
    let change = team.approved("one");
    for (ending, words) in [
        (Ending::Cancelled, "ci.yml was cancelled"),
        (Ending::Skipped, "ci.yml was skipped"),
    ] {
        std::thread::scope(|scope| {
            scope.spawn(|| team.runner.end(&team.runner.take(), ending, ""));
            team.tester
                .no(6, "CHECK_FAILED", &["check", &change, "tests"]);
        });
        let shown = team.shown(&change);
        assert!(shown.contains(words), "{shown}");
        assert_eq!(team.scratch_branches(), "");
    }
    assert_eq!(team.runs(), 2);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn results_of_other_branches_and_commits_and_an_authors_statuses_pass_nothing() {
    let team = CiTeam::new();
    // The change itself keeps the workflow from starting for the tester.
    let narrowed = WORKFLOW.replace("'quorum-ci/**', ", "");
    team.coder.git(&["switch", "-qc", "quiet"]);
    let commit = team.coder.commit(".gitea/workflows/ci.yml", &narrowed);
    let change = testutils::world::id(&team.coder.ok(&["propose"]));
    let branch = format!("quorum-ci/box/{}-1", &change[..12]);
    for refspec in [
        "HEAD:refs/heads/elsewhere".to_owned(),
        format!("origin/main:refs/heads/{branch}"),
    ] {
        team.coder.git(&["push", "-q", "origin", &refspec]);
        team.runner.end(&team.runner.take(), Ending::Success, "ok");
    }
    for context in ["ci.yml", "ci.yml / test (push)", "tests"] {
        let owner = &team.project.owner;
        team.project.post_status(owner, &commit, context, "success");
    }
    team.ann.approve(&change);

    let watcher = Watcher::start(&team.tester, &["--check-timeout", "4"]);
    watcher.wait_for("ci.yml has not started");
    assert_eq!(team.project.tip(&branch).as_ref(), Some(&commit));
    let shown = team.shown(&change);
    assert!(shown.contains("ci.yml has not started"), "{shown}");
    assert_ne!(team.project.tip("main"), Some(commit));

    // It holds up no other change.
    team.approved("other");
    team.run_jobs_until(&watcher, || team.has_landed("other"));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_move_of_the_branch_passes_nothing_and_the_failure_names_it() {
    let team = CiTeam::new();
    let change = team.approved("one");
    let watcher = team.watch();
    let ours = team.runner.take();
    let refspec = format!("+origin/main:refs/heads/{}", ours.branch);
    team.coder.git(&["push", "-q", "origin", &refspec]);
    // Gitea cancels the earlier run of a branch.
    team.runner.end(&team.runner.take(), Ending::Success, "ok");
    watcher.wait_for("tests FAILED");
    let shown = team.shown(&change);
    assert!(shown.contains("Somebody has moved"), "{shown}");
    assert!(!team.has_landed("one"));
    team.await_cleanup(&watcher);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_failure_on_a_red_branch_is_not_signed_and_the_fix_lands() {
    let site = Site::with_workflow(&WORKFLOW.replace("elsewhere", "main"));
    let team = CiTeam::on(site, &["--ci", "ci.yml"]);
    team.runner.end(&team.runner.take(), Ending::Failure, "red");
    let change = team.approved("one");
    let watcher = team.watch();
    team.runner.end(&team.runner.take(), Ending::Failure, "red");
    watcher.wait_for("main is red");
    let shown = team.shown(&change);
    assert!(
        shown.contains("could not check tests: main is red"),
        "{shown}"
    );
    assert!(!watcher.output().contains("FAILED"));
    assert_eq!(team.runs(), 2);

    team.approved("fix");
    team.run_jobs_until(&watcher, || {
        team.has_landed("fix") && team.has_landed("one")
    });
    team.await_cleanup(&watcher);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_refused_push_and_a_missing_token_reach_the_author() {
    let team = CiTeam::new();
    let change = team.approved("one");
    let file = team.tester.git(&["config", "quorum.ciTokenFile"]);
    team.tester
        .git(&["config", "--unset", "quorum.ciTokenFile"]);
    team.tester.works("git quorum team watch --once");
    assert_eq!(team.scratch_branches(), "");

    team.tester.git(&["config", "quorum.ciTokenFile", &file]);
    let rule = serde_json::json!({ "rule_name": "quorum-ci/**" });
    let rules = team.project.path("/branch_protections");
    team.project.owner.api("POST", &rules, rule);
    team.tester.works("git quorum team watch --once");
    let shown = team.shown(&change);
    for words in ["has no token", "the forge refused the push to quorum-ci/"] {
        assert!(shown.contains(words), "{words}: {shown}");
    }
}
