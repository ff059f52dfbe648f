//! Conditions that a charter adds to the quorum: approvals by certain members, and passed checks.
//! Knows who could satisfy a condition. Knows nothing of proposals, entries or votes.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{
    ConditionName, Member, MemberKind, MemberName, PathPattern, RefName, RefPattern, RoleName,
    limits,
};

/// Whose approvals or reports satisfy a condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Holders {
    /// The members of this kind.
    Kind(MemberKind),
    /// One member.
    Member(MemberName),
    /// The members with this role.
    Role(RoleName),
}

/// A condition that some changes must meet in addition to the quorum.
///
/// In the list of requirements it asks for approvals. In the list of checks it asks for reports
/// that the check of this name has passed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Condition {
    /// Whose approvals or reports count.
    pub by: Holders,
    /// Whether the condition is for changes of the charter, and not of refs.
    pub charter: bool,
    /// From how many fault domains approvals or reports must come.
    pub count: usize,
    /// The name of the condition.
    pub name: ConditionName,
    /// Whether members of the author's fault domain do not count.
    pub not_author: bool,
    /// The paths of which a change must touch one. If the list is empty, every change is meant,
    /// also one that touches no file.
    pub paths: Vec<PathPattern>,
    /// The refs that are meant. If the list is empty, every protected ref is meant.
    pub refs: Vec<RefPattern>,
}

impl Holders {
    /// Returns whether the member is one of them.
    pub fn include(&self, member: &Member) -> bool {
        match self {
            Self::Kind(kind) => member.kind == *kind,
            Self::Member(name) => member.name == *name,
            Self::Role(role) => member.roles.contains(role),
        }
    }
}

impl Condition {
    /// Returns whether approvals or reports of the member satisfy the condition for a change by an
    /// author of this fault domain.
    pub fn accepts(&self, member: &Member, author: Option<&MemberName>) -> bool {
        self.by.include(member) && !(self.not_author && author == Some(&member.domain))
    }

    /// Returns whether the condition is for changes of this ref.
    pub fn is_for(&self, name: &RefName) -> bool {
        if self.charter {
            return false;
        }
        self.refs.is_empty() || self.refs.iter().any(|refs| refs.matches(name.as_str()))
    }

    /// Returns whether one of the patterns covers the path.
    pub fn covers(&self, path: &[u8]) -> bool {
        self.paths.iter().any(|pattern| pattern.covers(path))
    }

    /// Returns whether both conditions have the same name and are for the same changes.
    pub(super) fn is_for_the_same_as(&self, other: &Self) -> bool {
        self.name == other.name
            && self.charter == other.charter
            && self.paths == other.paths
            && self.refs == other.refs
    }

    /// Returns from how many fault domains the condition can be satisfied, whoever the author is.
    pub(super) fn domains_left(&self, members: &[Member]) -> usize {
        let holders = members.iter().filter(|member| self.by.include(member));
        let domains: BTreeSet<_> = holders.map(|member| &member.domain).collect();
        // An author of one of these domains takes that domain away.
        domains.len() - usize::from(self.not_author && !domains.is_empty())
    }

    /// Returns whether the lists are sorted and within their limits, and no field contradicts
    /// another.
    pub(super) fn is_well_formed(&self) -> bool {
        let is_sorted = self.paths.is_sorted_by(|a, b| a.as_str() < b.as_str())
            && self.refs.is_sorted_by(|a, b| a < b);
        let is_small = self.paths.len() <= limits::PATTERNS && self.refs.len() <= limits::PATTERNS;
        let has_scope = !self.paths.is_empty() || !self.refs.is_empty();
        is_sorted && is_small && self.count > 0 && !(self.charter && has_scope)
    }
}
