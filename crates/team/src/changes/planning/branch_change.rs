//! Which change belongs to the branch that an author works on.
//!
//! Several agents may propose as one member, each on a branch of its own. So the ledger cannot say
//! whose a change is, and the clone keeps a record for each branch.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;

use super::propose_request::Target;
use crate::changes::workspace::stack_files::{BranchRecord, StackFiles};
use crate::changes::workspace::worktree_mark::own_mark;
use crate::session::Session;
use crate::{Code, Error, Result, hints};

pub(crate) const BRANCHES: &str = "refs/heads/";

/// What a run of `propose` leaves in the record of its branch.
pub(crate) struct Remembered {
    /// The record that the run has found.
    pub before: Option<BranchRecord>,
    pub change: EntryId,
    /// The value of `-m`.
    pub title: Option<String>,
    /// The new changes below that one.
    pub lower_revisions: Vec<EntryId>,
    /// The changes that the branch has as they were proposed.
    pub kept: Vec<EntryId>,
    pub dropped: Vec<EntryId>,
}

/// A branch or a detached `HEAD`, and its commit.
#[derive(Debug, Clone, Eq)]
pub struct Head {
    /// The full name of the branch. Without a branch, a name for the working tree.
    name: String,
    pub tip: Oid,
    /// The revision from which the commit was counted back, such as `HEAD` for `HEAD~2`.
    start: String,
}

/// It does not matter how she has named it.
impl PartialEq for Head {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name && self.tip == other.tip
    }
}

impl Head {
    /// Returns `None` if the revision names no commit.
    pub fn read(repo: &Repo, revision: &str) -> Result<Option<Self>> {
        let Some(tip) = repo.resolve(revision)? else {
            return Ok(None);
        };
        let named = format!("{BRANCHES}{}", RefName::shorten(revision));
        let name = if matches!(revision, "HEAD" | "@") {
            repo.head()?.unwrap_or_else(|| detached_name(repo))
        } else if git_quorum_repository::repo::valid_ref_name(&named)
            && repo.read(&named)? == Some(tip)
        {
            named
        } else {
            tip.to_string()
        };
        let start = revision.split(['~', '^']).next().unwrap_or(revision);
        Ok(Some(Self {
            name,
            tip,
            start: start.to_owned(),
        }))
    }

    /// Returns a branch as it will be at a commit. `name` is its full name.
    pub(crate) fn of_branch(name: String, tip: Oid) -> Self {
        Self {
            start: name.clone(),
            name,
            tip,
        }
    }

    /// Returns whether its commit depends on what is checked out.
    pub(crate) fn follows_head(&self) -> bool {
        matches!(self.start.as_str(), "HEAD" | "@")
    }

    /// Returns the branch or the detached `HEAD` of which a commit such as `HEAD~` is the lower part.
    pub(super) fn whole(&self, session: &Session) -> Result<Option<Self>> {
        if self.is_branch_or_head() {
            return Ok(None);
        }
        for revision in [self.start.as_str(), "HEAD"] {
            if let Some(whole) = Self::read(&session.repo, revision)?
                && whole.is_branch_or_head()
                && session.has_ancestor(whole.tip, self.tip)?
            {
                return Ok(Some(whole));
            }
        }
        Ok(None)
    }

    /// Reads what a request proposes. Returns `None` for a rewrite or a deletion too.
    pub fn of_target(repo: &Repo, target: &Target) -> Result<Option<Self>> {
        match target {
            Target::Commit(revision) | Target::Merge(revision) => Self::read(repo, revision),
            Target::Rewrite(_) | Target::Delete => Ok(None),
        }
    }

    /// Returns its commit as of now. `None` if the branch is gone, or `HEAD` is no longer detached.
    pub(crate) fn present_tip(&self, repo: &Repo) -> Result<Option<Oid>> {
        if !self.is_detached() {
            return Ok(repo.read(&self.name)?);
        }
        match Self::read(repo, "HEAD")? {
            Some(head) if head.name == self.name => Ok(Some(head.tip)),
            _ => Ok(None),
        }
    }

    /// Records what was proposed from here, so that the next `propose` goes on with it.
    pub(crate) fn remember(&self, session: &Session, proposed: Remembered) -> Result<()> {
        let files = StackFiles::of(session);
        if let Some(mut other) = files.branch(&self.name)?
            && self.is_namesake(session, &other)?
        {
            // Its change still needs a record, to be offered to another agent.
            let name = RefName::shorten(&other.name);
            other.name = format!("earlier {name} ({})", other.change.short());
            files.save_branch(&other)?;
        }
        let mut ids = proposed.lower_revisions;
        let mut dropped = BTreeSet::from_iter(proposed.dropped);
        if let Some(record) = proposed.before {
            ids.extend(record.earlier);
            ids.push(record.change);
            dropped.extend(record.dropped);
        }
        let tally = &session.loaded.tally;
        let mut earlier = BTreeSet::new();
        for id in ids {
            let id = files.present_id(id)?;
            let is_undecided = match files.get(id)? {
                Some(stacked) => stacked.is_waiting(),
                None => !tally.is_withdrawn(id) && !tally.was_decided(id),
            };
            if is_undecided && id != proposed.change {
                earlier.insert(id);
            }
        }
        dropped.retain(|it| earlier.contains(it) && !proposed.kept.contains(it));
        files.save_branch(&BranchRecord {
            name: self.name.clone(),
            tip: self.tip,
            change: proposed.change,
            title: proposed.title,
            worktree: session.repo.worktree_git_dir().canonicalize().ok(),
            mark: own_mark(&session.repo)?,
            earlier,
            dropped,
        })
    }

    /// Returns its commit when a change was last proposed from here. `None` if that was another change.
    pub(crate) fn tip_in_change(&self, session: &Session, change: EntryId) -> Result<Option<Oid>> {
        let record = StackFiles::of(session).branch(&self.name)?;
        Ok(record.filter(|it| it.change == change).map(|it| it.tip))
    }

    /// Returns the change that was last proposed from here, unless it is decided or withdrawn.
    pub(crate) fn unsettled_change(&self, session: &Session) -> Result<Option<EntryId>> {
        let Some(record) = self.record(session)? else {
            return Ok(None);
        };
        let view = session.change_view(record.change)?;
        Ok((view.is_under_way() || view.state.is_lost()).then_some(view.change_id))
    }

    /// Returns `false` for any other revision, such as the id of a commit.
    pub(crate) fn is_branch_or_head(&self) -> bool {
        self.name != self.tip.to_string()
    }

    /// Returns the full name of the branch, or a name for a detached `HEAD` or a commit.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the step that checks it out.
    pub(crate) fn switch_step(&self) -> Hint {
        let branch = self.name.strip_prefix(BRANCHES);
        hints::switch_back(
            &branch.map_or_else(|| self.tip.to_string(), str::to_owned),
            branch.is_none(),
        )
    }

    /// Returns what was last proposed from here, also under an earlier name or before the branch was made.
    pub(super) fn record(&self, session: &Session) -> Result<Option<BranchRecord>> {
        let files = StackFiles::of(session);
        let mut record = files.branch(&self.name)?;
        if record.is_none() && !self.is_detached() {
            for name in session.repo.earlier_names(&self.name)? {
                record = record.or(files.branch(&name)?);
            }
            if record.is_none()
                && let Some(detached) = files.branch(&detached_name(&session.repo))?
            {
                // Git gives the first value of a branch for a time before its creation.
                let first = session
                    .repo
                    .resolve(&format!("{}@{{1980-01-01}}", self.name))?;
                record = (first == Some(detached.tip)).then_some(detached);
            }
        }
        match record {
            Some(other) if self.is_namesake(session, &other)? => Ok(None),
            _ => Ok(record),
        }
    }

    /// Returns whether a record only shares its name with this branch or `HEAD`: another working tree
    /// has made it, and this one has never had its commit.
    fn is_namesake(&self, session: &Session, record: &BranchRecord) -> Result<bool> {
        let repo = &session.repo;
        if record.is_from(repo) || session.has_ancestor(self.tip, record.tip)? {
            return Ok(false);
        }
        let name = if self.is_detached() {
            "HEAD"
        } else {
            &self.name
        };
        Ok(!repo.has_been_at(name, record.tip)?)
    }

    pub(super) fn is_detached(&self) -> bool {
        !self.name.starts_with(BRANCHES)
    }
}

/// Returns the repository in which a target keeps its commit, because the author may go on working
/// while her command waits for the key.
pub fn pin_target(repo: &Repo, target: &Target) -> Result<Repo> {
    match target {
        Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision) => {
            Ok(repo.pinning(revision)?)
        }
        Target::Delete => Ok(repo.clone()),
    }
}

/// The error for a `HEAD` that may have only a part of the author's work.
pub fn stopped_halfway() -> Error {
    let message = "A merge, a rebase, a cherry-pick or a revert has stopped halfway here, so \
                   nothing was proposed.";
    let advice = "finish it as `git status` says, and run the same command again";
    Error::new(Code::MergeConflict, message).hint(advice)
}

fn detached_name(repo: &Repo) -> String {
    let worktree = repo.worktree_git_dir().file_name().unwrap_or_default();
    format!("HEAD of {}", worktree.display())
}
