//! A comment names the report in which another tool got the case wrong.

use super::*;
use crate::CheckState::{Cancelled, Failure, NeedsPerson, Pending, Skipped, Success};

const OURS: &str = "git-quorum";

fn link(id: u64) -> String {
    format!("https://forge.test/o/r/actions/runs/{id}")
}

fn run(id: u64, workflow: &str, state: CheckState) -> Run {
    Run {
        id,
        attempt: 1,
        workflow: workflow.into(),
        event: "pull_request".into(),
        state,
        url: link(id),
    }
}

fn on_push(run: Run) -> Run {
    let event = "push".into();
    Run { event, ..run }
}

fn status(context: &str, state: CheckState) -> Status {
    Status {
        context: context.into(),
        state,
        ..Status::default()
    }
}

/// Returns the status that Gitea posts for a job.
fn job(run: u64, context: &str, state: CheckState) -> Status {
    Status {
        url: Some(format!("/o/r/actions/runs/{run}/jobs/0")),
        ..status(context, state)
    }
}

fn head(runs: &[Run], statuses: &[Status]) -> Reports {
    Reports {
        runs: runs.to_vec(),
        statuses: statuses.to_vec(),
    }
}

fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| name.to_string()).collect()
}

fn verdict(expected: &[&str], ignored: &[&str], head: &Reports) -> Verdict {
    let policy = Policy {
        expected: &names(expected),
        ignored: &names(ignored),
        own_status: OURS,
    };
    judge(&policy, head)
}

fn passed(runs: &[u64]) -> Verdict {
    let links = runs.iter().copied().map(link).collect();
    Verdict::Passed { links }
}

fn failed(run: &Run) -> Verdict {
    Verdict::Failed {
        name: run.workflow.clone(),
        state: run.state,
        link: Some(run.url.clone()),
        run: Some(run.clone()),
    }
}

fn pending(missing: &[&str], running: &[&str], needs_person: &[&str]) -> Verdict {
    Verdict::Pending {
        missing: names(missing),
        running: names(running),
        needs_person: names(needs_person),
    }
}

#[test]
fn a_head_passes_with_the_links_of_its_successful_checks() {
    let runs = [
        run(1, "ci.yml", Success),
        run(2, "lint.yml", Success),
        run(3, "deploy.yml", Skipped),
    ];
    let head = head(&runs, &[status("jenkins", Success)]);
    assert_eq!(verdict(&["ci.yml", "jenkins"], &[], &head), passed(&[1, 2]));
}

/// Renovate 2201.
#[test]
fn our_own_status_neither_passes_nor_stops_a_head() {
    let only_ours = head(&[], &[status(OURS, Success)]);
    assert_eq!(verdict(&[], &[], &only_ours), pending(&[], &[], &[]));
    assert_eq!(verdict(&[OURS], &[], &only_ours), pending(&[], &[], &[]));
    for state in [Pending, Failure] {
        let head = head(&[run(1, "ci.yml", Success)], &[status(OURS, state)]);
        assert_eq!(verdict(&["ci.yml", OURS], &[], &head), passed(&[1]));
    }
}

/// Tide 30628.
#[test]
fn a_fast_status_does_not_pass_a_head_before_the_workflow_starts() {
    let head = head(&[], &[status("cla", Success)]);
    let expected = pending(&["ci.yml"], &[], &[]);
    assert_eq!(verdict(&["ci.yml"], &[], &head), expected);
}

/// marge-bot 246, and CI whose trigger never fires.
#[test]
fn disabled_ci_is_reported_as_missing() {
    let expected = pending(&["ci.yml", "jenkins"], &[], &[]);
    let names = ["jenkins", "ci.yml"];
    assert_eq!(verdict(&names, &[], &Reports::default()), expected);
}

/// Renovate 10365, and bulldozer 187 for the run that lags behind its jobs.
#[test]
fn green_jobs_do_not_outweigh_their_run() {
    let jobs = [job(1, "ci / plan (pull_request)", Success)];
    let broken = run(1, "ci.yml", Failure);
    let expected = failed(&broken);
    assert_eq!(verdict(&["ci.yml"], &[], &head(&[broken], &jobs)), expected);
    let lagging = head(&[run(1, "ci.yml", Pending)], &jobs);
    let expected = pending(&[], &["ci.yml"], &[]);
    assert_eq!(verdict(&["ci.yml"], &[], &lagging), expected);
}

/// bors-ng 1111.
#[test]
fn an_expected_check_that_never_ran_to_its_end_fails() {
    for state in [Skipped, Cancelled] {
        let runs = [run(1, "ci.yml", state), run(2, "lint.yml", Success)];
        let head = head(&runs, &[]);
        assert_eq!(verdict(&["ci.yml"], &[], &head), failed(&runs[0]));
    }
    let expected = Verdict::Failed {
        name: "done".into(),
        state: Skipped,
        link: None,
        run: None,
    };
    let head = head(&[], &[status("done", Skipped)]);
    assert_eq!(verdict(&["done"], &[], &head), expected);
}

/// bors-ng 1115.
#[test]
fn a_skipped_job_does_not_fail_its_successful_run() {
    let runs = [run(1, "ci.yml", Success), run(2, "other.yml", Skipped)];
    let head = head(&runs, &[job(1, "done", Skipped)]);
    assert_eq!(verdict(&["ci.yml"], &[], &head), passed(&[1]));
}

/// marge-bot 338.
#[test]
fn a_run_that_waits_for_a_person_is_listed_apart() {
    let runs = [run(1, "ci.yml", NeedsPerson), run(2, "lint.yml", Pending)];
    let expected = pending(&[], &["lint.yml"], &["ci.yml"]);
    assert_eq!(verdict(&["ci.yml"], &[], &head(&runs, &[])), expected);
}

#[test]
fn only_the_newest_run_and_attempt_count_in_any_order() {
    let retried = Run {
        attempt: 2,
        ..run(2, "ci.yml", Pending)
    };
    let mut runs = [
        run(1, "ci.yml", Success),
        run(2, "ci.yml", Failure),
        retried,
    ];
    for _ in 0..runs.len() {
        runs.rotate_left(1);
        let expected = pending(&[], &["ci.yml"], &[]);
        assert_eq!(verdict(&["ci.yml"], &[], &head(&runs, &[])), expected);
    }
}

#[test]
fn a_newer_success_for_another_event_hides_no_failure() {
    let runs = [
        run(1, "ci.yml", Failure),
        on_push(run(2, "ci.yml", Success)),
    ];
    let head = head(&runs, &[]);
    assert_eq!(verdict(&["ci.yml"], &[], &head), failed(&runs[0]));
}

#[test]
fn another_check_must_finish_without_failing_unless_it_is_ignored() {
    for state in [Pending, NeedsPerson, Failure, Cancelled] {
        let good = run(1, "ci.yml", Success);
        let with_run = head(&[good.clone(), run(2, "docs.yml", state)], &[]);
        let with_status = head(&[good], &[status("docs", state)]);
        for head in [with_run, with_status] {
            let is_passed = matches!(verdict(&["ci.yml"], &[], &head), Verdict::Passed { .. });
            assert!(!is_passed, "{head:?}");
            let ignored = ["docs", "docs.yml"];
            assert_eq!(verdict(&["ci.yml"], &ignored, &head), passed(&[1]));
        }
    }
}

#[test]
fn an_expected_check_cannot_be_ignored() {
    let runs = [run(1, "ci.yml", Failure)];
    let head = head(&runs, &[]);
    assert_eq!(verdict(&["ci.yml"], &["ci.yml"], &head), failed(&runs[0]));
}

#[test]
fn a_failure_is_reported_at_once_and_before_a_cancellation() {
    let runs = [
        run(1, "a.yml", Cancelled),
        run(2, "b.yml", Pending),
        run(3, "c.yml", Failure),
    ];
    let head = head(&runs, &[]);
    assert_eq!(verdict(&["d.yml"], &[], &head), failed(&runs[2]));
}

#[test]
fn a_status_cannot_pose_as_a_workflow() {
    let head = head(&[], &[status("ci.yml", Success)]);
    let expected = pending(&["ci.yml"], &[], &[]);
    assert_eq!(verdict(&["ci.yml"], &[], &head), expected);
}

#[test]
fn the_jobs_of_an_ignored_or_superseded_run_do_not_count() {
    let runs = [
        run(1, "ci.yml", Cancelled),
        run(2, "ci.yml", Success),
        run(3, "docs.yml", Failure),
    ];
    let absolute = Status {
        url: Some(link(3) + "/jobs/1"),
        ..status("Docs / b (pull_request)", Failure)
    };
    let head = head(&runs, &[job(1, "CI / a (pull_request)", Failure), absolute]);
    assert_eq!(verdict(&["ci.yml"], &["docs.yml"], &head), passed(&[2]));
}

#[test]
fn a_job_whose_run_is_not_listed_counts_as_a_status() {
    let head = head(&[run(1, "ci.yml", Success)], &[job(11, "x / y", Pending)]);
    let expected = pending(&[], &["x / y"], &[]);
    assert_eq!(verdict(&["ci.yml"], &[], &head), expected);
}

#[test]
fn an_expected_job_counts_and_names_its_run() {
    let runs = [run(1, "ci.yml", Success)];
    let head = head(&runs, &[job(1, "ci / test (push)", Skipped)]);
    let Verdict::Failed { name, run, .. } = verdict(&["ci / test (push)"], &[], &head) else {
        panic!("a skipped job has passed");
    };
    assert_eq!(name, "ci / test (push)");
    assert_eq!(run.as_ref(), runs.first());
}

#[test]
fn a_cancelled_or_skipped_run_gives_way_to_another_of_its_workflow() {
    for state in [Success, Failure, Pending] {
        let real = run(2, "ci.yml", state);
        let alone = verdict(&["ci.yml"], &[], &head(std::slice::from_ref(&real), &[]));
        for void in [Cancelled, Skipped] {
            for twin in [on_push(run(1, "ci.yml", void)), run(3, "ci.yml", void)] {
                let both = head(&[real.clone(), twin], &[]);
                assert_eq!(verdict(&["ci.yml"], &[], &both), alone, "{both:?}");
            }
        }
    }
}

#[test]
fn a_run_that_a_review_or_comment_started_neither_passes_nor_stops_a_head() {
    for event in ["pull_request_review", "pull_request_comment"] {
        for state in [Success, Failure, NeedsPerson] {
            let started = Run {
                event: event.into(),
                ..run(1, "bot.yml", state)
            };
            let head = head(&[started], &[job(1, "bot / a", state)]);
            assert_eq!(verdict(&[], &[], &head), pending(&[], &[], &[]));
        }
    }
}

#[test]
fn a_hidden_run_has_the_worst_state_of_its_jobs() {
    let titles = BTreeMap::from([("ci.yml".to_owned(), "CI".to_owned())]);
    for (state, expected) in [(Skipped, Success), (Pending, Pending), (Failure, Failure)] {
        let statuses = [
            job(1, "CI / a (push)", Success),
            job(1, "CI / b (linux) (push)", state),
            job(2, "CI of docs / a (push)", Failure),
            status("CI / outside (push)", Failure),
        ];
        let runs = runs_of_jobs(&statuses, &titles);
        assert_eq!(Vec::from_iter(runs.iter().map(|it| it.state)), [expected]);
        let outside = head(&[], &statuses).outside_names(OURS);
        assert_eq!(outside, ["CI / outside (push)"]);
    }
}

#[test]
fn a_skipped_run_gives_way_to_a_cancelled_one() {
    let runs = [run(2, "ci.yml", Cancelled), run(3, "ci.yml", Skipped)];
    assert!(matches!(
        verdict(&[], &[], &head(&runs, &[])),
        Verdict::Failed {
            state: Cancelled,
            ..
        }
    ));
}
