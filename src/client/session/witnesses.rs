//! Whose word about the forge a reader believes (`ledger-spec/records.md`, section 4).

use super::machines::{Machine, is_witness};
use super::service::FORGE_MEMBER;
use crate::charter::{Charter, MemberName};
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::wording::with_and;

/// The members of one charter that report what they see on the forge.
#[derive(Default)]
pub(crate) struct Witnesses<'a> {
    /// Empty for a single panel.
    pub machines: Vec<Machine<'a>>,
    members: Vec<&'a MemberName>,
    /// How many of them may lie.
    f: usize,
}

impl<'a> Witnesses<'a> {
    /// Returns those of a proposal's charter. An unknown proposal has none.
    pub fn for_proposal(tally: &'a Tally, id: EntryId) -> Self {
        match tally.proposal(id) {
            Some(proposal) => Self::under(tally, proposal.charter),
            None => Self::default(),
        }
    }

    /// An unknown charter has none.
    pub fn under(tally: &'a Tally, charter: EntryId) -> Self {
        match tally.dag().charter(charter) {
            Some(node) => Self::of(&node.charter),
            None => Self::default(),
        }
    }

    fn of(charter: &'a Charter) -> Self {
        let machines = Machine::all_in(charter);
        if machines.is_empty() {
            let members = charter
                .members()
                .iter()
                .filter(|it| it.name.as_str() == FORGE_MEMBER || is_witness(it));
            return Self {
                members: members.map(|it| &it.name).collect(),
                ..Self::default()
            };
        }
        Self {
            members: machines.iter().map(|it| it.witness).collect(),
            machines,
            f: charter.threshold().f,
        }
    }

    pub fn include(&self, member: &MemberName) -> bool {
        self.members.contains(&member)
    }

    /// Returns whether an honest witness is among some signers.
    pub fn confirm(&self, signers: &[&MemberName]) -> bool {
        self.members
            .iter()
            .filter(|it| signers.contains(it))
            .count()
            > self.f
    }

    /// Returns the claims that are confirmed, each once, in the order of their first signers.
    pub fn confirmed<'m, T: PartialEq>(
        &self,
        claims: impl IntoIterator<Item = (&'m MemberName, T)>,
    ) -> Vec<T> {
        let mut distinct: Vec<(T, Vec<&MemberName>)> = Vec::new();
        for (member, claim) in claims {
            match distinct.iter_mut().find(|(known, _)| *known == claim) {
                Some((_, signers)) => signers.push(member),
                None => distinct.push((claim, vec![member])),
            }
        }
        distinct.retain(|(_, signers)| self.confirm(signers));
        distinct.into_iter().map(|(claim, _)| claim).collect()
    }

    /// Returns a claim with the machines of its signers, unless it is confirmed.
    pub fn attribute(&self, claim: &str, signers: &[&MemberName]) -> String {
        let mut machines = self.machines.clone();
        machines.retain(|machine| signers.iter().any(|it| machine.has_member(it)));
        if machines.is_empty() || self.confirm(signers) {
            return claim.to_owned();
        }
        let names = with_and(machines.iter().map(|it| it.name));
        format!("{claim} (according to {names})")
    }
}

/// Returns whether a member is called `forge` or `forge-NAME`. That only chooses the words of a
/// view that has no charter at hand. [`Witnesses`] decides what to believe.
pub(crate) fn is_witness_name(member: &MemberName) -> bool {
    member.as_str().split('-').next() == Some(FORGE_MEMBER)
}
