//! Reads the view of a proposal, and finds the proposals that are on their way.

use std::collections::BTreeSet;

use git_quorum_audit::grounds::{grounds, judging_charter};
use git_quorum_core::consensus::{ConditionKind, ProposalReport, State};
use git_quorum_core::id::EntryId;

use super::open_steps::OpenSteps;
use super::proposal::{ForcedMove, ProposalView};
use super::reader::StatusReader;
use super::state::{closer, obstacle_below};
use super::status::{Origin, ProposalState, rejecters_with_say};
use crate::changes::checks::failures::failed_checks;
use crate::changes::refs::ref_standing::{RefStanding, standing_of, stranded_decisions};
use crate::changes::versions::clearance::{forge_state, present_report};
use crate::changes::versions::notices::claimed_branch;
use crate::changes::versions::stacks::can_follow_lower;
use crate::design::DesignText;
use crate::error::{Error, Result};
use crate::list::Bounded;
use crate::session::Session;
use crate::withdrawn_question::withdraws_question;

impl Session {
    /// Returns a view whose list of rivals is empty. Finding them reads every change of the slot.
    pub fn view_without_rivals(&self, id: EntryId) -> Result<ProposalView> {
        view_with(&StatusReader::for_changes(self, [id])?, id)
    }

    /// The tally's report of a proposal. See [`present_report`].
    pub(crate) fn report(&self, id: EntryId) -> Result<ProposalReport> {
        let report = present_report(&self.loaded.tally, id);
        report.ok_or_else(|| Error::internal(format!("Proposal {id} has no report.")))
    }

    /// Returns all open proposals as [`Session::view_without_rivals`] does.
    pub fn open_without_rivals(&self) -> Result<Vec<ProposalView>> {
        let reader = StatusReader::for_all(self)?;
        open_ids_with(self, &reader.refs)
            .into_iter()
            .map(|id| view_with(&reader, id))
            .collect()
    }
}

pub(super) fn view_with(reader: &StatusReader<'_>, id: EntryId) -> Result<ProposalView> {
    let session = reader.session;
    let mut report = session.report(id)?;
    let tally = &session.loaded.tally;
    let proposal = tally
        .proposal(id)
        .ok_or_else(|| Error::internal(format!("Proposal {id} is not known.")))?;
    let content = tally.content(proposal);
    let change = content.as_ref_change();
    let mut status = reader.status(proposal, &report)?;
    status.origin = origin_of_design(session, id);
    let grounds = grounds(tally, judging_charter(tally, id), id);
    status.approved_by = grounds.approved_by;
    if tally.was_decided(id) {
        status.trusted = grounds.trusted;
    } else {
        status.trusted = tally.relies_on_trust(id);
        status.doubt = tally.doubt_about(id).map(|doubt| doubt.to_string());
    }
    for relayed in &status.relayed {
        status.approved_by.remove(&relayed.member);
    }
    let batch = tally.deciding_batch(id);
    if let Some(batch) = batch {
        // The checks of a part ran on its batch.
        let mut checks = session.report(batch)?.conditions;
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
        && let Some(decided) = session.forced_move(&change.name, change.base, change.from)?
        && decided != change.to
    {
        let found = change.from;
        accepts = Some(ForcedMove { decided, found });
    }
    Ok(ProposalView {
        id,
        change_id: session.change_id(id),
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
        rejections: rejecters_with_say(tally, &report),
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
pub(crate) fn origin_of_design(session: &Session, id: EntryId) -> Option<Origin> {
    let answer = session.loaded.tally.content_of(id)?.as_answer()?;
    let branch = DesignText::of(answer)?.branch?;
    session.is_author_of_panel().then(|| Origin {
        branch: branch.to_owned(),
        other_worktree: None,
    })
}

/// Returns the ids of all open proposals.
pub fn open_ids(session: &Session) -> Result<Vec<EntryId>> {
    Ok(open_ids_with(
        session,
        &standing_of(session, session.loaded.tally.proposed_refs())?,
    ))
}

pub(crate) fn open_ids_with(session: &Session, standing: &RefStanding<'_>) -> Vec<EntryId> {
    // Most proposals of a long ledger have landed. Nothing of them is read.
    let tally = &session.loaded.tally;
    let mut candidates: BTreeSet<_> = tally.unsettled().map(|proposal| proposal.id).collect();
    candidates.extend(standing.ahead());
    candidates.extend(stranded_decisions(session, standing));
    candidates.extend(tally.unfinished().map(|proposal| proposal.id));
    candidates.retain(|id| needs_action(session, *id, standing));
    Vec::from_iter(candidates)
}

/// Whether somebody still has to review a proposal, vote on it or land it.
pub(crate) fn needs_action(session: &Session, id: EntryId, standing: &RefStanding<'_>) -> bool {
    let tally = &session.loaded.tally;
    let (Some(proposal), Some(in_ledger)) = (tally.proposal(id), tally.state(id)) else {
        return false;
    };
    if proposal.is_for_forge() {
        let state = forge_state(tally, proposal);
        return state.is_open() || state == ProposalState::Decided;
    }
    // The state of an old proposal reads objects, so the ledger is asked first.
    let is_in_play = matches!(in_ledger, State::Open | State::Approved | State::Decided)
        || (tally.slot_for_renewal(id).is_some() && session.loaded.current_version(id) == id)
        || (proposal.is_stacked() && can_follow_lower(tally, id));
    // Several members can renew a change at once, and one can do so wrongly.
    let is_spare = proposal.proposer != proposal.author && session.loaded.current_version(id) != id;
    if !is_in_play || is_spare {
        return false;
    }
    match session.proposal_state(id, in_ledger, standing) {
        state if closer(tally, id, state).is_some() => false,
        ProposalState::Open if !tally.parts(id).is_empty() => {
            tally.version_that_cannot_pass(id).is_none()
        }
        // Nobody has to approve that a question is withdrawn.
        ProposalState::Open => !withdraws_question(tally, proposal),
        // Nothing lands on a ref that has lost its protection, such as a renamed branch.
        ProposalState::Decided => tally.ref_change(id).is_some() && standing.is_protected(proposal),
        ProposalState::Stacked => obstacle_below(session, id, standing).is_none(),
        state => state.is_open(),
    }
}
