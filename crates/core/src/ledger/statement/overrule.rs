//! The statement `overrule`: the approval before it answers the objection of another member.

use serde::{Deserialize, Serialize};

use super::form::Form;
use crate::charter::{MemberName, Version};
use crate::id::EntryId;

/// An overruling. It follows an approval of the same proposal in its entry, which has the reasons.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Overrule {
    /// The member that objects.
    pub member: MemberName,
    /// The proposal.
    pub proposal: EntryId,
}

impl Form for Overrule {
    fn subject_words(&self) -> String {
        format!("overrule {} {}", self.member, self.proposal.short())
    }

    fn exists_in(&self, version: Version) -> bool {
        version.has_policy
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
