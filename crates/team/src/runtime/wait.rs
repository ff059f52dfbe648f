//! `wait`: ticks until a proposal is settled.

use std::ops::ControlFlow;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::Serialize;

use super::member_loop::{CloneNode, LoopOptions, Outage};
use super::sync::WaitingView;
use super::waiting::following_new_key;
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::landing::queue_refresh::refresh_queue_for;
use crate::changes::planning::proposal_step::{next_hint, next_step};
use crate::changes::proposing::parallel_work::ParallelWork;
use crate::changes::standing::lost::{LostProposal, lost_proposal, notes_on_setback};
use crate::changes::standing::origins::Origins;
use crate::changes::standing::pending::{Knowledge, Waits, note_on_stopped_watchers};
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::stopped::is_stopped;
use crate::changes::workspace::commits::changes_below;
use crate::error::{Error, Result};
use crate::session::Session;
use crate::{Code, Context, WriteOptions, hints};

/// The longest pause between two polls of the remote.
pub(super) const INTERVAL: Duration = Duration::from_secs(2);

/// What to wait for.
#[derive(Debug, Clone)]
pub struct Wait {
    /// The proposal's id, or its first digits.
    pub proposal: String,
    /// How long to wait at most. `None` means without end.
    pub timeout: Option<Duration>,
}

/// A proposal that was waited for.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Waited {
    /// The proposal.
    pub id: EntryId,
    /// The proposal as it is now.
    pub proposal: ProposalView,
    /// What the member's own votes wait for.
    pub waiting: Vec<WaitingView>,
    /// Who rejects the proposal or reports a failed check, and the start of the reason. Empty if
    /// nobody does.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub objection: String,
    /// Why the proposal cannot go on. Absent unless it is the member's own, and has lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost: Option<LostProposal>,
    /// Why syncs fail. Absent if the last one worked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
}

/// Waits until a proposal is settled, and casts the votes that are due meanwhile. `progress` is
/// called before each sleep. The wait outlasts an outage.
///
/// The result is negative when the proposal is settled but not decided, and when the time is over.
/// It is positive when the ref has everything that the proposal would bring. For the author it is
/// also negative when a reviewer program rejects the change, or leaves it to the person. A stacked
/// change is proposed when its turn comes, and the wait goes on for that proposal.
///
/// If a forge merges the ref, the wait goes on after the decision until the merge. It is negative
/// for everybody after an objection, a failed check or a conflict.
pub fn wait(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: &Wait,
    mut progress: impl FnMut(&Waited),
) -> Result<Answer<Waited>> {
    following_new_key(repo, context, options, |repo, spent| {
        let plan = LoopOptions {
            interval: INTERVAL,
            timeout: request.timeout.map(|all| all.saturating_sub(spent)),
            ..LoopOptions::default()
        };
        let node = CloneNode::open_waiting(repo, context, options, plan)?;
        until_settled(node, repo, context, request, &mut progress)
    })
}

fn until_settled(
    node: CloneNode<'_>,
    repo: &Repo,
    context: &Context,
    request: &Wait,
    progress: &mut impl FnMut(&Waited),
) -> Result<Answer<Waited>> {
    node.run_and_confirm(|step| {
        let (session, member) = (&step.member.session, step.member.name.as_ref());
        let origins = Origins::of(session)?;
        // An unknown id is reported below.
        let awaited = match session.stacked(&request.proposal)? {
            Some(stacked) => Some(stacked.id),
            None => session.current_proposal(&request.proposal).ok(),
        };
        if let Some(id) = awaited {
            refresh_queue_for(session, repo, id, step.is_last)?;
        }
        if let Some(stacked) = session.stacked(&request.proposal)? {
            let view = Waited {
                id: stacked.id,
                objection: String::new(),
                proposal: origins.label(stacked),
                waiting: step.member.waiting.iter().map(WaitingView::of).collect(),
                lost: None,
                outage: step.outage,
            };
            let stop = step_of_stopped_stack(session, &view.proposal, member)?;
            if stop.is_none() && !step.is_last {
                progress(&view);
                step.member.await_change(view.id)?;
                return Ok(ControlFlow::Continue(()));
            }
            let (code, next) = match stop {
                Some(next) => (Code::NotDecided, next),
                None => (Code::Timeout, ChangeStep::OthersSync(view.id).hint()),
            };
            let answer = Answer::no(code, view).next(next);
            return Ok(ControlFlow::Break(
                answer.notes(session.daily_notes(member)),
            ));
        }
        let id = match (session.current_proposal(&request.proposal), &step.outage) {
            (Ok(id), _) => id,
            // The proposal may be among what cannot be fetched.
            (Err(error), Some(outage)) if error.code == Code::NotFound => {
                if !step.is_last {
                    return Ok(ControlFlow::Continue(()));
                }
                return Err(Error::new(Code::Unreachable, outage.reason.clone()));
            }
            (Err(error), _) => return Err(error),
        };
        let mut view = Waited {
            id,
            proposal: origins.label(session.view(id)?),
            waiting: step.member.waiting.iter().map(WaitingView::of).collect(),
            objection: session.objection(id),
            lost: None,
            outage: step.outage,
        };
        let proposal = &view.proposal;
        // The author of a pull request is not its proposer.
        let may_be_author = member == Some(&proposal.proposer) || proposal.status.is_for_forge;
        let mut stop = None;
        if proposal.status.stack.is_some() {
            stop = step_of_stopped_stack(session, proposal, member)?;
        }
        let goes_on = proposal.is_under_way()
            && stop.is_none()
            && !(may_be_author && is_stopped(session, proposal));
        let knowledge = Knowledge::after_sync(view.outage.is_none());
        let waits = Waits::record(session, &*context.clock, [proposal], knowledge);
        if goes_on && !step.is_last {
            progress(&view);
            step.member.await_change(id)?;
            return Ok(ControlFlow::Continue(()));
        }
        let next = if proposal.is_elsewhere() && proposal.status.standing.needs_person().is_none() {
            step_for_other_agent(session, proposal, goes_on)?
        } else {
            stop.or_else(|| next_hint(session, proposal, member))
        };
        let notes = notes_on_setback(session, proposal)?;
        let stopped_watchers = note_on_stopped_watchers(session, [proposal]);
        let answer = if proposal.is_done() {
            Answer::yes(view).next(next)
        } else if goes_on {
            Answer::no(Code::Timeout, view)
                .next(next)
                .notes(waits.notes(session))
                .notes(stopped_watchers)
        } else {
            let next = next.unwrap_or(hints::show(proposal.change_id));
            if member == Some(&proposal.proposer) && proposal.status.waits_for_author() {
                view.lost = Some(lost_proposal(session, proposal, true));
            }
            Answer::no(Code::NotDecided, view).next(next)
        };
        Ok(ControlFlow::Break(
            answer.notes(notes).notes(session.daily_notes(member)),
        ))
    })
}

/// Returns the next step of an agent that has waited for the change of another working tree.
fn step_for_other_agent(
    session: &Session,
    change: &ProposalView,
    goes_on: bool,
) -> Result<Option<Hint>> {
    let words = if change.is_done() {
        let Some(landed) = ParallelWork::latest(session)?.landed else {
            return Ok(None);
        };
        format!("to build on it: {}", landed.command())
    } else if goes_on {
        "run the same command again".to_owned()
    } else {
        format!(
            "it belongs to {}; to wait for code that you can build on: git quorum decide --wait",
            change.author()
        )
    };
    Ok(Some(Hint::words(words)))
}

/// Returns what to do if a stacked change, or one below it, goes no further without its author.
fn step_of_stopped_stack(
    session: &Session,
    stacked: &ProposalView,
    member: Option<&MemberName>,
) -> Result<Option<Hint>> {
    for id in changes_below(session, stacked.id)? {
        let is_stuck = match session.stacked(&id.to_string())? {
            Some(view) => view.status.stack.is_none_or(|it| it.obstacle.is_some()),
            None => session.view(session.latest_version(id)).is_ok_and(|view| {
                let stack = view.status.stack.as_ref();
                let is_own = member == Some(&view.proposer);
                stack.is_some_and(|it| it.obstacle.is_some())
                    || (is_own && view.state.is_open() && is_stopped(session, &view))
            }),
        };
        if is_stuck {
            let own = next_step(session, stacked, member);
            let is_due = stacked.status.has_turn_of_author();
            return Ok(Some(match own {
                Some(step) if is_due => step.hint(),
                _ => hints::status(id),
            }));
        }
    }
    Ok(None)
}
