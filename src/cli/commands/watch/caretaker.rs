//! What a lasting watcher looks after beside the ledger: the clone's hooks, the record of settings, and
//! its own program.

use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::{Duration, Instant};

use git_quorum_gate::install::{is_misplaced, why_not_run};
use git_quorum_repository::repo::Repo;
use git_quorum_team::session::settings_record::{
    TestSettings, note_on_unconfirmed, record_restrictions,
};
use git_quorum_team::{Result, Session};

use super::options::WatchOptions;
use crate::cli::hook_repair::{MISPLACED, install_again};
use crate::cli::output::note_if_possible;
use crate::cli::{environment, notes, shell};

/// The time between two looks. A look reads a few small files, and starts no process.
const INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Caretaker<'a> {
    options: &'a WatchOptions,
    last_look: Instant,
    hooks: Settled<Option<String>>,
    settings: Settled<Option<TestSettings>>,
    program: Settled<Option<FileVersion>>,
}

/// The inode, the size and the time of the last change of a file.
type FileVersion = (u64, u64, i64);

/// A value that is reported once two looks in a row have found it. So a package manager or a hook
/// manager can finish its work first, and a repair that fails is not repeated for the same fault.
struct Settled<T> {
    reported: T,
    last: T,
}

impl<T: Clone + PartialEq> Settled<T> {
    fn at(value: T) -> Self {
        Self {
            reported: value.clone(),
            last: value,
        }
    }

    /// Takes the result of a look. Returns it if it is news.
    fn update(&mut self, found: T) -> Option<&T> {
        let is_news = found == self.last && found != self.reported;
        self.last = found;
        if !is_news {
            return None;
        }
        self.reported = self.last.clone();
        Some(&self.reported)
    }
}

impl<'a> Caretaker<'a> {
    pub(super) fn new(options: &'a WatchOptions, repo: &Repo) -> Self {
        Self {
            options,
            last_look: Instant::now(),
            hooks: Settled::at(None),
            settings: Settled::at(TestSettings::configured(repo).ok()),
            program: Settled::at(version_of_program()),
        }
    }

    /// Makes the repairs that are due. A clone that cannot be read needs none, and its members report it.
    pub(super) fn look_after(&mut self, repo: &Repo) {
        if self.options.once || self.last_look.elapsed() < INTERVAL {
            return;
        }
        self.last_look = Instant::now();
        let repo = &repo.with_latest_settings();
        if let Some(Some(fault)) = self.hooks.update(fault_of_hooks(repo)) {
            let remote = self.options.write_options().remote;
            note_if_possible(install_again(repo, remote, fault));
            self.hooks = Settled::at(fault_of_hooks(&repo.with_latest_settings()));
        }
        if let Some(Some(_)) = self.settings.update(TestSettings::configured(repo).ok())
            && let Err(error) = follow_settings(repo)
        {
            note_if_possible(format!(
                "The record of settings was not updated. {}",
                error.message
            ));
        }
        // In the foreground, she may have typed a passphrase that a new start would ask for again.
        if self.options.detached
            && let Some(Some(_)) = self.program.update(version_of_program())
        {
            start_again();
        }
    }
}

fn fault_of_hooks(repo: &Repo) -> Option<String> {
    if is_misplaced(repo).ok()? {
        return Some(MISPLACED.to_owned());
    }
    why_not_run(repo).ok()?
}

/// Records what Git's settings have taken away, and says what else they ask for in vain.
fn follow_settings(repo: &Repo) -> Result<()> {
    record_restrictions(repo)?;
    let context = shell::context();
    if let Some(note) = note_on_unconfirmed(&Session::open(repo.clone(), &context)?, &context)? {
        note_if_possible(notes::describe(&note));
    }
    Ok(())
}

/// Returns `None` while the program is missing.
fn version_of_program() -> Option<FileVersion> {
    let file = environment::program().ok()?.metadata().ok()?;
    Some((file.ino(), file.size(), file.mtime()))
}

/// Replaces this process by the new program. A watcher can be ended at any moment.
fn start_again() {
    note_if_possible("The program was updated, so the watcher starts again.".to_owned());
    let error = match environment::program() {
        Ok(program) => Command::new(program)
            .args(std::env::args_os().skip(1))
            .exec(),
        Err(error) => error,
    };
    note_if_possible(format!(
        "The new program did not start, so the old one goes on: {error}"
    ));
}
