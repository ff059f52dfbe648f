//! A team on one machine: a server with the gate, and a clone for each member.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;

/// The smallest team that outlasts a faulty member.
pub const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];
/// How long a benchmark waits for something to land.
pub const STUCK: Duration = Duration::from_secs(900);

/// Returns the program that `GIT_QUORUM_BENCH_OTHER` names, or else the one of this build.
fn program() -> String {
    match std::env::var_os("GIT_QUORUM_BENCH_OTHER") {
        Some(other) => std::path::absolute(other).unwrap().display().to_string(),
        None => env!("CARGO_BIN_EXE_git-quorum").to_owned(),
    }
}

/// The members work in clones of one server.
pub struct Crew {
    dir: tempfile::TempDir,
    members: Vec<&'static str>,
    /// The time that new entries claim, in seconds since 1970. `None` means now.
    pub entry_time: Option<u64>,
}

impl Crew {
    /// Makes an empty server, and a clone and a key for each member.
    pub fn with_clones(members: &[&'static str]) -> Crew {
        let asked = std::env::var_os("GIT_QUORUM_BENCH_DIR").map(PathBuf::from);
        let root = asked.unwrap_or_else(|| git_quorum_forge::testing::temp_root().into());
        let crew = Crew {
            dir: tempfile::tempdir_in(root).unwrap(),
            members: members.to_vec(),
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
    pub fn found(&self, rules: &[&str]) {
        let founder = self.members[0];
        let dir = self.path(founder);
        self.git(&dir, &["push", "-q", "origin", "HEAD:refs/heads/main"]);
        let key = |member: &str| self.path("keys").join(member).display().to_string();
        let keys = Vec::from_iter(self.members.iter().map(|m| format!("{m}={}.pub", key(m))));
        let founder_key = key(founder);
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
            .env("GIT_CONFIG_GLOBAL", self.path("gitconfig"))
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_QUORUM_STATE", self.path("state").join(member));
        if let Some(time) = self.entry_time {
            command.env("GIT_QUORUM_TIME", time.to_string());
        }
        command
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
}

/// Returns the id of the proposal that `git quorum propose` has printed.
pub fn proposal_in(printed: &str) -> String {
    let line = printed.lines().nth(1).unwrap();
    line.split_whitespace().next().unwrap().to_owned()
}
