//! A clone for tests of `install`. Its ledger protects `main`, and the server has no gate. The
//! tests run with different versions of Git.

use std::collections::BTreeMap;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use crate::needs::newer_git_if_named;
use crate::world::{Run, Seat, Team};

/// A clone, its Git, and a file in which hooks record that they ran.
pub struct Bench {
    pub team: Team,
    pub dir: PathBuf,
    path: String,
    pub has_config_hooks: bool,
}

/// Files with their modes and contents, and links with their targets.
pub type Tree = BTreeMap<String, (u32, Vec<u8>)>;

impl Bench {
    /// With the `git` on the caller's `PATH`.
    pub fn new() -> Bench {
        Bench::on(&std::env::var("PATH").unwrap())
    }

    /// With a Git that does not read hooks from its settings.
    pub fn older() -> Bench {
        let bench = Bench::new();
        assert!(
            !bench.has_config_hooks,
            "the git on PATH takes hooks from its settings already"
        );
        bench
    }

    /// Returns a bench with the `git` on the caller's `PATH`. If that Git does not read hooks from
    /// its settings, also returns one with the newer Git in `GIT_QUORUM_NEWER_GIT`.
    pub fn all() -> Vec<Bench> {
        let here = Bench::new();
        if here.has_config_hooks {
            return vec![here];
        }
        let Some(directory) = newer_git_if_named() else {
            return vec![here];
        };
        let newer = Bench::on(&format!("{directory}:{}", std::env::var("PATH").unwrap()));
        assert!(newer.has_config_hooks, "{directory}");
        vec![newer, here]
    }

    fn on(path: &str) -> Bench {
        let team = Team::with_seats(&["a", "b", "c", "d"], 1);
        let dir = team.seats[0].dir.clone();
        // This hook of the test world counts pushes. These tests start without any hook.
        std::fs::remove_file(dir.join(".git/hooks/pre-push")).unwrap();
        let mut bench = Bench {
            team,
            dir,
            path: path.to_owned(),
            has_config_hooks: false,
        };
        bench.has_config_hooks = bench
            .try_git(&[
                "-c",
                "hook.x.event=pre-push",
                "-c",
                "hook.x.command=true",
                "hook",
                "list",
                "pre-push",
            ])
            .code
            == 0;
        bench.git(&["checkout", "-q", "-b", "topic"]);
        bench
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.team.world.path(name)
    }

    pub fn git_dir(&self) -> PathBuf {
        let inside = self.dir.join(".git");
        if inside.is_dir() {
            inside
        } else {
            self.dir.clone()
        }
    }

    pub fn config(&self) -> Vec<u8> {
        std::fs::read(self.git_dir().join("config")).unwrap()
    }

    /// Moves the bench to another directory.
    pub fn at(&mut self, dir: PathBuf) -> &mut Bench {
        self.dir = dir;
        self
    }

    /// Runs a program with these variables.
    pub fn run_with(
        &self,
        program: impl AsRef<std::ffi::OsStr>,
        args: &[&str],
        vars: &[(&str, &str)],
    ) -> Run {
        let mut command = self.team.world.command(program, &self.dir);
        command
            .env("PATH", &self.path)
            .env("RAN", self.path("ran"))
            .envs(vars.iter().copied());
        let output = command.args(args).stdin(Stdio::null()).output().unwrap();
        Run {
            code: output.status.code().unwrap_or(-1),
            out: String::from_utf8_lossy(&output.stdout).into_owned(),
            err: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    pub fn run(&self, program: impl AsRef<std::ffi::OsStr>, args: &[&str]) -> Run {
        self.run_with(program, args, &[])
    }

    pub fn try_git(&self, args: &[&str]) -> Run {
        self.run("git", args)
    }

    pub fn git(&self, args: &[&str]) -> String {
        let run = self.try_git(args);
        assert_eq!(run.code, 0, "git {args:?}: {run:?}");
        run.out.trim_end().to_owned()
    }

    fn seat(&self) -> Seat {
        self.team.seats[0]
            .at(self.dir.clone())
            .with("PATH", &self.path)
            .with("RAN", self.path("ran").to_str().unwrap())
    }

    /// Runs a command of the program that must succeed. Returns its data.
    pub fn ok(&self, args: &[&str]) -> Value {
        self.seat().ok(args)
    }

    /// The same, and also returns the notes.
    pub fn noted(&self, args: &[&str]) -> (Value, String) {
        self.seat().noted(args)
    }

    /// Runs a command that must fail with this status and code.
    pub fn no(&self, exit: i32, code: &str, args: &[&str]) -> Value {
        self.seat().no(exit, code, args)
    }

    pub fn install(&self) -> Value {
        self.ok(&["install"])
    }

    pub fn uninstall(&self) -> Value {
        self.ok(&["uninstall"])
    }

    /// The note in `status` that hooks are no longer in place, if there is one.
    pub fn note(&self) -> Option<String> {
        let (_, noted) = self.noted(&["status"]);
        noted
            .lines()
            .find(|line| line.contains("no longer in place"))
            .map(str::to_owned)
    }

    /// Writes a file. The path starts at the working tree.
    pub fn put(&self, path: impl AsRef<Path>, text: &str, mode: u32) {
        let path = self.dir.join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        crate::world::write_program(&path, text);
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
    }

    /// Writes a hook that records this name when it runs. It reads its input, because prek fails
    /// otherwise.
    pub fn hook(&self, path: &str, name: &str) {
        self.put(
            path,
            &format!("#!/bin/sh\ncat > /dev/null\necho {name} >> \"$RAN\"\n"),
            0o755,
        );
    }

    /// Creates a symbolic link.
    pub fn link(&self, target: &str, path: &str) {
        symlink(target, self.dir.join(path)).unwrap();
    }

    /// The names that hooks have recorded since the last call, without repetition.
    pub fn ran(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.path("ran")).unwrap_or_default();
        let _ = std::fs::remove_file(self.path("ran"));
        let mut names: Vec<_> = text.lines().map(str::to_owned).collect();
        names.sort();
        names.dedup();
        names
    }

    /// Commits, and pushes to another branch. Both must succeed. Returns the hooks that ran.
    pub fn work(&self) -> Vec<String> {
        self.ran();
        self.put("work", &self.new_message(), 0o644);
        self.git(&["add", "work"]);
        self.git(&["commit", "-q", "-m", "work"]);
        self.git(&["push", "-q", "origin", "HEAD:refs/heads/work", "--force"]);
        self.ran()
    }

    /// A text that no other call returns.
    pub fn new_message(&self) -> String {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        COUNT.fetch_add(1, Ordering::Relaxed).to_string()
    }

    /// A commit that no other call returns.
    fn new_commit(&self) -> String {
        self.git(&[
            "commit-tree",
            "-m",
            &self.new_message(),
            "HEAD^{tree}",
            "-p",
            "HEAD",
        ])
    }

    /// Whether the hooks refuse to move `main` to an undecided commit.
    pub fn refuses_commit(&self) -> bool {
        let commit = self.new_commit();
        let run = self.try_git(&["update-ref", "refs/heads/main", &commit]);
        assert!(run.code == 0 || run.err.contains("quorum"), "{run:?}");
        run.code != 0
    }

    /// Whether the hooks refuse to push an undecided commit to `main`.
    pub fn refuses_push(&self) -> bool {
        let commit = self.new_commit();
        let run = self.try_git(&[
            "push",
            "-q",
            "--force",
            "origin",
            &format!("{commit}:refs/heads/main"),
        ]);
        assert!(run.code == 0 || run.err.contains("quorum"), "{run:?}");
        run.code != 0
    }

    /// Checks that all our hooks run.
    pub fn assert_gated(&self) {
        assert!(self.refuses_commit(), "reference-transaction does not run");
        assert!(self.refuses_push(), "pre-push does not run");
        assert_eq!(self.note(), None);
    }

    pub fn assert_free(&self) {
        assert!(
            !self.refuses_commit() && !self.refuses_push(),
            "hooks still run"
        );
        assert_eq!(self.note(), None);
    }

    /// The part of the git directory that an installation can change.
    pub fn tree(&self) -> Tree {
        let mut tree = Tree::new();
        walk(&self.git_dir(), Path::new(""), &mut tree);
        let other = [
            "objects",
            "refs",
            "logs",
            "worktrees",
            "index",
            "packed-refs",
            "COMMIT_EDITMSG",
            "FETCH_HEAD",
            "ORIG_HEAD",
            "HEAD",
        ];
        tree.remove("quorum");
        let caches = ["quorum/verified", "quorum/timers.json", "quorum/gate.lock"];
        tree.retain(|path, _| {
            !other
                .iter()
                .chain(&caches)
                .any(|name| Path::new(path).starts_with(name))
        });
        tree
    }

    /// Restores the git directory, as far as [`Bench::tree`] covers it.
    pub fn restore(&self, tree: &Tree) {
        let now = self.tree();
        for (name, _) in now
            .iter()
            .filter(|(name, what)| what.0 > 0 && !tree.contains_key(*name))
        {
            std::fs::remove_file(self.git_dir().join(name)).unwrap();
        }
        for (name, (mode, text)) in tree
            .iter()
            .filter(|(name, what)| what.0 > 0 && now.get(*name) != Some(what))
        {
            assert_ne!(*mode, 1, "{name}: a link has changed");
            self.put(
                format!(".git/{name}"),
                std::str::from_utf8(text).unwrap(),
                mode & 0o777,
            );
        }
        for (name, _) in now
            .iter()
            .rev()
            .filter(|(name, what)| what.0 == 0 && !tree.contains_key(*name))
        {
            std::fs::remove_dir(self.git_dir().join(name)).unwrap();
        }
    }
}

/// Adds everything below a directory to the tree.
pub fn walk(top: &Path, below: &Path, tree: &mut Tree) {
    for entry in std::fs::read_dir(top.join(below))
        .unwrap()
        .map(Result::unwrap)
    {
        let path = below.join(entry.file_name());
        let meta = entry.path().symlink_metadata().unwrap();
        let name = path.to_str().unwrap().to_owned();
        if meta.is_dir() {
            tree.insert(name, (0, Vec::new()));
            walk(top, &path, tree);
        } else if meta.is_symlink() {
            let target = std::fs::read_link(entry.path()).unwrap();
            tree.insert(name, (1, target.to_str().unwrap().as_bytes().to_vec()));
        } else {
            tree.insert(
                name,
                (
                    meta.permissions().mode(),
                    std::fs::read(entry.path()).unwrap(),
                ),
            );
        }
    }
}

/// Checks that two trees are the same.
#[track_caller]
pub fn assert_same(before: &Tree, after: &Tree) {
    let text = |tree: &Tree, name: &String| {
        tree.get(name)
            .map(|(mode, b)| format!("{mode:o} {}", String::from_utf8_lossy(b)))
    };
    for name in before.keys().chain(after.keys()) {
        assert_eq!(text(before, name), text(after, name), "{name}");
    }
}
