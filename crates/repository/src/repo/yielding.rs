//! Keeps watchers and waiting commands out of the way of the user's `git fetch` and `git pull`
//! (ADR 0045).
//!
//! Git reads a ref when a fetch begins, and fails if the ref has another value when the fetch ends. So
//! a repository that *yields* moves the refs that such a fetch writes only in a transaction, and
//! commits that between fetches. Its own fetches and pushes leave those refs alone.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use git_quorum_core::id::Oid;
use sha2::{Digest as _, Sha256};

use super::other_fetches::OtherFetches;
use super::process::git::Output;
use super::refs::stand_in::ARRIVALS;
use super::refs::temporary::TemporaryRefs;
use super::{Expect, PushReport, RefEdit, RefError, RefPush, Repo, RepoError, TransportError};
use crate::failpoint;

/// How long a transaction waits for fetches. The member's key is locked meanwhile, and other commands
/// wait twice as long for it.
const LONGEST_WAIT: Duration = Duration::from_secs(30);

/// How often the move of fetched refs is repeated if another process was faster.
const RETRIES: usize = 5;

impl Repo {
    /// Returns the same repository, except that it yields to the user's fetches.
    pub fn yielding_to_fetches(&self) -> Repo {
        if self.yields_to.is_some() {
            return self.clone();
        }
        Repo {
            yields_to: Some(Arc::new(OtherFetches::of(self.git_dir()))),
            ..self.clone()
        }
    }

    /// Decides whether remote-tracking refs stay where they are for now, and remembers that. No vote
    /// needs them, so a sync does not wait to move them. `has_moves` says whether any is to move.
    pub(crate) fn postpone_tracking(&self, has_moves: bool) -> bool {
        let Some(fetches) = &self.yields_to else {
            return false;
        };
        let must_wait = has_moves && !fetches.running().is_empty();
        fetches
            .has_postponed_tracking
            .store(must_wait, Ordering::Relaxed);
        must_wait
    }

    /// Returns whether the last sync has left a move of remote-tracking refs for the next one.
    pub fn has_postponed_tracking(&self) -> bool {
        let fetches = self.yields_to.as_ref();
        fetches.is_some_and(|it| it.has_postponed_tracking.load(Ordering::Relaxed))
    }

    /// Returns whether a move of any of these refs must wait for the user's fetches.
    pub(super) fn yields_for<'a>(
        &self,
        names: impl Iterator<Item = &'a str>,
    ) -> Result<bool, RepoError> {
        if self.yields_to.is_none() {
            return Ok(false);
        }
        for name in names {
            if self.is_fetch_destination(name)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Runs a transaction when the user fetches nothing, and returns the output of Git.
    pub(super) fn commit_between_fetches(&self, edits: &[RefEdit]) -> Result<Output, RepoError> {
        // A command with a timeout keeps half of its remaining time for the remote.
        let longest = self.capped_wait(failpoint::deadline(LONGEST_WAIT) * 2) / 2;
        let deadline = Instant::now() + longest;
        let fetches = self.yields_to.as_deref();
        loop {
            if let Some(fetches) = fetches {
                fetches.wait(deadline);
            }
            let preparation = self.prepare_transaction(edits)?;
            // A fetch may have begun while Git started and ran its hooks. Then this attempt is aborted.
            if Instant::now() >= deadline || !fetches.is_some_and(OtherFetches::is_any_awaited) {
                return Ok(preparation.finish()?);
            }
        }
    }

    /// Fetches, and leaves the destinations to a transaction if the user's fetch writes one of them.
    pub(super) fn fetch_yielding(
        &self,
        remote: &str,
        refspecs: &[String],
    ) -> Result<(), TransportError> {
        match ForcedFetch::parse_all(refspecs) {
            Some(refs) if self.yields_for(refs.iter().map(|it| it.destination))? => {
                self.fetch_aside(remote, &refs)
            }
            _ => self.run_fetch(remote, refspecs),
        }
    }

    /// Fetches into temporary refs, and then moves all destinations at once. So no reader sees the
    /// value of a branch before the lanes that have decided it.
    fn fetch_aside(&self, remote: &str, refs: &[ForcedFetch<'_>]) -> Result<(), TransportError> {
        let arrivals = self.directory_of_arrivals();
        let _claim = TemporaryRefs::claim(self, &arrivals)?;
        let before = self.list_at_least(refs.iter().map(|it| it.destination))?;
        let refspecs = refs
            .iter()
            .map(|it| format!("+{0}:{arrivals}{0}", it.source));
        self.run_fetch(remote, &Vec::from_iter(refspecs))?;
        let mut retries = 0;
        loop {
            match self.transaction(&self.moves_of_arrivals(refs, &before)?) {
                Ok(()) => return Ok(()),
                Err(RefError::Conflict { .. }) if retries < RETRIES => retries += 1,
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Returns where a fetch puts its temporary refs. Below `refs/worktree/`, each listing of them
    /// would start a process.
    fn directory_of_arrivals(&self) -> String {
        let tree = self.worktree_git_dir().strip_prefix(self.git_dir());
        let name = tree.unwrap_or(self.worktree_git_dir()).as_os_str();
        let digest = hex::encode(Sha256::digest(name.as_encoded_bytes()));
        format!("{ARRIVALS}{digest:.12}/")
    }

    /// `before` has the values of the destinations when the fetch began.
    fn moves_of_arrivals(
        &self,
        refs: &[ForcedFetch<'_>],
        before: &BTreeMap<String, Oid>,
    ) -> Result<Vec<RefEdit>, RepoError> {
        let arrivals = self.directory_of_arrivals();
        let arrived = self.list(&[&arrivals])?;
        let now = self.list_at_least(refs.iter().map(|it| it.destination))?;
        let mut edits = Vec::new();
        for fetched in refs {
            let temporary = format!("{arrivals}{}", fetched.source);
            let Some(&new) = arrived.get(&temporary) else {
                continue;
            };
            edits.push(RefEdit::delete(temporary, new));
            let old = now.get(fetched.destination);
            let is_up_to_date = match old {
                // Another fetch may have brought a later value meanwhile.
                Some(&other) if other != new && old != before.get(fetched.destination) => {
                    self.objects()?.is_ancestor(new, other)?
                }
                _ => old == Some(&new),
            };
            if !is_up_to_date {
                let name = fetched.destination.to_owned();
                edits.push(RefEdit::change(name, old.copied(), Some(new)));
            }
        }
        Ok(edits)
    }

    /// Pushes, and then moves the remote-tracking refs in Git's place. The caller moves any other ref
    /// in which a fetch keeps a pushed one.
    pub(super) fn push_then_track(
        &self,
        remote: &str,
        options: &[String],
        refs: &[RefPush],
    ) -> Result<PushReport, TransportError> {
        let refspecs = Vec::from_iter(refs.iter().map(RefPush::refspec));
        let key = format!("remote.{remote}.fetch");
        let mut command = self.push_command(remote)?;
        let mut edits = Vec::new();
        for RefPush { name, old, new, .. } in refs {
            // A fetch compares no old value for a ref that is new or gone.
            if *old == Expect::Absent || new.is_none() {
                continue;
            }
            // After a push, Git respects a negative refspec only beside one with the same exact name.
            command = command.config(&key, name).config(&key, &format!("^{name}"));
            let tracking = self.tracking_refs(remote, name)?.into_iter();
            edits.extend(tracking.map(|it| RefEdit::force(it.name, *new)));
        }
        let report = self.run_push(command, remote, options, &refspecs)?;
        if report.is_ok() && !edits.is_empty() && !self.postpone_tracking(true) {
            // The push has succeeded. The next sync reports a ref that cannot move.
            let _ = self.transaction(&edits);
        }
        Ok(report)
    }
}

/// A refspec that overwrites one ref.
struct ForcedFetch<'a> {
    source: &'a str,
    destination: &'a str,
}

impl<'a> ForcedFetch<'a> {
    /// Returns `None` if any refspec has a pattern, or is not forced.
    fn parse_all(refspecs: &'a [String]) -> Option<Vec<Self>> {
        let mut all = Vec::new();
        for refspec in refspecs {
            let (source, destination) = refspec.strip_prefix('+')?.split_once(':')?;
            if source.contains('*') {
                return None;
            }
            all.push(Self {
                source,
                destination,
            });
        }
        Some(all)
    }
}
