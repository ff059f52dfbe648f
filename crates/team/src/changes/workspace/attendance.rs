//! Whether the agent that has proposed a change is still there (`ledger-spec/duties.md`, "Turns").

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;

use super::deliveries::{Absence, Deliveries, DeliveryState, Reached, has_courier};
use super::stack_files::StackFiles;
use crate::Session;
use crate::session::wait_mark::last_seen_waiting;

/// For how many seconds an agent counts as present after its last proposal or wait. It does not wait
/// while it works on a fix.
const TIME_TO_RETURN: u64 = 600;

/// What is known about the agent of a change that waits for its author.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AgentState {
    /// It may be at work, or the change is from another clone.
    Unknown,
    Reached(Reached),
    Gone(Absence),
}

pub(crate) struct Attendance {
    /// The git directories of the working trees that have proposed changes, by their change ids. `None`
    /// stands for one that is gone.
    worktrees: BTreeMap<EntryId, Option<PathBuf>>,
    deliveries: Deliveries,
}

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
        Self {
            worktrees,
            // The watcher reports a file that it cannot read.
            deliveries: Deliveries::read(&session.repo).unwrap_or_default(),
        }
    }

    pub(crate) fn agent_of(&self, session: &Session, change: EntryId) -> AgentState {
        let git_dir = match self.worktrees.get(&change) {
            None => return AgentState::Unknown,
            Some(None) => return AgentState::Gone(Absence::NoSign),
            Some(Some(git_dir)) => git_dir,
        };
        let now = session.clock.entry_time();
        let last_wait = last_seen_waiting(git_dir, now);
        let mut told = None;
        if let Some(delivery) = self.deliveries.0.get(&change)
            && delivery.is_due
        {
            match delivery.state {
                DeliveryState::Started if has_courier(&session.repo) => {
                    return AgentState::Reached(Reached::Started);
                }
                // A later wait is that of an agent which a person has found.
                DeliveryState::Stranded(absence) if last_wait <= Some(delivery.since) => {
                    return AgentState::Gone(absence);
                }
                DeliveryState::Told => told = Some(delivery.since),
                _ => {}
            }
        }
        // A time in the future comes from a clock that was set back, and must hide nothing.
        let mut signs_of_life = [session.time_of(change), last_wait, told]
            .into_iter()
            .flatten();
        let is_silent = signs_of_life.all(|time| time.abs_diff(now) >= TIME_TO_RETURN);
        match told {
            Some(_) if is_silent => AgentState::Gone(Absence::SilentSinceTold),
            Some(_) => AgentState::Reached(Reached::Told),
            None if is_silent => AgentState::Gone(Absence::NoSign),
            None => AgentState::Unknown,
        }
    }
}
