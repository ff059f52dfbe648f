//! Two people, an agent and a box, whose tests are the workflow `ci.yml`.

use std::path::PathBuf;

use git_quorum_forge::testing::{Ending, Gitea, Project, Runner, Task};
use serde_json::Value;
use testutils::fixtures::team::{Watcher, soon};
use testutils::world::{Seat, World, id};

pub const WORKFLOW: &str = "on:
  push:
    branches: ['quorum-ci/**', elsewhere]
jobs:
  test:
    runs-on: mock
    steps:
      - run: make test
";

/// A repository on Gitea with the box's clone, before it has a team.
pub struct Site {
    pub project: Project,
    pub tester: Seat,
    pub token_file: PathBuf,
}

impl Site {
    pub fn with_workflow(workflow: &str) -> Self {
        let owner = Gitea::shared("").user("ann");
        let project = owner.create_numbered_project("app");
        let world = World::new();
        let tester = world.seat("box", &project.clone_url(&owner));
        let token_file = world.path("token");
        std::fs::write(&token_file, format!("{}\r\n", owner.token)).unwrap();
        let site = Self {
            project,
            tester,
            token_file,
        };
        site.push_workflow(workflow);
        site
    }

    pub fn push_workflow(&self, workflow: &str) {
        std::fs::create_dir_all(self.tester.dir.join(".gitea/workflows")).unwrap();
        self.tester.commit(".gitea/workflows/ci.yml", workflow);
        self.tester.git(&["push", "-q", "origin", "HEAD:main"]);
    }

    pub fn clone_for(&self, name: &str) -> Seat {
        let url = self.project.clone_url(&self.project.owner);
        self.tester.world.seat(name, &url)
    }
}

pub struct CiTeam {
    pub project: Project,
    pub runner: Runner,
    /// The box.
    pub tester: Seat,
    pub ann: Seat,
    pub coder: Seat,
}

impl CiTeam {
    pub fn new() -> Self {
        Self::on(Site::with_workflow(WORKFLOW), &["--ci", "ci.yml"])
    }

    pub fn on(site: Site, options: &[&str]) -> Self {
        let [ann, ben, coder] = ["ann", "ben", "coder"].map(|name| site.clone_for(name));
        let requests = [
            ann.ok(&[
                "join",
                "--as",
                "ann",
                "--request",
                "--approver",
                "--no-passphrase",
            ]),
            ben.ok(&[
                "join",
                "--as",
                "ben",
                "--request",
                "--approver",
                "--no-passphrase",
            ]),
            coder.ok(&["join", "--as", "coder", "--request", "--author"]),
        ];
        let mut command = vec!["team", "new", "box", "--approvals", "1"];
        command.extend(["--token-file", site.token_file.to_str().unwrap()]);
        command.extend(options);
        command.extend(requests.iter().map(|it| it["argument"].as_str().unwrap()));
        site.tester.ok(&command);
        let ledger = site.tester.git(&["config", "quorum.ledger"]);
        for seat in [&ann, &coder] {
            seat.ok(&["join", "--genesis", &ledger]);
        }
        Self {
            runner: Runner::register(&site.project),
            project: site.project,
            tester: site.tester,
            ann,
            coder,
        }
    }

    pub fn watch(&self) -> Watcher {
        Watcher::start(&self.tester, &[])
    }

    /// Proposes a new file on a branch of its own.
    pub fn propose(&self, file: &str) -> String {
        self.coder.git(&["fetch", "-q", "origin"]);
        self.coder.git(&["switch", "-qc", file, "origin/main"]);
        self.coder.commit(file, file);
        id(&self.coder.ok(&["propose"]))
    }

    pub fn approved(&self, file: &str) -> String {
        let change = self.propose(file);
        self.ann.approve(&change);
        change
    }

    pub fn has_landed(&self, file: &str) -> bool {
        let path = self.project.path(&format!("/contents/{file}"));
        self.project.owner.try_api("GET", &path, Value::Null).0 == 200
    }

    pub fn await_landing(&self, file: &str, watcher: &Watcher) {
        soon(|| self.has_landed(file), || watcher.output());
    }

    /// Ends each job as the files of its commit deserve, until `is_done`. Returns the jobs.
    pub fn run_jobs_until(&self, watcher: &Watcher, is_done: impl Fn() -> bool) -> Vec<Task> {
        let mut tasks = Vec::new();
        let step = || {
            if let Some(task) = self.runner.try_take() {
                let files = self.tester.git(&["ls-tree", "--name-only", &task.commit]);
                if files.lines().any(|it| it == "broken") {
                    self.runner.end(&task, Ending::Failure, "expected 4, got 5");
                } else {
                    self.runner.end(&task, Ending::Success, "ok");
                }
                tasks.push(task);
            }
            is_done()
        };
        soon(step, || watcher.output());
        tasks
    }

    /// Asks for one more run, which `forge` must end, and waits until the change has landed.
    pub fn retry(&self, forge: impl FnOnce() + Send) {
        std::thread::scope(|scope| {
            scope.spawn(forge);
            self.coder
                .ok(&["propose", "--wait", "--retry", "--timeout", "120"]);
        });
    }

    pub fn tree_of(&self, commit: &str) -> String {
        self.tester
            .git(&["rev-parse", &format!("{commit}^{{tree}}")])
    }

    pub fn scratch_branches(&self) -> String {
        let pattern = "refs/heads/quorum-ci/*";
        self.ann.git(&["ls-remote", "origin", pattern])
    }

    pub fn await_cleanup(&self, watcher: &Watcher) {
        soon(|| self.scratch_branches().is_empty(), || watcher.output());
    }

    /// Returns how many runs the forge has started, on any branch.
    pub fn runs(&self) -> u64 {
        let path = self.project.path("/actions/runs");
        let page = self.project.owner.api("GET", &path, Value::Null);
        page["total_count"].as_u64().unwrap()
    }

    /// Returns all that the author can read about a change.
    pub fn shown(&self, change: &str) -> String {
        self.coder.sync();
        self.coder.works(&format!("git quorum show {change}"))
    }
}
