//! Why the forge lacks what has landed.

use std::mem::discriminant;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{FileObstacle, RepoError};
use git_quorum_team::{Code, Error};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The result of a contact with the forge. An error is the condition that it leaves a mirror in.
pub(crate) type ForgeResult<T> = Result<T, MirrorCondition>;

/// What forges print if a rule of the branch refuses a push.
const PROTECTION: [&str; 5] = [
    "protected branch",
    "protected ref",
    "pull request",
    "merge request",
    "required status check",
];

/// What they print if the commits are the cause. No permission helps then.
const CONTENT: [&str; 3] = ["secret", "protected file", "signature"];

/// Whether the forge has what has landed, and why not.
///
/// `forge` is the commit that the branch has there. `words` are untrusted text of the forge or of git.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum MirrorCondition {
    /// The forge has what has landed.
    Current,
    /// A push is due, and nothing is known against it.
    Pending,
    /// The settings pause the mirror.
    Paused,
    /// The forge does not respond, or limits the rate of requests.
    Unreachable {
        words: String,
        /// Which of these it was. `None` in a stored condition.
        #[serde(skip)]
        code: Option<Code>,
    },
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

impl From<RepoError> for MirrorCondition {
    fn from(error: RepoError) -> Self {
        let words = error.to_string();
        Self::Failed { words }
    }
}

impl MirrorCondition {
    /// Turns a failure into an error. `what` completes "Cannot".
    pub fn error(&self, what: &str) -> Error {
        let code = match self {
            Self::Unreachable { code, .. } => code.unwrap_or(Code::Unreachable),
            Self::Denied { .. } => Code::AccessDenied,
            Self::Refused { .. } => Code::Refused,
            _ => Code::Git,
        };
        let words = self.words().unwrap_or_default();
        Error::new(code, format!("Cannot {what}: {words}"))
            .with_obstacle(FileObstacle::in_output(words))
    }

    /// Returns what the forge or git said about a failure. It is untrusted text.
    pub fn words(&self) -> Option<&str> {
        match self {
            Self::Unreachable { words, .. }
            | Self::Denied { words }
            | Self::Refused { words }
            | Self::Failed { words } => Some(words),
            _ => None,
        }
    }

    /// Returns whether the forge has refused a push because it protects the branch.
    pub(crate) fn is_protection(&self) -> bool {
        let Self::Refused { words } = self else {
            return false;
        };
        let words = words.to_lowercase();
        let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| words.contains(phrase));
        has_any(&PROTECTION) && !has_any(&CONTENT)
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

#[cfg(test)]
mod tests {
    use super::*;

    fn is_protection(words: &str) -> bool {
        let words = words.to_owned();
        MirrorCondition::Refused { words }.is_protection()
    }

    #[test]
    fn a_rule_of_the_branch_is_told_from_a_refusal_of_content() {
        for words in [
            "Gitea: Not allowed to push to protected branch main",
            "GH006: Protected branch update failed for refs/heads/main.",
            "GH013: Repository rule violations found\n- Changes must be made through a pull request.",
            "GitLab: You are not allowed to push code to protected branches on this project.",
        ] {
            assert!(is_protection(words), "{words}");
        }
        for words in [
            "GH013: Repository rule violations found\n- Push cannot contain secrets",
            "GH006: Protected branch update failed\nCommits must have verified signatures.",
            "GH001: Large files detected.",
        ] {
            assert!(!is_protection(words), "{words}");
        }
    }
}
