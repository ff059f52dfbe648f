//! Whether the agent that has proposed a change is still there (`ledger-spec/duties.md`, "Turns").

use std::collections::BTreeMap;
use std::path::PathBuf;

use git_quorum_core::id::EntryId;

use super::stack_files::StackFiles;
use crate::Session;
use crate::session::wait_mark::last_seen_waiting;

/// For how many seconds an agent counts as present after its last proposal or wait. It does not wait
/// while it works on a fix.
const TIME_TO_RETURN: u64 = 600;

/// The git directories of the working trees that have proposed changes, by their change ids.
pub(crate) struct Attendance(BTreeMap<EntryId, PathBuf>);

impl Attendance {
    pub(crate) fn read(session: &Session) -> Self {
        let files = StackFiles::of(session);
        // A list must also work with damaged records, and `propose` reports those.
        let mut records = files.branches().unwrap_or_default();
        // A change that was taken over has two records, and the last one here counts.
        records.sort_by_cached_key(|record| {
            let worktree = record.worktree.as_ref();
            worktree.is_some_and(|git_dir| session.repo.has_working_tree(git_dir))
        });
        let mut worktrees = BTreeMap::new();
        for record in records {
            let Some(git_dir) = record.worktree else {
                continue;
            };
            for id in record.earlier.into_iter().chain([record.change]) {
                worktrees.insert(files.present_id(id).unwrap_or(id), git_dir.clone());
            }
        }
        Self(worktrees)
    }

    /// Returns whether a change was proposed in this clone, and no agent looks after it any more.
    pub(crate) fn is_unattended(&self, session: &Session, change: EntryId) -> bool {
        let Some(git_dir) = self.0.get(&change) else {
            return false;
        };
        if !session.repo.has_working_tree(git_dir) {
            return true;
        }
        let now = session.clock.entry_time();
        let signs_of_life = [session.time_of(change), last_seen_waiting(git_dir, now)];
        // A time in the future comes from a clock that was set back, and must hide nothing.
        let mut times = signs_of_life.into_iter().flatten();
        times.all(|time| time.abs_diff(now) >= TIME_TO_RETURN)
    }
}
