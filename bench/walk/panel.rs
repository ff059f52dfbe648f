//! Measures what one pull request costs a running panel, after different numbers of merges.
//!
//! The panel, its gate and Git are real. The forge is a bare repository and a mock of Gitea's API.

use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use ssh_key::private::Ed25519Keypair;
use ssh_key::{LineEnding, PrivateKey};
use testutils::forge_lab::PROPOSER;
use testutils::lab::signing_key;

use crate::crew::{Crew, wait_until};
use crate::length::{time_in_stat, write_history};
use crate::mock::{Call, Mock, reply};
use crate::timing::{Form, describe_machine, ratio, show};

const REVIEWER: &str = r#"
words=$(sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
printf '{"words":[%s],"summary":"Read it.","findings":[]}\n' "$words"
"#;

#[derive(Clone, Copy)]
struct Cost {
    /// The processor time of the panel's process, for one request.
    own: Duration,
    /// The same with Git, the gate and the reviewer.
    total: Duration,
    /// The peak memory of the panel's process, in kB.
    memory: u32,
}

pub fn run(form: Form) {
    describe_machine(form);
    let mut smallest = None;
    for size in form.sizes(&[10], &[1_000, 10_000]) {
        println!("\na request after {size} merges");
        let cost = measure(size, form.pick(1, 5));
        let first = *smallest.get_or_insert(cost);
        show("processor time of the panel", cost.own);
        ratio("relative to the shortest branch", cost.own, first.own);
        show("with its child processes", cost.total);
        ratio("relative to the shortest branch", cost.total, first.total);
        let growth = f64::from(cost.memory) / f64::from(first.memory);
        println!(
            "  {:<62} {:>10} kB, {growth:.2} x",
            "peak memory", cost.memory
        );
    }
}

fn measure(size: usize, requests: usize) -> Cost {
    let crew = Crew::with_clones(&["panel", "author"]);
    copy_history(&crew, size);
    let api = Arc::new(Mutex::new(Api::default()));
    let served = Arc::clone(&api);
    let mock = Mock::start(move |call| served.lock().unwrap().answer(call));
    write_settings(&crew, &mock.url());
    let panel = Panel(crew.start("panel", &["serve", "../panel.toml"]));

    // The first request pays for the start.
    merge_request(&crew, &api, size + 1);
    let before = panel.cost();
    for index in 0..requests {
        merge_request(&crew, &api, size + 2 + index);
    }
    let after = panel.cost();
    Cost {
        own: (after.own - before.own) / requests as u32,
        total: (after.total - before.total) / requests as u32,
        memory: after.memory,
    }
}

/// Gives the forge, the gated repository and the panel's clone the same history, with warm caches.
fn copy_history(crew: &Crew, size: usize) {
    let kept = std::env::var_os("GIT_QUORUM_BENCH_KEPT").map_or(crew.path(""), PathBuf::from);
    let history = std::path::absolute(kept.join(format!("merges-{size}"))).unwrap();
    if !history.exists() {
        write_history(&history, size);
    }
    crew.quorum("panel", &["-C", history.to_str().unwrap(), "status"]);
    for name in ["forge", "server"] {
        copy(&history.join("."), &crew.path(name));
    }
    for name in ["objects", "refs", "quorum"] {
        copy(&history.join(name), &crew.path("panel/.git"));
    }
    let ledger = crew.git(&history, &["config", "quorum.ledger"]);
    crew.git(&crew.path("panel"), &["config", "quorum.ledger", &ledger]);
    crew.quorum("panel", &["-C", "../server", "install", "--server"]);
    crew.quorum("panel", &["sync"]);
    copy(&history.join("objects"), &crew.path("author/.git"));
    let main = crew.git(&history, &["rev-parse", "main"]);
    crew.git(&crew.path("author"), &["checkout", "-q", &main]);
}

fn copy(from: &Path, to: &Path) {
    let status = Command::new("cp").arg("-a").args([from, to]).status();
    assert!(status.unwrap().success());
}

fn write_settings(crew: &Crew, site: &str) {
    for member in ["alice", PROPOSER] {
        let key = PrivateKey::from(Ed25519Keypair::from_seed(signing_key(member).as_bytes()));
        key.write_openssh_file(&crew.path("keys").join(member), LineEnding::LF)
            .unwrap();
    }
    let forge = crew.path("forge");
    let settings = format!(
        "clone = 'panel'
         [reviewers.alice]
         key = 'keys/alice'
         command = 'sh review.sh'
         [mirror]
         url = {forge:?}
         member = '{PROPOSER}'
         key = 'keys/{PROPOSER}'
         publish_ledger = true
         push_interval = 1
         [pull_requests]
         forge = {{ kind = 'gitea', api = '{site}', owner = 'ann', repository = 'app' }}
         token_file = 'keys/token'
         copy = 'server'
         poll_interval = 1"
    );
    std::fs::write(crew.path("panel.toml"), settings).unwrap();
    std::fs::write(crew.path("review.sh"), REVIEWER).unwrap();
    std::fs::write(crew.path("keys/token"), "token").unwrap();
}

/// Opens a request, merges it when it is green, and waits until the forge has its receipt.
fn merge_request(crew: &Crew, api: &Mutex<Api>, number: usize) {
    let author = crew.path("author");
    let forge = crew.path("forge");
    let base = crew.git(&author, &["rev-parse", "HEAD"]);
    crew.commit_on_head("author", &[("src/0", &format!("{number}\n"))]);
    let head = crew.git(&author, &["rev-parse", "HEAD"]);
    let refspec = format!("HEAD:refs/pull/{number}/head");
    crew.git(&author, &["push", "-q", "../forge", &refspec]);
    let mut request = json!({
        "number": number, "html_url": "https://example.org/", "title": "Change a file",
        "user": {"id": 2, "login": "ann"}, "state": "open", "merged": false, "mergeable": true,
        "merge_base": base, "merge_commit_sha": head,
        "base": {"label": "main", "sha": base, "repo_id": 1},
        "head": {"label": "topic", "sha": head, "repo_id": 1},
    });
    api.lock().unwrap().update(request.clone());
    wait_until(|| {
        api.lock()
            .unwrap()
            .statuses_of(&head)
            .any(|it| it["status"] == "success")
    });

    request["state"] = json!("closed");
    request["merged"] = json!(true);
    {
        let mut api = api.lock().unwrap();
        crew.git(&forge, &["update-ref", "refs/heads/main", &head]);
        api.update(request);
    }
    let receipt = format!(r#""after":"{head}""#);
    let newest_entries = ["log", "-4", "--glob=refs/quorum/*/alice"];
    wait_until(|| crew.git(&forge, &newest_entries).contains(&receipt));
}

/// The process of `serve`, which ends when this is dropped.
struct Panel(Child);

impl Panel {
    /// Returns what the process has used since it started.
    fn cost(&self) -> Cost {
        let process = self.0.id().to_string();
        let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap();
        let (_, peak) = status.split_once("VmHWM:").unwrap();
        Cost {
            own: time_in_stat(&process, 14..=15),
            total: time_in_stat(&process, 14..=17),
            memory: peak.split_whitespace().next().unwrap().parse().unwrap(),
        }
    }
}

impl Drop for Panel {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// The requests and the statuses that the mock knows.
#[derive(Default)]
struct Api {
    /// The newest change comes first.
    requests: Vec<Value>,
    statuses: Vec<Value>,
}

impl Api {
    fn update(&mut self, mut request: Value) {
        let now = humantime::format_rfc3339_seconds(SystemTime::now());
        request["updated_at"] = json!(now.to_string());
        self.requests.retain(|it| it["number"] != request["number"]);
        self.requests.insert(0, request);
    }

    fn statuses_of(&self, commit: &str) -> impl Iterator<Item = &Value> {
        self.statuses
            .iter()
            .filter(move |it| it["commit"] == commit)
    }

    fn answer(&mut self, call: &Call) -> String {
        let (path, query) = call.path.split_once('?').unwrap_or((&call.path, ""));
        let names = Vec::from_iter(path.trim_start_matches("/repos/ann/app").split('/').skip(1));
        let mut requests = self.requests.iter().cloned();
        let body = match names[..] {
            [] => json!({"html_url": "", "default_branch": "main"}),
            ["user"] => json!({"id": 1, "login": "panel"}),
            ["pulls"] if query.contains("state=all") => requests.collect(),
            ["pulls"] => requests
                .filter(|it| query.contains(it["state"].as_str().unwrap()))
                .collect(),
            ["pulls", number] => requests
                .find(|it| it["number"].as_u64() == number.parse().ok())
                .unwrap(),
            [_, _, "reviews" | "comments"] => json!([]),
            ["commits", commit, "statuses"] => self.statuses_of(commit).cloned().collect(),
            ["statuses", commit] => {
                let mut status: Value = serde_json::from_str(&call.body).unwrap();
                status["id"] = json!(self.statuses.len());
                status["commit"] = json!(commit);
                status["status"] = status["state"].take();
                status["target_url"] = json!(status["target_url"].as_str().unwrap_or_default());
                self.statuses.push(status.clone());
                status
            }
            _ => return reply(404, &[], ""),
        };
        let count = format!("x-total-count: {}", body.as_array().map_or(0, Vec::len));
        reply(200, &[&count], body)
    }
}
