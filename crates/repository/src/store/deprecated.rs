//! Names that an earlier release offered, with their old signatures. New code does not use them.

use std::collections::BTreeMap;
use std::io;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, RefProposal};

use super::append::{AppendError, Appender, NewEntry};
use super::changes::batch::MergedParts;
use super::changes::changed_paths::{ChangedPaths, ChangedSince};
use super::changes::renewal::RenewalCommit;
use super::read::loaded::Loaded;
use super::sync::exchange::ExchangeError;
use super::sync::push::push_own;
use super::sync::push_outcome::PushOutcome;
use super::sync::ref_update::RefUpdate;
use crate::repo::{IsolatedCommand, Objects, Ran, Repo, RepoError};

/// The parts of a batch, and its last merge.
#[deprecated(note = "use `MergedParts`")]
pub type Train = MergedParts;

/// Makes the merges of a batch on `from`. Leaves out the parts whose files need a line by line
/// merge. Returns `None` if fewer than two parts remain.
#[deprecated(note = "use `merge_parts`")]
pub fn make_train(
    (tally, objects): (&Tally, &Objects),
    _repo: &Repo,
    from: Oid,
    parts: &[EntryId],
) -> Result<Option<MergedParts>, RepoError> {
    let mut batch = MergedParts {
        parts: Vec::new(),
        to: from,
    };
    for id in parts {
        if let Some(change) = tally.ref_change(*id)
            && let Some(commit) = RenewalCommit::new(objects, *id, change, batch.to)?
            && let Some(merged) = commit.store(objects)?
            && objects.change_digest(Some(batch.to), Some(merged))? == change.change
        {
            batch.parts.push(*id);
            batch.to = merged;
        }
    }
    if batch.parts.len() < 2 {
        return Ok(None);
    }
    Ok(Some(batch))
}

/// Returns whether a path of a proposal meets a path that changed since, up to the decision `base`.
#[deprecated(note = "use `Carrier::conflicts`, which also merges lines")]
pub fn meets_later_change(
    (tally, objects): (&Tally, &Objects),
    change: &RefProposal,
    base: EntryId,
) -> Result<bool, RepoError> {
    let files = objects.changed_files(change.from, change.to)?;
    let mut since = ChangedSince::until(base, (tally, objects));
    let Some(passed) = since.changes(change, None)? else {
        return Ok(!files.is_empty());
    };
    let own = ChangedPaths::of(files);
    Ok(passed.since.iter().any(|paths| own.meets_any(paths)))
}

/// Pushes the genesis, the member's lane and its proposals, together with `updates`.
#[deprecated(note = "use `push_own`")]
pub fn push(
    repo: &Repo,
    loaded: &mut Loaded,
    remote: &str,
    remote_refs: &mut BTreeMap<String, Oid>,
    member: Option<&MemberName>,
    updates: &[RefUpdate],
) -> Result<PushOutcome, ExchangeError> {
    push_own(repo, loaded, remote, remote_refs, member, updates)
}

impl Appender {
    /// Signs an entry, and appends it to the member's lane.
    #[deprecated(note = "use `Appender::sign_and_store`")]
    pub fn append(
        &mut self,
        repo: &Repo,
        loaded: &mut Loaded,
        entry: NewEntry<'_>,
    ) -> Result<EntryIndex, AppendError> {
        self.sign_and_store(repo, loaded, entry)
    }
}

impl ChangedPaths {
    /// Adds the paths of another change.
    #[deprecated(note = "compare with each change by `ChangedPaths::meets_any`")]
    pub fn add(&mut self, other: Self) {
        let mut files = std::mem::take(self).files;
        files.extend(other.files);
        files.sort_by(|a, b| a.path.cmp(&b.path));
        *self = Self::of(files);
    }
}

impl Objects {
    /// Runs a command on the files of a commit. `output` receives what the command prints.
    ///
    /// # Errors
    /// If the files cannot be written, or the command cannot be started.
    #[deprecated(note = "use `Objects::prepare` and `Prepared::run`")]
    pub fn run_on(
        &self,
        commit: Oid,
        request: &IsolatedCommand,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ran, RepoError> {
        let prepared = self.prepare(commit, &request.scratch)?;
        prepared
            .run(request, output)
            .map_err(|error| RepoError::Io {
                path: request.command.first().cloned().unwrap_or_default().into(),
                source: io::Error::other(error),
            })
    }
}
