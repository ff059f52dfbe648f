//! Whether the agent that has proposed a change is still there (`ledger-spec/duties.md`, "Turns").

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;

use super::stack_files::StackFiles;
use crate::Session;
use crate::session::wait_mark::last_seen_waiting;

/// For how many seconds an agent counts as present after its last proposal or wait. It does not wait
/// while it works on a fix.
const TIME_TO_RETURN: u64 = 600;

/// The git directories of the working trees that have proposed changes, by their change ids. `None`
/// stands for one that is gone.
pub(crate) struct Attendance(BTreeMap<EntryId, Option<PathBuf>>);

impl Attendance {
    pub(crate) fn read(session: &Session) -> Self {
        let files = StackFiles::of(session);
        // A list must also work with damaged records, and `propose` reports those.
        let mut records = files.branches().unwrap_or_default();
        // A change that was taken over has two records, and the last one here counts.
        records.retain(|record| record.worktree.is_some());
        records.sort_by_cached_key(|record| record.living_worktree(&session.repo).is_some());
        let mut worktrees = BTreeMap::new();
        for record in records {
            let git_dir = record.living_worktree(&session.repo).map(Path::to_owned);
            for id in record.earlier.into_iter().chain([record.change]) {
                worktrees.insert(files.present_id(id).unwrap_or(id), git_dir.clone());
            }
        }
        Self(worktrees)
    }

    /// Returns whether a change was proposed in this clone, and no agent looks after it any more.
    pub(crate) fn is_unattended(&self, session: &Session, change: EntryId) -> bool {
        let git_dir = match self.0.get(&change) {
            None => return false,
            Some(None) => return true,
            Some(Some(git_dir)) => git_dir,
        };
        let now = session.clock.entry_time();
        let signs_of_life = [session.time_of(change), last_seen_waiting(git_dir, now)];
        // A time in the future comes from a clock that was set back, and must hide nothing.
        let mut times = signs_of_life.into_iter().flatten();
        times.all(|time| time.abs_diff(now) >= TIME_TO_RETURN)
    }
}
