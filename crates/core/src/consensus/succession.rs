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
    /// It names a decision that is not known here, or such an entry for a forge branch.
    UnknownDecision(EntryId),
    /// It leaves out the last decision about this ref, or names another one or another value. For a
    /// forge branch, it has no item or another `start`.
    OtherDecision(RefName),
    /// These members keep their votes, and they are a quorum. Those who must approve a charter stay
    /// too. So they can change the charter.
    QuorumRemains(BTreeSet<MemberName>),
}

impl Tally {
    /// Returns the last decision about each protected ref, sorted by ref. Leaves out forge branches,
    /// whose values no entry determines.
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

    /// Returns the entry that a successor names for a forge branch, so that it inherits as many
    /// entries as possible.
    pub fn entry_with_most_ancestors(&self) -> EntryId {
        let dag = self.dag();
        let ancestors = |last| {
            dag.entries()
                .filter(|(it, _)| dag.reaches(*it, last))
                .count()
        };
        let best = dag
            .childless()
            .map(|it| (ancestors(it), dag.entry(it).id))
            .max();
        best.map_or(dag.ledger(), |(_, id)| id)
    }

    /// Returns the voting members that can also vote under another ledger's charter: those whose
    /// keys vote there.
    pub fn voters_that_stay(&self, next: &Charter) -> BTreeSet<MemberName> {
        let in_force = self.dag().charter(self.charter_in_force());
        let voters = in_force.into_iter().flat_map(|node| node.charter.voters());
        let staying = voters.filter(|old| next.voters().any(|new| new.key == old.key));
        staying.map(|member| member.name.clone()).collect()
    }

    /// Checks whether a ledger with this first charter may continue this one. The caller must
    /// still compare the items of forge branches with their commits.
    pub fn check_successor(
        &self,
        succession: &Succession,
        charter: &Charter,
    ) -> Result<(), NotASuccessor> {
        if succession.ledger != self.dag().ledger() {
            return Err(NotASuccessor::OtherLedger);
        }
        self.check_handovers(&succession.decided, charter)?;
        let mut of_chains = succession.decided.clone();
        of_chains.retain(|item| self.period(&item.name).is_none());
        self.check_last_decisions(&of_chains)?;
        let staying = self.voters_that_stay(charter);
        let Some(in_force) = self.dag().charter(self.charter_in_force()) else {
            return Ok(());
        };
        let approval = in_force.charter.approval_of_charters();
        let holders = approval
            .holders()
            .filter(|old| charter.members().iter().any(|new| new.key == old.key));
        if staying.len() >= in_force.charter.threshold().q
            && approval.is_met_by(holders.map(|it| &it.name))
        {
            return Err(NotASuccessor::QuorumRemains(staying));
        }
        Ok(())
    }

    /// Checks that each forge branch has an item and keeps its `start`, so that no gap is dropped.
    fn check_handovers(&self, named: &[LastDecision], next: &Charter) -> Result<(), NotASuccessor> {
        for period in self.periods() {
            let start = next.forge().branch(&period.name).map(|branch| branch.start);
            match named.iter().find(|item| item.name == period.name) {
                Some(item) if self.dag().find(item.decision).is_none() => {
                    return Err(NotASuccessor::UnknownDecision(item.decision));
                }
                Some(_) if start == Some(period.start) => {}
                _ => return Err(NotASuccessor::OtherDecision(period.name)),
            }
        }
        Ok(())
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
