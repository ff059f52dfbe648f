//! Which machines are absent, and which one speaks (`ledger-spec/machines.md`, sections 3 and 5).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::Entry;

use crate::changes::messages::notice_format::Notice;
use crate::session::machines::Machine;

/// What the witnesses of the machines have said about each other.
pub struct Attendance<'a> {
    /// Empty for a single panel.
    pub machines: Vec<Machine<'a>>,
    /// How many of them may be faulty.
    pub(super) f: usize,
    /// The highest term that each witness has asked for.
    asked: BTreeMap<&'a MemberName, u32>,
    /// The witnesses that miss each machine.
    missed: BTreeMap<&'a MemberName, BTreeSet<&'a MemberName>>,
}

impl<'a> Attendance<'a> {
    /// `charter` is the one in force.
    pub fn of(tally: &'a Tally, charter: &'a Charter) -> Self {
        let mut attendance = Self {
            machines: Machine::all_in(charter),
            f: charter.threshold().f,
            asked: BTreeMap::new(),
            missed: BTreeMap::new(),
        };
        let lineage = tally.dag().lineage(tally.charter_in_force());
        for (entry, comment) in lineage.flat_map(|(id, _)| tally.comments(id)) {
            if attendance
                .machines
                .iter()
                .any(|it| *it.witness == entry.member)
            {
                attendance.add_comment(tally, entry, &comment.text);
            }
        }
        attendance
    }

    fn add_comment(&mut self, tally: &Tally, entry: &'a Entry, text: &str) {
        let dag = tally.dag();
        match Notice::parse(text) {
            Some(Notice::AsksForTerm(term)) => {
                let highest = self.asked.entry(&entry.member).or_default();
                *highest = term.max(*highest);
            }
            Some(Notice::Misses(name)) => {
                if let Some(machine) = self.machines.iter().find(|it| *it.name == name)
                    && let Some(notice) = dag.find(entry.id)
                    && machine
                        .last_entries(tally)
                        .iter()
                        .all(|it| dag.reaches(*it, notice))
                {
                    self.missed
                        .entry(machine.name)
                        .or_default()
                        .insert(&entry.member);
                }
            }
            _ => {}
        }
    }

    /// Returns the highest term that more than f machines have reached.
    pub fn term(&self) -> u32 {
        let mut terms = Vec::from_iter(self.asked.values().copied());
        terms.sort_unstable();
        terms.into_iter().nth_back(self.f).unwrap_or(0)
    }

    pub fn term_asked_by(&self, witness: &MemberName) -> u32 {
        self.asked.get(witness).copied().unwrap_or(0)
    }

    /// Returns `None` for a single panel.
    pub fn speaker(&self) -> Option<&Machine<'a>> {
        self.speaker_in(self.term())
    }

    pub fn speaker_in(&self, term: u32) -> Option<&Machine<'a>> {
        self.machines
            .get((term as usize).checked_rem(self.machines.len())?)
    }

    /// Returns whether more than f machines have waited for one in vain, since it last signed.
    pub fn is_missed(&self, machine: &Machine<'_>) -> bool {
        self.missed
            .get(machine.name)
            .is_some_and(|by| by.len() > self.f)
    }

    /// The same, but the word of any witness is enough.
    pub fn is_missed_by_any(&self, machine: &Machine<'_>) -> bool {
        self.missed.contains_key(machine.name)
    }

    /// The same, but the word of one's own witness is enough.
    pub fn is_absent_for(&self, witness: &MemberName, machine: &Machine<'_>) -> bool {
        self.is_missed(machine)
            || self
                .missed
                .get(machine.name)
                .is_some_and(|by| by.contains(witness))
    }
}
