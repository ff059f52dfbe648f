//! Whose approvals a proposal needs (`ledger-spec/approvals.md`). Knows nothing of proposals, entries
//! or votes.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Charter, DomainName, Forge, Holders, Member, MemberName};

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

    fn is_held_by(&self, member: &Member) -> bool {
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

/// Whose approvals a charter asks for on one kind of proposal, and how many: a quorum of its voters,
/// or what an [`ApprovalRule`] says. Every question about enough approvals comes here.
#[derive(Debug, Clone, Copy)]
pub struct ApprovalThreshold<'a> {
    charter: &'a Charter,
    rule: Option<&'a ApprovalRule>,
}

impl Charter {
    /// Returns who must approve a change of a ref, an answer or an acknowledgement.
    pub fn approval_of_changes(&self) -> ApprovalThreshold<'_> {
        ApprovalThreshold {
            charter: self,
            rule: self.policy().approval.changes.as_ref(),
        }
    }

    /// Returns who must approve the charter that follows this one.
    pub fn approval_of_charters(&self) -> ApprovalThreshold<'_> {
        ApprovalThreshold {
            charter: self,
            rule: self.policy().approval.charter.as_ref(),
        }
    }
}

impl<'a> ApprovalThreshold<'a> {
    /// Returns the rule, or `None` if a quorum of the voters must approve.
    pub fn rule(self) -> Option<&'a ApprovalRule> {
        self.rule
    }

    /// Returns whether a quorum of the voters must approve.
    pub fn is_quorum(self) -> bool {
        self.rule.is_none()
    }

    /// Returns the [weight](Self::weight) that the approvals must have.
    pub fn needed(self) -> usize {
        self.rule.map_or(self.charter.threshold().q, |it| it.count)
    }

    /// Returns whether approvals from the author's fault domain do not count.
    pub fn leaves_out_author(self) -> bool {
        match self.rule {
            Some(rule) => rule.not_author,
            None => !self.charter.rules().own_approval_counts,
        }
    }

    /// Returns whether the member is among those who approve.
    pub fn is_held_by(self, member: &Member) -> bool {
        self.rule.map_or(member.vote, |it| it.is_held_by(member))
    }

    /// Returns whether the charter has a holder with this name.
    pub fn has_holder(self, name: &MemberName) -> bool {
        self.charter
            .member(name)
            .is_some_and(|it| self.is_held_by(it))
    }

    /// Returns the holders, by name.
    pub fn holders(self) -> impl Iterator<Item = &'a Member> {
        let members = self.charter.members().iter();
        members.filter(move |it| self.is_held_by(it))
    }

    /// Returns whether the member's approval counts for a proposal by an author of this fault domain.
    pub fn accepts(self, member: &Member, author: Option<&DomainName>) -> bool {
        self.is_held_by(member) && !(self.leaves_out_author() && author == Some(&member.domain))
    }

    /// Returns the name under which a member's approval counts once: its own for a quorum, and that
    /// of its fault domain for a rule.
    pub fn group_of(self, member: &Member) -> &MemberName {
        match self.rule {
            Some(_) => &member.domain,
            None => &member.name,
        }
    }

    /// Returns how much the approvals of these members count together. Leaves out those that are no
    /// holders.
    pub fn weight<'n>(self, names: impl IntoIterator<Item = &'n MemberName>) -> usize {
        let members = names.into_iter().filter_map(|it| self.charter.member(it));
        let holders = members.filter(|it| self.is_held_by(it));
        BTreeSet::from_iter(holders.map(|it| self.group_of(it))).len()
    }

    /// Returns whether the approvals of these members are enough. Knows no author.
    pub fn is_met_by<'n>(self, names: impl IntoIterator<Item = &'n MemberName>) -> bool {
        self.weight(names) >= self.needed()
    }

    /// Returns whether one of these members must be honest, because they are more than f voters or
    /// meet a rule of their own.
    pub fn has_honest_member(self, names: &[&MemberName]) -> bool {
        let voters = BTreeSet::from_iter(names.iter().filter(|it| self.charter.votes(it)));
        voters.len() > self.charter.threshold().f
            || (!self.is_quorum() && self.is_met_by(names.iter().copied()))
    }
}

fn count_domains<'a>(members: impl Iterator<Item = &'a Member>) -> usize {
    BTreeSet::from_iter(members.map(|it| &it.domain)).len()
}
