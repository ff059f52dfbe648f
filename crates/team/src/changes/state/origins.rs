//! Where the changes of a clone were proposed. The agents in its working trees can be one member, so
//! only the branch tells whose a change is.

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::EntryId;

use super::dormant::Dormant;
use super::former_members::present_name;
use super::proposal::ProposalView;
use super::status::Origin;
use crate::changes::proposing::stack_files::{BranchRecord, StackFiles};
use crate::{Bounded, Result, Session};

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
        let head = repo.head()?;
        let here = repo.worktree_git_dir().canonicalize().ok();
        let files = StackFiles::of(session);
        let mut records = files.branches()?;
        if !is_panel {
            records = undecided_of_member(session, records)?;
        }
        let mut checked_out = BTreeMap::new();
        if records.iter().any(|it| Some(&it.name) != head.as_ref()) {
            checked_out.extend(repo.checked_out()?);
        }
        // A change that was taken over has two records, and the last one here counts.
        records.sort_by_cached_key(|it| {
            (
                it.worktree
                    .as_ref()
                    .is_some_and(|path| repo.has_working_tree(path)),
                RefName::shorten(&it.name).starts_with(TAKEN_OVER),
            )
        });
        let earlier = records
            .iter()
            .flat_map(|it| it.earlier.iter().map(move |id| (*id, it)));
        for (id, record) in earlier.chain(records.iter().map(|it| (it.change, it))) {
            // A branch that nobody has checked out stays with the working tree that proposed it.
            let is_other = match checked_out.get(&record.name) {
                Some(top) if top.join(".git").exists() => true,
                _ => {
                    let worktree = record.worktree.as_ref();
                    record.worktree != here && worktree.is_some_and(|it| repo.has_working_tree(it))
                }
            };
            let origin = Origin {
                branch: RefName::shorten(&record.name).to_owned(),
                is_elsewhere: is_other && head.as_ref() != Some(&record.name),
            };
            // Any agent's sync can propose a stacked change, which gives it a new id.
            origins.0.insert(files.present_id(id)?, origin.clone());
            origins.0.insert(id, origin);
        }
        if !is_panel {
            origins.0.retain(|_, it| it.is_elsewhere);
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
        self.0.get(&change).is_some_and(|it| it.is_elsewhere)
    }

    /// Returns whether two changes both belong to this working tree, or both to others.
    pub(crate) fn are_together(&self, one: EntryId, other: EntryId) -> bool {
        self.is_elsewhere(one) == self.is_elsewhere(other)
    }

    /// Returns the rejected, stale and superseded changes that a member should take up here.
    pub(crate) fn lost_here(
        &self,
        session: &Session,
        member: &MemberName,
        limit: usize,
        dormant: Dormant,
    ) -> Result<Bounded<ProposalView>> {
        session.lost_changes(limit, dormant, |it| {
            present_name(&session.loaded.tally, &it.author) == Some(member)
                && !self.is_elsewhere(session.change_id(it.id))
        })
    }
}

/// Returns the records of the branches from which the member has an undecided change.
fn undecided_of_member(session: &Session, all: Vec<BranchRecord>) -> Result<Vec<BranchRecord>> {
    let tally = &session.loaded.tally;
    let files = StackFiles::of(session);
    let member = session.member()?;
    let mut own = Vec::new();
    for record in all {
        let id = files.present_id(record.change)?;
        let author = match tally.proposal(id) {
            Some(_) if tally.was_decided(id) && record.earlier.is_empty() => None,
            Some(proposal) => Some(proposal.author.clone()),
            None => files.get(id)?.map(|it| it.member),
        };
        if author.is_some() && author == member {
            own.push(record);
        }
    }
    Ok(own)
}
