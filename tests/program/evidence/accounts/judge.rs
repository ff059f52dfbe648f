//! Runs the program on a history, and compares what it says with the log.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use git_quorum::{Context, Session, Why, why};
use git_quorum_core::id::Oid;
use git_quorum_team::Outcome;
use serde_json::{Value, json};
use testutils::world::World;

use super::classes::Fails;
use super::history::{History, Statuses};
use super::ledger::MAIN;

/// The status of each commit, by ref.
pub type Accounts = BTreeMap<String, BTreeMap<Oid, String>>;

pub struct Trial<'a> {
    history: &'a History,
    world: Arc<World>,
    server: PathBuf,
    /// The kinds of false statement that were found.
    pub faults: BTreeSet<String>,
    /// The refs that fail because of their first moves.
    pub first_moves: BTreeSet<String>,
    /// How many commits have only one true status, and how many there are.
    pub determined: [usize; 2],
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn is_found_rejected(audit: &Value, commit: Oid) -> bool {
    list(&audit["findings"])
        .iter()
        .any(|it| it["kind"] == "rejected-commit" && it["commits"] == json!([commit]))
}

fn needs_attention(audit: &Value) -> bool {
    list(&audit["findings"])
        .iter()
        .any(|it| it["severity"] != "note")
}

fn shows_findings(printed: &str, audit: &Value) -> bool {
    let letters = |text: &str| {
        text.replace("&quot;", "")
            .replace(|c: char| !c.is_alphanumeric(), "")
    };
    let page = letters(printed);
    let mut texts = list(&audit["findings"])
        .iter()
        .flat_map(|it| [&it["label"], &it["text"]]);
    texts.all(|it| page.contains(&letters(it.as_str().unwrap())))
}

impl<'a> Trial<'a> {
    pub fn new(history: &'a History) -> Self {
        let world = World::new();
        let server = world.path("server.git");
        history.ledger.write(&server, &history.refs);
        Self {
            history,
            world,
            server,
            faults: BTreeSet::new(),
            first_moves: BTreeSet::new(),
            determined: [0, 0],
        }
    }

    /// Returns the exit status of a command, and its output.
    fn run(&self, args: &[&str]) -> (i32, String) {
        let program = std::env::var("TRUTH_PROGRAM").unwrap_or(testutils::program().to_owned());
        let mut command = self.world.command(program, &self.server);
        let output = command
            .env("GIT_DIR", &self.server)
            .args(args)
            .output()
            .unwrap();
        (
            output.status.code().unwrap(),
            String::from_utf8(output.stdout).unwrap(),
        )
    }

    fn require(&mut self, holds: bool, fault: &str) {
        if !holds {
            self.faults.insert(fault.to_owned());
        }
    }

    /// Checks everything. `turn` chooses a further format, or none.
    pub fn judge(&mut self, turn: usize) -> Accounts {
        // An earlier release has no `--commits`, and can be judged by all the rest.
        let printed = match self.run(&["audit", "--commits", "--format", "json"]) {
            (0, printed) => printed,
            _ => self.run(&["audit", "--format", "json"]).1,
        };
        let audit: Value = serde_json::from_str(&printed).unwrap();
        let mut accounts = Accounts::new();
        for row in list(&audit["commits"]) {
            let [name, commit, status] =
                ["ref", "commit", "status"].map(|it| row[it].as_str().unwrap());
            let earlier = accounts
                .entry(name.to_owned())
                .or_default()
                .insert(commit.parse().unwrap(), status.to_owned());
            self.require(earlier.is_none(), "a commit has two rows");
        }
        self.check_commits(&accounts);
        self.check_changes(&audit);
        self.check_rejections(&audit);
        self.check_verdict(&audit);
        if let Some(format) = ["text", "md", "html", "csv"].get(turn % 10) {
            self.check_format(&audit, format);
        }
        self.check_why(&audit);
        accounts
    }

    /// Returns the commits of a ref's account.
    fn commits(&self, name: &str) -> BTreeSet<Oid> {
        let end = self.history.end.filter(|_| name == MAIN);
        self.history
            .ledger
            .contents(end.unwrap_or(self.history.value(name)))
    }

    /// Returns whether nothing records where the last protection of `main` ended.
    fn lacks_end(&self) -> bool {
        self.history.end.is_some() && !self.history.has_starts
    }

    /// Returns the statuses that the evidence allows for a commit.
    fn truth(&self, name: &str, commit: Oid) -> Statuses {
        let history = self.history;
        let log = &history.logs[name];
        let mut allowed = log.statuses.get(&commit).cloned().unwrap_or_default();
        if log.created_with.contains(&commit)
            && self.commits(MAIN).contains(&commit)
            && !log.is_tampered_with
            && !self.lacks_end()
        {
            return self.truth(MAIN, commit);
        }
        if log.created_with.contains(&commit) || (log.is_tampered_with && name != MAIN) {
            allowed.extend(
                history
                    .logs
                    .values()
                    .filter_map(|it| it.statuses.get(&commit))
                    .flatten(),
            );
        }
        if !history.has_starts && history.acts.contains(&"unprotect") && allowed.contains("bypass")
        {
            allowed.insert("unprotected");
        }
        allowed
    }

    fn check_commits(&mut self, accounts: &Accounts) {
        for name in self.history.logs.keys() {
            let rows = accounts.get(*name).cloned().unwrap_or_default();
            let is_whole =
                rows.keys().eq(&self.commits(name)) || (*name == MAIN && self.lacks_end());
            self.require(is_whole, "the rows are not the commits of the ref");
            for (commit, status) in rows {
                let truth = self.truth(name, commit);
                self.determined[0] += usize::from(truth.len() == 1);
                self.determined[1] += 1;
                self.require(
                    truth.contains(status.as_str()),
                    &format!("{name}: {truth:?} is called {status}"),
                );
            }
        }
    }

    fn check_changes(&mut self, audit: &Value) {
        let records = [list(&audit["records"]), list(&audit["waiting"])].concat();
        for (index, decided) in self.history.decided.iter().enumerate() {
            let is_overtaken = self.history.decided[index + 1..].iter().any(|later| {
                later.name == decided.name && self.history.value(later.name) == Some(later.to)
            });
            for id in &decided.changes {
                let record = records.iter().find(|it| it["proposal"] == json!(id));
                self.require(record.is_some(), "a decision has no record");
                let is_waiting = record.is_some_and(|it| it["state"] == "decided");
                self.require(
                    !(is_waiting && is_overtaken),
                    "an overtaken change is waiting",
                );
                let is_landed = record.is_some_and(|it| it["state"] == "landed");
                if self.commits(decided.name).contains(&decided.to) {
                    self.require(
                        is_landed || !decided.has_landed,
                        "a change on its ref has not landed",
                    );
                } else if !decided.has_landed && !self.history.acts.contains(&"reset") {
                    self.require(!is_landed, "a dropped change has landed");
                }
            }
        }
    }

    fn check_rejections(&mut self, audit: &Value) {
        if self.lacks_end() {
            return;
        }
        for rejected in &self.history.rejected {
            let commit = rejected.commit;
            let is_outside = list(&audit["rejected"])
                .iter()
                .any(|it| it["commit"] == json!(commit));
            let is_found = is_found_rejected(audit, commit);
            if !self.commits(MAIN).contains(&commit) {
                self.require(
                    rejected.is_carried || (is_outside && !is_found),
                    "a rejected commit is said to have come in",
                );
                continue;
            }
            self.require(!is_outside, "a commit of main is said not to have landed");
            let is_fixed = rejected.is_carried && rejected.is_answered;
            let is_certain = !is_fixed || !self.history.logs[MAIN].is_tampered_with;
            self.require(
                !is_certain || is_found != is_fixed,
                "a rejection is judged wrongly",
            );
        }
    }

    fn check_class(&mut self, audit: &Value, status: i32) {
        let is_failed = audit["verdict"] == "failed";
        let is_unverified = audit["verdict"] == "not-verified";
        self.require(
            !is_unverified
                || list(&audit["violations"])
                    .iter()
                    .all(|it| it["kind"] == "nothing-decided"),
            "evidence is said to be missing for a ref that has decisions",
        );
        self.require(
            status == if is_failed || is_unverified { 7 } else { 0 },
            "the exit status and the verdict disagree",
        );
        match self.history.fails() {
            Fails::Yes => self.require(is_failed, "a proven bypass passes"),
            Fails::No => self.require(!is_failed, "it fails without a proven bypass that is open"),
            Fails::Either => {}
        }
        for finding in list(&audit["findings"]) {
            if finding["kind"] == "bypass" && finding["fails"] == true {
                self.first_moves
                    .insert(finding["ref"].as_str().unwrap().to_owned());
            }
        }

        let (strict_status, printed) = self.run(&["verify", "--strict"]);
        // Unlike the audit, `verify` leaves out the history from before the ledger.
        self.require(shows_findings(&printed, audit), "verify lacks a finding");
        self.require(
            strict_status == if needs_attention(audit) { 7 } else { 0 },
            "--strict and the findings disagree",
        );
    }

    fn check_verdict(&mut self, audit: &Value) {
        let history = self.history;
        let (status, text) = self.run(&["verify"]);
        self.check_class(audit, status);
        let is_plain = !needs_attention(audit);
        self.require(
            text.starts_with("Verified:") == (audit["verdict"] == "verified"),
            "verify and the JSON of audit disagree",
        );
        self.require(
            !is_plain || history.sighted.is_empty(),
            "no exception, although members saw a bypass",
        );
        for name in history.logs.keys() {
            for commit in self.commits(name) {
                let truth = self.truth(name, commit);
                let is_fine = truth.contains("approved") || truth.contains("before-ledger");
                self.require(
                    !is_plain || is_fine,
                    &format!("no exception, although {name} has {truth:?}"),
                );
            }
        }
        if !history.is_hostile {
            let accuses = list(&audit["findings"])
                .iter()
                .any(|it| it["severity"] == "breach" || it["kind"] == "bypass-by-date");
            self.require(status == 0 && !accuses, "an honest operator is accused");
            self.require(
                is_plain != history.has_exception(),
                "an honest history has the wrong class",
            );
        }
    }

    fn check_format(&mut self, audit: &Value, format: &str) {
        let printed = self.run(&["audit", "--format", format]).1;
        let has_no_row = format == "csv" && list(&audit["decisions"]).is_empty();
        self.require(
            has_no_row || shows_findings(&printed, audit),
            &format!("{format} lacks a finding"),
        );
    }

    /// Asks about each commit of each ref. The library answers, so that the ledger is read only once.
    fn check_why(&mut self, audit: &Value) {
        let context = Context::new(self.world.path("state"));
        let session = Session::open(self.world.open(&self.server), &context).unwrap();
        for row in list(&audit["commits"]) {
            let request = Why {
                name: row["ref"].as_str().map(str::to_owned),
                limit: usize::MAX,
                ..Why::new(row["commit"].as_str().unwrap())
            };
            let answer = why(&session, &request).unwrap();
            let is_approved = matches!(answer.outcome, Outcome::Yes);
            self.require(
                is_approved == (row["status"] == "approved"),
                "why has the wrong result",
            );
            self.compare_rows(row, &json!(answer.view)["commits"][0]);
        }
    }

    fn compare_rows(&mut self, of_audit: &Value, of_why: &Value) {
        // Only `why` looks for similar changes, which bear on no verdict.
        let mut remarks = list(&of_why["remarks"]).to_vec();
        remarks.retain(|it| !it.as_str().unwrap().contains("the similar change"));
        if of_why["status"] != of_audit["status"] || remarks != list(&of_audit["remarks"]) {
            println!("audit: {of_audit}\nwhy: {of_why}");
            self.require(false, "why and audit disagree");
        }
        let printed = of_why["remarks"].to_string();
        self.require(
            printed.contains("accepted by ") != of_audit["accepted"].is_null(),
            "why and audit disagree about an acceptance",
        );
        let is_rejected = list(&of_audit["findings"]).contains(&json!("Rejected, but came in"));
        self.require(
            !is_rejected || printed.contains("rejected by "),
            "why lacks a rejection that the audit has",
        );
    }
}
