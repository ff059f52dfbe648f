//! What the mock stores. Objects have GitHub's field names, but only the fields that matter.

use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};

use serde_json::{Value, json};

use super::Reply;
use super::app::Installed;

/// The mock's clock starts at 2026-09-01T00:00:00Z.
const START: u64 = 1_788_220_800;

#[derive(Default)]
pub struct State {
    pub site: String,
    /// Seconds since [`START`].
    pub clock: u64,
    /// `None` if the adapter has a plain token.
    pub app: Option<Installed>,
    pub repository: Value,
    pub branches: Vec<String>,
    /// The rules of the rulesets for `main`.
    pub rules: Vec<Value>,
    /// The classic protection of `main`.
    pub protection: Option<Value>,
    pub has_classic_queue: bool,
    /// Whether the token sees classic protection, and bypasses the rules when it merges.
    pub is_admin: bool,
    /// Users with their permission.
    pub collaborators: Vec<(Value, &'static str)>,
    /// The request with number 1 comes first.
    pub pulls: Vec<Value>,
    /// Lists by the number of their request.
    pub reviews: BTreeMap<usize, Vec<Value>>,
    pub comments: BTreeMap<usize, Vec<Value>>,
    pub events: BTreeMap<usize, Vec<Value>>,
    /// The accepted comments at lines. The diff of every request is lines 1 to 10 of `a.rs`.
    pub line_comments: Vec<Value>,
    /// The GraphQL ids of the edited comments, and of the resolved threads.
    pub edited: Vec<Value>,
    pub resolved: Vec<Value>,
    /// The moves of all branches, the oldest first.
    pub activities: Vec<Value>,
    pub accounts: Vec<Value>,
    /// The newest statuses by commit.
    pub statuses: BTreeMap<String, Vec<Value>>,
    /// All that were posted, the newest first.
    pub status_history: BTreeMap<String, Vec<Value>>,
    pub check_runs: Vec<Value>,
    pub runs: Vec<Value>,
    pub jobs: Vec<Value>,
    /// Logs by the id of their job.
    pub logs: BTreeMap<String, String>,
    /// The method of each merge.
    pub merges: Vec<Value>,

    pub(super) replies: BTreeMap<&'static str, Reply>,
    pub(super) interruptions: BTreeMap<&'static str, fn(&mut State)>,
    pub(super) calls: Vec<(&'static str, u16)>,
    pub(super) violations: Vec<String>,
}

pub fn commit(number: usize) -> String {
    format!("{number:040x}")
}

pub fn user(id: u64, login: &str) -> Value {
    json!({ "id": id, "login": login })
}

impl State {
    pub(super) fn new(site: String) -> Self {
        Self {
            repository: json!({
                "html_url": format!("{site}/acme/app"),
                "owner": user(9, "acme"),
                "default_branch": "main",
                "permissions": { "push": true },
            }),
            site,
            branches: vec!["main".to_owned()],
            is_admin: true,
            ..Self::default()
        }
    }

    /// Returns the clock in seconds since 1970.
    pub fn seconds(&self) -> u64 {
        START + self.clock
    }

    pub fn now(&self) -> String {
        self.time_in(0)
    }

    pub(super) fn time_in(&self, seconds: u64) -> String {
        let time = UNIX_EPOCH + Duration::from_secs(self.seconds() + seconds);
        humantime::format_rfc3339_seconds(time).to_string()
    }

    pub(super) fn date(&self) -> String {
        format!("Tue, 01 Sep 2026 {} GMT", self.time_of_day())
    }

    fn time_of_day(&self) -> String {
        let minutes = self.clock / 60;
        let seconds = self.clock % 60;
        format!("{:02}:{:02}:{seconds:02}", minutes / 60, minutes % 60)
    }

    /// Opens a request for `main`, whose head is the [`commit`] of its number.
    pub fn open(&mut self, branch: &str) -> &mut Value {
        let number = self.pulls.len() + 1;
        self.branches.push(branch.to_owned());
        self.pulls.push(json!({
            "number": number,
            "html_url": format!("{}/acme/app/pull/{number}", self.site),
            "title": "A change",
            "body": null,
            "user": user(2, "ann"),
            "state": "open",
            "draft": false,
            "labels": [],
            "base": { "ref": "main", "sha": commit(0), "repo": { "id": 1 } },
            "head": {
                "label": format!("acme:{branch}"),
                "ref": branch,
                "sha": commit(number),
                "repo": { "id": 1 },
            },
            "merged_at": null,
            "merge_commit_sha": commit(0x7e57),
            "mergeable": true,
            "mergeable_state": "clean",
        }));
        self.edit(number)
    }

    /// Advances the clock, and returns a request that has changed at that time.
    pub fn edit(&mut self, number: usize) -> &mut Value {
        self.clock += 1;
        self.pulls[number - 1]["updated_at"] = json!(self.now());
        &mut self.pulls[number - 1]
    }

    /// Merges a request. The merge is the [`commit`] of 1000 plus its number.
    pub fn merge(&mut self, number: usize) -> &mut Value {
        let pull = self.edit(number);
        pull["state"] = json!("closed");
        pull["merged_at"] = pull["updated_at"].clone();
        pull["merge_commit_sha"] = json!(commit(1000 + number));
        pull
    }
}
