//! The paths whose changes need no approval (`ledger-spec/trust.md`, sections 1 and 2).

use serde::{Deserialize, Serialize};

use super::paths::SplitPath;
use super::pattern_set::covers_any;
use super::{ConditionName, PathPattern, Version, limits};
use crate::mutation::LaterMutation;

/// The paths that a charter trusts. The default trusts none, as format versions 1 to 5 do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct TrustedPaths {
    /// The paths that are not trusted in any spelling, sorted.
    pub except: Vec<PathPattern>,
    /// The paths that are trusted in exactly this spelling, sorted.
    pub trusted: Vec<PathPattern>,
}

/// The reason why the trusted paths of a charter are refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TrustError {
    /// The format version has no trusted paths.
    #[error("trusted paths need format version 6")]
    NeedsUpgrade,
    /// `trust` is absent, or does not have its only valid form.
    #[error(
        "`trust` must be present, and each of its lists sorted, without repetition, and no longer \
         than {max}",
        max = limits::PATTERNS
    )]
    Form,
    /// A quorum of the voters approves each change.
    #[error("trusted paths need a rule for approvals, and here a quorum of the voters approves")]
    NoRule,
    /// No test would look at a trusted change.
    #[error(
        "trusted paths need a check of every ref and path. If a holder of the check votes, its \
         `count` must be at least {0}"
    )]
    NoCheck(usize),
    /// `touches` could not name the approval rule.
    #[error(
        "with trusted paths, a charter has fewer than {max} requirements and checks, and none is \
         named {rule}",
        max = limits::CONDITIONS,
        rule = TrustedPaths::RULE
    )]
    NoNameForRule,
}

impl TrustedPaths {
    /// The name by which `touches` says that a change needs the approval rule.
    const RULE: &str = "approval";

    /// Returns the name by which `touches` says that a change needs the approval rule.
    pub fn name_of_rule() -> ConditionName {
        ConditionName::from_static(Self::RULE)
    }

    /// Returns whether no path is trusted.
    pub fn is_empty(&self) -> bool {
        self.trusted.is_empty()
    }

    /// Returns whether the path of a file is trusted.
    pub fn covers(&self, path: &[u8]) -> bool {
        self.covers_all(&[path])
    }

    /// Returns whether each of these paths is trusted.
    pub fn covers_all(&self, paths: &[impl AsRef<[u8]>]) -> bool {
        if !paths.iter().all(|path| self.lists(path.as_ref())) {
            return false;
        }
        let folding = if LaterMutation::FoldedExceptions.is_active() {
            Version::ONE
        } else {
            Version::SIX
        };
        let split = Vec::from_iter(
            paths
                .iter()
                .map(|path| SplitPath::new(path.as_ref(), folding)),
        );
        !covers_any(&self.except, &split)
    }

    /// Returns whether this may trust a path that `earlier` does not. Compares patterns as texts.
    pub fn is_wider_than(&self, earlier: &Self) -> bool {
        let gains = self
            .trusted
            .iter()
            .any(|pattern| !earlier.trusted.contains(pattern));
        let loses = earlier
            .except
            .iter()
            .any(|pattern| !self.except.contains(pattern));
        !self.is_empty() && (gains || loses)
    }

    fn lists(&self, path: &[u8]) -> bool {
        self.trusted.iter().any(|pattern| {
            pattern.covers_strictly(path)
                || (LaterMutation::StrictTrust.is_active() && pattern.covers(path))
        })
    }

    pub(super) fn is_well_formed(&self) -> bool {
        [&self.except, &self.trusted].into_iter().all(|patterns| {
            patterns.len() <= limits::PATTERNS
                && patterns.is_sorted_by(|a, b| a.as_str() < b.as_str())
        })
    }
}
