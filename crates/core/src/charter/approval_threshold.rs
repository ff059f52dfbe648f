//! How many approvals a charter asks for, and whose (`ledger-spec/approvals.md`, section 2).

use std::collections::BTreeSet;

use super::{ApprovalRule, Charter, DomainName, Member, MemberName};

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
