//! Where the changes of a clone were proposed. The agents in its working trees can be one member, so
//! only the branch tells whose a change is.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;

use super::proposal::ProposalView;
use super::status::Origin;
use crate::changes::workspace::stack_files::{BranchRecord, StackFiles};
use crate::{Result, Session};

/// How the name of a branch begins on which an agent takes over a change.
pub(crate) const TAKEN_OVER: &str = "change-";

/// The origins of changes, by their change ids.
#[derive(Default)]
pub struct Origins(BTreeMap<EntryId, Origin>);

impl Origins {
    /// In a team's clone, knows only the member's own changes in other working trees. The rest may
    /// belong to members that review each other.
    pub fn of(session: &Session) -> Result<Self> {
        let repo = &session.repo;
        let is_panel = session.is_author_of_panel();
        let mut origins = Self::default();
        let has_other_worktrees =
            repo.is_linked_worktree() || repo.git_dir().join("worktrees").exists();
        if !is_panel && !has_other_worktrees {
            return Ok(origins);
        }
        let files = StackFiles::of(session);
        let mut records = files.branches()?;
        if !is_panel {
            records = records_of_member(session, records)?;
        }
        let worktrees = Worktrees::read(session, &records)?;
        // A change that was taken over has two records, and the last one here counts.
        records.sort_by_cached_key(|it| {
            (
                it.living_worktree(repo).is_some(),
                RefName::shorten(&it.name).starts_with(TAKEN_OVER),
            )
        });
        let earlier = records
            .iter()
            .flat_map(|it| it.earlier.iter().map(move |id| (*id, it)));
        for (id, record) in earlier.chain(records.iter().map(|it| (it.change, it))) {
            let present = files.present_id(id)?;
            let origin = Origin {
                branch: RefName::shorten(&record.name).to_owned(),
                other_worktree: worktrees.other_owner(record, present)?,
            };
            // Any agent's sync can propose a stacked change, which gives it a new id.
            origins.0.insert(present, origin.clone());
            origins.0.insert(id, origin);
        }
        if !is_panel {
            origins.0.retain(|_, it| it.other_worktree.is_some());
        }
        Ok(origins)
    }

    /// Adds its origin to the view of a change.
    pub fn label(&self, mut view: ProposalView) -> ProposalView {
        if let Some(origin) = self.0.get(&view.change_id) {
            view.status.origin = Some(origin.clone());
        }
        view
    }

    /// Returns the short name of a change's branch, or a name for a detached `HEAD`.
    pub fn branch(&self, change: EntryId) -> Option<&str> {
        Some(&self.0.get(&change)?.branch)
    }

    /// Returns whether a change belongs to another working tree.
    pub fn is_elsewhere(&self, change: EntryId) -> bool {
        self.other_worktree(change).is_some()
    }

    /// Returns the top directory of that working tree.
    pub(crate) fn other_worktree(&self, change: EntryId) -> Option<&Path> {
        self.0.get(&change)?.other_worktree.as_deref()
    }

    /// Returns whether two changes both belong to this working tree, or both to others.
    pub(crate) fn are_together(&self, one: EntryId, other: EntryId) -> bool {
        self.is_elsewhere(one) == self.is_elsewhere(other)
    }
}

/// The working trees of a clone, as one of them sees them.
struct Worktrees<'a> {
    session: &'a Session,
    /// The branch of this one.
    head: Option<String>,
    /// The top directories of those that still exist, by their branches.
    checked_out: BTreeMap<String, PathBuf>,
}

impl<'a> Worktrees<'a> {
    /// Reads as much as these records need.
    fn read(session: &'a Session, records: &[BranchRecord]) -> Result<Self> {
        let repo = &session.repo;
        let head = repo.head()?;
        let mut checked_out = BTreeMap::new();
        if records.iter().any(|it| Some(&it.name) != head.as_ref()) {
            checked_out.extend(repo.checked_out()?);
            checked_out.retain(|_, top| top.join(".git").exists());
        }
        Ok(Self {
            session,
            head,
            checked_out,
        })
    }

    /// Returns the top directory of the other working tree to which a change of a record belongs.
    /// `None` if it belongs to this one, or if any of them may go on with it.
    fn other_owner(&self, record: &BranchRecord, change: EntryId) -> Result<Option<PathBuf>> {
        // An agent that takes a change over has it before it proposes for the first time.
        let taken_over = format!("refs/heads/{TAKEN_OVER}{}", change.short());
        for branch in [&taken_over, &record.name] {
            if self.head.as_ref() == Some(branch) {
                return Ok(None);
            }
            if let Some(top) = self.checked_out.get(branch) {
                return Ok(Some(top.clone()));
            }
        }
        // A branch that nobody has checked out stays with the working tree that proposed it.
        let repo = &self.session.repo;
        let Some(git_dir) = &record.worktree else {
            return Ok(None);
        };
        if record.is_from(repo) {
            return Ok(None);
        }
        let top = repo.top_of(git_dir);
        let tally = &self.session.loaded.tally;
        // Nobody inherits finished work. A clearance can still be revoked.
        if tally.was_decided(change) && !tally.is_for_forge(change) {
            return Ok(Some(top));
        }
        let is_gone = record.living_worktree(repo).is_none()
            || (tally.is_unsettled(change) && self.is_deleted(&record.name, &top)?);
        Ok((!is_gone).then_some(top))
    }

    /// Returns whether a branch is gone, and the working tree at `top` has not just renamed it.
    fn is_deleted(&self, branch: &str, top: &Path) -> Result<bool> {
        let repo = &self.session.repo;
        if !branch.starts_with("refs/heads/") || repo.read(branch)?.is_some() {
            return Ok(false);
        }
        for (present, _) in self.checked_out.iter().filter(|(_, it)| *it == top) {
            // A branch without commits has no log.
            if repo.read(present)?.is_some()
                && repo.earlier_names(present)?.iter().any(|it| it == branch)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Returns the records of the branches from which this working tree's member has proposed.
fn records_of_member(session: &Session, all: Vec<BranchRecord>) -> Result<Vec<BranchRecord>> {
    let files = StackFiles::of(session);
    let member = session.member()?;
    let mut own = Vec::new();
    for record in all {
        let id = files.present_id(record.change)?;
        let author = match session.loaded.tally.proposal(id) {
            Some(proposal) => Some(proposal.author.clone()),
            None => files.get(id)?.map(|it| it.member),
        };
        if author.is_some() && author == member {
            own.push(record);
        }
    }
    Ok(own)
}
