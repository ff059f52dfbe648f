//! The step that takes a proposal further, as its status shows it to one member.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::Need;
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;

use super::branch::Branch;
use super::needed_rebase::needed_rebase;
use super::way_to_change::{Location, acts_on_head, locate, needs_branch, step_at};
use crate::change_step::{ChangeStep, Repeat, Replacement};
use crate::changes::discussion::former_members::present_name;
use crate::changes::refs::bypass::bypass_at;
use crate::changes::standing::check_steps::step_to_run;
use crate::changes::standing::lost::lost_proposal;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::status::Duty;
use crate::changes::versions::blocker::Blocker;
use crate::session::host_answers::HostAnswers;
use crate::session::watch_mark::{Mark, is_watching};
use crate::session::watch_report::is_failing;
use crate::session::{Session, usual_remote};
use crate::{Result, hints};

/// The setting that says that a landing account moves protected refs.
pub const LANDING_ACCOUNT_KEY: &str = "quorum.landingAccount";

pub(crate) fn next_step(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> Option<ChangeStep> {
    if proposal.status.closed_by.is_some() && member == Some(&proposal.proposer) {
        return Some(ChangeStep::Withdraw(proposal.change_id));
    }
    let step = usual_step(session, proposal, member)?;
    if member.is_some_and(|it| is_left_to_watcher(session, &step, it)) {
        let wait = format!("git quorum wait {}", proposal.change_id.short());
        return Some(ChangeStep::after(
            "your watcher does the rest; to wait for it",
            &wait,
        ));
    }
    Some(for_own_branch(session, step, proposal, member))
}

/// Returns whether a running watcher of the member takes this step for her.
pub(crate) fn is_left_to_watcher(
    session: &Session,
    step: &ChangeStep,
    member: &MemberName,
) -> bool {
    let mark = match step {
        ChangeStep::Sync => Mark::Exchanges,
        ChangeStep::Land(_) => Mark::Lands,
        _ => return false,
    };
    // If the watcher fails, the command shows why.
    is_watching(&session.repo, member, mark) && !is_failing(&session.repo, member)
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
    let Some(member) = member.filter(|_| needs_branch(&step)) else {
        return Some(step);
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

fn usual_step(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> Option<ChangeStep> {
    let (id, status) = (proposal.change_id, &proposal.status);
    if let Some(stack) = &status.stack
        && (!stack.is_public || stack.obstacle.is_some())
    {
        if stack.is_public && member != Some(&proposal.proposer) {
            return Some(ChangeStep::Status(stack.waits_for));
        }
        return Some(stack.step.clone());
    }
    if status.blocker == Some(Blocker::Person) && member == Some(&proposal.proposer) {
        return Some(ChangeStep::Other(hints::ask_owner(id)));
    }
    let has_open_reviews = status.due_from(&Duty::Review).next().is_some();
    if let Some(member) = member {
        for duty in status.duties_of(member) {
            let waits_for_reviews = match duty {
                Duty::Check { .. } => has_open_reviews,
                Duty::Revise => session.outvotable(proposal).is_some(),
                _ => false,
            };
            if !waits_for_reviews && let Some(step) = step_for(session, proposal, member, duty) {
                return Some(step);
            }
        }
    }
    let Some(blocker) = status.blocker else {
        return status.replaced_by.map(hints::show).map(ChangeStep::Other);
    };
    match blocker {
        _ if status.state.is_lost() => None,
        _ if status.waits_for_author() => Some(after_objection(session, proposal, member)),
        Blocker::FailedCheck => Some(after_objection(session, proposal, member)),
        Blocker::Landing if !should_land(session, proposal) => None,
        Blocker::Landing if status.lands_directly => Some(ChangeStep::Land(Some(id))),
        Blocker::Landing => Some(ChangeStep::Land(None)),
        Blocker::CannotLand => step_when_stuck(session, proposal.subject.ref_name()?),
        Blocker::Checks => Some(ChangeStep::OthersCheck(id)),
        Blocker::Stack if status.lacks.0 == Need::Checks => Some(ChangeStep::OthersCheck(id)),
        Blocker::Stack if !has_open_reviews => Some(ChangeStep::OthersSync(id)),
        // No member's sync helps a forge proposal, so the advice is only to wait.
        Blocker::Votes | Blocker::Request | Blocker::Merge if status.is_for_forge => {
            Some(ChangeStep::OthersCheck(id))
        }
        Blocker::Votes | Blocker::Queue | Blocker::Batch => Some(ChangeStep::OthersSync(id)),
        _ => Some(ChangeStep::OthersReview(id)),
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

/// Returns the step by which a member does a duty. `None` if she is not asked to do it herself.
pub(crate) fn step_for(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
    duty: &Duty,
) -> Option<ChangeStep> {
    let id = proposal.change_id;
    let step = match duty.clone() {
        Duty::Revise if proposal.status.needs_person.is_some() => {
            ChangeStep::Other(hints::ask_owner(id))
        }
        Duty::Revise if *member != proposal.proposer => {
            after_objection(session, proposal, Some(member))
        }
        Duty::Revise | Duty::ProposeAgain
            if proposal.state.is_lost() || proposal.status.blocker == Some(Blocker::Conflict) =>
        {
            match needed_rebase(session, proposal) {
                Some(rebase) => rebase.step,
                None => lost_proposal(session, proposal, true).next(),
            }
        }
        Duty::Revise | Duty::ProposeAgain => after_objection(session, proposal, Some(member)),
        Duty::Review => ChangeStep::Review(id),
        Duty::Check {
            name,
            has_command: false,
        } => ChangeStep::Check {
            proposal: proposal.id,
            name,
            has_command: false,
        },
        Duty::Check { name, .. } => step_to_run(session, proposal, member, name)?,
        Duty::Vote | Duty::Renew => ChangeStep::Sync,
    };
    Some(step)
}

/// Whether the user of this clone may land. Where a landing account lands, the host refuses
/// everybody else. A panel elsewhere lands behind its own gate.
pub(crate) fn may_land(session: &Session) -> bool {
    // If the setting cannot be read, a landing is tried, and the host has the last word.
    !session.repo.is_on(LANDING_ACCOUNT_KEY).unwrap_or(false) && !session.has_panel_elsewhere()
}

/// Returns whether a proposal waits to land, and nobody else is known to do that.
pub(crate) fn should_land(session: &Session, proposal: &ProposalView) -> bool {
    if proposal.status.blocker != Some(Blocker::Landing) || !may_land(session) {
        return false;
    }
    // If the remote or the ref cannot be read, `land` reports the cause.
    if let Some(name) = proposal.subject.ref_name()
        && let Ok(Some(remote)) = usual_remote(&session.repo)
        && let Ok(value) = session.ref_value(name.as_str())
    {
        return !HostAnswers::of(session, &remote).is_reserved(name, value);
    }
    true
}

/// What to do about an objection that a new version of the proposal has to answer. `member` is
/// who asks, or `None` for an observer.
pub(crate) fn after_objection(
    session: &Session,
    proposal: &ProposalView,
    member: Option<&MemberName>,
) -> ChangeStep {
    let (id, author) = (proposal.change_id, proposal.proposer.clone());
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
