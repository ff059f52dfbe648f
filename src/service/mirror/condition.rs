//! Why the forge lacks what has landed.

use std::mem::discriminant;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::id::{EntryId, Oid};

/// Whether the forge has what has landed, and why not.
///
/// `forge` is the commit that the branch has there. `words` are untrusted text of the forge or of git.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub(crate) enum MirrorCondition {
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
    /// The forge lacks landed commits, and the panel cannot tell whether it has held them.
    Forgotten { forge: Option<Oid> },
    /// The settings have no mirror any more. The file stays for its memory.
    Off,
    /// Somebody moved the branch past the gate. Its value is not published.
    Undecided,
    /// Something failed on this machine.
    Failed { words: String },
}

impl MirrorCondition {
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
