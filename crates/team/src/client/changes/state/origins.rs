//! Where the changes of a panel's author were proposed. All agents of her clone are one member, so
//! only the working tree tells whose a change is.

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::EntryId;

use super::dormant::Dormant;
use super::former_members::present_name;
use super::proposal::ProposalView;
use super::status::Origin;
use crate::client::changes::proposing::stack_files::{StackFiles, Stage};
use crate::client::{Bounded, Result, Session};

/// How the name of a branch begins on which an agent takes over a change.
pub(crate) const TAKEN_OVER: &str = "change-";

/// The origins of changes, by their change ids.
#[derive(Default)]
pub struct Origins(BTreeMap<EntryId, Origin>);

impl Origins {
    /// Finds none in other clones, whose working trees may belong to members that review each other.
    pub fn of(session: &Session) -> Result<Self> {
        let (repo, mut origins) = (&session.repo, Self::default());
        if !session.is_author_of_panel() {
            return Ok(origins);
        }
        let (head, here) = (repo.head()?, repo.worktree_git_dir().canonicalize().ok());
        let files = StackFiles::of(session);
        let mut records = files.branches()?;
        // A change that was taken over has two records, and the last one here counts.
        records.sort_by_cached_key(|it| {
            (
                it.worktree
                    .as_ref()
                    .is_some_and(|path| repo.has_working_tree(path)),
                RefName::shorten(&it.name).starts_with(TAKEN_OVER),
            )
        });
        for record in records {
            let is_other = record.worktree != here
                && record.worktree.is_some_and(|it| repo.has_working_tree(&it));
            let origin = Origin {
                branch: RefName::shorten(&record.name).to_owned(),
                is_elsewhere: is_other && head != Some(record.name),
            };
            // Any agent's sync can propose a stacked change, which gives it a new id.
            if let Some(stacked) = files.get(record.change)?
                && let Stage::Proposed(id) = stacked.stage
            {
                origins.0.insert(id, origin.clone());
            }
            origins.0.insert(record.change, origin);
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

    /// Returns whether another working tree has proposed a change, and this one has not taken its branch.
    pub fn is_elsewhere(&self, change: EntryId) -> bool {
        self.0.get(&change).is_some_and(|it| it.is_elsewhere)
    }

    /// Returns the rejected, stale and superseded changes that a member should take up here.
    pub fn lost_here(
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
