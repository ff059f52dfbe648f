//! The step that takes a proposal further, as its status shows it to one member.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::Need;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;

use super::branch::Branch;
use super::needed_rebase::needed_rebase;
use super::way_to_change::{Location, acts_on_head, locate, needs_branch, step_at};
use crate::change_step::{ChangeStep, Repeat, Replacement};
use crate::changes::discussion::former_members::present_name;
use crate::changes::refs::bypass::bypass_at;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::lost::lost_proposal;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::{Actor, Duty, Impediment};
use crate::changes::standing::value::Standing;
use crate::changes::versions::proposal_state::ProposalState;
use crate::session::Session;
use crate::{Result, hints};

pub(crate) fn next_step(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> Option<ChangeStep> {
    let id = proposal.change_id;
    if proposal.status.standing.closed_by().is_some() {
        let may_withdraw =
            member == Some(&proposal.proposer) && proposal.state != ProposalState::Withdrawn;
        return may_withdraw.then_some(ChangeStep::Withdraw(id));
    }
    let step = usual_step(session, proposal, member)?;
    if let Some(words) = left_to_watcher(proposal, &step, member) {
        let wait = format!("git quorum wait {}", id.short());
        return Some(ChangeStep::after(words, &wait));
    }
    Some(for_own_branch(session, step, proposal, member))
}

/// Says that a running watcher takes this step. `None` if none does.
fn left_to_watcher(
    proposal: &ProposalView,
    step: &ChangeStep,
    member: Option<&MemberName>,
) -> Option<&'static str> {
    for turn in &proposal.status.turns {
        if turn.actor != Actor::Watcher {
            continue;
        }
        let is_own = member == Some(&turn.member);
        match (step, &turn.duty) {
            (ChangeStep::Sync, Duty::Vote | Duty::Renew) | (ChangeStep::Land(_), Duty::Land)
                if is_own =>
            {
                return Some("your watcher does the rest; to wait for it");
            }
            (ChangeStep::Land(_), Duty::Land) => {
                return Some("a watcher of this clone lands it; to wait for that");
            }
            _ => {}
        }
    }
    None
}

/// Makes a step of an author act on her change, and on no other work. If the change is checked
/// out, an author without a vote stays with `propose --wait`, which is her loop.
pub(crate) fn for_own_branch(
    session: &Session,
    step: ChangeStep,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> ChangeStep {
    if member != Some(&proposal.proposer) {
        return step;
    }
    // A voter must go on reviewing, so its loop is `next --wait`.
    let votes = session
        .charter()
        .is_ok_and(|it| it.1.votes(&proposal.proposer));
    if !votes
        && let Ok(Some(head)) = session.repo.resolve("HEAD")
        && session
            .commits_of(proposal.change_id)
            .is_ok_and(|it| it.contains(&head))
    {
        return match step.on_own_branch() {
            // If the branch cannot be read, proposing it reports the cause.
            ChangeStep::CatchUp { onto, after: None } => {
                catch_up_step(session, proposal, head, onto).unwrap_or(ChangeStep::ProposeAndWait)
            }
            own => own,
        };
    }
    if !needs_branch(&step) {
        return step;
    }
    let found = match locate(session, proposal.change_id, &proposal.proposer) {
        Ok(location)
            if location.is_here() && (acts_on_head(&step) || moves_head(session, &step)) =>
        {
            Ok(step)
        }
        Ok(location) => step_at(session, &location, proposal, step),
        Err(error) => Err(error),
    };
    // Advice must not fail its command, and this step harms nothing.
    found.unwrap_or(ChangeStep::Other(hints::show(proposal.change_id)))
}

fn moves_head(session: &Session, step: &ChangeStep) -> bool {
    let ChangeStep::Rebase { commit, .. } = *step else {
        return false;
    };
    session
        .repo
        .resolve("HEAD")
        .is_ok_and(|it| it == Some(commit))
}

/// Returns the step of a task about an own change. Its command names the branch, because she may
/// run it later. `None` if she has dropped the change, or if another working tree has it.
pub(crate) fn task_step(
    session: &Session,
    step: ChangeStep,
    proposal: &ProposalView,
) -> Option<ChangeStep> {
    let member = present_name(&session.loaded.tally, &proposal.proposer);
    let member = match member {
        Some(member) if needs_branch(&step) => member,
        _ => return Some(step),
    };
    let found = match locate(session, proposal.change_id, member) {
        Ok(Location::Dropped | Location::OtherWorktree) => return None,
        Ok(location) => step_at(session, &location, proposal, step),
        Err(error) => Err(error),
    };
    Some(found.unwrap_or(ChangeStep::Other(hints::show(proposal.change_id))))
}

/// Chooses between a merge and a rebase of the branch at `tip`, as `propose` does.
fn catch_up_step(
    session: &Session,
    proposal: &ProposalView,
    tip: Oid,
    onto: Oid,
) -> Result<ChangeStep> {
    let after = match proposal.subject.ref_name() {
        Some(name) => Branch::read(session, name, (onto, tip), true)?.rebase_after(session)?,
        None => None,
    };
    Ok(ChangeStep::CatchUp { onto, after })
}

/// Returns the member's own step, and otherwise what she can do about the turn of others.
fn usual_step(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> Option<ChangeStep> {
    let id = proposal.change_id;
    let status = &proposal.status;
    let is_author = member == Some(&proposal.proposer);
    // Nothing else moves until she has removed what is in the way.
    let mut own_tasks = member.into_iter().flat_map(|own| status.tasks_of(own));
    if let Some(Duty::Unblock(impediment)) = own_tasks.next() {
        return Some(step_to_unblock(session, id, impediment));
    }
    if let Some(stack) = &status.stack
        && (!stack.is_public || stack.obstacle.is_some())
    {
        if stack.is_public && !is_author {
            return Some(ChangeStep::Status(stack.waits_for));
        }
        return Some(stack.step.clone());
    }
    if status.standing.needs_person().is_some() && is_author {
        return Some(ChangeStep::Other(hints::ask_owner(id)));
    }
    let has_open_reviews = status.is_due(&Duty::Review);
    if let Some(member) = member {
        for duty in status.duties_of(member) {
            let can_wait = match duty {
                // A rejection would make the run useless, and a watcher may run it anyway.
                Duty::Check { .. } => {
                    has_open_reviews || status.tasks_of(member).all(|task| task != duty)
                }
                Duty::Revise => session.outvotable(proposal).is_some(),
                _ => false,
            };
            if !can_wait {
                return Some(step_for(session, proposal, member, duty));
            }
        }
    }
    match status.standing {
        _ if status.standing.has_ended() => {
            status.replaced_by.map(hints::show).map(ChangeStep::Other)
        }
        // Its author has had her step above, and nobody else can wait for a lost change.
        _ if status.state.is_lost() => None,
        _ if status.waits_for_author() => Some(after_objection(session, proposal, member)),
        Standing::FailedCheck { .. } => Some(after_objection(session, proposal, member)),
        Standing::Landing { .. } if !should_land(proposal) => None,
        Standing::Landing { is_direct } => Some(ChangeStep::Land(is_direct.then_some(id))),
        Standing::CannotLand => step_when_stuck(session, proposal.subject.ref_name()?),
        Standing::Checks => Some(ChangeStep::OthersCheck(id)),
        Standing::Stacked { .. } if status.lacks.0 == Need::Checks => {
            Some(ChangeStep::OthersCheck(id))
        }
        Standing::Stacked { .. } if !has_open_reviews => Some(ChangeStep::OthersSync(id)),
        // No member's sync helps a forge proposal, so the advice is only to wait.
        Standing::Votes | Standing::Request | Standing::Merge if status.is_for_forge => {
            Some(ChangeStep::OthersCheck(id))
        }
        Standing::Votes | Standing::Queued | Standing::Batched => Some(ChangeStep::OthersSync(id)),
        _ => Some(ChangeStep::OthersReview(id)),
    }
}

/// Returns the step by which a person removes what keeps another party from acting on a change.
pub(crate) fn step_to_unblock(
    session: &Session,
    change: EntryId,
    impediment: &Impediment,
) -> ChangeStep {
    let show = ChangeStep::Other(hints::show(change));
    match impediment {
        Impediment::WatcherStopped(_) => ChangeStep::Other(Hint::command(hints::START_WATCHER)),
        Impediment::AgentGone(_) => ChangeStep::after(
            "paste this to an agent",
            format!("git quorum next {}", change.short()),
        ),
        Impediment::WorkingTree(blocked) => ChangeStep::Other(blocked.hint.clone()),
        Impediment::RefMoved(name) => step_when_stuck(session, name).unwrap_or(show),
        Impediment::NoResult(_) => ChangeStep::after(
            "if the branch is red, have an agent propose a fix; otherwise repair the tester. For \
             the details",
            hints::show(change).text,
        ),
    }
}

/// Returns what helps a decision about this ref that cannot land. `None` if the ref is no longer
/// protected.
pub(super) fn step_when_stuck(session: &Session, name: &RefName) -> Option<ChangeStep> {
    // Advice is optional, so it is left out if the ref cannot be read.
    let value = session.ref_value(name.as_str()).ok()?;
    if !session
        .loaded
        .tally
        .ref_progress(name, value)?
        .rivals
        .is_empty()
    {
        return Some(ChangeStep::Other(hints::list_faults()));
    }
    Some(match bypass_at(session, name, value).ok()? {
        Some(bypass) => ChangeStep::Other(bypass.hint()),
        None => ChangeStep::Other(hints::propose_again(name)),
    })
}

/// Returns the step by which a member does a duty.
pub(crate) fn step_for(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
    duty: &Duty,
) -> ChangeStep {
    let id = proposal.change_id;
    match duty.clone() {
        Duty::Revise if proposal.status.standing.needs_person().is_some() => {
            ChangeStep::Other(hints::ask_owner(id))
        }
        Duty::Revise if *member != proposal.proposer => {
            after_objection(session, proposal, Some(member))
        }
        Duty::Revise | Duty::ProposeAgain
            if proposal.state.is_lost() || proposal.status.blocker() == Some(Blocker::Conflict) =>
        {
            match needed_rebase(session, proposal) {
                Some(rebase) => rebase.step,
                None => lost_proposal(session, proposal, true).next(),
            }
        }
        Duty::Revise | Duty::ProposeAgain => after_objection(session, proposal, Some(member)),
        Duty::Review => ChangeStep::Review(id),
        // A command runs on the latest version, and a report by hand is about the one that she has seen.
        Duty::Check { name, has_command } => ChangeStep::Check {
            proposal: if has_command { id } else { proposal.id },
            name,
            has_command,
        },
        Duty::Vote | Duty::Renew => ChangeStep::Sync,
        Duty::Land => ChangeStep::Land(None),
        // Agents run the command that they are shown. So this is no waiver.
        Duty::Waive(_) => ChangeStep::Other(hints::show(id)),
        Duty::Unblock(impediment) => step_to_unblock(session, id, &impediment),
    }
}

/// Returns whether a proposal waits to land, and that is up to this clone.
pub(crate) fn should_land(proposal: &ProposalView) -> bool {
    let mut turns = proposal.status.turns.iter();
    turns.any(|turn| turn.duty == Duty::Land && turn.via.is_none() && turn.actor != Actor::Other)
}

/// What to do about an objection that a new version of the proposal has to answer. `member` is
/// who asks, or `None` for an observer.
pub(crate) fn after_objection(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> ChangeStep {
    let id = proposal.change_id;
    let author = proposal.proposer.clone();
    if !proposal.parts.is_empty() {
        return ChangeStep::Sync;
    }
    if let Some(request) = proposal.status.request.as_ref().filter(|it| !it.is_local) {
        return ChangeStep::words(format!("push a fix to the {}", request.link()));
    }
    if member != Some(&author) {
        return ChangeStep::AuthorRevises {
            proposal: id,
            author,
        };
    }
    let with = match session.loaded.tally.ref_change(id) {
        Some(change) if change.to.is_some() => Replacement::revision_of(change),
        _ => return ChangeStep::Withdraw(id),
    };
    ChangeStep::Repeat(Repeat { proposal: id, with })
}

/// Returns what to do next about a proposal. `member` is who asks, or `None` for an observer.
pub fn next_hint(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> Option<Hint> {
    Some(next_step(session, proposal, member)?.hint())
}

/// Returns whether a member can only wait for others to take a proposal further.
pub fn waits_for_others(session: &Session, proposal: &ProposalView, member: &MemberName) -> bool {
    matches!(
        next_step(session, proposal, Some(member)),
        Some(
            ChangeStep::OthersReview(_)
                | ChangeStep::OthersCheck(_)
                | ChangeStep::OthersSync(_)
                | ChangeStep::AuthorRevises { .. }
        )
    )
}
