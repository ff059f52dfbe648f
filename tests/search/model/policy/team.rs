//! The members of a game, and their charter.

use git_quorum_core::charter::{
    Charter, Condition, Holders, Member, MemberKind, Policy, Threshold,
};
use testutils::lab::{self, name};

use crate::model::table::NAMES;

/// The voters come first, and the faulty ones are the last of them. Two members without a vote
/// follow: the owner and the outsider.
#[derive(Debug, Clone, Copy)]
pub struct Team {
    pub voters: usize,
}

impl Team {
    pub fn threshold(self) -> Threshold {
        Threshold::of(self.voters)
    }

    /// The honest voters. They are exactly a quorum, so each of their votes is needed.
    pub fn honest(self) -> std::ops::Range<usize> {
        0..self.threshold().q
    }

    /// The other voters. One of three is among them although f is 0: it may object and stay silent.
    pub fn liars(self) -> std::ops::Range<usize> {
        self.threshold().q..self.voters
    }

    /// The member that makes trouble: a faulty voter, or else the outsider.
    pub fn troublemaker(self) -> usize {
        self.liars().last().unwrap_or(self.outsider())
    }

    /// Holds `override` under the first charter.
    pub fn owner(self) -> usize {
        self.voters
    }

    /// Holds the requirement `design`, and `override` under the second charter.
    pub fn outsider(self) -> usize {
        self.voters + 1
    }

    /// Proposes the changes, and holds `design`. A sole voter reviews the changes of the owner.
    pub fn author(self) -> usize {
        if self.voters == 1 { self.owner() } else { 0 }
    }

    /// An honest voter outside the author's fault domain that holds `design`.
    pub fn designer(self) -> usize {
        self.honest().end - 1
    }

    /// Of seven voters, the first two share a fault domain.
    pub fn domain(self, member: usize) -> usize {
        if self.voters == 7 && member == 1 {
            0
        } else {
            member
        }
    }

    pub fn holds_design(self, member: usize) -> bool {
        [self.author(), self.designer(), self.outsider()].contains(&member)
    }

    /// Returns a charter with objections, the requirement `design` and the check `tests`. Each of the
    /// two asks for one holder other than the author.
    pub fn charter(self, overrider: usize) -> Charter {
        let members = (0..=self.outsider()).map(|member| Member {
            domain: name(NAMES[self.domain(member)]),
            roles: Vec::from_iter(self.holds_design(member).then(|| name("design"))),
            vote: member < self.voters,
            ..lab::voter(NAMES[member])
        });
        let condition = |step, by| Condition {
            by,
            charter: false,
            count: 1,
            name: name(step),
            not_author: true,
            paths: vec![],
            refs: vec![],
        };
        let plain = lab::charter(&NAMES[..self.voters]);
        let mut rules = plain.rules().clone();
        rules.requirements = vec![condition("design", Holders::Role(name("design")))];
        rules.checks = vec![condition("tests", Holders::Kind(MemberKind::Agent))];
        let mut policy = Policy::default();
        policy.objections = true;
        policy.overriders = Some(Holders::Member(name(NAMES[overrider])));
        let charter = Charter::new(members.collect(), plain.protected().to_vec(), vec![], rules);
        charter.unwrap().with_policy(policy).unwrap()
    }
}
