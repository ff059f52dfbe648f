//! Runs the Gitea whose database and repository a recording includes.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command};

use serde_json::{Value, json};
use testutils::fixtures::solo::Solo;
use testutils::world::Seat;

/// The address of Gitea in the panel's signed settings.
pub const ADDRESS: &str = "127.0.0.1:13000";

/// The recorded Gitea, with its repository `ann/app`.
pub struct Gitea {
    process: Child,
    token: String,
}

/// The texts that the panel has posted on a request, and the state of its newest status.
#[derive(Debug)]
pub struct Posts {
    pub reviews: Vec<Value>,
    pub comments: Vec<Value>,
    pub state: Value,
}

impl Gitea {
    pub fn start(solo: &Solo) -> Self {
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
        Self::call_with(&self.token, method, path, body)
    }

    fn call_with(token: &str, method: &str, path: &str, body: &str) -> Result<String, String> {
        let request = format!(
            "{method} /api/v1/repos/ann/app/{path} HTTP/1.0\r\n\
             Authorization: token {token}\r\n\
             Content-Type: application/json\r\n\
             Content-Length: {}\r\n\r\n{body}",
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

    pub fn list(&self, path: &str) -> Vec<Value> {
        serde_json::from_str(&self.call("GET", path, "").unwrap()).unwrap()
    }

    pub fn head(&self, number: u64) -> String {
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

    pub fn state(&self, commit: &str) -> Value {
        self.statuses(commit).last().unwrap()["status"].clone()
    }

    pub fn posts(&self, number: u64) -> Posts {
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

    pub fn pass_ci(&self, commit: &str) {
        let status = json!({"context": "build", "state": "success"}).to_string();
        self.call("POST", &format!("statuses/{commit}"), &status)
            .unwrap();
    }

    /// Opens a request. Gitea refuses that until it has noticed the branch.
    pub fn open(&self, solo: &Solo, branch: &str) {
        let body = json!({"head": branch, "base": "main", "title": branch}).to_string();
        solo.wait(|| self.call("POST", "pulls", &body).is_ok());
    }

    /// Comments on a request as the account that has this token.
    pub fn comment(token: &str, number: u64, text: &str) {
        let body = json!({"body": text}).to_string();
        Self::call_with(token, "POST", &format!("issues/{number}/comments"), &body).unwrap();
    }

    /// Merges a request. Gitea refuses that while it is still checking for conflicts.
    pub fn merge(&self, solo: &Solo, number: u64) {
        let path = format!("pulls/{number}/merge");
        solo.wait(|| {
            // After a week without activity, Gitea checks a request for conflicts only when it is read.
            self.call("GET", &format!("pulls/{number}"), "").unwrap();
            self.call("POST", &path, r#"{"Do": "squash"}"#).is_ok()
        });
    }

    /// A later release may change the words or the link, so only an identical status is repeated.
    pub fn assert_no_status_is_repeated(&self, number: u64) {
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
pub fn backed_requests(auditor: &Seat, ledger: &str) -> Vec<u64> {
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
