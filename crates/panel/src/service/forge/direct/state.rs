//! Where the forge stands, as the file `mirror.json` in the panel's directory has it.

use std::path::Path;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_team::Result;
use git_quorum_team::changes::hazards::guards::lock_file_recipe;
use git_quorum_team::hints;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::hints::{ForgeAction, hint};
use super::removal::ForgeMemory;
use crate::service::forge::condition::MirrorCondition;
use crate::service::state::{StateFile, for_repair};

/// What a panel knows of its forge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MirrorState {
    /// The address of the forge. It holds no secret.
    pub url: String,
    /// The protected branch.
    pub branch: RefName,
    /// The commit that landed last.
    pub landed: Oid,
    /// Whether the forge has it, and why not.
    #[serde(flatten)]
    pub condition: MirrorCondition,
    /// When the condition began, in RFC 3339 form.
    pub since: String,
    /// The last commit that had landed and that the forge held. `None` before the first contact.
    pub mirrored: Option<Oid>,
    /// What the branch has held on the forge. Version 0.2.0 wrote only `mirrored`.
    pub(crate) memory: Option<ForgeMemory>,
    /// When the last push ended, or when a running visit began, in milliseconds since 1970.
    pub last_push: Option<i64>,
    /// Whether a landing waits for its push, because the last push is too recent. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_push_delayed: bool,
    /// The last merge of foreign commits, for a day. It may land before the owner looks.
    pub recent_merge: Option<RecentMerge>,
}

/// A merge of foreign commits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecentMerge {
    pub change: EntryId,
    /// When the panel found it under way, in milliseconds since 1970.
    pub time: i64,
}

impl MirrorState {
    /// Reads the state from a panel's directory. Returns `None` if the panel has no mirror, or has
    /// not run yet.
    pub fn read(directory: &Path) -> Result<Option<Self>> {
        Ok(Self::stored(directory)?.filter(|it| it.condition != MirrorCondition::Off))
    }

    /// Returns `None` also for a damaged file. The mirror then takes the memory for lost.
    pub(crate) fn stored(directory: &Path) -> Result<Option<Self>> {
        for_repair(StateFile::MIRROR.read(directory))
    }

    pub(crate) fn write(&self, directory: &Path) -> Result<()> {
        StateFile::MIRROR.write(directory, self)
    }

    /// Records that the panel does not push the branch any more.
    pub(crate) fn turn_off(directory: &Path) -> Result<()> {
        let condition = MirrorCondition::Off;
        match Self::read(directory)? {
            Some(state) => Self { condition, ..state }.write(directory),
            None => Ok(()),
        }
    }

    /// Records that the memory may be outdated.
    pub(crate) fn forget(directory: &Path) -> Result<()> {
        let memory = Some(ForgeMemory::Lost);
        match Self::stored(directory)? {
            Some(state) => Self { memory, ..state }.write(directory),
            None => Ok(()),
        }
    }

    /// Gives the successor of a panel the memory of its mirror.
    pub(crate) fn pass_on(old: &Path, new: &Path) -> Result<()> {
        Self::stored(old)?.map_or(Ok(()), |state| state.write(new))
    }

    /// Returns what the mirror remembers of a branch, if its address is now `url`.
    pub(crate) fn memory_of(&self, url: &str, branch: &RefName) -> ForgeMemory {
        let of_old_file = self.mirrored.map_or(ForgeMemory::Empty, ForgeMemory::Held);
        match self.memory.unwrap_or(of_old_file) {
            _ if self.branch != *branch => ForgeMemory::Empty,
            ForgeMemory::Held(commit)
                if self.url != url && self.condition != MirrorCondition::Deleted =>
            {
                ForgeMemory::HeldElsewhere(commit)
            }
            memory => memory,
        }
    }

    /// Returns whether the forge has what has landed, and refuses only refs of the ledger.
    pub(crate) fn is_only_ledger_refused(&self) -> bool {
        matches!(self.condition, MirrorCondition::Refused { .. })
            && self.mirrored == Some(self.landed)
    }

    /// Returns whether something is known to keep a new landing from the forge.
    pub(crate) fn holds_landings_back(&self) -> bool {
        self.next_step().is_some() && !self.is_only_ledger_refused()
    }

    /// Describes the condition. Untrusted words follow the first line, so print it with
    /// [`quote::continued`].
    pub fn describe(&self) -> String {
        let name = self.branch.as_str();
        let branch = RefName::shorten(name);
        let quoting = |what: &str, words: &str| {
            let lines = words.lines().map(|line| format!("\n  {}", line.trim()));
            format!("{what}:{}", String::from_iter(lines))
        };
        let foreign = format!("{branch} on the forge has commits that did not land here");
        match &self.condition {
            MirrorCondition::Current => {
                format!("the forge has {branch} at {}", self.landed.short())
            }
            MirrorCondition::Pending => format!("a push of {branch} to the forge is due"),
            MirrorCondition::Paused | MirrorCondition::Off => {
                "the mirror is paused, so nothing reaches the forge".to_owned()
            }
            MirrorCondition::Unreachable { words, .. } => {
                quoting("the forge does not respond", words)
            }
            MirrorCondition::Denied { words } => {
                quoting("the panel has no access to the forge", words)
            }
            MirrorCondition::Refused { words } if self.is_only_ledger_refused() => quoting(
                &format!("the forge has {branch}, and refuses the ledger"),
                words,
            ),
            MirrorCondition::Refused { words } => quoting("the forge refuses the push", words),
            MirrorCondition::Merging { change, .. } => {
                format!("{foreign}; {} merges them", change.short())
            }
            MirrorCondition::MergeRejected { change, .. } => {
                format!("{foreign}, and their merge {} is rejected", change.short())
            }
            MirrorCondition::Conflict { paths, .. } => {
                let conflict = format!("{foreign}, and they conflict in {}", quote::paths(paths));
                match lock_file_recipe(paths) {
                    Some(recipe) => format!("{conflict}. {recipe}"),
                    None => conflict,
                }
            }
            MirrorCondition::Unrelated { .. } => {
                format!("{branch} on the forge shares no history with {branch} here")
            }
            MirrorCondition::Rewritten { .. } => {
                format!(
                    "somebody removed commits from {branch} on the forge, and a push restores them"
                )
            }
            MirrorCondition::RewriteDecided { .. } => {
                format!("a decision rewrote {branch}, and the panel never forces a push")
            }
            MirrorCondition::Deleted => format!("somebody deleted {branch} on the forge"),
            MirrorCondition::Forgotten { .. } => format!(
                "the forge lacks commits of {branch}, and the panel cannot tell whether \
                 somebody removed them"
            ),
            MirrorCondition::Undecided => {
                format!("{branch} has a value that nobody decided, which the forge does not get")
            }
            MirrorCondition::Failed { words } => quoting("the mirror has failed", words),
        }
    }

    /// Returns what the owner does next, in her clone. `None` if all is well.
    pub(crate) fn next_step(&self) -> Option<Hint> {
        let action = match self.condition {
            MirrorCondition::Current | MirrorCondition::Pending | MirrorCondition::Off => {
                return None;
            }
            MirrorCondition::Merging { change, .. } => return Some(hints::show(change)),
            MirrorCondition::Undecided => return Some(hints::verify()),
            MirrorCondition::Unreachable { .. } => ForgeAction::Connect,
            MirrorCondition::Paused | MirrorCondition::Denied { .. } => ForgeAction::LogIn,
            MirrorCondition::Refused { .. } if self.is_only_ledger_refused() => {
                ForgeAction::AllowLedger
            }
            MirrorCondition::Refused { .. } if self.condition.is_protection() => {
                ForgeAction::AllowBranch
            }
            MirrorCondition::Refused { .. }
            | MirrorCondition::Deleted
            | MirrorCondition::Forgotten { .. }
            | MirrorCondition::Failed { .. } => ForgeAction::Push,
            MirrorCondition::MergeRejected { forge, .. } => ForgeAction::Undo(forge),
            MirrorCondition::Conflict { forge, .. } => ForgeAction::Merge(forge),
            MirrorCondition::Unrelated { forge } => ForgeAction::MergeUnrelated(forge),
            MirrorCondition::Rewritten { forge } | MirrorCondition::RewriteDecided { forge } => {
                ForgeAction::Overwrite(forge)
            }
        };
        Some(self.step(action))
    }

    /// Returns the owner's other choice if the forge has lost commits, or will never take them: to
    /// remove them here too.
    pub(crate) fn other_step(&self) -> Option<Hint> {
        match self.condition {
            MirrorCondition::Rewritten { forge }
            | MirrorCondition::Forgotten { forge: Some(forge) } => {
                Some(self.step(ForgeAction::Follow(forge)))
            }
            _ if self.condition.is_protection() || self.is_only_ledger_refused() => None,
            MirrorCondition::Refused { .. } => Some(self.step(ForgeAction::Follow(self.mirrored?))),
            _ => None,
        }
    }

    fn step(&self, action: ForgeAction) -> Hint {
        hint(action, &self.url, &self.branch, self.landed)
    }
}
