//! Finds the user's own `git fetch` and `git pull` among the running processes, and waits for them.
//! Finds none on a system without `/proc`.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::git_processes::{arguments_of, subcommand};

const POLL: Duration = Duration::from_millis(20);

/// The fetches of a repository and its worktrees that this program has not started.
#[derive(Debug)]
pub(super) struct OtherFetches {
    git_dir: PathBuf,
    /// The processes that have outlasted a wait, for example at a prompt. None gets a second one.
    overdue: Mutex<Vec<u32>>,
    /// Whether the last sync has left a move of remote-tracking refs for the next one.
    pub has_postponed_tracking: AtomicBool,
}

impl OtherFetches {
    pub(crate) fn of(git_dir: &Path) -> Self {
        Self {
            git_dir: git_dir.to_owned(),
            overdue: Mutex::default(),
            has_postponed_tracking: AtomicBool::new(false),
        }
    }

    /// Returns the ids of their processes.
    pub(crate) fn running(&self) -> Vec<u32> {
        // Reading all names takes long enough for a fetch to begin. So a second listing follows,
        // of which only Git's processes and the new ones are read.
        let mut others = process_ids();
        others.retain(|id| !is_git(*id));
        let mut ids = Vec::new();
        for id in process_ids() {
            // A process that cannot be read has ended, or belongs to another user.
            if !others.contains(&id)
                && is_git(id)
                && let Some(arguments) = arguments_of(id)
                && is_plain_fetch(&arguments)
                && let Ok(git_dir) = git_dir_of(id)
                && (git_dir == self.git_dir || git_dir.starts_with(self.git_dir.join("worktrees")))
            {
                ids.push(id);
            }
        }
        ids
    }

    /// Returns whether a fetch runs that is not overdue.
    pub(crate) fn is_any_awaited(&self) -> bool {
        self.running().iter().any(|id| !self.overdue().contains(id))
    }

    /// Waits until no fetch is awaited. Those that still run at `deadline` become overdue.
    pub(crate) fn wait(&self, deadline: Instant) {
        while self.is_any_awaited() {
            if Instant::now() >= deadline {
                *self.overdue() = self.running();
                return;
            }
            std::thread::sleep(POLL);
        }
    }

    fn overdue(&self) -> MutexGuard<'_, Vec<u32>> {
        self.overdue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn process_ids() -> BTreeSet<u32> {
    let mut ids = BTreeSet::new();
    for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
        if let Ok(id) = entry.file_name().to_string_lossy().parse::<u32>() {
            ids.insert(id);
        }
    }
    ids
}

fn is_git(process: u32) -> bool {
    fs::read_to_string(format!("/proc/{process}/comm")).is_ok_and(|name| name == "git\n")
}

/// `git pull` starts a `git fetch`. Our own fetches have `--refmap=`.
fn is_plain_fetch(arguments: &[String]) -> bool {
    subcommand(arguments) == Some("fetch") && !arguments.iter().any(|it| it == "--refmap=")
}

/// Git changes to the top of its working tree, where `.git` is the git directory or names it.
fn git_dir_of(process: u32) -> std::io::Result<PathBuf> {
    let top = fs::read_link(format!("/proc/{process}/cwd"))?;
    let dot_git = top.join(".git");
    if dot_git.is_dir() {
        return dot_git.canonicalize();
    }
    let line = fs::read_to_string(dot_git)?;
    top.join(line.trim_start_matches("gitdir: ").trim_end_matches('\n'))
        .canonicalize()
}
