//! Whether another ledger may continue this one (`ledger-spec/succession.md`).

use std::collections::{BTreeMap, BTreeSet};

use super::slot::Subject;
use super::tally::Tally;
use crate::charter::{Charter, MemberName, RefName};
use crate::id::EntryId;
use crate::ledger::{LastDecision, Succession};

/// Why a ledger may not continue this one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NotASuccessor {
    /// It continues another ledger, or none.
    OtherLedger,
    /// It names a decision that is not known here.
    UnknownDecision(EntryId),
    /// It leaves out the last decision about this ref, or names another one or another value.
    OtherDecision(RefName),
    /// These members keep their votes, and they are a quorum. So they can change the charter.
    QuorumRemains(BTreeSet<MemberName>),
}

impl Tally {
    /// Returns the last decision about each protected ref, sorted by ref.
    pub fn last_decisions(&self) -> Vec<LastDecision> {
        let mut decisions: Vec<_> = self
            .subjects()
            .filter_map(|subject| self.last_decision(subject))
            .collect();
        decisions.sort_by(|one, other| one.name.cmp(&other.name));
        decisions
    }

    fn last_decision(&self, subject: &Subject) -> Option<LastDecision> {
        let name = subject.ref_name()?.clone();
        let decision = *self.chain(subject)?.decided.last()?;
        let value = self.ref_change(decision)?.to;
        Some(LastDecision {
            decision,
            name,
            value,
        })
    }

    /// Returns the voting members that can also vote under another ledger's charter: those whose
    /// keys vote there.
    pub fn voters_that_stay(&self, next: &Charter) -> BTreeSet<MemberName> {
        let in_force = self.dag().charter(self.charter_in_force());
        let voters = in_force.into_iter().flat_map(|node| node.charter.voters());
        let staying = voters.filter(|old| next.voters().any(|new| new.key == old.key));
        staying.map(|member| member.name.clone()).collect()
    }

    /// Checks whether a ledger with this first charter may continue this one.
    pub fn check_successor(
        &self,
        succession: &Succession,
        charter: &Charter,
    ) -> Result<(), NotASuccessor> {
        if succession.ledger != self.dag().ledger() {
            return Err(NotASuccessor::OtherLedger);
        }
        self.check_last_decisions(&succession.decided)?;
        let staying = self.voters_that_stay(charter);
        let in_force = self.dag().charter(self.charter_in_force());
        match in_force.map(|node| node.charter.threshold().q) {
            Some(q) if staying.len() >= q => Err(NotASuccessor::QuorumRemains(staying)),
            _ => Ok(()),
        }
    }

    fn check_last_decisions(&self, named: &[LastDecision]) -> Result<(), NotASuccessor> {
        if let Some(unknown) = named.iter().find(|last| !self.is_decided(last.decision)) {
            return Err(NotASuccessor::UnknownDecision(unknown.decision));
        }
        let (known, named) = (by_ref(&self.last_decisions()), by_ref(named));
        let mut names = known.keys().chain(named.keys());
        match names.find(|name| known.get(*name) != named.get(*name)) {
            Some(name) => Err(NotASuccessor::OtherDecision(name.clone())),
            None => Ok(()),
        }
    }
}

fn by_ref(decisions: &[LastDecision]) -> BTreeMap<RefName, LastDecision> {
    decisions
        .iter()
        .map(|last| (last.name.clone(), last.clone()))
        .collect()
}
