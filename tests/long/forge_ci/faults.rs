//! What goes wrong between the push and the result.

use git_quorum_forge::testing::Ending;
use testutils::fixtures::team::{Watcher, soon};

use super::team::{CiTeam, Site, WORKFLOW};

/// Where a story kills the tester.
pub const FAULT_POINT: &str = "ci.between-pushes";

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
fn a_cancelled_or_skipped_run_has_no_result_and_three_attempts() {
    let team = CiTeam::new();
    let change = team.approved("one");
    let watcher = team.watch();
    for ending in [Ending::Cancelled, Ending::Skipped, Ending::Cancelled] {
        team.runner.end(&team.runner.take(), ending, "");
    }
    watcher.wait_for("the last of 3 attempts");
    drop(watcher);
    team.tester.works("git quorum team watch --once");
    let shown = team.shown(&change);
    assert!(
        shown.contains("could not check tests: ci.yml was interrupted"),
        "{shown}"
    );
    assert_eq!(team.runs(), 3);

    std::thread::scope(|scope| {
        scope.spawn(|| team.runner.end(&team.runner.take(), Ending::Success, "ok"));
        team.tester.ok(&["check", &change, "tests"]);
    });
    assert_eq!(team.scratch_branches(), "");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_tester_that_is_killed_between_its_two_pushes_goes_on() {
    let team = CiTeam::new();
    team.approved("one");
    let killed = format!("GIT_QUORUM_FAULT={FAULT_POINT} git quorum team watch --once");
    team.tester.works(&format!("! {killed}"));
    assert_ne!(team.scratch_branches(), "");
    assert_eq!(team.runs(), 0);
    let watcher = team.watch();
    team.run_jobs_until(&watcher, || team.has_landed("one"));
    team.await_cleanup(&watcher);
    assert_eq!(team.runs(), 1);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn results_of_other_branches_commits_and_files_and_an_authors_statuses_pass_nothing() {
    let team = CiTeam::new();
    team.coder.git(&["switch", "-qc", "namesake"]);
    std::fs::create_dir(team.coder.dir.join(".gitea/workflows/docs")).unwrap();
    let namesake = WORKFLOW.replace("  test:", "  docs:");
    let commit = team.coder.commit(".gitea/workflows/docs/ci.yml", &namesake);
    let change = testutils::world::id(&team.coder.ok(&["propose"]));
    let branch = format!("quorum-ci/box/{}-1", &change[..12]);
    for refspec in [
        "origin/main:refs/heads/elsewhere".to_owned(),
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

    let watcher = Watcher::start(&team.tester, &["--check-timeout", "10"]);
    let tasks = [team.runner.take(), team.runner.take()];
    let other = tasks.iter().find(|it| it.job == "docs").unwrap();
    team.runner.end(other, Ending::Success, "ok");
    watcher.wait_for("ci.yml has not ended");
    assert!(!team.has_landed(".gitea/workflows/docs/ci.yml"));

    // It holds up no other change.
    team.approved("other");
    team.run_jobs_until(&watcher, || team.has_landed("other"));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_move_of_the_branch_passes_nothing_and_leads_to_another_attempt() {
    let team = CiTeam::new();
    let change = team.approved("one");
    let watcher = team.watch();
    let ours = team.runner.take();
    let refspec = format!("+origin/main:refs/heads/{}", ours.branch);
    team.coder.git(&["push", "-q", "origin", &refspec]);
    // Gitea cancels the earlier run of a branch.
    team.runner.end(&team.runner.take(), Ending::Success, "ok");
    let second = team.runner.take();
    assert_eq!(second.branch, format!("quorum-ci/box/{}-2", &change[..12]));
    assert!(!team.has_landed("one"));
    team.runner.end(&second, Ending::Success, "ok");
    team.await_landing("one", &watcher);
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
