//! A project whose history a test writes by hand, and the server on which it runs the program.

use std::path::PathBuf;
use std::process::Output;
use std::sync::Arc;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use serde_json::Value;
use testutils::lab::review;
use testutils::world::World;

use super::ledger::{Ledger, MAIN, Refs};

pub struct Project {
    pub ledger: Ledger,
    pub refs: Refs,
    /// The commit at which the server's `HEAD` is detached.
    pub head: Option<Oid>,
}

impl Project {
    /// Begins a ledger of four voters after one commit. Two of them sign that start.
    pub fn with_rules(edit: impl FnOnce(&Charter) -> Charter) -> Self {
        let mut ledger = Ledger::with_rules(4, edit);
        let refs = Refs::from([(MAIN.to_owned(), ledger.commit(None, true))]);
        for voter in [0, 1] {
            ledger.sign_start(voter, ledger.lab.ledger, &refs);
        }
        Self {
            ledger,
            refs,
            head: None,
        }
    }

    /// The same with the usual rules, and with one change that has landed.
    pub fn begun() -> Self {
        let mut project = Self::with_rules(Charter::clone);
        project.land_change();
        project
    }

    pub fn commit_on_main(&mut self) -> Oid {
        self.ledger.tick();
        self.ledger.commit(Some(self.refs[MAIN]), false)
    }

    pub fn propose(&mut self, author: &str, name: &str, to: Oid) -> EntryId {
        let proposal = self.ledger.proposal(name, self.refs.get(name).copied(), to);
        self.ledger
            .lab
            .say(author, vec![Statement::Propose(proposal)])
    }

    pub fn reject(&mut self, member: &str, id: EntryId) {
        self.ledger
            .lab
            .say(member, vec![review(id, Verdict::Reject)]);
    }

    /// Lets the first voters decide a proposal, and moves its ref.
    pub fn land_proposal(&mut self, id: EntryId) {
        self.ledger.decide(id);
        let change = self.ledger.change(id);
        self.refs
            .insert(change.name.to_string(), change.to.unwrap());
    }

    pub fn land(&mut self, name: &str, to: Oid) -> EntryId {
        let id = self.propose("alice", name, to);
        self.land_proposal(id);
        id
    }

    pub fn land_change(&mut self) -> EntryId {
        let commit = self.commit_on_main();
        self.land(MAIN, commit)
    }

    /// Writes the project as it is now.
    pub fn server(&self) -> Server {
        let world = World::new();
        let directory = world.path("server.git");
        self.ledger.write(&directory, &self.refs);
        if let Some(commit) = self.head {
            std::fs::write(directory.join("HEAD"), format!("{commit}\n")).unwrap();
        }
        Server { world, directory }
    }
}

pub struct Server {
    pub world: Arc<World>,
    pub directory: PathBuf,
}

impl Server {
    /// Runs the program. Its standard error has a trace.
    pub fn run(&self, args: &[&str]) -> Output {
        let mut command = self.world.command(testutils::program(), &self.directory);
        command
            .env("GIT_DIR", &self.directory)
            .env("GIT_QUORUM_LOG", "trace");
        command.args(args).output().unwrap()
    }

    /// Returns what `audit` prints with these options.
    pub fn audit(&self, options: &[&str]) -> String {
        let output = self.run(&[&["audit"], options].concat());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn report(&self, options: &[&str]) -> Value {
        serde_json::from_str(&self.audit(&[&["--format=json"], options].concat())).unwrap()
    }

    /// Returns the kinds of the findings of `audit`.
    pub fn kinds(&self, options: &[&str]) -> Vec<String> {
        let report = self.report(options);
        let findings = report["findings"].as_array().unwrap().iter();
        findings
            .map(|it| it["kind"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Returns the charters that `next` asks a member to review.
    pub fn charters_for(&self, member: &str) -> Vec<EntryId> {
        let output = self.run(&["next", "--as", member, "--json"]);
        let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
        let tasks = answer["data"]["tasks"]["shown"].as_array().unwrap().iter();
        let charters = tasks.filter(|it| it["charter"].is_object());
        charters
            .map(|it| it["proposal"].as_str().unwrap().parse().unwrap())
            .collect()
    }

    pub fn passes_strictly(&self, options: &[&str]) -> bool {
        let output = self.run(&[&["verify", "--strict"], options].concat());
        assert!(matches!(output.status.code(), Some(0 | 7)), "{output:?}");
        output.status.success()
    }
}
