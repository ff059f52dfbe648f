//! Which reviews of a change came in time, and what they establish about other members
//! (`ledger-spec/records.md`, section 4).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::grounds::DecidingVotes;
use git_quorum_audit::provenance::panel_of;
use git_quorum_core::charter::{ApprovalThreshold, Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{EntryIndex, Verdict};

use crate::changes::messages::relayed::Relayed;
use crate::evidence::facts::{ProposalFacts, ReviewFact};
use crate::session::witnesses::{Claim, Witnesses};

/// What members have signed about one proposal.
pub struct Testimony<'a> {
    pub tally: &'a Tally,
    pub facts: &'a ProposalFacts,
    /// The charter of the decision, or else of the proposal.
    pub charter: &'a Charter,
    pub charter_id: EntryId,
    /// Who must approve the proposal under that charter.
    pub threshold: ApprovalThreshold<'a>,
    pub witnesses: Witnesses<'a>,
    /// A review is late if none of these entries knows it. Without any, no review is late.
    deadline: Vec<EntryIndex>,
    /// The members that each reviewer names as its panel.
    named: BTreeMap<&'a MemberName, BTreeSet<&'a str>>,
}

impl<'a> Testimony<'a> {
    /// Returns `None` if the tally lacks the proposal.
    pub fn of(tally: &'a Tally, facts: &'a ProposalFacts) -> Option<Self> {
        let charter_id = match &facts.decision {
            Some(decision) => decision.charter,
            None => tally.proposal(facts.proposal)?.charter,
        };
        let mut named: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for review in &facts.reviews {
            if let Some(members) = panel_of(&review.evidence) {
                named
                    .entry(&review.member.name)
                    .or_default()
                    .extend(members);
            }
        }
        Some(Self {
            tally,
            facts,
            charter: &tally.dag().charter(charter_id)?.charter,
            charter_id,
            threshold: tally.approval_threshold(charter_id, facts.proposal)?,
            witnesses: Witnesses::for_proposal(tally, facts.proposal),
            deadline: DecidingVotes::of(tally, facts.proposal).into_entries(),
            named,
        })
    }

    /// Puts other entries in the place of the deciding votes.
    pub(super) fn set_deadline(&mut self, entries: Vec<EntryIndex>) {
        self.deadline = entries;
    }

    pub(super) fn is_late(&self, entry: EntryId) -> bool {
        let dag = self.tally.dag();
        let is_known = |index| self.deadline.iter().any(|it| dag.reaches(index, *it));
        !self.deadline.is_empty() && !dag.find(entry).is_some_and(is_known)
    }

    /// Returns each member's last review among those that came in time.
    pub(super) fn timely_reviews(&self) -> Vec<&'a ReviewFact> {
        let timely = self
            .facts
            .reviews
            .iter()
            .filter(|it| !self.is_late(it.entry));
        BTreeMap::from_iter(timely.map(|it| (&it.member.name, it)))
            .into_values()
            .collect()
    }

    /// Returns whether a member gave this verdict in time, as its own opinion.
    pub(super) fn said_in_time(&self, member: &MemberName, verdict: Verdict) -> bool {
        self.facts.reviews.iter().any(|it| {
            it.member.name == *member
                && it.verdict == verdict
                && it.relayed().is_none()
                && !self.is_late(it.entry)
        })
    }

    /// Returns whether more than f voters are among some signers, so that one is honest.
    pub(super) fn are_enough(&self, signers: &[&MemberName]) -> bool {
        let voters = self
            .charter
            .voters()
            .filter(|it| signers.contains(&&it.name));
        voters.count() > self.charter.threshold().f
    }

    /// Returns whether a signer says that its panel has another member's key, and is believed.
    pub(super) fn shares_panel(&self, signer: &MemberName, other: &MemberName) -> bool {
        let names = |by: &MemberName, member: &MemberName| {
            self.named
                .get(by)
                .is_some_and(|it| it.contains(member.as_str()))
        };
        if !names(signer, other) {
            return false;
        }
        if self.named.contains_key(other) {
            return names(other, signer);
        }
        let agreeing = self
            .named
            .keys()
            .copied()
            .filter(|it| names(it, signer) && names(it, other));
        self.are_enough(&Vec::from_iter(agreeing))
    }

    /// Returns the members of the panels that the reviews of voters or holders establish.
    pub fn panels(&self) -> Vec<BTreeSet<&'a MemberName>> {
        let mut panels: Vec<BTreeSet<&MemberName>> = Vec::new();
        for signer in self
            .named
            .keys()
            .copied()
            .filter(|it| self.threshold.has_holder(it))
        {
            let mut members = BTreeSet::from([signer]);
            let all = self.charter.members().iter().map(|it| &it.name);
            members.extend(all.filter(|it| self.shares_panel(signer, it)));
            let (others, same): (Vec<_>, Vec<_>) =
                panels.into_iter().partition(|it| it.is_disjoint(&members));
            members.extend(same.into_iter().flatten());
            panels = others;
            panels.push(members);
        }
        panels
    }

    /// Returns whether a reviewer's word about maintainers is enough. Only a single panel's is.
    pub(super) fn speaks_for_forge(&self, member: &MemberName) -> bool {
        let is_own_witness = |it| self.witnesses.include(it) && self.shares_panel(member, it);
        self.witnesses.machines.is_empty()
            && (self.are_enough(&[member])
                || self
                    .charter
                    .members()
                    .iter()
                    .any(|it| is_own_witness(&it.name)))
    }

    /// Returns the maintainers that an objector names, attributed unless it is believed.
    pub(super) fn maintainers_in(&self, relayed: &Relayed) -> Vec<Claim> {
        if self.speaks_for_forge(&relayed.member) {
            return relayed.maintainers.iter().map(Claim::established).collect();
        }
        relayed
            .maintainers
            .iter()
            .map(|it| self.attribute(it, &[&relayed.member]))
            .collect()
    }

    /// Returns a claim with its signers, or with their machines.
    pub(super) fn attribute(&self, claim: &str, signers: &[&MemberName]) -> Claim {
        let sources = BTreeSet::from_iter(signers.iter().map(|signer| {
            let machine = self
                .witnesses
                .machines
                .iter()
                .find(|it| it.has_member(signer));
            machine.map_or(*signer, |it| it.name).clone()
        }));
        Claim {
            text: claim.to_owned(),
            sources,
        }
    }
}
