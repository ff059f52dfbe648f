//! A team whose tests are GitHub's workflows. The mock is the API, and a bare repository gets the
//! pushes.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use testutils::fixtures::team::{Watcher, app, has_landed, soon};
use testutils::world::{Seat, id};

use crate::mock::{Mock, Push, Reply, TOKEN, commit};

const RUNS: &str = "actions/list-workflow-runs-for-repo";

/// A team with one approved change.
struct Story {
    mock: Mock,
    tester: Seat,
    author: Seat,
    change: String,
    /// The stand-in commit of the first attempt.
    commit: String,
    branch: String,
}

impl Story {
    fn new() -> Self {
        Self::with_workflows(&[])
    }

    /// The check names `ci.yml` and `lint.yml`, which have no jobs unless they are among these files.
    fn with_workflows(files: &[(&str, &str)]) -> Self {
        let mock = Mock::start();
        let tester = app();
        std::fs::create_dir_all(tester.dir.join(".github/workflows")).unwrap();
        for file in ["ci.yml", "lint.yml"] {
            tester.commit(&format!(".github/workflows/{file}"), "on: push\n");
        }
        commit_workflows(&tester, files);
        tester.git(&["push", "-q", "origin", "HEAD:main"]);
        let url = format!("{}/acme/app", mock.state().site);
        let token_file = tester.world.path("token");
        std::fs::write(&token_file, TOKEN).unwrap();
        tester.git(&["config", "quorum.ciUrl", &url]);
        let workflows = json!({ "total_count": 0, "workflows": [] });
        mock.reply_once("actions/list-repo-workflows", Reply::new(200, workflows));

        let server = tester.world.path("server.git");
        let author = tester.world.seat("ann", server.to_str().unwrap());
        author.git(&["config", "quorum.ciUrl", &url]);
        let request = author.ok(&[
            "join",
            "--as",
            "ann",
            "--request",
            "--approver",
            "--no-passphrase",
        ]);
        tester.works(&format!(
            "git quorum team new box '{}' --approvals 1 --ci ci.yml --ci lint.yml --token-file ../token",
            request["argument"].as_str().unwrap()
        ));
        let ledger = tester.git(&["config", "quorum.ledger"]);
        author.ok(&["join", "--genesis", &ledger]);
        author.git(&["switch", "-qc", "one"]);
        author.commit("one", "one");
        // The only approver's own approval counts.
        let change = id(&author.ok(&["propose"]));
        let branch = format!("quorum-ci/box/{}-1", &change[..12]);
        tester.works("git quorum team watch --once --check-timeout 1");
        let pushed = author.git(&["ls-remote", "origin", &branch]);
        let commit = pushed[..40].to_owned();
        author.git(&["push", "-q", "origin", "--delete", &branch]);
        mock.take_calls();
        Self {
            mock,
            tester,
            author,
            change,
            commit,
            branch,
        }
    }

    /// Returns a completed run of the tester's push.
    fn run(&self, id: u64, file: &str, conclusion: &str) -> Value {
        json!({
            "id": id,
            "head_sha": self.commit,
            "head_branch": self.branch,
            "path": format!(".github/workflows/{file}"),
            "event": "push",
            "run_attempt": 1,
            "status": "completed",
            "conclusion": conclusion,
            "html_url": format!("https://github.test/runs/{id}"),
        })
    }

    fn add_job(&self, id: u64, run: u64, name: &str, conclusion: &str) {
        self.mock.state().jobs.push(json!({
            "id": id, "run_id": run, "name": name, "status": "completed", "conclusion": conclusion,
            "steps": [{ "conclusion": conclusion }],
        }));
    }

    /// Lets the mock run a workflow, as if a commit had been pushed to the scratch branch.
    fn run_workflow(&self, seat: &Seat, commit: &str, file: &str) -> BTreeMap<String, Value> {
        let directory = seat.world.path("runner");
        let path = directory.to_str().unwrap();
        seat.git(&["worktree", "add", "-q", "--detach", path, commit]);
        let push = Push {
            directory: &directory,
            branch: &self.branch,
            commit,
        };
        let jobs = self.mock.state().run_workflow(&push, file);
        seat.git(&["worktree", "remove", path]);
        jobs
    }

    fn scratch_branches(&self) -> String {
        let pattern = "refs/heads/quorum-ci/*";
        self.author.git(&["ls-remote", "origin", pattern])
    }

    /// Returns what the author reads after the tester has waited for at most `seconds`.
    fn after_waiting(&self, seconds: u64) -> String {
        let watch = format!("git quorum team watch --once --check-timeout {seconds}");
        self.tester.works(&watch);
        self.author.sync();
        self.author
            .works(&format!("git quorum show {}", self.change))
    }
}

fn commit_workflows(seat: &Seat, files: &[(&str, &str)]) {
    for (file, text) in files {
        seat.commit(&format!(".github/workflows/{file}"), text);
    }
}

#[test]
fn a_repeated_run_passes_through_an_outage_and_a_rate_limit_and_an_idle_tester_asks_nothing() {
    let story = Story::new();
    story
        .mock
        .reply_once(RUNS, Reply::failure(502, "Bad Gateway"));
    let watcher = Watcher::start(&story.tester, &[]);
    let is_pushed = || story.scratch_branches().contains(&story.commit);
    soon(is_pushed, || watcher.output());

    let limit = Reply::failure(429, "Too many requests").header("retry-after", 1);
    story.mock.reply_once(RUNS, limit);
    let mut repeated = story.run(1, "ci.yml", "success");
    repeated["run_attempt"] = json!(2);
    story.add_job(1, 1, "linux", "success");
    story.add_job(2, 1, "deploy", "skipped");
    story.mock.state().runs = vec![repeated, story.run(2, "lint.yml", "success")];
    watcher.wait_for_landing(&story.tester, "one");
    soon(|| story.scratch_branches().is_empty(), || watcher.output());
    assert!(!watcher.output().contains("No result"));
    let calls = story.mock.take_calls();
    assert!(calls.contains(&(RUNS, 502)) && calls.contains(&(RUNS, 429)));

    drop(watcher);
    story.tester.works("git quorum team watch --once");
    assert_eq!(story.mock.take_calls(), []);
    let why = story
        .tester
        .works(&format!("git quorum why {}", story.change));
    assert!(why.contains("passed: ci.yml, lint.yml"), "{why}");
    assert!(why.contains("skipped: deploy in ci.yml"), "{why}");
}

#[test]
fn only_a_run_of_the_named_file_for_our_push_counts() {
    let story = Story::new();
    let mut runs = vec![story.run(1, "lint.yml", "success")];
    for (field, value) in [
        ("head_branch", json!("one")),
        ("head_branch", Value::Null),
        ("head_sha", json!(commit(7))),
        ("event", json!("pull_request")),
        ("event", json!("workflow_dispatch")),
        ("path", json!(".github/workflows/other.yml")),
    ] {
        let mut run = story.run(runs.len() as u64 + 1, "ci.yml", "success");
        run[field] = value;
        runs.push(run);
    }
    story.mock.state().runs = runs;
    let status = json!({ "context": "ci.yml", "state": "success" });
    let statuses = [(story.commit.clone(), vec![status])];
    story.mock.state().statuses.extend(statuses);
    let shown = story.after_waiting(1);
    assert!(shown.contains("ci.yml has not started"), "{shown}");

    let mut waiting = story.run(20, "ci.yml", "success");
    waiting["status"] = json!("waiting");
    let older = story.run(19, "ci.yml", "success");
    story.mock.state().runs.extend([waiting, older]);
    let shown = story.after_waiting(1);
    assert!(shown.contains("ci.yml has not ended"), "{shown}");

    let hollow = story.run(21, "ci.yml", "success");
    story.mock.state().runs.push(hollow);
    story.add_job(1, 21, "linux", "skipped");
    let shown = story.after_waiting(1);
    let second = format!("{}2", story.branch.strip_suffix('1').unwrap());
    assert!(
        shown.contains(&format!("not started on {second}")),
        "{shown}"
    );
    assert!(!has_landed(&story.tester, "one"));
}

#[test]
fn one_failure_ends_the_wait_and_its_log_has_no_token() {
    let story = Story::new();
    let failed = story.run(1, "ci.yml", "failure");
    story.mock.state().runs.push(failed);
    story.add_job(5, 1, "windows", "failure");
    let secret = format!("ghp_{}", "aB3dE6gH9jK2".repeat(3));
    let log = format!(
        "using {secret}\ngot 5\n##[error]Process completed with exit code 1.\nPost job cleanup."
    );
    story.mock.state().logs.insert("5".into(), log);
    let shown = story.after_waiting(60);
    for words in ["failed in the job windows", "github.test/runs/1", "got 5"] {
        assert!(shown.contains(words), "{words}: {shown}");
    }
    assert!(!shown.contains(&secret), "{shown}");
}

#[test]
fn propose_refuses_a_change_that_keeps_a_named_workflow_from_testing_it() {
    let story = Story::new();
    let author = &story.author;
    let only_requests = "on: push\njobs:\n  test: {if: github.event_name == 'pull_request'}\n";
    for (text, words) in [
        (None, "require-check tests --ci NEW.yml"),
        (Some("on: pull_request\n"), "does not run on a push"),
        (Some(only_requests), "--optional-job test"),
        (
            Some("on: push\njobs:\n  ship: {environment: a}\n"),
            "would deploy",
        ),
    ] {
        author.git(&["switch", "-qC", "other", "origin/main"]);
        let file = ".github/workflows/ci.yml";
        match text {
            Some(text) => std::fs::write(author.dir.join(file), text).unwrap(),
            None => drop(author.git(&["mv", file, ".github/workflows/test.yml"])),
        }
        author.git(&["commit", "-qam", "Edit the workflow"]);
        let run = author.run(&["propose"]);
        assert!(run.code != 0 && run.err.contains(words), "{words}: {run:?}");
    }
}

#[test]
fn the_author_reads_the_called_job_that_has_failed_and_not_the_one_that_sums_it_up() {
    let caller = "on: push\njobs:\n  tests: {uses: ./.github/workflows/tests.yml}";
    let called = "on: workflow_call\njobs:
        summary: {needs: unit, if: always(), steps: [{run: 'false'}]}
        unit: {steps: [{run: echo got 5; test ! -e one}]}";
    let story = Story::with_workflows(&[("ci.yml", caller), ("tests.yml", called)]);
    story.run_workflow(&story.tester, &story.commit, "ci.yml");
    // The job with the lowest id must not win.
    story.mock.state().jobs[1]["id"] = json!(0);
    let shown = story.after_waiting(60);
    for words in ["failed in the job tests / unit", "got 5"] {
        assert!(shown.contains(words), "{words}: {shown}");
    }
}

#[test]
fn the_testers_own_commits_pass_a_linter_of_messages() {
    // These are the merges that commitlint skips.
    let linter = "on: push\njobs:\n  messages:\n    steps:
        - run: git log -2 --first-parent --format=%s | grep -cE '^Merge .+ into .+' | grep -x 2";
    let story = Story::with_workflows(&[
        ("ci.yml", "on: push\njobs: {test: {}}"),
        ("lint.yml", linter),
    ]);
    for file in ["ci.yml", "lint.yml"] {
        story.run_workflow(&story.tester, &story.commit, file);
    }
    let shown = story.after_waiting(60);
    assert!(has_landed(&story.tester, "one"), "{shown}");
}

#[test]
fn propose_refuses_exactly_the_calls_that_deploy_or_skip_their_tests_on_the_forge() {
    let story = Story::new();
    let author = &story.author;
    let called =
        "on: {workflow_call: {inputs: {ships: {default: false}, tests: {default: true}}}}\n\
        jobs:
        ship: {if: inputs.ships, environment: production}
        test: {if: inputs.tests}";
    let deploys = Some("--deploying-job all/ship");
    let skips = Some("--optional-job all/test");
    let repository = "github.event.pull_request.head.repo.full_name";
    for (input, value, refusal) in [
        ("ships", "true", deploys),
        ("ships", "github.ref != 'refs/heads/main'", deploys),
        ("ships", "github.ref == 'refs/heads/main'", None),
        (
            "tests",
            &format!("{repository} == github.repository"),
            skips,
        ),
        ("tests", &format!("{repository} != github.repository"), None),
        ("tests", "vars.ALL || github.event.number", skips),
    ] {
        let caller = format!(
            "on: push\njobs:\n  all:\n    uses: ./.github/workflows/all.yml\n    \
             with:\n      {input}: ${{{{ {value} }}}}\n"
        );
        author.git(&["switch", "-qC", "other", "origin/main"]);
        commit_workflows(author, &[("all.yml", called), ("ci.yml", &caller)]);
        let jobs = story.run_workflow(author, "HEAD", "ci.yml");
        let is_safe = jobs["all / ship"] == "skipped" && jobs["all / test"] == "success";
        assert_eq!(is_safe, refusal.is_none(), "{value}: {jobs:?}");
        let run = author.run(&["propose", "--dry-run", "-m", "Call a workflow"]);
        assert_eq!(run.code == 0, is_safe, "{value}: {run:?}");
        assert!(run.err.contains(refusal.unwrap_or_default()), "{run:?}");
    }
}

#[test]
fn doctor_names_a_called_workflow_of_another_repository() {
    let workflow = "acme/shared/.github/workflows/release.yml@v1";
    let caller = format!("on: push\njobs:\n  release: {{uses: {workflow}}}");
    let story = Story::with_workflows(&[("ci.yml", &caller)]);
    let report = story.author.run(&["doctor"]).out;
    assert!(report.contains(workflow), "{report}");
}
