//! Starts and stops Gitea.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, PoisonError};

use serde_json::{Value, json};
use tempfile::TempDir;

use super::user::call;
use super::{User, eventually, temp_root};

/// The user and the group that Gitea gets if the tests run as root, which Gitea refuses.
const NOBODY: u32 = 65534;
const ADMIN: &str = "site-admin";

/// Runs a command, and kills its process group when standard input closes. So Gitea also ends if
/// the tests are killed.
const WATCHDOG: &str = r#"exec 3<&0; (read -r line <&3; kill -9 0) & exec "$@" </dev/null 3<&-"#;

/// Removes a directory when standard input closes. Gitea may still write during the first attempt.
const CLEANER: &str = r#"read -r line; rm -rf "$1"; sleep 1; rm -rf "$1""#;

/// A running Gitea with a directory and a port of its own. Dropping it kills the server.
pub struct Gitea {
    process: Option<Child>,
    directory: TempDir,
    is_root: bool,
    url: String,
    /// The password of all users. It is random, because other local users can reach the port.
    password: String,
    users: Mutex<BTreeSet<String>>,
}

impl Gitea {
    /// Returns the Gitea that all tests of this process with these `settings` share. The server and
    /// its files go away when the process ends.
    ///
    /// Tests share its users too, so each one works in a [`User::create_numbered_project`].
    pub fn shared(settings: &str) -> &'static Self {
        static SERVERS: Mutex<BTreeMap<String, &Gitea>> = Mutex::new(BTreeMap::new());
        // After a failed start, each test tries again and reports the cause itself.
        let mut servers = SERVERS.lock().unwrap_or_else(PoisonError::into_inner);
        servers.entry(settings.to_owned()).or_insert_with(|| {
            let gitea = Self::start_with(settings);
            remove_at_exit(gitea.directory());
            Box::leak(Box::new(gitea))
        })
    }

    /// Starts a Gitea without repositories. Takes about two seconds.
    pub fn start() -> Self {
        Self::start_with("")
    }

    /// Starts a Gitea with more lines for `app.ini`, such as `"[api]\nMAX_RESPONSE_ITEMS = 2"`.
    pub fn start_with(settings: &str) -> Self {
        let directory =
            TempDir::with_prefix_in("gitea-", temp_root()).expect("a temporary directory");
        let is_root = fs::metadata(&directory).expect("its owner").uid() == 0;
        let mut gitea = Self {
            process: None,
            directory,
            is_root,
            url: String::new(),
            password: random_word(),
            users: Mutex::default(),
        };
        gitea.give_to_server(gitea.directory());
        gitea.link_program();
        // Another process can take a free port before Gitea does.
        for _ in 0..3 {
            gitea.configure(settings);
            if gitea.serve() {
                gitea.create_admin();
                return gitea;
            }
        }
        panic!("Gitea does not start:\n{}", gitea.log());
    }

    /// Returns the URL of the site, without a final slash.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the directory with all of Gitea's files.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Returns what Gitea has printed.
    pub fn log(&self) -> String {
        let bytes = fs::read(self.directory().join("output.log")).expect("Gitea's output");
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Returns a user whose new token has the scopes for repositories, issues and users. Creates
    /// the account if necessary.
    pub fn user(&self, name: &str) -> User {
        let body = json!({
            "username": name,
            "password": self.password,
            "email": format!("{name}@example.org"),
            "must_change_password": false,
        });
        let mut users = self.users.lock().expect("the users");
        if !users.contains(name) {
            self.create_as(ADMIN, "/admin/users", &body);
            users.insert(name.to_owned());
        }
        self.with_scopes(
            name,
            &[
                "write:repository",
                "write:issue",
                "write:user",
                "write:organization",
            ],
        )
    }

    /// Returns an existing user with a new token, for example with the scope `read:repository`.
    pub fn with_scopes(&self, name: &str, scopes: &[&str]) -> User {
        let body = json!({"name": random_word(), "scopes": scopes});
        let token = self.create_as(name, &format!("/users/{name}/tokens"), &body);
        let url = self.url_as(name, "/user");
        let (_, account) = call("GET", &url, None, &Value::Null).expect("the account");
        User {
            name: name.to_owned(),
            id: account["id"].as_i64().expect("an id").to_string(),
            token: token["sha1"].as_str().expect("a token").to_owned(),
            site: self.url.clone(),
            directory: Some(self.directory().join("data/gitea-repositories").join(name)),
        }
    }

    /// Deletes a token of a user, as if it had expired.
    pub fn revoke(&self, name: &str, token: &str) {
        let url = self.url_as(name, &format!("/users/{name}/tokens"));
        let (_, tokens) = call("GET", &url, None, &Value::Null).expect("the tokens");
        let mut tokens = tokens.as_array().into_iter().flatten();
        let ends_it = |end: &Value| end.as_str().is_some_and(|end| token.ends_with(end));
        let found = tokens.find(|it| ends_it(&it["token_last_eight"]));
        let id = &found.expect("the token")["id"];
        call("DELETE", &format!("{url}/{id}"), None, &Value::Null).expect("the deletion");
    }

    /// Kills the server, and keeps its files.
    pub fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            // This closes standard input first, which wakes the watchdog.
            process.wait().expect("the end of Gitea");
        }
    }

    /// Starts the server again, on the same port.
    pub fn restart(&mut self) {
        self.stop();
        assert!(self.serve(), "Gitea does not start:\n{}", self.log());
    }

    /// The installed program may be in a home directory that the server's user cannot enter.
    fn link_program(&self) {
        let program = installed_program();
        let link = self.directory().join("gitea");
        if fs::hard_link(&program, &link).is_err() {
            // A file that this process has written can be busy when another thread forks.
            let status = Command::new("cp").arg(&program).arg(&link).status();
            assert!(status.expect("cp").success(), "cannot copy Gitea");
        }
    }

    fn configure(&mut self, settings: &str) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let port = listener.local_addr().expect("its number").port();
        self.url = format!("http://127.0.0.1:{port}");
        let text = include_str!("app.ini")
            .replace("@DIRECTORY@", &self.directory().to_string_lossy())
            .replace("@PORT@", &port.to_string());
        let path = self.directory().join("app.ini");
        fs::write(&path, format!("{text}{settings}\n")).expect("app.ini");
        self.give_to_server(&path);
    }

    /// Starts the server and waits until it answers. Returns false if it exits instead.
    fn serve(&mut self) -> bool {
        let output = File::create(self.directory().join("output.log")).expect("a log");
        let mut process = self
            .command("sh")
            .args(["-c", WATCHDOG, "sh", "./gitea", "--config"])
            .arg(self.directory().join("app.ini"))
            .arg("web")
            .process_group(0)
            .stdin(Stdio::piped())
            .stderr(output.try_clone().expect("a log"))
            .stdout(output)
            .spawn()
            .expect("sh");
        let health = format!("{}/api/healthz", self.url);
        let is_up = eventually("Gitea to start", || {
            if process.try_wait().expect("Gitea's state").is_some() {
                return Some(false);
            }
            let (_, answer) = call("GET", &health, None, &Value::Null).ok()?;
            // The name tells this server from that of another test.
            (answer["description"].as_str() == self.directory().to_str()).then_some(true)
        });
        self.process = Some(process);
        is_up
    }

    fn create_admin(&self) {
        let output = self
            .command(self.directory().join("gitea"))
            .arg("--config")
            .arg(self.directory().join("app.ini"))
            .args(["admin", "user", "create", "--admin", "--username", ADMIN])
            .args(["--email", "admin@example.org", "--password", &self.password])
            .arg("--must-change-password=false")
            .output()
            .expect("gitea");
        assert!(output.status.success(), "{output:?}");
    }

    fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command.current_dir(self.directory()).env_clear();
        command.env("HOME", self.directory());
        command.envs(std::env::vars_os().filter(|(name, _)| name == "PATH" || name == "USER"));
        // Gitea reports local times. This zone shows whether a client converts them.
        command.env("TZ", "Asia/Kolkata");
        if self.is_root {
            command.uid(NOBODY).gid(NOBODY).env("USER", "nobody");
        }
        command
    }

    fn give_to_server(&self, path: &Path) {
        if self.is_root {
            chown(path, Some(NOBODY), Some(NOBODY)).expect("chown");
        }
    }

    /// Posts with a password, which Gitea demands for creating a token.
    fn create_as(&self, name: &str, path: &str, body: &Value) -> Value {
        let (status, answer) = call("POST", &self.url_as(name, path), None, body).expect(path);
        assert_eq!(status, 201, "POST {path}: {answer}");
        answer
    }

    fn url_as(&self, name: &str, path: &str) -> String {
        let login = format!("://{name}:{}@", self.password);
        format!("{}/api/v1{path}", self.url.replacen("://", &login, 1))
    }
}

impl Drop for Gitea {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Removes a directory when this process ends, because Rust never drops a static value.
fn remove_at_exit(directory: &Path) {
    let cleaner = Command::new("sh")
        .args(["-c", CLEANER, "sh"])
        .arg(directory)
        .process_group(0)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
    // This keeps its standard input open.
    std::mem::forget(cleaner.expect("sh"));
}

fn installed_program() -> PathBuf {
    let named = std::env::var_os("GIT_QUORUM_GITEA").map(PathBuf::from);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let on_path = std::env::split_paths(&path).map(|directory| directory.join("gitea"));
    let program = named.into_iter().chain(on_path).find(|file| file.is_file());
    let program = program.expect("this test needs gitea on PATH or in GIT_QUORUM_GITEA");
    fs::canonicalize(program).expect("Gitea's real path")
}

fn random_word() -> String {
    use std::hash::{BuildHasher, RandomState};
    format!("{:016x}", RandomState::new().hash_one(0))
}
