//! The status of a change: its state, what blocks it, and whose turn it is.
//!
//! `Session::status` is the only place that works this out. Every list, task and hint is a
//! projection of its result. The part that needs no Git is `Status::in_ledger`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{
    ConditionKind, Need, Opinion, Proposal, ProposalReport, State, Subject, Tally,
};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use super::lost_to::LostTo;
use crate::change_step::ChangeStep;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::discussion::former_members::{
    is_closed, is_given_up_by, is_removed, present_name,
};
use crate::changes::discussion::objection::ObjectionView;
use crate::changes::forge::request::RequestView;
use crate::changes::messages::relayed::Relayed;
use crate::changes::refs::conflict_queue::{Ahead, ConflictQueue, QueuePlace};
use crate::changes::refs::known_queue::known_queue;
use crate::changes::refs::ref_standing::{RefStanding, Route, is_overtaken};
use crate::changes::refs::renewable::{is_contained, why_not_renewed};
use crate::changes::versions::blocker::Blocker;
use crate::changes::versions::clearance::forge_state;
use crate::changes::versions::notices::{could_not_review, needs_person};
use crate::changes::versions::open::is_pending;
pub use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::stacks::waits_for_lower;
use crate::changes::workspace::same_work::repetition;
use crate::changes::workspace::withheld::withheld_because_of;
use crate::session::Session;

/// What a member does when it is its turn.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Duty {
    /// Answer a rejection or a failed check with a better commit.
    Revise,
    /// Propose the same work on the latest value of the ref.
    ProposeAgain,
    /// Judge the change.
    Review,
    /// Run a check, and report how it ended.
    Check {
        /// The name of the check.
        name: MemberName,
        /// Whether the charter names its command.
        has_command: bool,
    },
    /// Vote. Any sync does that.
    Vote,
    /// Renew the change. Any sync does that.
    Renew,
}

/// Something that a change waits for from one member.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Turn {
    /// Whose turn it is.
    pub member: MemberName,
    /// What is due.
    pub duty: Duty,
}

/// Where a change stands.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Status {
    /// How far it is.
    #[serde(skip)]
    pub state: ProposalState,
    /// What keeps it from landing. Absent if it has landed, or if nobody works on it any more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocker: Option<Blocker>,
    /// Whose turn it is. A member's most urgent duty comes first.
    #[serde(skip)]
    pub turns: Vec<Turn>,
    /// The undecided batch that carries it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_batch: Option<EntryId>,
    /// The change id of the proposal that its author made in its place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<EntryId>,
    /// The objections that stop it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objections: Vec<ObjectionView>,
    /// The member who has closed it, because it is not wanted. Absent once it is withdrawn. Only a
    /// view of a proposal has this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed_by: Option<MemberName>,
    /// The members whose approvals stand and count, also if only for a requirement. Absent if there
    /// are none. Only a view of a proposal has this.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub approved_by: BTreeSet<MemberName>,
    /// The members whose override replaces the approvals of a quorum.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overridden_by: Vec<MemberName>,
    /// The approvals that members have signed for maintainers, and that are not their own opinions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relayed: Vec<Relayed>,
    /// The member that renewed it in place of its author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_by: Option<MemberName>,
    /// Who could not run a check or a review that is due, and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub no_result: Option<String>,
    /// Who leaves it to the person, and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needs_person: Option<String>,
    /// Another member's change whose work it has, if its author's own review is due because of that.
    /// Only the clone that proposed it has this.
    #[serde(skip)]
    pub others_work: Option<EntryId>,
    /// What a stacked change waits for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stack: Option<StackStatus>,
    /// Where it stands in a panel's conflict queue. Absent if it is not in that queue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<QueuePlace>,
    /// `None` unless it waits in the conflict queue for a change that this clone knows.
    #[serde(skip)]
    pub ahead: Option<Ahead>,
    /// Its pull request. Absent unless a forge merges the ref, and until a local change has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestView>,
    /// Where it was proposed. For a change, only `Origins::label` sets this, because that reads
    /// many files.
    #[serde(skip)]
    pub(crate) origin: Option<Origin>,
    /// The decided change that it conflicts with. Only views with their rivals have this, because it
    /// takes merges.
    #[serde(skip)]
    pub lost_to: Option<LostTo>,
    /// The approved change ahead that it conflicts with, if it waits for its renewal. Only views with
    /// their rivals have this.
    #[serde(skip)]
    pub conflict_ahead: Option<EntryId>,
    /// Whether it is closed, because its author is no longer a member.
    #[serde(skip)]
    pub is_closed: bool,
    /// Whether a forge merges its ref.
    #[serde(skip)]
    pub is_for_forge: bool,
    /// What is missing, and from whom, also where it is not their turn yet.
    #[serde(skip)]
    pub lacks: (Need, BTreeSet<MemberName>),
    /// Whether `land` can move the ref to this very decision.
    #[serde(skip)]
    pub(crate) lands_directly: bool,
}

/// Where a change was proposed, in a clone whose agents are all one member.
#[derive(Debug, Clone)]
pub(crate) struct Origin {
    /// The short name of its branch, or a name for a detached `HEAD`.
    pub branch: String,
    /// The top directory of the working tree that has it. `None` if this one may go on with it.
    pub other_worktree: Option<PathBuf>,
}

/// What a stacked change waits for.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct StackStatus {
    /// The change that it is built on.
    pub waits_for: EntryId,
    /// Why it cannot go on without its author. Absent while it only waits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
    /// Whether it is a proposal that members can review. Absent if only this clone knows it.
    #[serde(rename = "public", default, skip_serializing_if = "std::ops::Not::not")]
    pub is_public: bool,
    /// What its author does next.
    #[serde(skip)]
    pub(crate) step: ChangeStep,
    /// Whether the obstacle is that of a stacked change below it, which must be dealt with first.
    #[serde(skip)]
    pub(crate) is_stuck_below: bool,
    /// The change below a public one that will never land, if that is the obstacle.
    #[serde(skip)]
    pub(crate) gone: Option<EntryId>,
}

impl Status {
    /// A status that says nothing beyond the state.
    pub(crate) fn of(state: ProposalState) -> Self {
        Self {
            state,
            blocker: None,
            turns: Vec::new(),
            open_batch: None,
            replaced_by: None,
            objections: Vec::new(),
            closed_by: None,
            approved_by: BTreeSet::new(),
            overridden_by: Vec::new(),
            relayed: Vec::new(),
            renewed_by: None,
            no_result: None,
            needs_person: None,
            others_work: None,
            stack: None,
            line: None,
            ahead: None,
            request: None,
            origin: None,
            lost_to: None,
            conflict_ahead: None,
            is_closed: false,
            is_for_forge: false,
            lacks: (Need::Nothing, BTreeSet::new()),
            lands_directly: false,
        }
    }

    /// Returns what the ledger says about a proposal in this state. For a proposal that can still
    /// be decided, this is the whole status.
    pub fn in_ledger(
        tally: &Tally,
        proposal: &Proposal,
        report: &ProposalReport,
        state: ProposalState,
    ) -> Self {
        if proposal.is_for_forge() {
            return Self::of_forge_proposal(tally, proposal);
        }
        let mut status = Self {
            overridden_by: tally
                .overriders(report.charter, proposal.id)
                .into_keys()
                .cloned()
                .collect(),
            renewed_by: renewer(proposal),
            ..Self::of(state)
        };
        match state {
            ProposalState::Open | ProposalState::Queued => {
                status.add_objection(tally, proposal, report);
                status.add_open_steps(tally, proposal, report);
                status.add_notices(tally, proposal.id);
            }
            ProposalState::Approved => {
                status.blocker = Some(Blocker::Votes);
                status.lacks = (report.needs, report.missing.clone());
                status.ask(&report.missing - &rejecters(&report.opinions), &Duty::Vote);
            }
            _ => {}
        }
        status
    }

    /// Returns the duties of a member, the most urgent one first.
    pub fn duties_of(&self, member: &MemberName) -> impl Iterator<Item = &Duty> {
        let own = self.turns.iter().filter(move |it| it.member == *member);
        own.map(|turn| &turn.duty)
    }

    /// Returns the members that have this duty.
    pub fn due_from(&self, duty: &Duty) -> impl Iterator<Item = &MemberName> {
        let turns = self.turns.iter().filter(move |turn| turn.duty == *duty);
        turns.map(|turn| &turn.member)
    }

    /// Returns whether only a new proposal by its author takes the change further.
    pub fn waits_for_author(&self) -> bool {
        match self.blocker {
            // The author of a pull request need not be a member, and then has no turn.
            Some(Blocker::Objection | Blocker::FailedCheck | Blocker::Conflict)
                if self.is_for_forge =>
            {
                true
            }
            Some(Blocker::FailedCheck) => self.has_turn_of_author(),
            _ => self.state.is_lost() && self.has_turn_of_author(),
        }
    }

    /// Returns whether a panel may hold the change back for another one.
    pub(crate) fn can_be_in_conflict_queue(&self) -> bool {
        use Blocker::{Checks, Conflict, Reviews};
        matches!(self.blocker, Some(Checks | Conflict | Reviews))
            && !self.is_for_forge
            && self.overridden_by.is_empty()
    }

    /// Returns whether the change has a conflict that its author resolves only in her turn, if the
    /// panel has a conflict queue.
    pub fn needs_turn(&self) -> bool {
        self.blocker == Some(Blocker::Conflict) && self.can_be_in_conflict_queue()
    }

    /// Sets the change's place in a conflict queue. A conflict that the panel has not seen yet
    /// waits too.
    pub fn set_place(&mut self, tally: &Tally, queue: &ConflictQueue, change: EntryId) {
        self.line = match queue.place_of(change) {
            place if self.needs_turn() => place.or(Some(QueuePlace::Ready)),
            place @ Some(QueuePlace::Behind(_)) if self.can_be_in_conflict_queue() => place,
            _ => None,
        };
        self.ahead = match self.line {
            Some(QueuePlace::Behind(other)) => tally.content_of(other).map(|content| Ahead {
                title: content.title().to_owned(),
                count: queue.count_ahead(change),
            }),
            _ => None,
        };
    }

    /// Returns whether the change waits for its turn, so that its author should not merge.
    pub fn waits_for_turn(&self) -> bool {
        matches!(self.line, Some(QueuePlace::Ready | QueuePlace::Behind(_)))
    }

    /// Returns the members from whom the next step is missing.
    pub fn awaited_members(&self) -> &BTreeSet<MemberName> {
        &self.lacks.1
    }

    pub(crate) fn has_turn_of_author(&self) -> bool {
        let mut duties = self.turns.iter().map(|turn| &turn.duty);
        duties.any(|duty| matches!(duty, Duty::Revise | Duty::ProposeAgain))
    }

    pub(crate) fn ask(&mut self, members: impl IntoIterator<Item = MemberName>, duty: &Duty) {
        for member in members {
            let duty = duty.clone();
            self.turns.push(Turn { member, duty });
        }
    }

    /// Lists the objections, and returns whether a rejection of this very change stops it.
    pub(crate) fn record_objections(&mut self, tally: &Tally, report: &ProposalReport) -> bool {
        let objections = tally.objections(report.id);
        let is_rejected = if charter_in_force(tally).is_some_and(|it| it.policy().objections) {
            objections.iter().any(|it| it.is_about_this_change)
        } else {
            // With all approvals a change goes on, whoever else rejects it.
            self.overridden_by.is_empty()
                && rejecters(&report.opinions)
                    .iter()
                    .any(|it| !is_removed(tally, it))
                && !tally.is_reviewed(report.id)
        };
        self.objections = objections
            .iter()
            .map(|it| ObjectionView::of(tally, it))
            .collect();
        is_rejected
    }

    /// Asks the author for a revision if a member rejects the change, or if a check cannot pass.
    pub(super) fn add_objection(
        &mut self,
        tally: &Tally,
        proposal: &Proposal,
        report: &ProposalReport,
    ) {
        let is_rejected = self.record_objections(tally, report);
        self.blocker = if tally.version_that_cannot_pass(proposal.id).is_some() {
            Some(Blocker::FailedCheck)
        } else if is_rejected || self.state == ProposalState::Rejected {
            Some(Blocker::Objection)
        } else {
            return;
        };
        // Nobody revises a batch: its parts go on without it.
        if tally.parts(proposal.id).is_empty() {
            self.ask([proposal.author.clone()], &Duty::Revise);
        }
    }

    /// Adds what a change needs that can still be decided, as it is or carried over.
    fn add_open_steps(&mut self, tally: &Tally, proposal: &Proposal, report: &ProposalReport) {
        let blocker = if self.state == ProposalState::Open {
            self.ask(tally.due_reviewers(report), &Duty::Review);
            // A version that has lost its slot waits for its renewal, which needs new checks.
            if report.state == State::Open {
                self.lacks = (report.needs, missing_members(tally, report));
                self.no_result = could_not_check(tally, proposal.id, report);
                for check in tally.due_checks(report) {
                    let (name, has_command) = (check.name, check.has_command);
                    self.ask(check.holders, &Duty::Check { name, has_command });
                }
            } else {
                let mut missing = missing_approvers(report);
                missing.extend(self.objections.iter().map(|it| it.member.clone()));
                self.lacks = (Need::Approvals, missing);
            }
            match self.lacks {
                (Need::Checks, _) => Blocker::Checks,
                _ => Blocker::Reviews,
            }
        } else if let Some(batch) = open_batch(tally, proposal.id) {
            self.open_batch = Some(batch.id);
            self.no_result = could_not_check(tally, proposal.id, &batch);
            self.lacks = (batch.needs, missing_members(tally, &batch));
            Blocker::Batch
        } else {
            let mut renewers = BTreeSet::from([proposal.author.clone()]);
            if let Some(slot) = tally.slot_for_renewal(proposal.id) {
                renewers.extend(tally.renewers(&slot).into_iter().cloned());
            }
            self.lacks = (Need::Renewal, renewers.clone());
            self.ask(renewers, &Duty::Renew);
            Blocker::Queue
        };
        self.blocker.get_or_insert(blocker);
    }

    /// Adds what a panel has said about a change that lacks reviews, or that a member rejects.
    fn add_notices(&mut self, tally: &Tally, id: EntryId) {
        if let Some(Blocker::Reviews | Blocker::Objection) = self.blocker {
            self.needs_person = needs_person(tally, id);
            if self.needs_person.is_some() {
                self.blocker = Some(Blocker::Person);
            } else if self.blocker == Some(Blocker::Reviews) && self.no_result.is_none() {
                self.no_result = could_not_review(tally, id);
            }
        }
    }
}

/// Returns the report on a batch that carries a change and can still be decided.
fn open_batch(tally: &Tally, id: EntryId) -> Option<ProposalReport> {
    tally
        .batches_with(tally.first_version(id))
        .filter(|batch| is_pending(tally, *batch))
        .filter(|batch| tally.version_that_cannot_pass(*batch).is_none())
        .min_by_key(|batch| tally.has_failed(*batch))
        .and_then(|batch| tally.report(batch))
}

/// The member that made a renewal. `None` if the author made the proposal.
pub(crate) fn renewer(proposal: &Proposal) -> Option<MemberName> {
    (proposal.proposer != proposal.author).then(|| proposal.proposer.clone())
}

impl Session {
    /// Returns the status of a proposal.
    pub(crate) fn status(
        &self,
        proposal: &Proposal,
        report: &ProposalReport,
        standing: &RefStanding<'_>,
    ) -> Status {
        if proposal.is_for_forge() {
            return self.forge_status(proposal);
        }
        let tally = &self.loaded.tally;
        let id = proposal.id;
        let state = self.proposal_state(id, report.state, standing);
        let mut status = Status::in_ledger(tally, proposal, report, state);
        match state {
            ProposalState::Decided if tally.ref_change(id).is_some() => {
                let decided = tally.proposal(tally.current_version(id));
                let route = standing.route(decided.unwrap_or(proposal));
                status.lands_directly = route == Route::Direct;
                status.blocker = Some(match route {
                    Route::Direct | Route::Later => Blocker::Landing,
                    Route::Closed => Blocker::CannotLand,
                });
            }
            ProposalState::Open => self.ask_for_own_review(&mut status, proposal, report),
            ProposalState::Stacked => self.add_stack(&mut status, proposal, report, standing),
            ProposalState::Queued
            | ProposalState::Approved
            | ProposalState::Decided
            | ProposalState::Landed => {}
            ProposalState::Withdrawn | ProposalState::Contained => {
                status.replaced_by = self.successor(id).map(|new| self.change_id(new));
            }
            ProposalState::Rejected | ProposalState::Stale | ProposalState::Superseded => {
                status.replaced_by = repetition(self, proposal);
                status.is_closed = is_closed(tally, id, report.state);
                if status.replaced_by.is_none() && loses_work(tally, proposal) {
                    ask_author(self, &mut status, proposal, report, standing);
                }
            }
        }
        if status.can_be_in_conflict_queue()
            && let Some(queue) = known_queue(&self.repo)
        {
            status.set_place(tally, &queue, tally.first_version(id));
        }
        status
    }

    /// Asks an author for the approval that her tool has withheld, if it would count.
    pub(super) fn ask_for_own_review(
        &self,
        status: &mut Status,
        proposal: &Proposal,
        report: &ProposalReport,
    ) {
        let author = &proposal.author;
        if !missing_approvers(report).contains(author) {
            return;
        }
        status.others_work = withheld_because_of(self, proposal.id);
        if status.others_work.is_some() && status.due_from(&Duty::Review).all(|it| it != author) {
            status.ask([author.clone()], &Duty::Review);
        }
    }

    /// Returns the state of a proposal, from its state in the ledger and the value of its ref.
    pub fn proposal_state(
        &self,
        id: EntryId,
        in_ledger: State,
        standing: &RefStanding<'_>,
    ) -> ProposalState {
        let tally = &self.loaded.tally;
        if let Some(proposal) = tally.proposal(id).filter(|it| it.is_for_forge()) {
            return forge_state(tally, proposal);
        }
        // What becomes of a change shows in its latest version, or in the batch that brought it.
        let latest = self.loaded.current_version(id);
        if latest != id
            && let Some(state) = tally.state(latest)
        {
            return self.proposal_state(latest, state, standing);
        }
        match in_ledger {
            State::Open | State::Approved if is_overtaken(self, id, standing) => {}
            State::Open if is_closed(tally, id, in_ledger) => {}
            State::Open => return ProposalState::Open,
            State::Approved => return ProposalState::Approved,
            State::Decided if self.has_landed(id, standing) => return ProposalState::Landed,
            State::Decided => return ProposalState::Decided,
            State::Rejected => return ProposalState::Rejected,
            State::Withdrawn => return ProposalState::Withdrawn,
            State::Stale | State::Queued | State::Superseded => {}
        }
        let value = tally.proposal(id).and_then(|it| standing.value(it));
        // A stacked change may only undo a part of a lower one, which the ref lacks so far.
        let mut with_lower = tally.undecided_below(id).chain([id]);
        if with_lower.all(|it| is_contained(self, it, value)) {
            return ProposalState::Contained;
        }
        if tally.is_withdrawn(id) {
            return ProposalState::Withdrawn;
        }
        if tally.is_rejected(tally.charter_in_force(), id) {
            return ProposalState::Rejected;
        }
        if is_closed(tally, id, in_ledger) {
            return ProposalState::Stale;
        }
        if waits_for_lower(tally, id) {
            return if tally.decisions_since(id) > RENEWAL_DISTANCE {
                ProposalState::Stale
            } else {
                ProposalState::Stacked
            };
        }
        match (in_ledger, why_not_renewed(self, id, value)) {
            (_, None) if tally.is_reviewed(id) => ProposalState::Queued,
            (_, None) => ProposalState::Open,
            (State::Superseded, _) | (State::Queued, Some(Blocker::Conflict)) => {
                ProposalState::Superseded
            }
            _ => ProposalState::Stale,
        }
    }
}

/// Asks the author of a lost proposal to take it up again, or the member that has replaced her.
fn ask_author(
    session: &Session,
    status: &mut Status,
    proposal: &Proposal,
    report: &ProposalReport,
    standing: &RefStanding<'_>,
) {
    let tally = &session.loaded.tally;
    let id = proposal.id;
    match present_name(tally, &proposal.author) {
        Some(author) if *author == proposal.author => {
            status.add_objection(tally, proposal, report);
            if status.blocker.is_none() {
                status.blocker = why_not_renewed(session, id, standing.value(proposal));
                status.ask([author.clone()], &Duty::ProposeAgain);
            }
            status.add_notices(tally, id);
        }
        Some(new) if !is_given_up_by(tally, id, new) => {
            status.blocker = Some(Blocker::Outdated);
            status.ask([new.clone()], &Duty::ProposeAgain);
        }
        _ => {}
    }
}

/// Whether work is lost with a proposal. That is not so for a batch, and for an answer: its question
/// is answered, whoever proposed the winner.
fn loses_work(tally: &Tally, proposal: &Proposal) -> bool {
    !matches!(proposal.slot.subject, Subject::Question(_)) && tally.parts(proposal.id).is_empty()
}

/// Returns the members whose latest review is a rejection.
pub(crate) fn rejecters(opinions: &[Opinion]) -> BTreeSet<MemberName> {
    opinions
        .iter()
        .filter(|it| it.verdict == Verdict::Reject)
        .map(|it| it.member.clone())
        .collect()
}

/// Returns the members that a proposal waits for. It waits for no owner who holds a check only to
/// waive it.
pub(crate) fn missing_members(tally: &Tally, report: &ProposalReport) -> BTreeSet<MemberName> {
    let mut missing = report.missing.clone();
    if report.needs == Need::Checks
        && let Some(charter) = charter_in_force(tally)
    {
        let checks = tally.due_checks(report);
        let due = BTreeSet::from_iter(checks.iter().flat_map(|it| &it.holders));
        if !due.is_empty() {
            missing.retain(|it| due.contains(it) || !charter.is_owner(it));
        }
    }
    missing
}

/// Returns the members whose approval would help to satisfy a condition.
pub(super) fn missing_approvers(report: &ProposalReport) -> BTreeSet<MemberName> {
    report
        .conditions
        .iter()
        .filter(|condition| !condition.satisfied && condition.kind != ConditionKind::Check)
        .flat_map(|condition| condition.missing.iter().cloned())
        .collect()
}
