//! Whose word about the forge a reader believes (`ledger-spec/records.md`, section 4).

use std::collections::BTreeSet;
use std::fmt;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::with_and;

use super::machines::{Machine, is_witness};
use super::service::FORGE_MEMBER;

/// The members of one charter that report what they see on the forge.
#[derive(Default)]
pub struct Witnesses<'a> {
    /// Empty for a single panel.
    pub machines: Vec<Machine<'a>>,
    members: Vec<&'a MemberName>,
    /// How many of them may lie.
    f: usize,
}

/// A name or a fact, with those on whose word it rests.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Claim {
    pub text: String,
    /// Empty if it is established.
    pub sources: BTreeSet<MemberName>,
}

impl Claim {
    pub(crate) fn established(text: impl ToString) -> Self {
        Self {
            text: text.to_string(),
            sources: BTreeSet::new(),
        }
    }

    pub fn texts(claims: &[Self]) -> Vec<String> {
        claims.iter().map(Self::to_string).collect()
    }
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.sources.is_empty() {
            return f.write_str(&self.text);
        }
        write!(
            f,
            "{} (according to {})",
            self.text,
            with_and(&self.sources)
        )
    }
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
    pub(crate) fn confirmed<'m, T: PartialEq>(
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
    pub(crate) fn attribute(&self, text: &str, signers: &[&MemberName]) -> Claim {
        let mut claim = Claim::established(text);
        if !self.confirm(signers) {
            let machines = self
                .machines
                .iter()
                .filter(|machine| signers.iter().any(|it| machine.has_member(it)));
            claim.sources = machines.map(|it| it.name.clone()).collect();
        }
        claim
    }
}

/// Returns whether a member is called `forge` or `forge-NAME`. That only chooses the words of a
/// view that has no charter at hand. [`Witnesses`] decides what to believe.
pub fn is_witness_name(member: &MemberName) -> bool {
    member.as_str().split('-').next() == Some(FORGE_MEMBER)
}
