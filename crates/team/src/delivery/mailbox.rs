//! Where a watcher leaves the ids of changes for a conversation, and where its hook waits for them.
//!
//! The hook reads no ledger, so it costs a turn little. A mailbox is a directory with an empty file for
//! each change, and the waiting hook locks that directory.

use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Repo, list_directory};
use rustix::process::{Pid, test_kill_process};

use crate::agent_program::{Agent, Conversation};
use crate::background::process::wait_for;
use crate::changes::workspace::agent_records::AgentRecord;
use crate::changes::workspace::deliveries::has_courier;
use crate::session::memo::Memo;
use crate::session::watch_mark::is_locked;
use crate::{Error, Result};

/// How often a hook looks into its mailbox.
const GLANCE: Duration = Duration::from_millis(200);

/// How often it looks whether a change of its conversation is still open.
const SLOW_GLANCE: Duration = Duration::from_secs(5);

/// How long a hook tries to lock its mailbox. Whoever tests the lock holds it for a moment.
const LOCK_TIME: Duration = Duration::from_millis(60);

pub(super) struct Mailbox<'a> {
    repo: &'a Repo,
    directory: PathBuf,
}

impl<'a> Mailbox<'a> {
    pub(super) fn of(repo: &'a Repo, conversation: &Conversation) -> Self {
        let directory = repo
            .quorum_dir()
            .join("mailboxes")
            .join(conversation.to_string());
        Self { repo, directory }
    }

    pub(super) fn has_listener(&self) -> bool {
        self.directory.is_dir() && is_locked(&self.directory)
    }

    pub(super) fn post(&self, change: EntryId) -> Result<()> {
        let file = self.directory.join(change.to_string());
        let written = self.repo.sharing()?.write(&file, b"");
        written.map_err(|error| Error::file(&file, error))
    }

    /// Removes the mailbox, unless a hook waits there or has yet to take a message.
    pub(super) fn remove_if_unused(&self) {
        if !self.has_listener() {
            // Only an empty directory goes, and one that stays does no harm.
            let _ = fs::remove_dir(&self.directory);
        }
    }

    /// Returns `None` if another hook waits already. The program starts one after each turn.
    fn lock(&self) -> Result<Option<File>> {
        let opened = self.repo.sharing()?.create_own_folder(&self.directory);
        let directory = opened
            .and_then(|()| File::open(&self.directory))
            .map_err(|error| Error::file(&self.directory, error))?;
        Ok(wait_for(LOCK_TIME, || directory.try_lock().ok()).map(|()| directory))
    }

    fn take(&self) -> Result<Vec<EntryId>> {
        let mut changes = Vec::new();
        for file in list_directory(&self.directory)? {
            if let Ok(change) = file.file_name().to_string_lossy().parse() {
                fs::remove_file(file.path()).map_err(|error| Error::file(&file.path(), error))?;
                changes.push(change);
            }
        }
        Ok(changes)
    }
}

/// Waits until changes of a conversation need it, and returns them. Returns none if it has no open
/// change, if another hook waits for it, or once the process `program` has ended.
pub fn await_turn(repo: &Repo, conversation: &Conversation, program: i32) -> Result<Vec<EntryId>> {
    mark_reachable(repo, conversation);
    if !has_open_change(repo, conversation) {
        return Ok(Vec::new());
    }
    let mailbox = Mailbox::of(repo, conversation);
    let Some(lock) = mailbox.lock()? else {
        return Ok(Vec::new());
    };
    let mut last_look = Instant::now();
    let mut is_needed = true;
    // A program that is killed leaves its hooks running.
    while Pid::from_raw(program).is_some_and(|id| test_kill_process(id).is_ok()) {
        if last_look.elapsed() >= SLOW_GLANCE {
            last_look = Instant::now();
            is_needed = has_open_change(repo, conversation);
        }
        // After that look, because the watcher removes the record of a closed change once it has posted.
        let changes = mailbox.take()?;
        if !changes.is_empty() || !is_needed {
            drop(lock);
            mailbox.remove_if_unused();
            return Ok(changes);
        }
        std::thread::sleep(GLANCE);
    }
    Ok(Vec::new())
}

fn has_open_change(repo: &Repo, conversation: &Conversation) -> bool {
    let records = AgentRecord::all(repo);
    records
        .iter()
        .any(|record| record.conversation == *conversation)
}

/// Returns whether there is evidence that an agent which ends its turn will be told of the next one.
pub fn is_reachable(repo: &Repo, agent: &Agent) -> bool {
    let known = reachable_conversations(repo).lines();
    agent.is_attended
        && agent
            .conversation
            .as_ref()
            .is_some_and(|own| known.contains(&own.to_string()))
        && has_courier(repo)
}

/// Notes that our hook runs in a conversation, or that its queue has taken a message.
pub(super) fn mark_reachable(repo: &Repo, conversation: &Conversation) {
    reachable_conversations(repo).add([conversation.to_string()]);
}

fn reachable_conversations(repo: &Repo) -> Memo<'_> {
    Memo::named("reachable-conversations", repo)
}
