//! Members and former members, as a charter lists them.

use serde::{Deserialize, Serialize};

use super::{DomainName, MemberName, PublicKey, RoleName};
use crate::id::EntryId;

/// The role of models. No verdict reads it.
pub const READS_FIRST: &str = "reads-first";

/// The kind of a member. The charter declares it, and nothing proves it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum MemberKind {
    /// A program that writes or reviews changes.
    Agent,
    /// A program that reports checks.
    Ci,
    /// A person.
    Human,
}

/// A member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// The fault domain: what the member has in common with others and can fail together with, such
    /// as a model family, an operator or a host.
    pub domain: DomainName,
    /// The key that signs the member's entries. It never changes.
    pub key: PublicKey,
    /// Whether the member is a person or a program.
    pub kind: MemberKind,
    /// The name. It never changes.
    pub name: MemberName,
    /// The roles that requirements and checks can ask for, sorted.
    pub roles: Vec<RoleName>,
    /// Whether the member's approvals and votes count.
    pub vote: bool,
}

impl Member {
    /// Returns whether it is a program without a vote that reads changes before the others do
    /// (`ledger-spec/duties.md`, "A model reads first").
    pub fn is_model(&self) -> bool {
        !self.vote
            && self.kind != MemberKind::Human
            && self.roles.iter().any(|role| role.as_str() == READS_FIRST)
    }
}

/// A former member. Neither its name nor its key can be used again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Removal {
    /// The key.
    pub key: PublicKey,
    /// The last entry of the member's lane that gates and tools still admit. `None` if the member
    /// has no entry.
    pub last: Option<EntryId>,
    /// The name.
    pub name: MemberName,
}
