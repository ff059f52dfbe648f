//! All that is known about where a change stands: its standing, its turns, and what lists show beside them.

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{
    ConditionKind, Need, Objection, Opinion, Proposal, ProposalReport, Tally,
};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use super::blocker::Blocker;
use super::lost_to::LostTo;
use super::turn::{Actor, Due, Duty, Impediment, Turn};
use super::value::{Rejection, Stage, Standing, StandingFields};
use crate::approver::is_model;
use crate::change_step::ChangeStep;
use crate::changes::discussion::former_members::is_removed;
use crate::changes::discussion::objection::ObjectionView;
use crate::changes::forge::request::RequestView;
use crate::changes::messages::relayed::Relayed;
use crate::changes::refs::conflict_queue::{Ahead, ConflictQueue, QueuePlace};
use crate::changes::versions::model_reviews::is_rejected_by_model;
pub use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::request_versions::closings_of_version;
use crate::changes::workspace::deliveries::Reached;

/// Where a change stands.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Status {
    /// How far it is.
    #[serde(skip)]
    pub state: ProposalState,
    /// Where it stands.
    #[serde(flatten)]
    #[schemars(with = "StandingFields")]
    pub standing: Standing,
    /// Who must act now. A member's most urgent step comes first. Absent once the change has ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub turns: Vec<Turn>,
    /// How its author's turn has reached an agent of this clone. Absent if it has not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agent: Option<Reached>,
    /// What the rules still ask of members, also where it is not their turn yet.
    #[serde(skip)]
    pub(crate) dues: Vec<Due>,
    /// The members who get the change once its tests have passed, and the models have read it.
    #[serde(skip)]
    pub held_reviews: Vec<MemberName>,
    /// The models that should read it now, whether or not anybody waits for them.
    #[serde(skip)]
    pub due_models: Vec<MemberName>,
    /// The undecided batch that carries it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_batch: Option<EntryId>,
    /// The change id of the proposal that its author made in its place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<EntryId>,
    /// The objections that stop it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objections: Vec<ObjectionView>,
    /// The members whose approvals stand and count, also if only for a requirement. Absent if there
    /// are none. Only a view of a proposal has this.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub approved_by: BTreeSet<MemberName>,
    /// The members whose override replaces the approvals of a quorum.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overridden_by: Vec<MemberName>,
    /// Whether it needs no approval, because it changes only trusted paths. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
    /// Why it needs its approvals although its paths are trusted. Untrusted text. Absent if it does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    /// The approvals that members have signed for maintainers, and that are not their own opinions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relayed: Vec<Relayed>,
    /// The member that renewed it in place of its author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_by: Option<MemberName>,
    /// Who could not run a check or a review that is due, and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub no_result: Option<String>,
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
    /// Whether it has ended because its author is no longer a member.
    #[serde(skip)]
    pub has_lost_author: bool,
    /// Whether a forge merges its ref.
    #[serde(skip)]
    pub is_for_forge: bool,
    /// What is missing, and from whom, also where it is not their turn yet.
    #[serde(skip)]
    pub lacks: (Need, BTreeSet<MemberName>),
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
    /// A status that says nothing beyond these two.
    pub(super) fn new(state: ProposalState, standing: Standing) -> Self {
        Self {
            state,
            standing,
            agent: None,
            dues: Vec::new(),
            held_reviews: Vec::new(),
            due_models: Vec::new(),
            turns: Vec::new(),
            open_batch: None,
            replaced_by: None,
            objections: Vec::new(),
            approved_by: BTreeSet::new(),
            overridden_by: Vec::new(),
            trusted: false,
            doubt: None,
            relayed: Vec::new(),
            renewed_by: None,
            no_result: None,
            others_work: None,
            stack: None,
            line: None,
            ahead: None,
            request: None,
            origin: None,
            lost_to: None,
            conflict_ahead: None,
            has_lost_author: false,
            is_for_forge: false,
            lacks: (Need::Nothing, BTreeSet::new()),
        }
    }

    /// Returns what keeps it from landing. `None` if it is done, or if nobody works on it any more.
    pub fn blocker(&self) -> Option<Blocker> {
        self.standing.blocker()
    }

    /// Returns how far it has come for its author, and so how her wait ends.
    pub fn stage(&self) -> Stage {
        if self.why_author_must_stop().is_some() {
            return Stage::NeedsPerson;
        }
        self.stage_of_standing()
    }

    fn stage_of_standing(&self) -> Stage {
        match self.standing {
            Standing::Done => Stage::Landed,
            Standing::NeedsPerson(_) => Stage::NeedsPerson,
            Standing::FailedCheck { is_retried: false } => Stage::FailedCheck,
            Standing::Rejected(Rejection::Stops) | Standing::Closed(_) => Stage::Objection,
            Standing::Lapsed if self.state == ProposalState::Rejected => Stage::Objection,
            Standing::Lapsed if self.is_for_forge => Stage::Ended,
            // A merge out of turn would conflict again.
            Standing::Conflict if self.waits_for_turn() => Stage::Pending,
            Standing::Conflict
            | Standing::MissingAnswer
            | Standing::Outdated
            | Standing::Lapsed
            | Standing::Stacked { is_stuck: true } => Stage::Outdated,
            Standing::Withdrawn | Standing::CannotLand => Stage::Ended,
            Standing::Reviews
            | Standing::Checks
            | Standing::Votes
            | Standing::Queued
            | Standing::Batched
            | Standing::Stacked { is_stuck: false }
            | Standing::Request
            | Standing::Merge
            | Standing::Landing { .. }
            | Standing::Rejected(Rejection::Disputed | Rejection::Outvotable)
            | Standing::FailedCheck { is_retried: true } => Stage::Pending,
        }
    }

    /// Returns why neither waiting nor a revision helps the author, because a person must act.
    pub(crate) fn why_author_must_stop(&self) -> Option<String> {
        if let Some(other) = self.awaited_own_review() {
            let other = other.short();
            return Some(format!(
                "it has work of {other}, which you have not approved"
            ));
        }
        if let Some(notice) = self.standing.needs_person() {
            return Some(notice.clone());
        }
        let mut own_turns = self.turns.iter().filter(|turn| turn.via.is_none());
        own_turns.find_map(|turn| match &turn.duty {
            Duty::Waive(waiver) => Some(waiver.reason.clone()),
            Duty::Unblock(blocked @ Impediment::WorkingTree(_)) => Some(blocked.reason()),
            _ => None,
        })
    }

    /// Returns the change whose work the author must read in her own. `None` if she revises it anyway.
    pub(crate) fn awaited_own_review(&self) -> Option<EntryId> {
        if self.has_turn_of_author() {
            return None;
        }
        self.others_work
    }

    /// Returns whether it has to be proposed again, although nobody speaks against it.
    pub(crate) fn is_outdated(&self) -> bool {
        self.stage_of_standing() == Stage::Outdated
    }

    /// Returns whether nothing else is worth waiting for until its author has acted.
    pub(crate) fn needs_revision_now(&self) -> bool {
        let stage = self.stage_of_standing();
        self.has_turn_of_author()
            && matches!(
                stage,
                Stage::Objection | Stage::FailedCheck | Stage::Outdated
            )
    }

    /// Returns whether a change below it must be revised or moved before this one can be.
    pub(super) fn waits_for_lower_change(&self) -> bool {
        self.stack
            .as_ref()
            .is_some_and(|stack| stack.is_stuck_below || (stack.is_public && stack.gone.is_none()))
    }

    /// Returns whether the forge may still merge its pull request.
    pub(super) fn is_live_on_forge(&self) -> bool {
        !self.standing.has_ended() && self.state != ProposalState::Stale
    }

    /// Returns whether a member objects to this very change, and not only to an earlier version.
    pub(super) fn has_objection(&self) -> bool {
        let mut objections = self.objections.iter();
        objections.any(|objection| objection.is_about_this_change)
    }

    /// Returns the steps that are a member's tasks on this change, the most urgent one first.
    pub fn tasks_of(&self, member: &MemberName) -> impl Iterator<Item = &Duty> {
        let own = self.turns.iter().filter(move |turn| turn.member == *member);
        own.filter(|turn| turn.is_task()).map(|turn| &turn.duty)
    }

    /// Returns what keeps others from taking their turns, with the people who can remove it.
    pub fn impediments(&self) -> impl Iterator<Item = (&MemberName, &Impediment)> {
        self.turns.iter().filter_map(|turn| match &turn.duty {
            Duty::Unblock(impediment) => Some((&turn.member, impediment)),
            _ => None,
        })
    }

    /// Returns what the rules still ask of a member, also if it is not her turn yet.
    pub fn duties_of(&self, member: &MemberName) -> impl Iterator<Item = &Duty> {
        let own = self.dues.iter().filter(move |due| due.member == *member);
        own.map(|due| &due.duty)
    }

    /// Returns the members of whom the rules still ask this.
    pub fn due_from(&self, duty: &Duty) -> impl Iterator<Item = &MemberName> {
        let dues = self.dues.iter().filter(move |due| due.duty == *duty);
        dues.map(|due| &due.member)
    }

    /// Returns whether the rules still ask this of any member.
    pub(crate) fn is_due(&self, duty: &Duty) -> bool {
        self.dues.iter().any(|due| due.duty == *duty)
    }

    /// Returns whether only a new proposal by its author takes the change further.
    pub fn waits_for_author(&self) -> bool {
        match self.standing {
            // The author of a pull request need not be a member, and then has no duty.
            Standing::Rejected(_) | Standing::FailedCheck { .. } | Standing::Conflict
                if self.is_for_forge =>
            {
                true
            }
            Standing::FailedCheck { .. } => self.has_turn_of_author(),
            _ => self.state.is_lost() && self.has_turn_of_author(),
        }
    }

    /// Returns whether a panel may hold the change back for another one.
    pub(crate) fn can_be_in_conflict_queue(&self) -> bool {
        use Standing::{Checks, Conflict, Reviews};
        matches!(self.standing, Checks | Conflict | Reviews)
            && !self.is_for_forge
            && self.overridden_by.is_empty()
    }

    /// Returns whether the change has a conflict that its author resolves only in her turn, if the
    /// panel has a conflict queue.
    pub fn needs_turn(&self) -> bool {
        self.standing == Standing::Conflict && self.can_be_in_conflict_queue()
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

    /// Returns whether a watcher of this clone has a turn.
    pub fn has_watcher_at_work(&self) -> bool {
        self.turns.iter().any(|turn| turn.actor == Actor::Watcher)
    }

    /// Returns the members from whom the next step is missing.
    pub fn awaited_members(&self) -> &BTreeSet<MemberName> {
        &self.lacks.1
    }

    pub(crate) fn has_turn_of_author(&self) -> bool {
        self.is_due(&Duty::Revise) || self.is_due(&Duty::ProposeAgain)
    }

    pub(super) fn ask(&mut self, members: impl IntoIterator<Item = MemberName>, duty: &Duty) {
        for member in members {
            let duty = duty.clone();
            self.dues.push(Due { member, duty });
        }
    }

    /// Ends the change, so that nothing is asked of anybody.
    pub(super) fn close(&mut self, member: MemberName) {
        self.standing = Standing::Closed(member);
        self.dues.clear();
        self.lacks = (Need::Nothing, BTreeSet::new());
        self.others_work = None;
        self.no_result = None;
        self.stack = None;
    }

    /// Lists the objections, and returns whether this very change has a rejection that counts.
    pub(super) fn record_objections(&mut self, tally: &Tally, report: &ProposalReport) -> bool {
        let objections = tally.objections(report.id);
        self.objections = objections
            .iter()
            .map(|objection| ObjectionView::of(tally, objection))
            .collect();
        is_rejected(tally, report)
    }
}

/// The member that made a renewal. `None` if the author made the proposal.
pub(crate) fn renewer(proposal: &Proposal) -> Option<MemberName> {
    (proposal.proposer != proposal.author).then(|| proposal.proposer.clone())
}

/// Returns the members whose latest review is a rejection.
pub(crate) fn rejecters(opinions: &[Opinion]) -> BTreeSet<MemberName> {
    opinions
        .iter()
        .filter(|it| it.verdict == Verdict::Reject)
        .map(|it| it.member.clone())
        .collect()
}

/// The same, without the models that another member has relieved by judging the change.
pub(super) fn rejecters_with_say(tally: &Tally, report: &ProposalReport) -> BTreeSet<MemberName> {
    let mut members = rejecters(&report.opinions);
    if !members.is_empty()
        && let Some(charter) = charter_in_force(tally)
        && !is_rejected_by_model(tally, report.id)
    {
        members.retain(|member| !is_model(charter, member));
    }
    members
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

/// Returns whether a change has a rejection that nobody has answered, overruled or outvoted.
pub(super) fn is_rejected(tally: &Tally, report: &ProposalReport) -> bool {
    let id = report.id;
    if is_rejected_by_model(tally, id) {
        return true;
    }
    let rejecters = rejecters_with_say(tally, report);
    if charter_in_force(tally).is_some_and(|charter| charter.policy().objections) {
        let objections = tally.objections(id);
        return objections
            .iter()
            .any(|objection| objection.is_about_this_change && !is_revived(tally, id, objection));
    }
    // With all approvals a change goes on, whoever else rejects it.
    rejecters.iter().any(|member| !is_removed(tally, member))
        && tally.overriders(report.charter, id).is_empty()
        && !tally.is_reviewed(id)
}

/// Returns whether an objection is only the closing of an earlier proposal. Its member has asked for
/// the edits again, so their author has nothing to revise.
fn is_revived(tally: &Tally, id: EntryId, objection: &Objection) -> bool {
    objection.rejected != tally.first_version(id)
        && closings_of_version(tally, objection.rejected)
            .iter()
            .any(|closing| closing.entry.member == objection.member)
}
