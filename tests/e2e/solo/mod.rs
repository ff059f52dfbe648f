//! One person's repository after `git quorum start`, with scripted reviewers and the real service.

mod agent;
mod ci;
pub mod colleagues;
mod design;
mod findings;
mod guards;
mod habits;
mod health;
mod job_environment;
mod lazy_agent;
mod life_cycle;
pub mod moves;
mod prompts;
mod published;
mod queue;
mod refusals;
mod repair;
mod restore;
mod reviewer_environment;
mod server;
mod sources;
mod start;
mod takeover;
pub mod terminal;
mod waiting;
mod warm;
mod week;

use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::world::{Run, Seat, World};

/// Keeps the contract, and objects to an added line that begins with `bug`. It leaves a line in its
/// home for each run. A script `before` in its home runs first.
pub const REVIEWER: &str = r#"
prompt=$(cat)
echo run >>"$HOME/runs"
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
findings=
case $prompt in *"+bug"*)
    findings='{"blocking":true,"file":"code","line":1,"what":"It is a bug.","when":"Always."}'
esac
[ ! -f "$HOME/before" ] || . "$HOME/before"
printf '{"words":[%s],"summary":"Read it.","findings":[%s]}\n' "$words" "$findings"
"#;

/// The reviewers `a` and `b`, and tests that fail beside a file `broken`.
pub const PANEL: [&str; 3] = [
    "--reviewer=a=../review.sh",
    "--reviewer=b=../review.sh",
    "--check=test ! -e broken",
];

/// The clone `app` of the bare repository `app.git`, which stands for the forge. The service ends
/// by itself when the directory of its world is removed.
pub struct Solo {
    pub world: Arc<World>,
    pub app: Seat,
    pub forge: PathBuf,
    /// The owner's key, which has no passphrase.
    pub owner_key: String,
}

impl Solo {
    /// Returns a repository with the usual panel and a mirror.
    pub fn new() -> Self {
        let solo = Self::unstarted();
        solo.start(&PANEL);
        solo
    }

    pub fn unstarted() -> Self {
        let world = World::new();
        world.script("review.sh", REVIEWER);
        Self::beside(world, "app")
    }

    /// Returns a further repository of the user of a world.
    pub fn beside(world: Arc<World>, name: &str) -> Self {
        let forge = world.server(&format!("{name}.git"));
        let app = world.seat(name, forge.to_str().unwrap());
        app.commit("readme", "readme\n");
        app.git(&["push", "-q", "-u", "origin", "HEAD:main"]);
        let owner_key = world.key("owner").display().to_string();
        Self {
            world,
            app,
            forge,
            owner_key,
        }
    }

    /// Returns the arguments of `start` as the owner's script gives them.
    pub fn start_args<'a>(&'a self, options: &[&'a str]) -> Vec<&'a str> {
        let mut args = vec!["start", "--port=0", "--owner-key", &self.owner_key];
        if !cfg!(has_landlock) {
            args.push("--unconfined");
        }
        [&args, options].concat()
    }

    pub fn start(&self, options: &[&str]) -> Value {
        self.app.ok(&self.start_args(options))
    }

    /// Writes a script into a directory of the world, and puts that first on the `PATH` of `app`.
    pub fn install(&mut self, directory: &str, name: &str, script: &str) {
        std::fs::create_dir_all(self.world.path(directory)).unwrap();
        self.world.script(format!("{directory}/{name}"), script);
        self.search_first(directory);
    }

    /// Gives `app` the usual `PATH`, after a directory of the world.
    pub fn search_first(&mut self, directory: &str) {
        let (first, rest) = (self.world.path(directory), self.world.path_with_program());
        self.app = self
            .app
            .with("PATH", &format!("{}:{rest}", first.display()));
    }

    /// Returns the data directory of the service.
    pub fn home(&self) -> PathBuf {
        self.world.path("home/.local/share/git-quorum")
    }

    /// Returns the directory of the panel.
    pub fn panel(&self) -> PathBuf {
        // Waits call this again and again, so it starts no process.
        let config = git2::Config::open(&self.app.dir.join(".git/config")).unwrap();
        // A clone is pinned only after a trial has passed.
        let ledger = config
            .get_string("quorum.ledger")
            .or_else(|_| config.get_string("quorum.panel"))
            .unwrap();
        self.home().join("panels").join(ledger)
    }

    /// Returns the `port`, `token` and `process` of the service.
    pub fn address(&self) -> Value {
        serde_json::from_slice(&std::fs::read(self.home().join("service.json")).unwrap()).unwrap()
    }

    /// Sends a signal to the service. After `STOP`, waits until it has taken effect.
    pub fn signal(&self, name: &str) {
        let process = &self.address()["process"];
        self.sh(&format!("kill -s {name} {process}"));
        if name == "STOP" && cfg!(target_os = "linux") {
            let is_stopped = format!("grep -q '^State:.T' /proc/{process}/status");
            self.wait(|| self.sh(&is_stopped).code == 0);
        }
    }

    /// Kills the service, and waits until it is gone.
    pub fn kill(&self) {
        self.signal("KILL");
        let lock = std::fs::File::open(self.home().join("service.lock")).unwrap();
        self.wait(|| lock.try_lock_shared().is_ok());
    }

    /// Returns the value of `main` behind the gate.
    pub fn main(&self) -> String {
        let home = self.panel().join("repo.git");
        self.world.git(&home, &["rev-parse", "main"])
    }

    /// Returns whether `main` has a file, behind the gate.
    pub fn has(&self, file: &str) -> bool {
        let home = self.panel().join("repo.git");
        !self.world.git(&home, &["ls-tree", "main", file]).is_empty()
    }

    /// Commits a file on a new branch of `main`.
    pub fn write(&self, file: &str, text: &str) {
        self.app.git(&["fetch", "-q", "quorum"]);
        let branch = format!("work-{}", file.replace(['/', '.'], "-"));
        let switch = ["switch", "-q", "--no-track", "-C", &branch, "quorum/main"];
        self.app.git(&switch);
        std::fs::create_dir_all(self.app.dir.join(file).parent().unwrap()).unwrap();
        self.app.commit(file, text);
    }

    /// Gets a change of one file in.
    pub fn lands(&self, file: &str) {
        self.write(file, "fine\n");
        self.app.ok(&["propose", "--wait"]);
        assert!(self.has(file));
    }

    /// Returns how often a reviewer has run.
    pub fn runs(&self, reviewer: &str) -> usize {
        let runs = std::fs::read_to_string(self.panel().join(format!("homes/{reviewer}/runs")));
        runs.unwrap_or_default().lines().count()
    }

    /// Runs a line of the shell in the clone. Commits get the same ids in each clone.
    pub fn sh(&self, line: &str) -> Run {
        let mut command = self.world.command("sh", &self.app.dir);
        command.env("PATH", self.world.path_with_program());
        command.args(["-c", line]).envs(self.app.env.clone());
        command.env("GIT_QUORUM_STATE", &self.app.state);
        command.env("NAME", self.app.dir.file_name().unwrap());
        command.env("GIT_SEQUENCE_EDITOR", "true");
        for name in ["GIT_AUTHOR_DATE", "GIT_COMMITTER_DATE"] {
            command.env(name, "1700000000 +0000");
        }
        let output = command.output().unwrap();
        Run {
            code: output.status.code().unwrap(),
            out: String::from_utf8_lossy(&output.stdout).into_owned(),
            err: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    /// Runs a line that must succeed, and returns all that it prints.
    pub fn works(&self, line: &str) -> String {
        let run = self.sh(line);
        assert_eq!(run.code, 0, "{line}: {run:?}");
        run.out + &run.err
    }

    /// Starts a command in the clone, and discards its output.
    pub fn spawn(&self, args: &[&str]) -> Child {
        let program = env!("CARGO_BIN_EXE_git-quorum");
        let mut command = self.world.command(program, &self.app.dir);
        command.env("GIT_QUORUM_STATE", &self.app.state).args(args);
        command.stdout(Stdio::null()).stderr(Stdio::null());
        command.spawn().unwrap()
    }

    /// Asserts that decisions back `main`, and that nobody is convicted.
    pub fn assert_sound(&self) {
        self.app.git(&["fetch", "-q", "quorum"]);
        self.app.sync();
        self.app.ok(&["verify", "--backed", "main"]);
        self.app.ok(&["faults"]);
    }

    /// Waits until the forge has what has landed.
    pub fn wait_for_forge(&self) {
        self.wait(|| self.world.git(&self.forge, &["rev-parse", "main"]) == self.main());
    }

    /// Waits for a condition. Shows the panel's events if it never holds.
    pub fn wait(&self, mut is_done: impl FnMut() -> bool) {
        let start = Instant::now();
        while !is_done() {
            if start.elapsed() > Duration::from_secs(120) {
                let events = std::fs::read_to_string(self.panel().join("events.jsonl"));
                panic!("{}", events.unwrap_or_default());
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }
}
