//! The plan of a branch, as its author reads it.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::workspace::commits::changes_below;
use crate::{Result, Session};

/// What `propose` does with the changes of a branch.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct PlanView {
    /// Your changes in the branch, from the bottom up. Without --dry-run, absent if the branch is one
    /// change that replaces at most one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub levels: Vec<LevelView>,
    /// The undecided changes of this branch that are no part of it any more. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_behind: Vec<LeftBehind>,
}

/// A run of commits that is one change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LevelView {
    /// What becomes of it.
    pub action: LevelAction,
    /// The change. With --dry-run, absent unless it is kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change_id: Option<EntryId>,
    /// Its title.
    pub title: String,
    /// Its last commit in your branch.
    pub commit: Oid,
    /// The changes that it replaces. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaces: Vec<EntryId>,
}

/// What becomes of a level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LevelAction {
    /// Its change stays, with its approvals.
    Keep,
    /// A new proposal replaces its change.
    Revise,
    /// It becomes a new change.
    New,
}

/// A change that stays undecided, although the branch that proposed it has gone on without it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LeftBehind {
    /// The change.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// Whether it lands if members approve it, without anything from you.
    pub can_land: bool,
}

impl PlanView {
    /// Returns a line for each level that is revised, except for a top one that replaces one change.
    pub fn touched_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (index, level) in self.levels.iter().enumerate() {
            let is_top = index + 1 == self.levels.len();
            if level.replaces.len() > usize::from(is_top) {
                lines.push(level.line());
            }
        }
        lines
    }
}

impl LevelView {
    pub fn line(&self) -> String {
        let title = Untrusted(&self.title).quoted();
        let old = with_and(self.replaces.iter().map(|it| it.short()));
        let commit = self.commit.short();
        match (self.action, self.change_id) {
            (LevelAction::Keep, Some(id)) => format!("keep {} {title}", id.short()),
            (LevelAction::Revise, Some(id)) => format!("revised {old} as {} {title}", id.short()),
            (LevelAction::Revise, None) => format!("revise {old} {title} with commit {commit}"),
            _ => format!("new {title} with commit {commit}"),
        }
    }
}

impl LeftBehind {
    /// Returns `None` if the change is decided or withdrawn by now. One that is built on a `replaced`
    /// change cannot land.
    pub(super) fn of(session: &Session, id: EntryId, replaced: &[EntryId]) -> Result<Option<Self>> {
        let view = session.change_view(id)?;
        if view.change_id != id || !(view.is_under_way() || view.state.is_lost()) {
            return Ok(None);
        }
        let has_obstacle = view
            .status
            .stack
            .as_ref()
            .is_some_and(|it| it.obstacle.is_some());
        let loses_lower = changes_below(session, id)?
            .iter()
            .any(|it| replaced.contains(it));
        Ok(Some(Self {
            change_id: id,
            can_land: view.is_under_way()
                && !has_obstacle
                && !loses_lower
                && !view.status.waits_for_author(),
            title: view.title,
        }))
    }

    pub fn warning(&self) -> String {
        let id = self.change_id.short();
        let title = Untrusted(&self.title).quoted();
        let fate = if self.can_land {
            "It stays open, and can still land"
        } else {
            "It stays undecided, but cannot land as it is"
        };
        format!(
            "Your branch has gone on without its change {id} {title}. {fate}. If you no longer want \
             it, run: git quorum withdraw {id}"
        )
    }
}
