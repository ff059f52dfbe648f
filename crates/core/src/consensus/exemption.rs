//! Proposals that need no approval because they change only trusted paths (`ledger-spec/trust.md`,
//! sections 4 and 6). Believes what a proposal says about its paths.

use std::fmt;

use super::acceptance::Conditions;
use super::early_success::parse_early_success;
use super::renewal::is_plain_move;
use super::tally::Tally;
use crate::charter::{MemberName, TrustedPaths};
use crate::id::EntryId;
use crate::mutation::LaterMutation;

/// How a doubt begins. Ledgers hold these words, so they cannot change.
pub const NEEDS_APPROVAL: &str = "needs approval: ";

/// Why tools ask for the approvals of a change although it is exempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doubt<'a> {
    /// A member has signed this reason. The text is untrusted.
    Signed(&'a MemberName, &'a str),
    /// The run of this tester may have lacked something that only approved code gets.
    EarlySuccess(&'a MemberName),
    /// This approver has rejected the change, or one that it replaces.
    Rejection(&'a MemberName),
}

impl fmt::Display for Doubt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Signed(member, reason) => write!(f, "{member} says that {reason}"),
            Self::EarlySuccess(member) => {
                write!(f, "{member} can finish its tests only after an approval")
            }
            Self::Rejection(member) => write!(f, "{member} has rejected it, or an earlier version"),
        }
    }
}

impl<'a> Conditions<'a> {
    /// Returns whether a proposal that is no batch meets condition 1 of acceptance by its paths.
    pub(super) fn is_exempt(&self) -> bool {
        self.claims_trust() && !(self.must_stand && self.doubt().is_some())
    }

    /// Returns whether nothing but its paths meets condition 1 for a proposal, or for one of its parts.
    pub(super) fn relies_on_trust(&self) -> bool {
        if self.is_batch() {
            return self
                .parts()
                .unwrap_or_default()
                .iter()
                .any(Self::relies_on_trust);
        }
        self.is_exempt() && !self.has_approvals(None)
    }

    fn claims_trust(&self) -> bool {
        if self.electorate.trust().is_empty() {
            return false;
        }
        let Some(change) = self.tally.ref_change(self.proposal.id) else {
            return false;
        };
        (is_plain_move(change) || LaterMutation::TrustedBranch.is_active())
            && !change.touches.contains(&TrustedPaths::name_of_rule())
            && self.has_same_scopes()
    }

    fn doubt(&self) -> Option<Doubt<'a>> {
        let tally = self.tally;
        let first = tally.first_version(self.proposal.id);
        let carriers = tally.versions(first).chain(tally.batches_with(first));
        for (entry, comment) in carriers.flat_map(|carrier| tally.comments(carrier)) {
            if let Some(reason) = comment.text.strip_prefix(NEEDS_APPROVAL) {
                return Some(Doubt::Signed(&entry.member, reason));
            }
            if parse_early_success(&comment.text).is_some() {
                return Some(Doubt::EarlySuccess(&entry.member));
            }
        }
        let mut rejecters = self.rejections().into_keys();
        let approver = rejecters.find(|name| self.threshold().has_holder(name))?;
        Some(Doubt::Rejection(approver))
    }
}

impl Tally {
    /// Returns whether a change, or a part of a batch, would land without the approvals of its rule.
    pub fn relies_on_trust(&self, id: EntryId) -> bool {
        self.conditions_in_force(id)
            .is_some_and(|conditions| conditions.that_stand().relies_on_trust())
    }

    /// Returns why a change needs approvals although it is exempt. `None` if it needs none, or if it is
    /// not exempt anyway.
    pub fn doubt_about(&self, id: EntryId) -> Option<Doubt<'_>> {
        let conditions = self.conditions_in_force(id)?;
        if conditions.is_batch() || !conditions.claims_trust() {
            return None;
        }
        conditions.doubt()
    }

    /// Returns whether a proposal that is no batch is exempt under a charter, whatever members have
    /// said about it.
    pub fn is_exempt(&self, charter: EntryId, id: EntryId) -> bool {
        let conditions = self
            .proposal(id)
            .and_then(|proposal| self.conditions(charter, proposal));
        conditions.is_some_and(|conditions| !conditions.is_batch() && conditions.is_exempt())
    }

    pub(super) fn conditions_in_force(&self, id: EntryId) -> Option<Conditions<'_>> {
        self.conditions(self.charter_in_force(), self.proposal(id)?)
    }
}
