//! The report on one proposal: who reviewed it and voted for it, what is missing, and from whom.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::Serialize;

use super::acceptance::{ConditionKind, Conditions};
use super::casts::Casts;
use super::condition_report::ConditionReport;
use super::objections::Objection;
use super::slot::Slot;
use super::stances::Stance;
use super::tally::{CheckResult, Tally};
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::{Round, Verdict};

/// The state of a proposal in the ledger. The ledger does not show whether the proposal has landed;
/// only the ref does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    /// The proposal needs approvals, or passed checks.
    Open,
    /// The proposal is accepted. Votes are under way.
    Approved,
    /// The proposal is decided.
    Decided,
    /// So many members reject the proposal, or took their approval or passed check back for good,
    /// that it cannot be accepted.
    Rejected,
    /// The proposer has withdrawn the proposal.
    Withdrawn,
    /// The proposal can no longer be decided. The ref is no longer protected, the next slot of its
    /// chain is another one, or the charter has other requirements or checks now.
    Stale,
    /// A rival is decided for the slot, and everybody has approved who must. The author's next
    /// command renews the proposal when its turn comes.
    Queued,
    /// A rival is decided for the slot, or the proposal is stacked and cannot be renewed yet.
    Superseded,
}

/// What a proposal needs next on the way to a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Need {
    /// Approvals, by the quorum or by members that a requirement names.
    Approvals,
    /// Reports that a check has passed.
    Checks,
    /// Prevotes in the latest round.
    Prevotes,
    /// Precommits in the latest round.
    Precommits,
    /// A renewal by its author, on top of the latest decision.
    Renewal,
    /// Nothing: the proposal is decided, or cannot be decided any more.
    Nothing,
}

impl Need {
    /// Returns the name as it is in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Approvals => "approvals",
            Self::Checks => "checks",
            Self::Prevotes => "prevotes",
            Self::Precommits => "precommits",
            Self::Renewal => "renewal",
            Self::Nothing => "nothing",
        }
    }
}

impl fmt::Display for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A member's last review on a proposal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
pub struct Opinion {
    /// The member that reviewed the proposal.
    pub member: MemberName,
    /// The answer of the review.
    pub verdict: Verdict,
    /// The entry that contains the review.
    pub entry: EntryId,
}

/// The votes of one round, for each proposal of the slot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
pub struct RoundReport {
    /// The round.
    pub round: Round,
    /// The members that prevoted each proposal.
    pub prevotes: BTreeMap<EntryId, BTreeSet<MemberName>>,
    /// The members that precommitted each proposal.
    pub precommits: BTreeMap<EntryId, BTreeSet<MemberName>>,
}

/// The report on a proposal: what it has, and what it lacks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ProposalReport {
    /// The proposal.
    pub id: EntryId,
    /// The state of the proposal.
    pub state: State,
    /// The charter under which the numbers below are counted: the one that decided the proposal,
    /// otherwise the one in force.
    pub charter: EntryId,
    /// How many approvals this charter asks for: q, or the count of its approval rule.
    pub quorum: usize,
    /// The members whose approvals count towards that number. Leaves out approvals that were
    /// retracted before the decision.
    pub approvals: BTreeSet<MemberName>,
    /// The conditions of acceptance: the quorum, then the requirements and checks that the change
    /// touches.
    pub conditions: Vec<ConditionReport>,
    /// The last report of each member on each check.
    pub checks: Vec<CheckResult>,
    /// The last review of each member.
    pub opinions: Vec<Opinion>,
    /// The votes of the slot, round by round.
    pub rounds: Vec<RoundReport>,
    /// The members whose approval, report, prevote or precommit is missing.
    pub missing: BTreeSet<MemberName>,
    /// What the proposal needs next.
    pub needs: Need,
}

impl Tally {
    /// Returns the verdict of the member's last review on a proposal: the one with the highest
    /// sequence number. Returns `None` if the member has not reviewed the proposal.
    pub fn opinion(&self, member: &MemberName, proposal: EntryId) -> Option<Verdict> {
        let latest = self.latest_reviews(proposal);
        latest.get(member).map(|review| review.value)
    }

    /// Returns the last review of each member, on whatever version of a proposal.
    fn latest_reviews(&self, proposal: EntryId) -> BTreeMap<&MemberName, &Stance<Verdict>> {
        let mut latest: BTreeMap<&MemberName, &Stance<Verdict>> = BTreeMap::new();
        for version in self.versions(proposal) {
            for (member, stances) in self.reviews.get(&version).into_iter().flatten() {
                let Some(stance) = stances.last() else {
                    continue;
                };
                let known = latest.entry(member).or_insert(stance);
                if known.rank < stance.rank {
                    *known = stance;
                }
            }
        }
        latest
    }

    /// Returns the last review of each member on a proposal.
    pub fn opinions(&self, proposal: EntryId) -> Vec<Opinion> {
        let mut opinions = Vec::new();
        for (member, review) in self.latest_reviews(proposal) {
            opinions.push(Opinion {
                member: member.clone(),
                verdict: review.value,
                entry: review.rank.1,
            });
        }
        opinions
    }

    /// Returns whether so many members reject a proposal that a quorum cannot approve it, or its
    /// approval rule cannot be met, and nobody overrides them.
    pub fn is_rejected(&self, charter: EntryId, proposal: EntryId) -> bool {
        let mut against = BTreeSet::new();
        for (member, review) in self.latest_reviews(proposal) {
            if review.value == Verdict::Reject || self.approval_by(member, proposal).is_over() {
                against.insert(member);
            }
        }
        if against.is_empty() {
            return false;
        }
        let Some(conditions) = self
            .proposal(proposal)
            .and_then(|it| self.conditions(charter, it))
        else {
            return false;
        };
        let threshold = conditions.threshold();
        let others = threshold
            .holders()
            .filter(|it| !against.contains(&it.name))
            .filter(|it| threshold.is_quorum() || conditions.counts_for_threshold(it));
        !threshold.is_met_by(others.map(|it| &it.name))
            && self.overriders(charter, proposal).is_empty()
    }

    /// Returns whether the author has withdrawn the proposal in any version, whatever became of
    /// it.
    pub fn is_withdrawn(&self, proposal: EntryId) -> bool {
        let mut versions = self.versions(proposal);
        versions.any(|version| self.withdrawals.contains_key(&version))
    }

    /// Returns whether the member that renewed the change of another one has withdrawn this renewal.
    /// That retracts no approval. It only frees the member from publishing the commit.
    pub fn is_abandoned(&self, renewal: EntryId) -> bool {
        self.abandoned.contains_key(&renewal)
    }

    /// Returns whether rules of validity permit to decide a proposal under the charter in force.
    /// Approvals count here even if they were retracted.
    pub fn is_accepted(&self, id: EntryId) -> bool {
        self.conditions_in_force(id)
            .is_some_and(|conditions| conditions.are_met(None))
    }

    /// Returns the state of a proposal. Returns `None` if there is no valid proposal with this id.
    pub fn state(&self, id: EntryId) -> Option<State> {
        let proposal = self.proposal(id)?;
        if self.is_decided(id) {
            return Some(State::Decided);
        }
        if self.has_lost_slot(proposal) {
            let is_queued = self.current_version(id) == id && self.is_queued(id);
            return Some(if is_queued {
                State::Queued
            } else {
                State::Superseded
            });
        }
        let conditions = self.conditions(self.charter_in_force(), proposal)?;
        Some(self.state_from(conditions.that_stand(), self.is_past_doubt(proposal)))
    }

    /// Returns the state of a proposal whose slot has no decision.
    pub(super) fn state_from(&self, conditions: Conditions<'_>, is_past_doubt: bool) -> State {
        let Conditions {
            charter, proposal, ..
        } = conditions;
        if !self.is_next(&proposal.slot) {
            State::Stale
        } else if is_past_doubt {
            State::Approved
        } else if proposal.is_for_forge() && self.is_withdrawn(proposal.id) {
            State::Withdrawn
        } else if proposal.is_for_forge() && proposal.charter != charter {
            State::Stale
        } else if conditions.are_met(None) {
            State::Approved
        } else if self.is_withdrawn(proposal.id) {
            State::Withdrawn
        } else if self.is_rejected(charter, proposal.id) || !conditions.can_still_be_satisfied() {
            State::Rejected
        } else if conditions.can_be_met() {
            State::Open
        } else {
            State::Stale
        }
    }

    /// Returns the report on a proposal. Returns `None` if there is no valid proposal with this id.
    pub fn report(&self, id: EntryId) -> Option<ProposalReport> {
        let state = self.state(id)?;
        let charter = self
            .decision(id)
            .map_or_else(|| self.charter_in_force(), |decision| decision.charter);
        let mut conditions = self.conditions(charter, self.proposal(id)?)?;
        // A decision keeps the approvals that made it, whatever their members said later.
        if state != State::Decided {
            conditions = conditions.that_stand();
        }
        Some(self.report_from(conditions, state))
    }

    pub(super) fn report_from(&self, conditions: Conditions<'_>, state: State) -> ProposalReport {
        let Conditions {
            charter,
            electorate,
            proposal,
            ..
        } = conditions;
        let id = proposal.id;
        let approvals = conditions.approvers(None).into_iter().cloned().collect();
        let quorum = conditions.threshold().needed();
        let mut conditions = conditions.reports();
        for condition in &mut conditions {
            self.add_early_successes(electorate, id, condition);
        }
        let rounds = self.round_reports(&proposal.slot, charter);
        let voters: BTreeSet<_> = electorate.voters().map(|m| m.name.clone()).collect();
        let (needs, missing) = match state {
            State::Open => still_needed(&conditions, self.objections(id)),
            State::Approved => votes_missing(id, &rounds, &voters, electorate.threshold().q),
            State::Queued => (Need::Renewal, BTreeSet::from([proposal.author.clone()])),
            _ => (Need::Nothing, BTreeSet::new()),
        };
        ProposalReport {
            id,
            state,
            charter,
            quorum,
            approvals,
            conditions,
            checks: self.check_results(id),
            opinions: self.opinions(id),
            rounds,
            missing,
            needs,
        }
    }

    fn round_reports(&self, slot: &Slot, charter: EntryId) -> Vec<RoundReport> {
        let ballot = self
            .ballots
            .get(slot)
            .and_then(|ballots| ballots.get(&charter));
        let mut reports = Vec::new();
        for (round, votes) in ballot.into_iter().flatten() {
            reports.push(RoundReport {
                round: *round,
                prevotes: voters_by_proposal(&votes.prevotes),
                precommits: voters_by_proposal(&votes.precommits),
            });
        }
        reports
    }
}

fn voters_by_proposal(casts: &Casts) -> BTreeMap<EntryId, BTreeSet<MemberName>> {
    let mut voters: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for cast in casts.iter() {
        voters
            .entry(cast.proposal)
            .or_default()
            .insert(cast.member.clone());
    }
    voters
}

/// Returns what an open proposal needs next, and from whom: approvals, or else checks.
fn still_needed(
    conditions: &[ConditionReport],
    objections: Vec<Objection>,
) -> (Need, BTreeSet<MemberName>) {
    let (mut approvals, mut checks) = (BTreeSet::new(), BTreeSet::new());
    for condition in conditions.iter().filter(|condition| !condition.satisfied) {
        match condition.kind {
            ConditionKind::Check => checks.extend(condition.missing.clone()),
            _ => approvals.extend(condition.missing.clone()),
        }
    }
    approvals.extend(objections.into_iter().map(|objection| objection.member));
    if approvals.is_empty() {
        (Need::Checks, checks)
    } else {
        (Need::Approvals, approvals)
    }
}

/// Returns the votes that an approved proposal needs in the latest round, and from whom. These are
/// precommits if a quorum has prevoted the proposal, and prevotes otherwise.
fn votes_missing(
    id: EntryId,
    rounds: &[RoundReport],
    voters: &BTreeSet<MemberName>,
    quorum: usize,
) -> (Need, BTreeSet<MemberName>) {
    let Some(last) = rounds.last() else {
        return (Need::Prevotes, voters.clone());
    };
    let (need, votes) = match last.prevotes.get(&id) {
        Some(members) if members.len() >= quorum => (Need::Precommits, &last.precommits),
        _ => (Need::Prevotes, &last.prevotes),
    };
    let voted = votes.values().flatten().cloned().collect();
    (need, voters - &voted)
}
