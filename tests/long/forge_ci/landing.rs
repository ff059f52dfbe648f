//! Changes land, or fail, with the results of CI alone.

use git_quorum_forge::testing::{Ending, Task};
use testutils::world::id;

use super::team::{CiTeam, Site, WORKFLOW};

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_change_a_batch_and_a_stack_land_and_leave_no_branch() {
    let team = CiTeam::new();
    let first = team.approved("first");
    let watcher = team.watch();
    let tasks = team.run_jobs_until(&watcher, || team.has_landed("first"));
    assert_eq!(tasks.len(), 1);
    assert_eq!(tasks[0].branch, format!("quorum-ci/box/{}-1", &first[..12]));
    let landed = team.project.tip("main").unwrap();
    let stand_in = &tasks[0].commit;
    assert_eq!(team.tree_of(stand_in), team.tree_of(&landed));
    assert_eq!(
        team.tree_of(&tasks[0].before),
        team.tree_of(&format!("{landed}^"))
    );
    assert_eq!(
        team.tester.git(&["rev-parse", &format!("{stand_in}^")]),
        tasks[0].before
    );

    drop(watcher);
    let files = ["a", "b", "c", "d", "e"];
    for file in files {
        team.approved(file);
    }
    let watcher = team.watch();
    let batches = team.run_jobs_until(&watcher, || files.iter().all(|it| team.has_landed(it)));
    assert!(batches.len() <= 2, "{}", watcher.output());

    let lower = team.propose("lower");
    team.coder.commit("upper", "upper");
    let upper = id(&team.coder.ok(&["propose"]));
    team.ann.approve(&upper);
    team.ann.approve(&lower);
    let tasks = team.run_jobs_until(&watcher, || team.has_landed("upper"));
    assert!(team.has_landed("lower"));
    let tested = &tasks.last().unwrap().commit;
    assert_eq!(
        team.tree_of(&team.project.tip("main").unwrap()),
        team.tree_of(tested)
    );

    team.await_cleanup(&watcher);
    assert_eq!(team.runs(), (1 + batches.len() + tasks.len()) as u64);
    let verify = "git quorum verify --strict --backed origin/main";
    team.ann.works(verify);
    let why = team.ann.works(&format!("git quorum why {first}"));
    assert!(why.contains("runs that passed: ci.yml"), "{why}");
    assert!(!why.contains("by hand") && !why.contains("WAIVED"), "{why}");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_author_reads_the_failed_job_and_her_retry_is_a_second_push() {
    let team = CiTeam::new();
    let change = team.approved("flaky");
    let watcher = team.watch();
    let first = team.runner.take();
    let log = "compiling\nexpected 4, got 5\n  ❌  Failure - Main make test\nCleaning up";
    team.runner.end(&first, Ending::Failure, log);
    let wait = team.coder.run(&["propose", "--wait", "--timeout", "100"]);
    assert_eq!(wait.code, 6, "{wait:?}");
    let told = wait.out + &wait.err;
    for words in [
        "ci.yml failed in the job test",
        "expected 4, got 5",
        "/actions/runs/",
    ] {
        assert!(told.contains(words), "{words}: {told}");
    }
    assert!(!told.contains("Cleaning up"), "{told}");
    team.await_cleanup(&watcher);
    assert_eq!(team.runs(), 1);

    team.retry(|| {
        let second = team.runner.take();
        assert_eq!(second.branch, format!("quorum-ci/box/{}-2", &change[..12]));
        team.runner.end(&second, Ending::Success, "ok");
    });
    team.await_landing("flaky", &watcher);
    team.await_cleanup(&watcher);
    assert_eq!(team.runs(), 2);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_broken_part_of_a_batch_fails_alone() {
    let team = CiTeam::new();
    team.approved("a");
    team.approved("b");
    let broken = team.approved("broken");
    team.approved("c");
    let watcher = team.watch();
    team.run_jobs_until(&watcher, || {
        ["a", "b", "c"].iter().all(|it| team.has_landed(it))
            && team.shown(&broken).contains("expected 4, got 5")
    });
    assert!(!team.has_landed("broken"));
    team.await_cleanup(&watcher);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn nothing_is_pushed_before_the_whole_stack_is_approved() {
    let team = CiTeam::new();
    // With a runner, a tester would run a command on changes that nobody has approved.
    team.tester.git(&["config", "quorum.runner", "env"]);
    let lower = team.propose("lower");
    team.coder.commit("upper", "upper");
    let upper = id(&team.coder.ok(&["propose"]));
    team.ann.approve(&upper);
    let output = team.tester.works("git quorum team watch --once");
    assert!(!output.contains("check"), "{output}");
    for change in [&lower, &upper] {
        assert_ne!(team.tester.run(&["check", change, "tests"]).code, 0);
    }
    assert_eq!(team.scratch_branches(), "");
    assert_eq!(team.runs(), 0);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_named_status_counts_and_the_reports_say_who_could_have_posted_it() {
    let options = ["--ci", "ci.yml", "--ci-status", "outside / build"];
    let team = CiTeam::on(Site::with_workflow(WORKFLOW), &options);
    let change = team.approved("one");
    let watcher = team.watch();
    let task = team.runner.take();
    team.runner.end(&task, Ending::Success, "ok");
    let post = |task: &Task, state| {
        let owner = &team.project.owner;
        team.project
            .post_status(owner, &task.commit, "outside / build", state);
    };
    post(&task, "failure");
    watcher.wait_for("tests FAILED");

    team.retry(|| {
        let second = team.runner.take();
        assert_ne!(second.commit, task.commit);
        team.runner.end(&second, Ending::Success, "ok");
        post(&second, "success");
    });
    team.await_landing("one", &watcher);
    team.ann.sync();
    let why = team.ann.works(&format!("git quorum why {change}"));
    assert!(why.contains("any writer could have posted it"), "{why}");
    let doctor = team.tester.works("git quorum doctor");
    assert!(doctor.contains("Anybody who may push can post"), "{doctor}");
}
