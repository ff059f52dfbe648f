//! What a reviewer must know about a proposal, and cannot see in its patch.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::store::{DecidedAncestor, NamedCommit};
use schemars::JsonSchema;
use serde::Serialize;

use super::base::decided_ancestor;
use super::doubted_base::{DoubtedBase, approved_start};
use super::unchecked::Unchecked;
use crate::changes::standing::proposal::{ForcedMove, ProposalState, ProposalView};
use crate::changes::versions::replacements::replaced_changes;
use crate::error::Result;
use crate::list::{Bounded, SHOWN};
use crate::session::Session;

/// What a reviewer must know about a proposal, and cannot see in its patch.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Background {
    /// The undecided move that the proposal accepts. Files and patch then start before that move.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepts: Option<ForcedMove>,
    /// The undecided changes whose commits would land with it. Those with rejections come first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contains: Option<Bounded<ContainedChange>>,
    /// The commit that a tag or a new ref names. Absent if the commit is not here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target: Option<NamedCommit>,
    /// The decided commit on which a new ref builds. Files and patch then start there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub builds_on: Option<DecidedAncestor>,
    /// A decision below it that does not count as approved. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubted: Option<DoubtedBase>,
    /// What could not be found out. Absent if all could be read.
    #[serde(default, skip_serializing_if = "Unchecked::is_empty")]
    pub unchecked: Unchecked,
}

/// An undecided change inside another one.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ContainedChange {
    /// The id of its first version.
    pub change_id: EntryId,
    /// How far it is.
    pub state: ProposalState,
    /// Members whose latest review rejects it.
    pub rejections: BTreeSet<MemberName>,
    /// Whether the proposal is a revision of it.
    pub is_revised: bool,
}

impl Background {
    /// Finds the background of a proposal, as far as its commits are here.
    pub fn of(session: &Session, view: &ProposalView) -> Result<Self> {
        let revised = Vec::from_iter(replaced_changes(&session.loaded.tally, view.change_id));
        let doubted = DoubtedBase::of(session, view)?;
        let mut unchecked = Unchecked::default();
        let inside = unchecked.or_empty(
            "whether it contains other changes",
            session
                .loaded
                .changes_inside(view.id, approved_start(doubted, view)),
        );
        let mut changes = Vec::new();
        for change_id in inside {
            let other = session.view(session.latest_version(change_id))?;
            changes.push(ContainedChange {
                change_id,
                state: other.state,
                rejections: other.rejections,
                is_revised: other.state == ProposalState::Withdrawn && revised.contains(&change_id),
            });
        }
        changes.sort_by_key(|change| change.rejections.is_empty());
        let mut background = Self {
            accepts: view.accepts,
            contains: (!changes.is_empty()).then(|| Bounded::first(changes, SHOWN)),
            target: session.loaded.named_commit(view.id),
            builds_on: None,
            doubted,
            unchecked,
        };
        if !background.starts_before_doubt() {
            background.builds_on = decided_ancestor(session, view);
        }
        Ok(background)
    }

    /// Returns the value at which the whole patch of the proposal starts.
    pub fn patch_start(&self, view: &ProposalView) -> Option<Oid> {
        approved_start(self.doubted, view).or(self.builds_on.as_ref().map(|it| it.commit))
    }

    /// Returns whether files and patch start before a decision that does not count as approved.
    pub(crate) fn starts_before_doubt(&self) -> bool {
        self.doubted.is_some_and(|it| it.is_in_patch)
    }

    /// Returns what its reader must be warned of, a sentence each.
    pub fn warnings(&self) -> Vec<String> {
        let doubt = self.doubted.iter().map(DoubtedBase::warning);
        doubt.chain(self.unchecked.sentences().to_vec()).collect()
    }

    /// Returns whether the proposal only gives a new name to a commit that a quorum has decided.
    /// `from` is the value that it replaces.
    pub fn names_decided_commit(&self, from: Option<Oid>) -> bool {
        from.is_none()
            && !self.starts_before_doubt()
            && self
                .target
                .as_ref()
                .is_some_and(|it| it.decided_for.is_some())
    }
}
