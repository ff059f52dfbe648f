//! Fetches the entries of a remote into a session, and notes what needs attention.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use git_quorum_core::id::Oid;
use git_quorum_gate::install::complete_refspecs;
use git_quorum_repository::repo::{CloneLock, git_output_behind};
use git_quorum_repository::store::{Exchange, LoadError, exchange};

use super::Session;
use crate::{Code, Error, Note, Result};

/// Pauses before each retry of a sync that raced with another process.
const PAUSES: [Duration; 4] = [
    Duration::from_millis(50),
    Duration::from_millis(150),
    Duration::from_millis(400),
    Duration::from_millis(1000),
];

/// The lock under which a clone fetches from its service.
const FETCH_LOCK: &str = "fetching";

impl Session {
    /// Fetches after the other worktrees of the clone, which move the same refs.
    pub(super) fn fetch_in_turn(&mut self, remote: &str) -> Result<BTreeMap<String, Oid>> {
        let mut lock = self.repo.clone_lock(FETCH_LOCK);
        lock.acquire_unless(|_| false);
        self.fetch_under(lock, remote)
    }

    /// Fetches from the service, unless another worktree begins and completes a fetch meanwhile.
    /// If the time runs out while others fetch, reads what they have brought so far.
    pub(crate) fn share_fetch(&mut self, remote: &str) -> Result<()> {
        let mut lock = self.repo.clone_lock(FETCH_LOCK);
        // The next fetch to end may have begun before this call, but not the one after it.
        let next = lock.completions().saturating_add(1);
        let is_done = |lock: &CloneLock| lock.completions() > next;
        let deadline = self.repo.lock_deadline();
        let is_late = || deadline.is_some_and(|end| Instant::now() >= end);
        lock.acquire_unless(|lock| is_done(lock) || is_late());
        if is_done(&lock) || (is_late() && !lock.is_held()) {
            drop(lock);
            return self.reload_if_moved().map(drop);
        }
        self.fetch_under(lock, remote).map(drop)
    }

    fn fetch_under(&mut self, lock: CloneLock, remote: &str) -> Result<BTreeMap<String, Oid>> {
        // A reload would drop entries that no ref shows yet.
        if self.loaded.unshown.is_none() {
            self.reload_if_moved()?;
        }
        let refs = self.fetch(remote)?;
        // Others would not get the notes, so they must fetch for themselves.
        if !self.has_notes_on_fetch() {
            lock.complete();
        }
        Ok(refs)
    }

    /// Returns whether a fetch has left something out, or has found something irregular.
    pub(crate) fn has_notes_on_fetch(&self) -> bool {
        self.notes.iter().any(|note| {
            matches!(
                note,
                Note::Remote { .. } | Note::AgreementBroken(_) | Note::NotTracked(_)
            )
        })
    }

    /// Syncs with a remote, and notes what needs attention. Returns the refs that the
    /// remote shows.
    pub fn fetch(&mut self, remote: &str) -> Result<BTreeMap<String, Oid>> {
        // The new fetch reports everything that is still missing.
        self.notes.retain(|note| !note.is_not_fetched());
        let found = self.exchange_with(remote)?;
        let events = found.events.into_iter().map(|event| Note::Remote {
            remote: remote.to_owned(),
            event,
        });
        let broken_slot = self.loaded.tally.broken_slots().next();
        let broken = broken_slot.map(|slot| Note::AgreementBroken(slot.subject.clone()));
        // A command can fetch several times. Each fetch notes things in the same order, so one walk
        // finds the duplicates. This stays linear even if a remote causes very many notes.
        let mut noted = self.notes.iter();
        let new: Vec<_> = events
            .chain(broken)
            .filter(|note| !noted.any(|earlier| earlier == note))
            .collect();
        self.notes.extend(new);
        Ok(found.remote_refs)
    }

    /// Syncs with a remote. Notes changes in how this clone sees its remotes.
    pub(crate) fn exchange_with(&mut self, remote: &str) -> Result<Exchange> {
        self.repo.remove_stale_locks();
        let exchanged = self.exchange_and_watch(remote);
        let mut found = exchanged.map_err(|error| self.backend.explain(remote, error))?;
        let resettled = std::mem::take(&mut found.resettled).into_iter();
        self.notes.extend(resettled.map(Note::Resettled));
        let untracked = std::mem::take(&mut found.untracked).into_iter();
        self.notes.extend(untracked.map(Note::NotTracked));
        // Locked settings must not stop a sync. The next one tries again, and `doctor` reports
        // what is missing.
        let _ = complete_refspecs(&self.repo, &self.loaded.tally, remote);
        match self.loaded.tally.upgrade_needed() {
            Some(version) => Err(LoadError::UpgradeNeeded(version).into()),
            None => Ok(found),
        }
    }

    /// Syncs with a remote, and notes the values that nothing explains. A server does not list its
    /// refs atomically, so the votes for such a value get a second fetch to arrive.
    pub(super) fn exchange_and_watch(&mut self, remote: &str) -> Result<Exchange> {
        let earlier = self.refs_last_shown(remote);
        let found = self.exchange_with_retries(remote)?;
        if earlier.is_empty()
            && !found.remote_refs.contains_key(&self.loaded.refs.genesis())
            && let Ok(Some(member)) = self.member()
        {
            // The ledger was created offline. If this fails, the audit goes by dates.
            let _ = self.note_first_start(&member, Some(remote));
        }
        // A sighting must never delay a vote. After a failure, the next fetch tries again.
        let sightings = self.new_sightings(&found, &earlier).unwrap_or_default();
        if sightings.is_empty() || !self.reaches_home(Some(remote))? {
            return Ok(found);
        }
        let second = self.exchange_with_retries(remote)?;
        let _ = self.note_sightings(sightings, &second);
        Ok(found.followed_by(second))
    }

    /// Syncs with a remote. Tries again if another process moves the same refs of this
    /// repository, such as a `watch` of another member in a linked worktree.
    fn exchange_with_retries(&mut self, remote: &str) -> Result<Exchange> {
        let repo = self.backend.with_limits_for(&self.repo, remote);
        for pause in PAUSES {
            let error = match exchange(&repo, &mut self.loaded, remote) {
                Ok(found) => return Ok(found),
                Err(error) => Error::from(error),
            };
            // `git fetch` reports a ref that moved only in its output.
            let is_race = matches!(error.code, Code::RefMoved | Code::Locked)
                || git_output_behind(&error).is_some_and(|it| it.contains("cannot lock ref"));
            if !is_race {
                return Err(error);
            }
            self.repo.pause(pause);
            self.reload()?;
        }
        Ok(exchange(&repo, &mut self.loaded, remote)?)
    }
}
