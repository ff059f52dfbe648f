//! One proposal in a few fields: the tally's report, together with what its ref says.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::objection::{FailedCheck, failed_checks};
use super::open_steps::OpenSteps;
use super::rivals::KnownRivals;
use crate::charter::{MemberName, RefName};
use crate::client::error::{Error, Result};
use crate::client::list::Bounded;
use crate::client::session::Session;
use crate::consensus::landing::{RefProgress, path};
use crate::consensus::{
    ConditionKind, ConditionReport, Need, Proposal, ProposalReport, State, Subject,
};
use crate::id::{EntryId, Oid};
use crate::ledger::{RefProposal, Verdict};

/// The state of a proposal, according to the ledger and to the value of its ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ProposalState {
    /// It needs approvals.
    Open,
    /// A quorum approves it, and votes are under way.
    Approved,
    /// It is decided, and its ref does not hold it yet.
    Decided,
    /// Its ref holds it, or a later decision.
    Landed,
    /// So many members reject it that a quorum cannot approve it.
    Rejected,
    /// Its proposer withdrew it.
    Withdrawn,
    /// Its ref has moved on, or is no longer protected.
    Stale,
    /// Everybody has approved it who must, and a rival was decided. Its author's next command
    /// renews it when its turn comes.
    Queued,
    /// A rival was decided, and no renewal can follow.
    Superseded,
    /// It was not decided, and its ref has everything that it would bring. Its commit came in with
    /// another change, or its files have these contents already.
    Contained,
}

impl ProposalState {
    /// The name of the state in JSON and in text.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Approved => "approved",
            Self::Decided => "decided",
            Self::Landed => "landed",
            Self::Rejected => "rejected",
            Self::Withdrawn => "withdrawn",
            Self::Stale => "stale",
            Self::Queued => "queued",
            Self::Superseded => "superseded",
            Self::Contained => "contained",
        }
    }

    /// Whether it is decided.
    pub fn is_decided(self) -> bool {
        matches!(self, Self::Decided | Self::Landed)
    }

    /// Whether it lost: members rejected it, a rival was decided, or its ref has moved on.
    pub fn is_lost(self) -> bool {
        matches!(self, Self::Rejected | Self::Superseded | Self::Stale)
    }

    /// Whether it can still be decided, as it is or renewed.
    pub fn is_open(self) -> bool {
        matches!(self, Self::Open | Self::Approved | Self::Queued)
    }
}

impl std::fmt::Display for ProposalState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(self.as_str())
    }
}

/// A proposal in a few fields.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ProposalView {
    /// The id of this version.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The ref that it moves, or `charter`.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
    /// How far it is.
    pub state: ProposalState,
    /// The value that the ref is expected to have. `None` if absent, or for a charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Oid>,
    /// The proposed value. `None` to delete the ref, or for a charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Oid>,
    /// The first version of the proposal, if this one renews it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renews: Option<EntryId>,
    /// The proposals that it carries, if it is a batch.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(default)]
    pub parts: Vec<EntryId>,
    /// The decided batch that carries it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<EntryId>,
    /// A move of the ref that nobody decided, if the proposal accepts one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepts: Option<ForcedMove>,
    /// How many members make a quorum.
    pub quorum: usize,
    /// Voting members whose approvals count.
    pub approvals: BTreeSet<MemberName>,
    /// Members whose latest review rejects it.
    pub rejections: BTreeSet<MemberName>,
    /// Checks that the proposal needs and that failed, with who reported that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(default)]
    pub failures: Vec<FailedCheck>,
    /// The requirements and checks that the change touches, and how far they are satisfied.
    pub conditions: Vec<ConditionReport>,
    /// What is missing.
    pub needs: &'static str,
    /// The members from whom it is missing.
    pub missing: BTreeSet<MemberName>,
    /// Other proposals for the same slot that change the same files, in the order of their ids.
    /// Leaves out those that their author withdrew or replaced.
    pub rivals: Bounded<EntryId>,
    /// The change ids of the rivals.
    #[serde(skip)]
    pub rival_changes: Bounded<EntryId>,
    /// The reviews and checks that are due. Empty unless the state is open.
    #[serde(skip)]
    pub open_steps: OpenSteps,
}

/// A move of a ref that nobody decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ForcedMove {
    /// The value that was decided last. `None` if the ref was deleted.
    pub decided: Option<Oid>,
    /// The value that the ref had instead.
    pub found: Option<Oid>,
}

impl ProposalView {
    /// Whether a member rejects the proposal, or reports that a check failed that it needs.
    pub(crate) fn has_objection(&self) -> bool {
        !self.rejections.is_empty() || !self.failures.is_empty()
    }

    /// Whether the member has reported that a check failed that the proposal needs.
    pub(crate) fn has_failed_at(&self, member: &MemberName) -> bool {
        self.failures.iter().any(|failed| failed.member == *member)
    }
}

impl Session {
    /// A proposal in a few fields.
    pub fn view(&self, id: EntryId) -> Result<ProposalView> {
        let in_ledger = self.report(id)?.state;
        let state = self.proposal_state(id, in_ledger, &self.ref_standing([id])?);
        self.view_in_state(id, state, &mut KnownRivals::default())
    }

    /// The tally's report of a proposal.
    pub(crate) fn report(&self, id: EntryId) -> Result<ProposalReport> {
        let report = self.loaded.tally.report(id);
        report.ok_or_else(|| Error::internal(format!("Proposal {id} has no report.")))
    }

    /// The same as [`Session::view`], for a state that was looked up before. `known` has the rivals
    /// of proposals that were viewed before.
    fn view_in_state(
        &self,
        id: EntryId,
        state: ProposalState,
        known: &mut KnownRivals,
    ) -> Result<ProposalView> {
        let mut report = self.report(id)?;
        let mut open_steps = OpenSteps::default();
        if state == ProposalState::Open {
            let (_, charter) = self.charter()?;
            open_steps = OpenSteps::of(charter.workflow(), &report);
            if report.state == State::Superseded {
                // It waits for its renewal, which keeps approvals and needs new checks.
                open_steps.checks.clear();
                report.needs = Need::Approvals;
                report.missing = missing_approvers(&report.conditions);
            }
        }
        let tally = &self.loaded.tally;
        let proposal = tally
            .proposal(id)
            .ok_or_else(|| Error::internal(format!("Proposal {id} is not known.")))?;
        let content = tally.content(proposal);
        let change = content.as_ref_change();
        let rivals = self.conflicting_rivals(proposal, known);
        let rejections = report
            .opinions
            .iter()
            .filter(|opinion| opinion.verdict == Verdict::Reject)
            .map(|opinion| opinion.member.clone())
            .collect();
        let accepts = match change {
            Some(change) => self.accepted_move(change)?,
            None => None,
        };
        Ok(ProposalView {
            id,
            change_id: self.change_id(id),
            subject: proposal.slot.subject.clone(),
            title: content.title().to_owned(),
            proposer: proposal.proposer.clone(),
            state,
            from: change.and_then(|change| change.from),
            to: change.and_then(|change| change.to),
            renews: change.and_then(|change| change.renews),
            parts: tally.parts(id).to_vec(),
            batch: tally.deciding_batch(id),
            accepts,
            quorum: report.quorum,
            rejections,
            failures: failed_checks(&report),
            approvals: report.approvals,
            // The first condition is the quorum, which has fields of its own.
            conditions: report.conditions.into_iter().skip(1).collect(),
            needs: report.needs.name(),
            missing: report.missing,
            rival_changes: Bounded {
                shown: self.change_ids(&rivals.shown),
                more: rivals.more,
            },
            rivals,
            open_steps,
        })
    }

    /// The move that a proposal accepts: it starts at another value than the one decided last.
    fn accepted_move(&self, change: &RefProposal) -> Result<Option<ForcedMove>> {
        let found = change.from;
        match self.forced_move(&change.name, change.base, found)? {
            Some(decided) if decided != change.to => Ok(Some(ForcedMove { decided, found })),
            _ => Ok(None),
        }
    }

    /// Looks up the refs of these proposals once for all, and how far each ref follows its
    /// decisions.
    pub(crate) fn ref_standing(
        &self,
        ids: impl IntoIterator<Item = EntryId>,
    ) -> Result<RefStanding<'_>> {
        let tally = &self.loaded.tally;
        let proposals = ids.into_iter().filter_map(|id| tally.proposal(id));
        self.standing_of(proposals.filter_map(|proposal| proposal.slot.subject.ref_name()))
    }

    /// Looks up the values of these refs, and how far each ref follows its decisions.
    fn standing_of<'a>(
        &'a self,
        names: impl Iterator<Item = &'a RefName>,
    ) -> Result<RefStanding<'a>> {
        let names: BTreeSet<_> = names.collect();
        let values = self.ref_values(names.iter().map(|name| name.as_str()))?;
        let standing = names.into_iter().map(|name| {
            let value = values.get(name.as_str()).copied();
            let progress = self.loaded.tally.ref_progress(name, value);
            (name, Standing { value, progress })
        });
        Ok(RefStanding(standing.collect()))
    }

    /// Returns the state of a proposal. The value of its ref decides between decided, landed and
    /// stale.
    pub(crate) fn proposal_state(
        &self,
        id: EntryId,
        state: State,
        standing: &RefStanding<'_>,
    ) -> ProposalState {
        let tally = &self.loaded.tally;
        if let Some(batch) = tally.deciding_batch(id) {
            return if self.has_landed(batch, standing) {
                ProposalState::Landed
            } else {
                ProposalState::Decided
            };
        }
        // What becomes of a renewed proposal shows in its latest version.
        let latest = tally.current_version(id);
        if latest != id
            && let Some(state) = tally.state(latest)
        {
            return self.proposal_state(latest, state, standing);
        }
        let value = tally
            .proposal(id)
            .and_then(|proposal| standing.value(proposal));
        let lost = match state {
            State::Open | State::Approved if self.is_overtaken(id, standing) => {
                ProposalState::Stale
            }
            State::Open => return ProposalState::Open,
            State::Approved => return ProposalState::Approved,
            State::Decided if self.has_landed(id, standing) => return ProposalState::Landed,
            State::Decided => return ProposalState::Decided,
            State::Rejected => return ProposalState::Rejected,
            State::Withdrawn => return ProposalState::Withdrawn,
            State::Stale => ProposalState::Stale,
            State::Queued | State::Superseded => ProposalState::Superseded,
        };
        if self.is_contained(id, value) {
            return ProposalState::Contained;
        }
        if state == State::Superseded && self.will_be_renewed(id, value) {
            return ProposalState::Open;
        }
        if state != State::Queued {
            return lost;
        }
        if self.will_be_renewed(id, value) {
            ProposalState::Queued
        } else if self.meets_a_decision(id) {
            ProposalState::Superseded
        } else {
            // Somebody moved the ref around the gate.
            ProposalState::Stale
        }
    }

    /// Whether the ref holds the decision or a later one.
    fn has_landed(&self, id: EntryId, standing: &RefStanding<'_>) -> bool {
        let proposal = self.loaded.tally.proposal(id);
        proposal.is_some_and(|proposal| {
            let progress = standing
                .of(proposal)
                .and_then(|ref_| ref_.progress.as_ref());
            progress.is_some_and(|progress| progress.has_landed(proposal))
        })
    }

    /// Whether an undecided proposal expects a value that the ref neither has nor will have.
    fn is_overtaken(&self, id: EntryId, standing: &RefStanding<'_>) -> bool {
        let tally = &self.loaded.tally;
        let Some(proposal) = tally.proposal(id) else {
            return false;
        };
        let Some(change) = tally.ref_change(id) else {
            return false;
        };
        let standing = standing.of(proposal);
        let value = standing.and_then(|standing| standing.value);
        let progress = standing.and_then(|standing| standing.progress.as_ref());
        let ahead = progress.map_or(&[][..], |progress| &progress.moves);
        value != change.from
            && path(ahead, value, change.from).is_none()
            && !self.is_fetched_before_votes(proposal, value)
    }

    /// Whether the ref already has what an open proposal of this slot wants. Then a fetch brought
    /// the ref before the votes, and only the votes show what becomes of the other proposals.
    fn is_fetched_before_votes(&self, proposal: &Proposal, value: Option<Oid>) -> bool {
        let tally = &self.loaded.tally;
        if tally.has_decision(&proposal.slot) {
            return false;
        }
        tally
            .rivals(&proposal.slot)
            .filter_map(|rival| tally.ref_change(rival.id))
            .any(|change| change.to == value)
    }

    /// Proposals that are not settled, or that have not landed.
    pub fn open_proposals(&self, limit: usize) -> Result<Bounded<ProposalView>> {
        // Most proposals of a long ledger have landed. Nothing of them is read.
        let tally = &self.loaded.tally;
        let standing = self.standing_of(tally.proposed_refs())?;
        let progress = standing
            .0
            .values()
            .filter_map(|ref_| ref_.progress.as_ref());
        let mut candidates: BTreeSet<_> = tally.unsettled().map(|proposal| proposal.id).collect();
        candidates.extend(progress.flat_map(|progress| &progress.ahead));
        candidates.extend(tally.decided_elsewhere());
        let unsettled: Vec<_> = candidates
            .into_iter()
            .filter_map(|id| Some((id, tally.state(id)?)))
            .filter(|(id, state)| match state {
                State::Open | State::Approved | State::Decided | State::Queued => true,
                State::Superseded => {
                    tally.slot_for_renewal(*id).is_some() && tally.current_version(*id) == *id
                }
                State::Rejected | State::Withdrawn | State::Stale => false,
            })
            .collect();
        let open = unsettled
            .into_iter()
            .map(|(id, state)| (id, self.proposal_state(id, state, &standing)))
            .filter(|(id, state)| self.needs_action(*id, *state))
            .collect();
        let Bounded { shown, more } = Bounded::first(open, limit);
        let mut known = KnownRivals::default();
        let shown = shown
            .into_iter()
            .map(|(id, state)| self.view_in_state(id, state, &mut known))
            .collect::<Result<_>>()?;
        Ok(Bounded { shown, more })
    }

    /// Whether somebody still has to review a proposal, vote on it or land it.
    fn needs_action(&self, id: EntryId, state: ProposalState) -> bool {
        let tally = &self.loaded.tally;
        match state {
            // Nobody has to approve that a question is withdrawn.
            ProposalState::Open => tally
                .proposal(id)
                .is_none_or(|proposal| !self.withdraws_question(proposal)),
            ProposalState::Decided => tally
                .ref_change(id)
                .is_some_and(|change| change.to.is_some()),
            _ => state.is_open(),
        }
    }
}

/// Returns the members whose approval would help to satisfy one of these conditions.
fn missing_approvers(conditions: &[ConditionReport]) -> BTreeSet<MemberName> {
    conditions
        .iter()
        .filter(|condition| !condition.satisfied && condition.kind != ConditionKind::Check)
        .flat_map(|condition| condition.missing.iter().cloned())
        .collect()
}

/// What refs hold, and how far each one follows its decisions.
pub(crate) struct RefStanding<'a>(BTreeMap<&'a RefName, Standing>);

/// What one ref holds.
struct Standing {
    value: Option<Oid>,
    /// `None` if the charter in force does not protect the ref.
    progress: Option<RefProgress>,
}

impl RefStanding<'_> {
    /// The value of the ref that a proposal is about. `None` if it is absent.
    pub(crate) fn value(&self, proposal: &Proposal) -> Option<Oid> {
        self.of(proposal)?.value
    }

    /// The ref that a proposal is about. `None` if it is about something else.
    fn of(&self, proposal: &Proposal) -> Option<&Standing> {
        self.0.get(proposal.slot.subject.ref_name()?)
    }
}
