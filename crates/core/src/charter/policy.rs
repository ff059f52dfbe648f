//! The policy of a charter: the shape of the history, exceptions to merged lines, objections and
//! override (`ledger-spec/charter.md`, "Policy").

use serde::{Deserialize, Serialize};

use super::{
    Approval, ApprovalError, ForgeError, Holders, Member, PathPattern, TrustError, TrustedPaths,
    Version, limits,
};

/// How changes land, and who can stop them. The default is what format versions 1 and 2 do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Policy {
    /// Whose approvals a proposal needs. In a charter's JSON this is a field of its own. It is here
    /// so that a program which rebuilds a charter from its parts cannot lose it.
    #[serde(skip)]
    pub approval: Approval,
    /// The shape of the history of protected branches.
    pub history: History,
    /// The paths that `lines` of the workflow does not cover, sorted.
    pub lines_except: Vec<PathPattern>,
    /// The paths within `lines` in which two insertions at one place both stay, sorted.
    pub lists: Vec<PathPattern>,
    /// Whether one rejection stops a change.
    pub objections: bool,
    /// The members whose override replaces the approvals of a quorum. `None` if nobody's does.
    #[serde(rename = "override")]
    pub overriders: Option<Holders>,
    /// The paths whose changes need no approval. In a charter's JSON this is a field of its own too.
    #[serde(skip)]
    pub trust: TrustedPaths,
}

/// The shape of the history of protected branches.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum History {
    /// A change keeps its commits, and a renewal is a merge.
    #[default]
    Merges,
    /// A change is one commit, and a renewal is a cherry-pick.
    Linear,
}

/// The reason why a policy is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PolicyError {
    /// The format version has no policy.
    #[error(
        "`history`, `lines_except`, `lists`, `objections` and `override` need format version 3"
    )]
    NeedsUpgrade,
    /// The policy is absent, or does not have its only valid form.
    #[error("the policy must be present, and its lists sorted and without repetition")]
    Form,
    /// The list with this name has too many patterns.
    #[error("`{0}` has {1} patterns, and the limit is {max}", max = limits::PATTERNS)]
    TooManyPatterns(&'static str, usize),
    /// `override` names no member.
    #[error("no member holds `override`")]
    NoOverrider,
    /// What the charter says about the forge is refused.
    #[error(transparent)]
    Forge(#[from] ForgeError),
    /// The approval rules are refused.
    #[error(transparent)]
    Approval(#[from] ApprovalError),
    /// The trusted paths are refused.
    #[error(transparent)]
    Trust(#[from] TrustError),
}

impl Policy {
    /// Returns whether the member holds `override`.
    pub fn may_override(&self, member: &Member) -> bool {
        let holders = self.overriders.as_ref();
        holders.is_some_and(|holders| holders.include(member))
    }

    /// Returns the lowest format version that can hold this policy.
    pub fn least_version(&self) -> Version {
        if self.trust != TrustedPaths::default() {
            Version::SIX
        } else if !self.approval.is_quorum() {
            Version::FIVE
        } else if *self != Self::default() {
            Version::THREE
        } else {
            Version::ONE
        }
    }

    pub(super) fn validate(&self, members: &[Member]) -> Result<(), PolicyError> {
        for (name, patterns) in [("lines_except", &self.lines_except), ("lists", &self.lists)] {
            if patterns.len() > limits::PATTERNS {
                return Err(PolicyError::TooManyPatterns(name, patterns.len()));
            }
            if !patterns.is_sorted_by(|a, b| a.as_str() < b.as_str()) {
                return Err(PolicyError::Form);
            }
        }
        if self.overriders.is_some() && !members.iter().any(|member| self.may_override(member)) {
            return Err(PolicyError::NoOverrider);
        }
        Ok(())
    }
}
