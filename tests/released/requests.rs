//! A panel in pull-request mode of an earlier release goes on under today's program.
//!
//! The recording includes Gitea's database and repository. So the panel finds its old posts on a
//! real forge, whichever calls of the API it uses today.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command};

use serde_json::{Value, json};

use super::panel::{in_namespaces, readings, signed_settings, unpack};
use crate::e2e::solo::Solo;
use crate::world::Seat;

/// The address of Gitea in the panel's signed settings.
const ADDRESS: &str = "127.0.0.1:13000";

// The numbers of the requests that the README of the release describes.
const FOR_THE_OWNER: u64 = 1;
const MERGED: u64 = 2;
const REJECTED: u64 = 3;
const CLEARED: u64 = 4;
const OPEN: u64 = 5;

/// The recorded Gitea, with its repository `ann/app`.
struct Gitea {
    process: Child,
    token: String,
}

/// The texts that the panel has posted on a request, and the state of its newest status.
#[derive(Debug)]
struct Posts {
    reviews: Vec<Value>,
    comments: Vec<Value>,
    state: Value,
}

impl Gitea {
    fn start(solo: &Solo) -> Self {
        let directory = solo.world.path("gitea");
        // The hooks of the repository call this path.
        let program = directory.join("gitea");
        std::os::unix::fs::symlink(installed_gitea(), &program).unwrap();
        // Gitea does not run as root.
        let process = Command::new("unshare")
            .args(["--map-user=65534", "--map-group=65534"])
            .arg(program)
            .args(["web", "--config"])
            .arg(directory.join("app.ini"))
            .current_dir(&directory)
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("HOME", &directory)
            .spawn()
            .unwrap();
        let token = fs::read_to_string(solo.world.path("token")).unwrap();
        let mut gitea = Self { process, token };
        solo.wait(|| {
            assert_eq!(gitea.process.try_wait().unwrap(), None, "Gitea has ended");
            TcpStream::connect(ADDRESS).is_ok()
        });
        gitea
    }

    /// Calls the API of the repository. Returns the body, or the whole response of a refused call.
    fn call(&self, method: &str, path: &str, body: &str) -> Result<String, String> {
        let request = format!(
            "{method} /api/v1/repos/ann/app/{path} HTTP/1.0\r\n\
             Authorization: token {}\r\n\
             Content-Type: application/json\r\n\
             Content-Length: {}\r\n\r\n{body}",
            self.token,
            body.len()
        );
        let mut stream = TcpStream::connect(ADDRESS).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        if !response.starts_with("HTTP/1.0 2") {
            return Err(response);
        }
        Ok(response.split_once("\r\n\r\n").unwrap().1.to_owned())
    }

    fn list(&self, path: &str) -> Vec<Value> {
        serde_json::from_str(&self.call("GET", path, "").unwrap()).unwrap()
    }

    fn head(&self, number: u64) -> String {
        let refs = self.list(&format!("git/refs/pull/{number}"));
        refs[0]["object"]["sha"].as_str().unwrap().to_owned()
    }

    /// Returns every status that the panel has posted on a commit, the oldest first.
    fn statuses(&self, commit: &str) -> Vec<Value> {
        let mut statuses = self.list(&format!("statuses/{commit}"));
        statuses.retain(|status| status["context"] == "git-quorum");
        statuses.sort_by_key(|status| status["id"].as_u64());
        statuses
    }

    fn state(&self, commit: &str) -> Value {
        self.statuses(commit).last().unwrap()["status"].clone()
    }

    fn posts(&self, number: u64) -> Posts {
        let texts = |path: &str| {
            self.list(path)
                .iter()
                .map(|it| it["body"].clone())
                .collect()
        };
        Posts {
            reviews: texts(&format!("pulls/{number}/reviews")),
            comments: texts(&format!("issues/{number}/comments")),
            state: self.state(&self.head(number)),
        }
    }

    fn pass_ci(&self, commit: &str) {
        let status = json!({"context": "build", "state": "success"}).to_string();
        self.call("POST", &format!("statuses/{commit}"), &status)
            .unwrap();
    }

    /// Merges a request. Gitea refuses that while it is still checking for conflicts.
    fn merge(&self, solo: &Solo, number: u64) {
        let path = format!("pulls/{number}/merge");
        solo.wait(|| self.call("POST", &path, r#"{"Do": "squash"}"#).is_ok());
    }

    /// A later release may change the words or the link, so only an identical status is repeated.
    fn assert_no_status_is_repeated(&self, number: u64) {
        let statuses = self.statuses(&self.head(number));
        let texts: Vec<_> = statuses
            .iter()
            .map(|it| (&it["description"], &it["target_url"]))
            .collect();
        for (index, text) in texts.iter().enumerate() {
            assert!(!texts[..index].contains(text), "#{number}: {texts:#?}");
        }
    }
}

impl Drop for Gitea {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

fn installed_gitea() -> PathBuf {
    let named = std::env::var_os("GIT_QUORUM_GITEA").map(PathBuf::from);
    let path = std::env::var_os("PATH").unwrap();
    let on_path = std::env::split_paths(&path).map(|directory| directory.join("gitea"));
    let program = named.into_iter().chain(on_path).find(|file| file.is_file());
    fs::canonicalize(program.expect("gitea on PATH or in GIT_QUORUM_GITEA")).unwrap()
}

/// Waits until the published ledger backs all of `main`. Returns the merged requests, sorted.
fn backed_requests(auditor: &Seat, ledger: &str) -> Vec<u64> {
    auditor.git(&["pull", "-q", "--ff-only"]);
    let verified = auditor.ok(&["verify", "--genesis", ledger, "--wait=120"]);
    let merges = &verified["forge_branches"][0]["merges"]["shown"];
    let mut numbers = vec![];
    for merge in merges.as_array().unwrap() {
        assert_eq!(merge["result"], "backed", "{merge:#}");
        numbers.push(merge["request"]["number"].as_u64().unwrap());
    }
    numbers.sort_unstable();
    numbers
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_namespaces)),
    ignore = "needs Gitea, Landlock and namespaces"
)]
fn an_old_panel_goes_on_with_its_pull_requests_and_repeats_nothing() {
    in_namespaces(|| {
        let solo = unpack("5059ef47", "requests.tgz");
        let gitea = Gitea::start(&solo);
        let ledger = solo.app.git(&["config", "quorum.ledger"]);
        let url = format!("http://{ADDRESS}/ann/app.git");
        let auditor = solo.world.seat("auditor", &url);
        assert_eq!(backed_requests(&auditor, &ledger), [MERGED]);
        let reviewed = [FOR_THE_OWNER, MERGED, REJECTED, CLEARED];
        let old_posts = reviewed.map(|number| gitea.posts(number));
        let old_settings = signed_settings(&solo);

        // Work on the forge continues while the owner upgrades the program.
        let open_head = gitea.head(OPEN);
        gitea.merge(&solo, CLEARED);
        gitea.pass_ci(&open_head);

        solo.app.ok(&["start"]);
        solo.wait(|| gitea.state(&open_head) == "success");
        solo.wait(|| !gitea.posts(OPEN).comments.is_empty());
        solo.wait(|| gitea.posts(REJECTED).reviews.len() > old_posts[2].reviews.len());
        gitea.merge(&solo, OPEN);
        assert_eq!(backed_requests(&auditor, &ledger), [MERGED, CLEARED, OPEN]);
        solo.app.ok(&["stop"]);

        // An open request gains its summary, and a problem its thread.
        for (number, old) in reviewed.into_iter().zip(old_posts) {
            let new = gitea.posts(number);
            let comments = new.comments.strip_prefix(&old.comments[..]).unwrap();
            let reviews = new.reviews.strip_prefix(&old.reviews[..]).unwrap();
            let is_open = [FOR_THE_OWNER, REJECTED].contains(&number);
            assert_eq!(comments.len(), usize::from(is_open), "{new:#?}");
            assert_eq!(reviews.len(), usize::from(number == REJECTED), "{new:#?}");
            // The head of `CLEARED` is merged now.
            let state = if number == CLEARED {
                json!("pending")
            } else {
                old.state
            };
            assert_eq!(new.state, state);
        }
        assert_eq!(gitea.posts(OPEN).comments.len(), 1);
        assert_eq!(gitea.list("pulls?state=all").len(), 5);
        for number in FOR_THE_OWNER..=OPEN {
            gitea.assert_no_status_is_repeated(number);
        }

        for line in [
            "work that is merged",
            "work with a bug",
            "work that is cleared",
        ] {
            assert_eq!(readings(&solo, "a", line), 1, "{line}");
            assert_eq!(readings(&solo, "b", line), 1, "{line}");
        }
        // `a` had approved the open request, and `b` was still reading it.
        assert_eq!(readings(&solo, "a", "work that is open"), 1);
        assert_eq!(readings(&solo, "b", "work that is open"), 2);

        assert_eq!(signed_settings(&solo), old_settings);
        let events = fs::read_to_string(solo.panel().join("events.jsonl")).unwrap();
        assert!(!events.contains("damaged"), "{events}");
    });
}
