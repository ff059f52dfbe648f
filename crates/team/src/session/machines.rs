//! The machines that a charter lists (`ledger-spec/machines.md`).

use git_quorum_core::charter::{Charter, Member, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::EntryIndex;

/// The role of a machine's witness.
pub const MACHINE_ROLE: &str = "machine";

/// A fault domain with a panel of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Machine<'a> {
    pub name: &'a MemberName,
    /// The member that proposes requests, and reports what it sees on the forge.
    pub witness: &'a MemberName,
    pub voter: &'a MemberName,
    /// The id of its account on the forge.
    pub account: Option<&'a str>,
}

impl<'a> Machine<'a> {
    /// Returns the machines in the order of their witnesses. A single panel has none.
    pub fn all_in(charter: &'a Charter) -> Vec<Self> {
        let machines = Vec::from_iter(witnesses(charter).filter_map(|it| Self::of(charter, it)));
        if machines.len() > 1 {
            machines
        } else {
            Vec::new()
        }
    }

    fn of(charter: &'a Charter, witness: &'a Member) -> Option<Self> {
        let voter = charter.voters().find(|it| it.domain == witness.domain)?;
        let listed = charter
            .forge()
            .accounts
            .iter()
            .find(|it| it.member == witness.name);
        Some(Self {
            name: &witness.domain,
            witness: &witness.name,
            voter: &voter.name,
            account: listed.map(|it| it.account.as_str()),
        })
    }

    pub fn has_member(&self, member: &MemberName) -> bool {
        self.witness == member || self.voter == member
    }

    /// Returns the last entries of its members.
    pub fn last_entries(&self, tally: &Tally) -> Vec<EntryIndex> {
        let dag = tally.dag();
        [dag.tips(self.witness), dag.tips(self.voter)].concat()
    }
}

/// Returns the witnesses. A team that has gone back to one machine still has one.
pub fn witnesses(charter: &Charter) -> impl Iterator<Item = &Member> {
    charter.members().iter().filter(|it| is_witness(it))
}

/// Returns whether a member is the witness of a machine.
pub fn is_witness(member: &Member) -> bool {
    !member.vote && member.roles.iter().any(|it| it.as_str() == MACHINE_ROLE)
}
