//! The approval rules of a charter, and their form (`ledger-spec/approvals.md`, section 1).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Forge, Holders, Member};

/// The approval rules of a charter. The default is what format versions 1 to 4 do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Approval {
    /// The rule for refs, answers and acknowledgements. `None` means a quorum of the voters.
    pub changes: Option<ApprovalRule>,
    /// The rule for changes of the charter. `None` means a quorum of the voters.
    pub charter: Option<ApprovalRule>,
}

/// The approvals that take the place of a quorum's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ApprovalRule {
    /// Whose approvals count. `None` means the voters.
    pub by: Option<Holders>,
    /// From how many fault domains they must come.
    pub count: usize,
    /// Whether members of the author's fault domain do not count.
    pub not_author: bool,
}

/// The reason why the approval rules of a charter are refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ApprovalError {
    /// The format version has no approval rules.
    #[error("a rule for approvals needs format version 5")]
    NeedsUpgrade,
    /// `approval` is absent, or a rule asks for no approval.
    #[error("`approval` must be present, and each of its rules must have a count of at least 1")]
    Form,
    /// The holders of a rule have too few fault domains.
    #[error(
        "the approval rule for {subject} needs members of {needed} fault domains, and those who may \
         approve have {present}"
    )]
    TooFewHolders {
        /// What the rule is for: `changes` or `the charter`.
        subject: &'static str,
        /// How many fault domains are needed, whoever the author is.
        needed: usize,
        /// How many the holders have.
        present: usize,
    },
    /// The rule for charters has `not_author`.
    #[error("the approval rule for the charter cannot have `not_author`")]
    NotAuthorOfCharter,
    /// The charter also has a branch in pull-request mode.
    #[error("a charter with a branch that a forge merges cannot have a rule for approvals")]
    ForgeBranch,
}

impl Approval {
    /// Returns these two rules.
    pub fn new(changes: Option<ApprovalRule>, charter: Option<ApprovalRule>) -> Self {
        Self { changes, charter }
    }

    /// Returns whether a quorum of the voters must approve everything.
    pub fn is_quorum(&self) -> bool {
        self.changes.is_none() && self.charter.is_none()
    }

    pub(super) fn validate(
        &self,
        members: &[Member],
        forge: Option<&Forge>,
    ) -> Result<(), ApprovalError> {
        if !self.is_quorum() && forge.is_some_and(|it| !it.branches.is_empty()) {
            return Err(ApprovalError::ForgeBranch);
        }
        if let Some(rule) = &self.changes {
            rule.validate(members, "changes")?;
        }
        match &self.charter {
            Some(rule) if rule.not_author => Err(ApprovalError::NotAuthorOfCharter),
            Some(rule) => rule.validate(members, "the charter"),
            None => Ok(()),
        }
    }
}

impl ApprovalRule {
    /// Returns a rule. A charter checks that it can be met.
    pub fn new(by: Option<Holders>, count: usize, not_author: bool) -> Self {
        Self {
            by,
            count,
            not_author,
        }
    }

    /// Returns whether the member is among those who approve.
    pub fn is_held_by(&self, member: &Member) -> bool {
        match &self.by {
            Some(holders) => holders.include(member),
            None => member.vote,
        }
    }

    fn validate(&self, members: &[Member], subject: &'static str) -> Result<(), ApprovalError> {
        if self.count == 0 {
            return Err(ApprovalError::Form);
        }
        let needed = self.count.saturating_add(usize::from(self.not_author));
        let present = count_domains(members.iter().filter(|it| self.is_held_by(it)));
        if present < needed {
            return Err(ApprovalError::TooFewHolders {
                subject,
                needed,
                present,
            });
        }
        Ok(())
    }
}

fn count_domains<'a>(members: impl Iterator<Item = &'a Member>) -> usize {
    BTreeSet::from_iter(members.map(|it| &it.domain)).len()
}
