//! Which members are other machines, and what a panel believes of them (section 2).

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ProposalReport, State};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_team::changes::messages::notice_format::OverrulingReason;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::changes::versions::request_versions::{
    equal_proposals, rejections_of_version, standing_verdict,
};
use git_quorum_team::session::machines::Machine;
use git_quorum_team::session::witnesses::Witnesses;

use crate::service::forge::requests::reconciler::input::Input;

/// How many equal proposals another machine may make under one charter.
const EQUAL_PROPOSALS: usize = 8;

impl<'a> Input<'a> {
    /// Returns all machines, with this one. A single panel has none.
    pub(crate) fn machines(&self) -> &'a [Machine<'a>] {
        &self.attendance.machines
    }

    pub(crate) fn has_peers(&self) -> bool {
        !self.machines().is_empty()
    }

    /// Returns the other machine to which a member belongs.
    pub(crate) fn peer_with(&self, member: &MemberName) -> Option<&'a Machine<'a>> {
        self.machines()
            .iter()
            .find(|it| it.has_member(member) && it.witness != self.proposer)
    }

    pub(crate) fn is_other_witness(&self, member: &MemberName) -> bool {
        self.peer_with(member)
            .is_some_and(|it| it.witness == member)
    }

    pub(crate) fn is_any_witness(&self, member: &MemberName) -> bool {
        member == self.proposer || self.is_other_witness(member)
    }

    /// Returns whether a member's rejection is one that maintainers can answer.
    pub(crate) fn answers_to_maintainers(&self, member: &MemberName) -> bool {
        (self.voters.contains(member) || self.peer_with(member).is_some())
            && !self.charter.may_override(member)
    }

    /// Returns whether another machine has made a proposal, even if it has been removed since.
    pub(crate) fn is_by_peer(&self, id: EntryId) -> bool {
        let Some(proposal) = self.tally.proposal(id) else {
            return false;
        };
        let then = Witnesses::under(self.tally, proposal.charter);
        self.is_other_witness(&proposal.proposer)
            || (then.include(&proposal.proposer) && !then.machines.is_empty() && !self.is_own(id))
    }

    pub(crate) fn is_repeated_too_often(&self, id: EntryId) -> bool {
        let charter_of = |id| self.tally.proposal(id).map(|it| it.charter);
        self.is_by_peer(id)
            && equal_proposals(self.tally, id)
                .into_iter()
                .filter(|it| charter_of(*it) == charter_of(id))
                .count()
                > EQUAL_PROPOSALS
    }

    /// Returns whether a liar may have added earlier changes of the branch to a request's proposal.
    /// It would still merge to the head's tree. `base` is the merge base of the head.
    pub(crate) fn may_be_padded(&self, id: EntryId, base: Oid) -> bool {
        let tally = self.tally;
        if !self.has_peers()
            || tally.named_request(id).is_none()
            || tally.ref_change(id).is_some_and(|it| it.from == Some(base))
        {
            return false;
        }
        let mut copies = tally.proposals_of_same_request(id).into_iter();
        !copies.any(|it| tally.is_same_change(it, id) && self.is_taken_up(it))
    }

    /// Returns whether the ledger shows every machine that an honest one has found a proposal live.
    pub(crate) fn is_taken_up(&self, id: EntryId) -> bool {
        let mut reviews = self.tally.opinions(id);
        reviews.retain(|it| self.charter.votes(&it.member));
        reviews.len() > self.charter.threshold().f || self.tally.is_decided(id)
    }

    /// Returns whether other machines expect a verdict that this one has not given.
    pub(crate) fn owes_verdict(&self, id: EntryId) -> bool {
        self.has_peers()
            && self
                .voters
                .iter()
                .any(|it| standing_verdict(self.tally, id, it).is_none())
    }

    /// Returns what a proposal lacks with this head, if other witnesses had signed nothing.
    pub(crate) fn believed_report(&self, id: EntryId, head: Oid) -> Option<ProposalReport> {
        let mut report = self.tally.report_on_head(id, head)?;
        report
            .checks
            .retain(|it| !self.is_other_witness(&it.member));
        report
            .opinions
            .retain(|it| !self.is_other_witness(&it.member));
        for condition in &mut report.conditions {
            if condition.kind == ConditionKind::Quorum {
                continue;
            }
            condition.by.retain(|it| !self.is_other_witness(it));
            condition.missing.retain(|it| !self.is_other_witness(it));
            condition.satisfied &= condition.by.len() >= condition.needed;
            if !condition.satisfied && report.state == State::Approved {
                report.state = State::Open;
            }
        }
        Some(report)
    }

    /// Returns whether such a report has all approvals, and nobody objects.
    pub(crate) fn is_reviewed(&self, report: &ProposalReport) -> bool {
        self.tally.is_reviewed(report.id)
            && report
                .conditions
                .iter()
                .all(|it| it.satisfied || it.kind == ConditionKind::Check)
    }

    /// Returns what members have signed for maintainers. Another machine is believed only about its
    /// own rejection, because the panel clears nothing until it has seen a command for that.
    pub(crate) fn relayed_on(&self, id: EntryId) -> Vec<Relayed> {
        let rejections = rejections_of_version(self.tally, id);
        let mut all = Relayed::all_on(self.tally, id);
        all.retain(|Relayed { member, .. }| match self.peer_with(member) {
            Some(peer) => {
                peer.voter == member && rejections.iter().any(|it| it.entry.member == *member)
            }
            None => member == self.proposer || self.voters.contains(member),
        });
        for OverrulingReason { ruling, .. } in OverrulingReason::believed_on(self.tally, id) {
            all.retain(|it| it.member != ruling.member);
            all.push(ruling);
        }
        all
    }
}
