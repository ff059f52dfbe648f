//! One proposal in a few fields, and the lists of proposals that are on their way.

use std::collections::BTreeSet;

use git_quorum_audit::grounds::{grounds, judging_charter};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{
    ConditionKind, ConditionReport, Proposal, ProposalReport, State, Subject,
};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::Serialize;

use super::dormant::Dormant;
use super::objection::{FailedCheck, failed_checks};
use super::open_steps::OpenSteps;
use super::rivals::KnownRivals;
use super::stacks::{can_follow_lower, waits_for_lower};
pub use super::status::ProposalState;
use super::status::{Blocker, Origin, Status, rejecters};
use crate::changes::forge::clearance::{forge_state, present_report};
use crate::changes::landing::ref_standing::RefStanding;
use crate::changes::messages::notices::claimed_branch;
use crate::changes::proposing::stack_files::StackFiles;
use crate::changes::reviewing::closing::closed_by;
use crate::design::DesignText;
use crate::error::{Error, Result};
use crate::list::Bounded;
use crate::session::Session;
use crate::withdrawn_question::withdraws_question;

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
    /// Its author: who proposed its first version.
    pub proposer: MemberName,
    /// The branch that its author has named, to tell the agents that share its key apart.
    #[serde(skip)]
    pub branch: Option<String>,
    /// How far it is.
    pub state: ProposalState,
    /// What blocks it, and whose turn it is.
    #[serde(flatten)]
    pub status: Status,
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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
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

impl ProposalView {
    /// Returns who wrote the change, quoted for a line: an agent's branch, the login for a pull
    /// request, and otherwise the proposer.
    pub fn author(&self) -> String {
        match (&self.status.origin, &self.status.request) {
            (Some(origin), _) => format!("branch {}", quote::line(&origin.branch)),
            (None, Some(request)) => request.real_author(&self.proposer),
            // Any member can name any branch, so the signer stays beside it.
            (None, None) => match &self.branch {
                Some(branch) => format!("branch {} ({})", quote::line(branch), self.proposer),
                None => self.proposer.to_string(),
            },
        }
    }

    /// Returns whether its origin is known, and is another working tree.
    pub fn is_elsewhere(&self) -> bool {
        self.status
            .origin
            .as_ref()
            .is_some_and(|it| it.other_worktree.is_some())
    }

    /// Returns whether the change can still land without a new proposal, and needs more than `land`
    /// for that. A clearance is under way until the forge merges it, and a conflicting change
    /// until its turn comes.
    pub fn is_under_way(&self) -> bool {
        self.state.is_open()
            || self.status.waits_for_turn()
            || (self.status.is_for_forge && self.state == ProposalState::Decided)
    }

    /// Returns whether nothing can stop the change any more.
    pub(crate) fn is_done(&self) -> bool {
        self.state.is_done() && !self.is_under_way()
    }
}

/// A move of a ref that nobody decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ForcedMove {
    /// The value that was decided last. `None` if the ref was deleted.
    pub decided: Option<Oid>,
    /// The value that the ref had instead.
    pub found: Option<Oid>,
}

impl Session {
    /// A proposal in a few fields.
    pub fn view(&self, id: EntryId) -> Result<ProposalView> {
        Ok(self.with_rivals(self.view_without_rivals(id)?, &mut KnownRivals::default()))
    }

    /// Returns a view whose list of rivals is empty. Finding them reads every change of the slot.
    pub fn view_without_rivals(&self, id: EntryId) -> Result<ProposalView> {
        self.view_with(id, &self.ref_standing([id])?)
    }

    /// The same as [`Session::view`], with the value of its ref at hand.
    pub(super) fn view_in(&self, id: EntryId, standing: &RefStanding<'_>) -> Result<ProposalView> {
        Ok(self.with_rivals(self.view_with(id, standing)?, &mut KnownRivals::default()))
    }

    /// The tally's report of a proposal. See [`present_report`].
    pub(crate) fn report(&self, id: EntryId) -> Result<ProposalReport> {
        let report = present_report(&self.loaded.tally, id);
        report.ok_or_else(|| Error::internal(format!("Proposal {id} has no report.")))
    }

    /// `known` has the rivals of proposals that were viewed before.
    fn with_rivals(&self, mut view: ProposalView, known: &mut KnownRivals) -> ProposalView {
        if let Some(proposal) = self.loaded.tally.proposal(view.id) {
            view.rivals = self.conflicting_rivals(proposal, known);
            view.rival_changes = view.rivals.clone().map(|rival| self.change_id(rival));
        }
        view.status.lost_to = self.lost_to(&view);
        view.status.conflict_ahead = self.conflict_ahead(&view);
        // Advice must not fail its command, and the usual step leads to the change below.
        if let Ok(Some(step)) = self.way_back(&view)
            && let Some(stack) = &mut view.status.stack
        {
            stack.step = step;
        }
        view
    }

    fn view_with(&self, id: EntryId, standing: &RefStanding<'_>) -> Result<ProposalView> {
        let mut report = self.report(id)?;
        let tally = &self.loaded.tally;
        let proposal = tally
            .proposal(id)
            .ok_or_else(|| Error::internal(format!("Proposal {id} is not known.")))?;
        let content = tally.content(proposal);
        let change = content.as_ref_change();
        let mut status = self.status(proposal, &report, standing);
        status.origin = self.origin_of_design(id);
        if let Some(Blocker::Objection | Blocker::FailedCheck) = status.blocker {
            status.closed_by = closed_by(tally, id);
        }
        status.approved_by = grounds(tally, judging_charter(tally, id), id).approved_by;
        for relayed in &status.relayed {
            status.approved_by.remove(&relayed.member);
        }
        let batch = tally.deciding_batch(id);
        if let Some(batch) = batch {
            // The checks of a part ran on its batch.
            let mut checks = self.report(batch)?.conditions;
            checks.retain(|it| it.kind == ConditionKind::Check);
            for own in &mut report.conditions {
                if let Some(check) = checks.iter().find(|check| check.name == own.name) {
                    own.clone_from(check);
                }
            }
        }
        // A proposal accepts a move if it starts at another value than the one decided last.
        let mut accepts = None;
        if let Some(change) = change
            && !proposal.is_for_forge()
            && let Some(decided) = self.forced_move(&change.name, change.base, change.from)?
            && decided != change.to
        {
            let found = change.from;
            accepts = Some(ForcedMove { decided, found });
        }
        Ok(ProposalView {
            id,
            change_id: self.change_id(id),
            subject: proposal.slot.subject.clone(),
            title: content.title().to_owned(),
            proposer: proposal.author.clone(),
            branch: claimed_branch(tally, id),
            state: status.state,
            from: change.and_then(|change| change.from),
            to: change.and_then(|change| change.to),
            renews: change.and_then(|change| change.renews),
            parts: tally.parts(id).to_vec(),
            batch,
            accepts,
            quorum: report.quorum,
            rejections: rejecters(&report.opinions),
            failures: failed_checks(tally, &report),
            approvals: report.approvals,
            // The first condition is the quorum, which has fields of its own.
            conditions: report.conditions.into_iter().skip(1).collect(),
            needs: status.lacks.0.name(),
            missing: status.lacks.1.clone(),
            rivals: Bounded::default(),
            rival_changes: Bounded::default(),
            open_steps: OpenSteps::of(&status),
            status,
        })
    }

    /// Returns the branch that a design decision names. In a team, that claim must not hide the
    /// member who signed it.
    fn origin_of_design(&self, id: EntryId) -> Option<Origin> {
        let answer = self.loaded.tally.content_of(id)?.as_answer()?;
        let branch = DesignText::of(answer)?.branch?;
        self.is_author_of_panel().then(|| Origin {
            branch: branch.to_owned(),
            other_worktree: None,
        })
    }

    fn views(
        &self,
        ids: Vec<EntryId>,
        standing: &RefStanding<'_>,
        limit: usize,
    ) -> Result<Bounded<ProposalView>> {
        let Bounded { shown, more } = Bounded::first(ids, limit);
        let mut known = KnownRivals::default();
        let views = shown
            .iter()
            .map(|id| Ok(self.with_rivals(self.view_with(*id, standing)?, &mut known)));
        let shown = views.collect::<Result<_>>()?;
        Ok(Bounded { shown, more })
    }

    /// Proposals that are not settled, or that have not landed.
    pub fn open_proposals(&self, limit: usize) -> Result<Bounded<ProposalView>> {
        let standing = self.standing_of(self.loaded.tally.proposed_refs())?;
        self.views(self.open_ids_with(&standing), &standing, limit)
    }

    /// The same, without those that wait for their lower changes.
    pub(crate) fn open_below_stacks(&self, limit: usize) -> Result<Bounded<ProposalView>> {
        let tally = &self.loaded.tally;
        let standing = self.standing_of(tally.proposed_refs())?;
        let mut ids = self.open_ids_with(&standing);
        ids.retain(|id| !waits_for_lower(tally, *id));
        self.views(ids, &standing, limit)
    }

    /// Returns all open proposals as [`Session::view_without_rivals`] does.
    pub fn open_without_rivals(&self) -> Result<Vec<ProposalView>> {
        let standing = self.standing_of(self.loaded.tally.proposed_refs())?;
        self.open_ids_with(&standing)
            .into_iter()
            .map(|id| self.view_with(id, &standing))
            .collect()
    }

    /// Returns the ids of all open proposals.
    pub fn open_ids(&self) -> Result<Vec<EntryId>> {
        Ok(self.open_ids_with(&self.standing_of(self.loaded.tally.proposed_refs())?))
    }

    fn open_ids_with(&self, standing: &RefStanding<'_>) -> Vec<EntryId> {
        // Most proposals of a long ledger have landed. Nothing of them is read.
        let tally = &self.loaded.tally;
        let mut candidates: BTreeSet<_> = tally.unsettled().map(|proposal| proposal.id).collect();
        candidates.extend(standing.ahead());
        candidates.extend(self.stranded_decisions(standing));
        candidates.extend(tally.unfinished().map(|proposal| proposal.id));
        candidates.retain(|id| self.needs_action(*id, standing));
        Vec::from_iter(candidates)
    }

    /// Whether somebody still has to review a proposal, vote on it or land it.
    fn needs_action(&self, id: EntryId, standing: &RefStanding<'_>) -> bool {
        let tally = &self.loaded.tally;
        let (Some(proposal), Some(in_ledger)) = (tally.proposal(id), tally.state(id)) else {
            return false;
        };
        if proposal.is_for_forge() {
            let state = forge_state(tally, proposal);
            return state.is_open() || state == ProposalState::Decided;
        }
        // The state of an old proposal reads objects, so the ledger is asked first.
        let is_in_play = matches!(in_ledger, State::Open | State::Approved | State::Decided)
            || (tally.slot_for_renewal(id).is_some() && self.loaded.current_version(id) == id)
            || (proposal.is_stacked() && can_follow_lower(tally, id));
        // Several members can renew a change at once, and one can do so wrongly.
        let is_spare =
            proposal.proposer != proposal.author && self.loaded.current_version(id) != id;
        if !is_in_play || is_spare {
            return false;
        }
        match self.proposal_state(id, in_ledger, standing) {
            ProposalState::Open if !tally.parts(id).is_empty() => {
                tally.version_that_cannot_pass(id).is_none()
            }
            // Nobody has to approve that a question is withdrawn.
            ProposalState::Open => !withdraws_question(tally, proposal),
            // Nothing lands on a ref that has lost its protection, such as a renamed branch.
            ProposalState::Decided => {
                tally.ref_change(id).is_some() && standing.is_protected(proposal)
            }
            ProposalState::Stacked => self.obstacle_below(id, standing).is_none(),
            state => state.is_open(),
        }
    }

    /// Returns the clearances that were last proposed from the branches of this clone. A revoked one
    /// waits for its author, although the ledger has settled it.
    pub(super) fn own_clearances(&self) -> Result<Vec<&Proposal>> {
        let tally = &self.loaded.tally;
        if tally.periods().is_empty() {
            return Ok(Vec::new());
        }
        let records = StackFiles::of(self).branches()?;
        let ids = BTreeSet::from_iter(records.iter().map(|record| record.change));
        let proposals = ids.into_iter().filter_map(|id| tally.proposal(id));
        Ok(proposals
            .filter(|it| it.is_for_forge() && tally.is_decided(it.id))
            .collect())
    }

    /// Returns the wanted changes that are rejected, stale or superseded, the oldest first. Each stays
    /// until its author replaces or withdraws it.
    pub fn lost_changes(
        &self,
        limit: usize,
        dormant: Dormant,
        is_wanted: impl Fn(&Proposal) -> bool,
    ) -> Result<Bounded<ProposalView>> {
        let tally = &self.loaded.tally;
        let mut candidates = self.undecided_changes(dormant, &is_wanted);
        candidates.extend(
            self.own_clearances()?
                .into_iter()
                .filter(|it| is_wanted(it)),
        );
        let standing = self.ref_standing(candidates.iter().map(|it| it.id))?;
        let mut lost = Vec::new();
        for proposal in candidates {
            let status = self.status(proposal, &self.report(proposal.id)?, &standing);
            if status.state.is_lost() && status.waits_for_author() {
                lost.push(proposal.id);
            }
        }
        // Times have whole seconds, so the order of a lane breaks ties.
        lost.sort_by_cached_key(|id| {
            let first = tally.proposal(tally.first_version(*id));
            let entry = first.map(|first| tally.dag().entry(first.place.entry));
            entry.map(|entry| (entry.time, entry.seq, entry.id))
        });
        self.views(lost, &standing, limit)
    }
}
