//! A team on one machine: a server with the gate, and a clone for each member.
#![allow(dead_code, reason = "each benchmark uses a part of it")]

use std::io::{Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

/// The smallest team that outlasts a faulty member.
pub const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];
/// How long a benchmark waits for something to land.
pub const STUCK: Duration = Duration::from_secs(900);

/// Returns the program that `GIT_QUORUM_BENCH_OTHER` names, or else the one of this build.
pub fn program() -> String {
    match std::env::var_os("GIT_QUORUM_BENCH_OTHER") {
        Some(other) => std::path::absolute(other).unwrap().display().to_string(),
        None => env!("CARGO_BIN_EXE_git-quorum").to_owned(),
    }
}

pub fn wait_until(is_done: impl Fn() -> bool) {
    let start = Instant::now();
    while !is_done() {
        assert!(start.elapsed() < STUCK, "nothing moves");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// The members work in clones of one server. `git quorum watch` may run in each clone.
pub struct Crew {
    dir: tempfile::TempDir,
    members: Vec<&'static str>,
    watching: Vec<Child>,
    /// The time that new entries claim, in seconds since 1970. `None` means now.
    pub entry_time: Option<u64>,
}

impl Drop for Crew {
    fn drop(&mut self) {
        for child in &mut self.watching {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

impl Crew {
    /// Founds a ledger that protects `main`. Each member comes with what `init --member` says about
    /// it after the key. The first one is the creator.
    pub fn new(members: &[(&'static str, &str)], rules: &[&str]) -> Crew {
        let names: Vec<_> = members.iter().map(|(name, _)| *name).collect();
        let crew = Crew::with_clones(&names);
        crew.git(
            &crew.path(names[0]),
            &["commit", "-q", "--allow-empty", "-m", "Begin"],
        );
        crew.found(members, rules);
        crew
    }

    /// Makes an empty server, and a clone and a key for each member.
    pub fn with_clones(members: &[&'static str]) -> Crew {
        let asked = std::env::var_os("GIT_QUORUM_BENCH_DIR").map(PathBuf::from);
        let root = asked.unwrap_or_else(|| git_quorum_forge::testing::temp_root().into());
        let crew = Crew {
            dir: tempfile::tempdir_in(root).unwrap(),
            members: members.to_vec(),
            watching: Vec::new(),
            entry_time: None,
        };
        let config = "[user]\nname = B\nemail = b@example.org\n[gc]\nauto = 0\n\
                      [init]\ndefaultBranch = main\n[advice]\ndetachedHead = false\n";
        std::fs::write(crew.path("gitconfig"), config).unwrap();
        crew.git(&crew.path(""), &["init", "-q", "--bare", "server"]);
        for member in &crew.members {
            crew.git(&crew.path(""), &["clone", "-q", "server", member]);
            let keygen = ["keygen", member, "--dir", "../keys"];
            crew.quorum(member, &keygen);
        }
        crew
    }

    /// Pushes the creator's commit to `main`, creates the ledger, and installs the gate.
    pub fn found(&self, members: &[(&str, &str)], rules: &[&str]) {
        let founder = self.members[0];
        let dir = self.path(founder);
        self.git(&dir, &["push", "-q", "origin", "HEAD:refs/heads/main"]);
        let key = |member: &str| self.path("keys").join(member).display().to_string();
        let keys = members
            .iter()
            .map(|(m, rest)| format!("{m}={}.pub{rest}", key(m)));
        let (keys, founder_key) = (keys.collect::<Vec<_>>(), key(founder));
        let mut init = vec!["init", "--as", founder, "--key", &founder_key];
        init.extend(["--protect", "main"]);
        init.extend(keys.iter().flat_map(|key| ["--member", key.as_str()]));
        init.extend(rules);
        self.quorum(founder, &init);
        let install = ["-C", "../server", "install", "--server", "--auto-land"];
        self.quorum(founder, &install);
        for member in &self.members[1..] {
            self.quorum(member, &["join", "--as", member, "--key", &key(member)]);
        }
    }

    /// Leaves a member out of those that [`Crew::watch`] starts.
    pub fn send_away(&mut self, member: &str) {
        self.members.retain(|name| *name != member);
    }

    /// Lets all members vote from now on.
    pub fn watch(&mut self, options: &[&str]) {
        self.watch_with(&[&["--interval", "1"], options].concat());
    }

    /// The same with no other options than these.
    pub fn watch_with(&mut self, options: &[&str]) {
        for member in &self.members {
            let mut watch = self.command(&program(), &self.path(member), member);
            watch.arg("watch").args(options);
            let child = watch.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
            self.watching.push(child.unwrap());
        }
    }

    /// Returns a directory of the team: the clone of a member, or the server.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn command(&self, program: &str, dir: &Path, member: &str) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir(dir)
            .env("HOME", self.dir.path())
            .env_remove("XDG_CACHE_HOME")
            .env_remove("XDG_DATA_HOME")
            .env_remove("XDG_CONFIG_HOME")
            // Without them, `start` finds no systemd and leaves the user's own service alone.
            .env_remove("XDG_RUNTIME_DIR")
            .env_remove("DBUS_SESSION_BUS_ADDRESS")
            .env("GIT_CONFIG_GLOBAL", self.path("gitconfig"))
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_QUORUM_STATE", self.path("state").join(member));
        if let Some(time) = self.entry_time {
            command.env("GIT_QUORUM_TIME", time.to_string());
        }
        command
    }

    /// Starts a command of a member in its clone. Its standard output is a pipe.
    pub fn start(&self, member: &str, args: &[&str]) -> Child {
        let mut command = self.command(&program(), &self.path(member), member);
        command.args(args).stdout(Stdio::piped()).spawn().unwrap()
    }

    /// Stores commits in the clone of a member. `stream` is input for `git fast-import`. Returns
    /// what it prints.
    pub fn import(&self, member: &str, stream: &str) -> String {
        let mut input = tempfile::tempfile_in(self.dir.path()).unwrap();
        input.write_all(stream.as_bytes()).unwrap();
        input.rewind().unwrap();
        let mut command = self.command("git", &self.path(member), "git");
        command.args(["fast-import", "--quiet", "--force"]);
        let output = command.stdin(input).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Runs git, which may fail.
    pub fn try_git(&self, dir: &Path, args: &[&str]) -> Output {
        self.command("git", dir, "git").args(args).output().unwrap()
    }

    /// Runs git, which must succeed. Returns what it prints, without the last line end.
    pub fn git(&self, dir: &Path, args: &[&str]) -> String {
        let output = self.try_git(dir, args);
        assert!(output.status.success(), "{args:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Runs a command of a member in its clone, which may fail.
    pub fn try_quorum(&self, member: &str, args: &[&str]) -> Output {
        let command = &mut self.command(&program(), &self.path(member), member);
        command.args(args).output().unwrap()
    }

    /// Runs a command of a member in its clone. Returns what it prints.
    pub fn quorum(&self, member: &str, args: &[&str]) -> String {
        let output = self.try_quorum(member, args);
        assert!(output.status.success(), "{member} {args:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Returns the data of the answer to a command with `--json`. The exit status may say no.
    pub fn ask(&self, member: &str, args: &[&str]) -> serde_json::Value {
        let output = self.try_quorum(member, &[args, &["--json"]].concat());
        let mut answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        answer["data"].take()
    }

    /// Writes files, by their names, on top of `main`, and commits them.
    pub fn commit(&self, member: &str, files: &[(&str, &str)]) {
        let dir = self.path(member);
        self.git(&dir, &["fetch", "-q", "origin", "main"]);
        self.git(&dir, &["checkout", "-q", "--detach", "FETCH_HEAD"]);
        self.commit_on_head(member, files);
    }

    /// Writes files, by their names, and commits them.
    pub fn commit_on_head(&self, member: &str, files: &[(&str, &str)]) {
        let dir = self.path(member);
        for (name, text) in files {
            let path = dir.join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        self.git(&dir, &["add", "."]);
        self.git(&dir, &["commit", "-q", "-m", files[0].0]);
    }

    /// Fetches the ledger, and counts the decisions for `main`. A batch is one decision.
    pub fn decisions(&self) -> usize {
        self.quorum(self.members[0], &["sync"]);
        let status = self.quorum(self.members[0], &["status", "--all"]);
        let (before, _) = status.split_once(" decision").unwrap();
        before.rsplit(' ').next().unwrap().parse().unwrap()
    }

    /// Returns the files that `main` has on the server.
    pub fn files(&self) -> Vec<String> {
        let server = self.path("server");
        let listed = self.git(&server, &["ls-tree", "-r", "--name-only", "main"]);
        listed.lines().map(str::to_owned).collect()
    }
}

/// Returns the id of the proposal that `git quorum propose` has printed.
pub fn proposal_in(printed: &str) -> String {
    let line = printed.lines().nth(1).unwrap();
    line.split_whitespace().next().unwrap().to_owned()
}
