//! Where the forge stands, as the file `mirror.json` in the panel's directory has it.

use std::mem::discriminant;
use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::charter::RefName;
use crate::client::file::{load_json, save_json};
use crate::client::{ForgeAction, ForgeStep, NextStep, Result};
use crate::id::{EntryId, Oid};
use crate::quote;

const FILE: &str = "mirror.json";

/// What a panel knows of its forge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct MirrorState {
    /// The address of the forge. It holds no secret.
    pub url: String,
    /// The protected branch.
    pub branch: RefName,
    /// The commit that landed last.
    pub landed: Oid,
    /// Whether the forge has it, and why not.
    #[serde(flatten)]
    pub condition: Condition,
    /// When the condition began, in RFC 3339 form.
    pub since: String,
    /// The last commit that had landed and that the forge held. `None` before the first contact.
    pub mirrored: Option<Oid>,
    /// When the last push ended, or when a running visit began, in milliseconds since 1970.
    pub last_push: Option<i64>,
    /// The last merge of foreign commits, for a day. It may land before the owner looks.
    pub recent_merge: Option<RecentMerge>,
}

/// A merge of foreign commits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct RecentMerge {
    pub change: EntryId,
    /// When the panel found it under way, in milliseconds since 1970.
    pub time: i64,
}

/// Whether the forge has what has landed, and why not.
///
/// `forge` is the commit that the branch has there. `words` are untrusted text of the forge or of git.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub(crate) enum Condition {
    /// The forge has what has landed.
    Current,
    /// A push is due, and nothing is known against it.
    Pending,
    /// The settings pause the mirror.
    Paused,
    /// The forge does not respond, or limits the rate of requests.
    Unreachable { words: String },
    /// The panel cannot log in, may not write, or does not trust the host.
    Denied { words: String },
    /// The forge refuses the push, for its content or because it protects the branch.
    Refused { words: String },
    /// The forge has foreign commits, and this change merges them.
    Merging { forge: Oid, change: EntryId },
    /// A reviewer or a check rejects the merge.
    MergeRejected { forge: Oid, change: EntryId },
    /// The foreign commits conflict with what has landed.
    Conflict { forge: Oid, paths: Vec<String> },
    /// The branch of the forge shares no history with what has landed.
    Unrelated { forge: Oid },
    /// Somebody has removed commits from the forge that it held.
    Rewritten { forge: Oid },
    /// A decision has removed commits that the forge still holds.
    RewriteDecided { forge: Oid },
    /// The forge held the branch, and has lost it.
    Deleted,
    /// Somebody moved the branch past the gate. Its value is not published.
    Undecided,
    /// Something failed on this machine.
    Failed { words: String },
}

impl MirrorState {
    /// Reads the state from a panel's directory. Returns `None` if the panel has no mirror, or has
    /// not run yet.
    pub fn read(directory: &Path) -> Option<Self> {
        load_json(&directory.join(FILE))
    }

    pub(super) fn write(&self, directory: &Path) -> Result<()> {
        save_json(&directory.join(FILE), self)
    }

    /// Removes the state of a mirror that the settings no longer have.
    pub(super) fn remove(directory: &Path) {
        // Most panels never had the file.
        let _ = std::fs::remove_file(directory.join(FILE));
    }

    /// Describes the condition. Untrusted words follow the first line, so print it with
    /// [`quote::continued`].
    pub fn describe(&self) -> String {
        let name = self.branch.as_str();
        let branch = name.strip_prefix("refs/heads/").unwrap_or(name);
        let quoting = |what: &str, words: &str| {
            let lines = words.lines().map(|line| format!("\n  {}", line.trim()));
            format!("{what}:{}", String::from_iter(lines))
        };
        let foreign = format!("{branch} on the forge has commits that did not land here");
        match &self.condition {
            Condition::Current => format!("the forge has {branch} at {}", self.landed.short()),
            Condition::Pending => format!("a push of {branch} to the forge is due"),
            Condition::Paused => "the mirror is paused, so nothing reaches the forge".to_owned(),
            Condition::Unreachable { words } => quoting("the forge does not respond", words),
            Condition::Denied { words } => quoting("the panel has no access to the forge", words),
            Condition::Refused { words } => quoting("the forge refuses the push", words),
            Condition::Merging { change, .. } => {
                format!("{foreign}; {} merges them", change.short())
            }
            Condition::MergeRejected { change, .. } => {
                format!("{foreign}, and their merge {} is rejected", change.short())
            }
            Condition::Conflict { paths, .. } => {
                format!("{foreign}, and they conflict in {}", quote::paths(paths))
            }
            Condition::Unrelated { .. } => {
                format!("{branch} on the forge shares no history with {branch} here")
            }
            Condition::Rewritten { .. } => {
                format!("somebody removed commits from {branch} on the forge")
            }
            Condition::RewriteDecided { .. } => {
                format!("a decision rewrote {branch}, and the panel never forces a push")
            }
            Condition::Deleted => format!("somebody deleted {branch} on the forge"),
            Condition::Undecided => {
                format!("{branch} has a value that nobody decided, which the forge does not get")
            }
            Condition::Failed { words } => quoting("the mirror has failed", words),
        }
    }

    /// Returns what the owner does next, in her clone. `None` if all is well.
    pub fn next_step(&self) -> Option<NextStep> {
        let action = match self.condition {
            Condition::Current | Condition::Pending => return None,
            Condition::Merging { change, .. } => return Some(NextStep::Show(change)),
            Condition::Undecided => return Some(NextStep::Verify),
            Condition::Unreachable { .. } => ForgeAction::Connect,
            Condition::Paused | Condition::Denied { .. } => ForgeAction::LogIn,
            Condition::Refused { .. } | Condition::Deleted | Condition::Failed { .. } => {
                ForgeAction::Push
            }
            Condition::MergeRejected { forge, .. } => ForgeAction::Undo(forge),
            Condition::Conflict { forge, .. } => ForgeAction::Merge(forge),
            Condition::Unrelated { forge } => ForgeAction::MergeUnrelated(forge),
            Condition::Rewritten { forge } | Condition::RewriteDecided { forge } => {
                ForgeAction::Overwrite(forge)
            }
        };
        Some(NextStep::Forge(ForgeStep {
            url: self.url.clone(),
            branch: self.branch.clone(),
            landed: self.landed,
            action,
        }))
    }
}

impl Condition {
    /// Returns what the forge or git said about a failure. It is untrusted text.
    pub fn words(&self) -> Option<&str> {
        match self {
            Self::Unreachable { words }
            | Self::Denied { words }
            | Self::Refused { words }
            | Self::Failed { words } => Some(words),
            _ => None,
        }
    }

    /// Returns whether the condition differs from `earlier` in more than its words, which may hold a
    /// time or the id of a request.
    pub(super) fn is_news_after(&self, earlier: &Self) -> bool {
        match self.words() {
            Some(_) => discriminant(self) != discriminant(earlier),
            None => self != earlier,
        }
    }
}
