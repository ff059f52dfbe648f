//! A repository on a forge, its owner's clone, and her panel.
#![allow(dead_code, reason = "each test uses a part of it")]

use std::fs;

use git_quorum_forge::testing::{Project, User};
use git_quorum_forge::{CheckState, Status};
use serde_json::Value;

use super::Host;
use crate::e2e::solo::{REVIEWER, Solo};
use crate::formats::Formats;
use crate::world::World;

/// The name of the panel's status.
pub const STATUS: &str = "git-quorum";

/// The reviewers `a` and `b`. They object to an added line that begins with `bug`.
pub const REVIEWERS: [&str; 2] = ["--reviewer=a=../review.sh", "--reviewer=b=../review.sh"];

/// The options that turn the mode on, with the token of [`Hosted::write_token`].
pub const MODE: [&str; 2] = ["--pull-requests", "--token-file=../token"];

/// A repository of `ann`, and the clone `solo.app` of it.
pub struct Hosted {
    /// The clone, the service and the panel. `solo.forge` is not used.
    pub solo: Solo,
    pub project: Project,
    /// The owner. The panel has another token of her account.
    pub ann: User,
    /// A collaborator who may write.
    pub bob: User,
    pub host: Host,
}

impl Hosted {
    /// Returns a running panel with two reviewers, further `options` of `start`, and quick polls.
    ///
    /// `main` refuses direct pushes and requires our status. It has the line for agents, so `start`
    /// opens no request. Without `--expect` or `--check`, nothing tests a change.
    pub fn new(options: &[&str]) -> Self {
        Self::on(Host::any(), options)
    }

    /// Like [`Hosted::new`], on a certain forge.
    pub fn on(host: Host, options: &[&str]) -> Self {
        let hosted = Self::unstarted_on(host);
        hosted.instruct_agents();
        hosted.project.protect("main", &[STATUS]);
        hosted.start(options);
        hosted.hurry("");
        hosted
    }

    /// Returns an unprotected repository with one commit, a clone, and the file `../token`.
    pub fn unstarted() -> Self {
        Self::unstarted_on(Host::any())
    }

    /// Like [`Hosted::unstarted`], on a certain forge.
    pub fn unstarted_on(host: Host) -> Self {
        let project = host.new_project();
        let ann = project.owner.clone();
        let bob = host.user("bob");
        project.add_collaborator(&bob, "write");
        let world = World::in_formats(Formats::SHA1_FILES);
        world.script("review.sh", REVIEWER);
        let solo = Solo {
            app: world.seat("app", &project.clone_url(&ann)),
            forge: world.path("no-forge"),
            owner_key: world.key("owner").display().to_string(),
            world,
        };
        let hosted = Self {
            solo,
            project,
            ann,
            bob,
            host,
        };
        hosted.write_token(&["write:repository", "write:issue", "read:user"]);
        hosted
    }

    /// Writes a new token of `ann` to `../token`, and returns it.
    pub fn write_token(&self, scopes: &[&str]) -> String {
        let token = self.host.token("ann", scopes);
        fs::write(self.solo.world.path("token"), format!("{token}\n")).unwrap();
        token
    }

    /// Commits the line for agents to `main` on the forge, which must not be protected yet. An
    /// empty `.quorum/ledger` keeps `start` from naming the ledger.
    pub fn instruct_agents(&self) {
        let line = "Run `git quorum propose --wait`.\n";
        self.project.commit(&self.ann, "main", "AGENTS.md", line);
        self.project
            .commit(&self.ann, "main", ".quorum/ledger", "\n");
        self.solo.app.git(&["pull", "-q", "--ff-only"]);
    }

    /// Returns the arguments of a first `start --pull-requests`, with further options.
    pub fn start_args<'a>(&'a self, options: &[&'a str]) -> Vec<&'a str> {
        self.solo.start_args(&[&MODE, &REVIEWERS, options].concat())
    }

    pub fn start(&self, options: &[&str]) -> Value {
        self.solo.app.ok(&self.start_args(options))
    }

    /// Signs settings that poll and push each second. `lines` go into `[pull_requests]` too.
    pub fn hurry(&self, lines: &str) {
        self.add_settings("mirror", "poll_interval = 1\npush_interval = 1");
        self.add_settings("pull_requests", &format!("poll_interval = 1\n{lines}"));
        self.solo.start(&[]);
    }

    /// Adds lines to a table of the settings, such as `ci_timeout = 5`. The next `start` of the
    /// owner signs them, and runs each reviewer once.
    pub fn add_settings(&self, table: &str, lines: &str) {
        let header = format!("[{table}]\n");
        let text = self
            .settings_text()
            .replace(&header, &format!("{header}{lines}\n"));
        fs::write(self.solo.panel().join("panel.toml"), text).unwrap();
    }

    pub fn settings_text(&self) -> String {
        fs::read_to_string(self.solo.panel().join("panel.toml")).unwrap()
    }

    /// Returns the charter in force, after a sync.
    pub fn charter(&self) -> Value {
        self.solo.app.sync();
        self.solo.app.ok(&["charter", "show"])["charter"].take()
    }

    /// Lets `bob` commit one file to a new branch, and open a request. Returns its number and head.
    pub fn request(&self, branch: &str, file: &str, text: &str) -> (u64, String) {
        let head = self.project.commit(&self.bob, branch, file, text);
        let title = format!("Write {file}");
        (self.project.open(&self.bob, branch, "main", &title), head)
    }

    /// Returns our status of a commit.
    pub fn status(&self, commit: &str) -> Option<Status> {
        let statuses = self.project.connect(&self.ann).statuses(commit).unwrap();
        statuses.into_iter().find(|it| it.context == STATUS)
    }

    /// Waits until our status of a commit has a state. Shows the panel's events if it never does.
    pub fn wait_for_status(&self, commit: &str, state: CheckState) {
        self.solo
            .wait(|| self.status(commit).is_some_and(|it| it.state == state));
    }
}
