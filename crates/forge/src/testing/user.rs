//! A user of the test server, and raw calls in her name.

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde_json::{Value, json};

use super::Project;
use crate::Account;
use crate::wire::ascii_json;

/// A user with a token.
#[derive(Clone, Debug)]
pub struct User {
    /// The login.
    pub name: String,
    /// The permanent id.
    pub id: String,
    /// The token, which also works as Git's password.
    pub token: String,
    pub(super) site: String,
    /// The directory of the user's repositories on the server. `None` on a mock.
    pub(super) directory: Option<PathBuf>,
}

impl User {
    /// Returns a user of a server at the URL `site` that imitates Gitea's API.
    pub fn of_mock(site: &str, name: &str, id: &str, token: &str) -> Self {
        Self {
            name: name.to_owned(),
            id: id.to_owned(),
            token: token.to_owned(),
            site: site.to_owned(),
            directory: None,
        }
    }

    /// Returns the account as an adapter reports it.
    pub fn account(&self) -> Account {
        Account {
            id: self.id.clone(),
            login: self.name.clone(),
        }
    }

    /// Calls `path` below `/api/v1`, and returns the status and the body. `Value::Null` is no body.
    #[track_caller]
    pub fn try_api(&self, method: &str, path: &str, body: Value) -> (u16, Value) {
        let url = format!("{}/api/v1{path}", self.site);
        call(method, &url, Some(&self.token), &body).expect(path)
    }

    /// Like [`User::try_api`], for a call that must succeed.
    #[track_caller]
    pub fn api(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, answer) = self.try_api(method, path, body);
        assert!(status < 300, "{method} {path}: {status} {answer}");
        answer
    }

    /// Creates a private repository whose branch `main` has one commit, with a `README.md`.
    pub fn create_project(&self, name: &str) -> Project {
        self.create(name, true)
    }

    /// Like [`User::create_project`], with a name such as `app-7` that no other test has.
    pub fn create_numbered_project(&self, prefix: &str) -> Project {
        static NEXT: AtomicUsize = AtomicUsize::new(1);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        self.create_project(&format!("{prefix}-{number}"))
    }

    /// Creates a private repository without commits. Its default branch is `main`.
    pub fn create_empty_project(&self, name: &str) -> Project {
        self.create(name, false)
    }

    fn create(&self, name: &str, has_commit: bool) -> Project {
        let body = json!({
            "name": name,
            "private": true,
            "default_branch": "main",
            "auto_init": has_commit,
            "readme": "Default",
        });
        self.api("POST", "/user/repos", body);
        let directory = self.directory.as_ref().expect("a real Gitea");
        // It starts Gitea's program once for each pushed ref, only to refuse pushes to `refs/pull/`.
        let hook = directory.join(format!("{name}.git/hooks/update"));
        std::fs::remove_file(hook).expect("the update hook");
        Project {
            owner: self.clone(),
            name: name.to_owned(),
        }
    }
}

/// Makes a call without the crate's own client, so that a test does not depend on what it tests.
pub(super) fn call(
    method: &str,
    url: &str,
    token: Option<&str>,
    body: &Value,
) -> Result<(u16, Value), ureq::Error> {
    let login = token.map(|token| ("authorization", format!("token {token}")));
    call_with(method, url, login.as_slice(), body)
}

/// Like [`call`], with other headers in place of a token.
pub(super) fn call_with(
    method: &str,
    url: &str,
    headers: &[(&str, String)],
    body: &Value,
) -> Result<(u16, Value), ureq::Error> {
    let config = ureq::Agent::config_builder()
        .proxy(None)
        .http_status_as_error(false)
        .allow_non_standard_methods(true)
        .timeout_global(Some(Duration::from_secs(120)));
    let mut request = ureq::http::Request::builder()
        .method(method)
        .uri(url)
        .header("content-type", "application/json");
    for (name, value) in headers {
        request = request.header(*name, value);
    }
    let agent = config.build().new_agent();
    let mut response = match body {
        Value::Null => agent.run(request.body(())?)?,
        body => agent.run(request.body(ascii_json(body))?)?,
    };
    let text = response.body_mut().read_to_string()?;
    let answer = serde_json::from_str(&text).unwrap_or(Value::String(text));
    Ok((response.status().as_u16(), answer))
}
