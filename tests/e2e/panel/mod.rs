//! Panels of scripted reviewers and testers, served by the real program.

mod contract;
mod daemon;
mod dashboard;
mod loops;
mod mirror;
mod order;
mod owner;

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::Value;

use super::daily::Watching;
use crate::world::{Seat, World, id};

const REVIEWERS: [&str; 3] = ["rev-a", "rev-b", "rev-c"];

/// Keeps the contract. It objects to a line `bug for NAME`, and leaves a line in its home for each
/// run. A script `before` in its home runs first.
const REVIEWER: &str = r#"
prompt=$(cat)
echo run >>"$HOME/runs"
words=$(printf '%s\n' "$prompt" | cat - check-word.txt | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
findings=
case $prompt in *"+bug for ${HOME##*/}"*)
    findings='{"blocking":true,"file":"code","line":1,"what":"It is a bug.","when":"Always."}'
esac
[ ! -f "$HOME/before" ] || . "$HOME/before"
printf '{"words":[%s],"summary":"Read it.","findings":[%s],"model":"m1"}\n' "$words" "$findings"
"#;

/// A ledger of three reviewers, two testers and the author ann. The tests fail beside a file `broken`.
struct Panel {
    world: Arc<World>,
    ann: Seat,
    /// The clone of the panel.
    clone: Seat,
}

impl Panel {
    fn new(settings: &str) -> Self {
        Self::with(settings, "test ! -e broken", &[])
    }

    /// `settings` are lines for the top of the file. `files` are on main.
    fn with(settings: &str, check: &str, files: &[(&str, &str)]) -> Self {
        Self::under(&["--check", check], settings, files)
    }

    /// `rules` are options of `init`.
    fn under(rules: &[&str], settings: &str, files: &[(&str, &str)]) -> Self {
        let world = World::new();
        let server = world.server("server.git");
        let ann = world.seat("ann", server.to_str().unwrap());
        write(&ann, files);
        ann.commit("readme", "readme");
        ann.git(&["push", "-q", "origin", "HEAD:main"]);
        let mut text = format!("clone = 'panel'\ndirectory = 'panel.d'\n{settings}\n");
        let mut members = vec![("ann", ",vote=no")];
        for name in REVIEWERS {
            members.push((name, ""));
            text += &format!("[reviewers.{name}]\nkey = {:?}\n", world.key(name));
            text += "command = './review.sh'\nreads_files = true\n";
        }
        for name in ["ci-1", "ci-2"] {
            members.push((name, ",kind=ci,vote=no"));
            text += &format!("[testers.{name}]\nkey = {:?}\n", world.key(name));
        }
        let flags = Vec::from_iter(members.iter().map(|(name, rest)| {
            format!("--member={name}={}.pub{rest}", world.key(name).display())
        }));
        let key = world.key("rev-a");
        let mut init = [&["init", "--protect", "main"], rules].concat();
        init.extend(["--as", "rev-a", "--key", key.to_str().unwrap()]);
        init.extend(flags.iter().map(String::as_str));
        let clone = world.seat("panel", server.to_str().unwrap());
        clone.ok(&init);
        ann.join("ann");
        world.script("review.sh", REVIEWER);
        std::fs::write(world.path("panel.toml"), text).unwrap();
        Self { world, ann, clone }
    }

    fn file(&self) -> String {
        self.world.path("panel.toml").display().to_string()
    }

    fn home(&self, reviewer: &str) -> PathBuf {
        self.world.path("panel.d/homes").join(reviewer)
    }

    /// Has a reviewer run this script before it answers.
    fn before(&self, reviewer: &str, script: &str) {
        std::fs::create_dir_all(self.home(reviewer)).unwrap();
        std::fs::write(self.home(reviewer).join("before"), script).unwrap();
    }

    /// Returns how often each reviewer has run.
    fn runs(&self) -> [usize; 3] {
        REVIEWERS.map(|name| read(self.home(name).join("runs")).lines().count())
    }

    fn serve(&self) -> Watching {
        self.serve_with(&["--unconfined"])
    }

    fn serve_with(&self, options: &[&str]) -> Watching {
        Watching(self.serve_command().args(options).spawn().unwrap())
    }

    fn serve_command(&self) -> Command {
        let program = env!("CARGO_BIN_EXE_git-quorum");
        let mut command = self.world.command(program, &self.world.path(""));
        std::fs::create_dir_all(self.world.path("tmp")).unwrap();
        command
            .env("GIT_QUORUM_STATE", &self.clone.state)
            // No day ends during a test of the daily limit.
            .env("GIT_QUORUM_TIME", "1800000000")
            .env("TMPDIR", self.world.path("tmp"))
            .args(["serve", "panel.toml"])
            .stdout(Stdio::null());
        command
    }

    /// Commits files on top of main, and proposes that with these options.
    fn propose_with(&self, files: &[(&str, &str)], options: &[&str]) -> String {
        self.ann.git(&["fetch", "-q", "origin"]);
        self.ann.git(&["checkout", "-q", "--detach", "origin/main"]);
        write(&self.ann, files);
        self.ann.git(&["add", "-A"]);
        self.ann.git(&["commit", "-q", "-m", "Change"]);
        id(&self.ann.ok(&[&["propose"], options].concat()))
    }

    fn propose(&self, file: &str, text: &str) -> String {
        self.propose_with(&[(file, text)], &["-m", file])
    }

    /// Syncs as the author until a change is as wanted, and returns it.
    fn until(&self, change: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
        let mut proposal = Value::Null;
        self.wait(|| {
            self.ann.sync();
            proposal = self.ann.ok(&["status", change])["proposal"].take();
            is_wanted(&proposal)
        });
        proposal
    }

    fn lands(&self, change: &str) -> Value {
        self.until(change, |proposal| proposal["state"] == "landed")
    }

    fn is_rejected(&self, change: &str) -> Value {
        self.until(change, |proposal| proposal["rejections"][0].is_string())
    }

    /// Returns why a change needs the owner, as soon as it does.
    fn needs_person(&self, change: &str) -> String {
        let proposal = self.until(change, |proposal| proposal["blocker"] == "person");
        assert_eq!(proposal["approvals"][0], Value::Null, "{proposal}");
        proposal["needs_person"].as_str().unwrap().to_owned()
    }

    /// Returns the events of one kind from the log.
    fn events(&self, kind: &str) -> Vec<Value> {
        let log = read(self.world.path("panel.d/events.jsonl"));
        let all = log.lines().filter_map(|it| serde_json::from_str(it).ok());
        all.filter(|event: &Value| event["event"] == kind).collect()
    }

    fn wait(&self, mut is_done: impl FnMut() -> bool) {
        let start = Instant::now();
        while !is_done() {
            let log = read(self.world.path("panel.d/events.jsonl"));
            assert!(start.elapsed() < Duration::from_secs(120), "{log}");
            std::thread::sleep(Duration::from_millis(300));
        }
    }
}

fn write(seat: &Seat, files: &[(&str, &str)]) {
    for (name, text) in files {
        let path = seat.dir.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
}

fn read(path: PathBuf) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}
