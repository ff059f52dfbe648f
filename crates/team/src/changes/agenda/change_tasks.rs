//! Words the task for each kind of turn on a change.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::consensus::{ConditionKind, ConditionReport, Subject};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::with_and;

use super::task::{Task, TaskKind};
use super::unanswered::comments_for;
use crate::approver::is_approver;
use crate::change_step::ChangeStep;
use crate::changes::checks::disputes::disputes;
use crate::changes::discussion::finding_state::standing_findings;
use crate::changes::discussion::thread_reply::ThreadReply;
use crate::changes::planning::needed_rebase::needed_rebase;
use crate::changes::planning::proposal_step::{step_to_unblock, task_step};
use crate::changes::reading::cited_lines::findings_at_lines;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::check_steps::is_unsafe_to_run;
use crate::changes::standing::lost::lost_proposal;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::{Duty, Impediment};
use crate::changes::versions::notices::could_not_review;
use crate::changes::versions::replacements::{commented_before, judged_before, replaced_changes};
use crate::changes::versions::request_versions::standing_reviews;
use crate::changes::workspace::commits::has_commit_of;
use crate::error::Result;
use crate::excerpt::{REASON, start_of};
use crate::hints;
use crate::list::SHOWN;
use crate::session::Session;

/// Asks a tester to run a check again, because the author has commented on her failure.
pub(super) fn rerun_tasks(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
) -> Vec<Task> {
    let mut tasks = Vec::new();
    for dispute in disputes(&session.loaded.tally, proposal.id, member) {
        if dispute.is_answered || is_unsafe_to_run(session, proposal, member) {
            continue;
        }
        let words = start_of(dispute.text.trim_start(), REASON);
        let reason = format!("{}: {words}", proposal.proposer);
        let step = ChangeStep::Check {
            proposal: proposal.change_id,
            name: dispute.check,
            has_command: true,
        };
        tasks.push(Task {
            comment: Some(dispute.comment),
            ..Task::of(TaskKind::Check, proposal, reason, step)
        });
    }
    tasks
}

pub(super) fn comment_tasks(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
) -> Vec<Task> {
    let mut tasks = Vec::new();
    for comment in comments_for(session, proposal, member) {
        let words = ThreadReply::parse(&comment.start).map_or(comment.start, |reply| reply.words);
        let reason = format!("{}: {words}", comment.entry.member);
        let step = ChangeStep::Other(hints::show(
            comment.earlier_version.unwrap_or(proposal.change_id),
        ));
        tasks.push(Task {
            comment: Some(comment.entry.id),
            findings: findings_at_lines(session, comment.entry.id),
            ..Task::of(TaskKind::Comment, proposal, reason, step)
        });
    }
    // Beside that notice, the author need not read who else had no result.
    if let Some(why) = proposal.status.standing.needs_person()
        && *member == proposal.proposer
    {
        tasks.truncate(usize::from(proposal.rejections.is_empty()));
        for task in &mut tasks {
            (task.reason, task.step) = (
                person_reason(why),
                ChangeStep::Other(hints::ask_owner(proposal.change_id)),
            );
        }
    }
    tasks
}

/// `ahead` is an approved change that the proposal conflicts with.
pub(super) fn review_task(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
    ahead: Option<EntryId>,
) -> Task {
    let conflict = ahead.map(|it| format!("conflicts with the approved {}", it.short()));
    let mut reasons = Vec::from_iter(conflict);
    reasons.extend(proposal.status.standing.needs_person().cloned());
    reasons.extend(why_unread(&session.loaded.tally, proposal));
    if let Some(stack) = &proposal.status.stack {
        reasons.push(format!("built on {}", stack.waits_for.short()));
    }
    if proposal.status.others_work.is_some() && *member == proposal.proposer {
        reasons.push("yours, with another member's work".to_owned());
    }
    if !proposal.rejections.is_empty() || proposal.status.blocker() == Some(Blocker::Objection) {
        reasons.push(session.objection(proposal.id));
    }
    for objection in &proposal.status.objections {
        if !objection.is_about_this_change && objection.member != *member {
            reasons.push(format!("{} objected before", objection.member));
        }
    }
    if let Some(old) = replaced_changes(&session.loaded.tally, proposal.id).next() {
        reasons.push(format!("revises {}", old.short()));
    }
    for check in missing_checks(proposal) {
        if let Some(name) = &check.name {
            let mut failures = proposal.failures.iter();
            let has_failed = failures.any(|failed| failed.check == *name);
            let result = if has_failed { "failed" } else { "pending" };
            reasons.push(format!("{name} {result}"));
        }
    }
    let reason = start_of(&reasons.join(", "), REASON);
    let tally = &session.loaded.tally;
    let mut known = judged_before(tally, proposal.id, member);
    if *member != proposal.proposer {
        known = commented_before(tally, proposal.id, member).or(known);
    }
    let step = match known {
        Some(since) if proposal.to.is_some() && has_commit_of(session, since) => {
            ChangeStep::Other(Hint::command(format!(
                "git quorum show {} --since {}",
                proposal.change_id.short(),
                since.short()
            )))
        }
        _ => ChangeStep::Review(proposal.change_id),
    };
    Task::of(TaskKind::Review, proposal, reason, step)
}

/// Says why a change comes to a member although a model has not read it.
fn why_unread(tally: &Tally, proposal: &ProposalView) -> Option<String> {
    let models = &proposal.status.due_models;
    if models.is_empty() {
        return None;
    }
    let cause = could_not_review(tally, proposal.id);
    Some(cause.unwrap_or_else(|| format!("not read by {}", with_and(models))))
}

pub(super) fn revise_task(session: &Session, proposal: &ProposalView, step: ChangeStep) -> Task {
    let (reason, step) = match proposal.status.standing.needs_person() {
        Some(why) => (
            person_reason(why),
            ChangeStep::Other(hints::ask_owner(proposal.change_id)),
        ),
        None => (session.objection(proposal.id), step),
    };
    let mut findings = standing_findings(session, proposal.id);
    let mut grounds = Vec::new();
    if proposal.status.standing.needs_person().is_some() {
        grounds.push("needs the owner".to_owned());
    }
    for failure in &proposal.failures {
        grounds.push(format!("{} failed", failure.check));
    }
    for signed in standing_reviews(&session.loaded.tally, proposal.id) {
        if signed.review.verdict == Verdict::Reject {
            grounds.push(signed.entry.id.to_string());
            findings.extend(findings_at_lines(session, signed.entry.id));
        }
    }
    findings.truncate(SHOWN);
    Task {
        findings,
        grounds,
        ..Task::of(TaskKind::Revise, proposal, reason, step)
    }
}

pub(super) fn lost_task(
    session: &Session,
    proposal: &ProposalView,
    tries_merge: bool,
) -> Option<Task> {
    if tries_merge && let Some(rebase) = needed_rebase(session, proposal) {
        let step = task_step(session, rebase.step, proposal)?;
        return Some(Task::of(
            TaskKind::ProposeAgain,
            proposal,
            rebase.reason,
            step,
        ));
    }
    let lost = lost_proposal(session, proposal, tries_merge);
    let step = task_step(session, lost.next(), proposal)?;
    let needs_revision = proposal.status.is_due(&Duty::Revise);
    let reason = if lost.waits_for_turn() {
        "it waits in the conflict queue, so do not merge yet".to_owned()
    } else if lost.reason.is_empty() {
        lost.obstacle_in(proposal)
            .unwrap_or_else(|| lost.why_overtaken())
    } else if needs_revision {
        // An objection comes before a conflict: members would object to the same commit again.
        return Some(revise_task(session, proposal, step));
    } else {
        Untrusted(&lost.reason).quoted()
    };
    let ground = if lost.waits_for_turn() {
        "queued"
    } else {
        "lost"
    };
    Some(Task {
        grounds: vec![ground.to_owned()],
        ..Task::of(TaskKind::ProposeAgain, proposal, reason, step)
    })
}

/// The task of an author whose stacked change is due, or cannot go on.
pub(super) fn stacked_task(session: &Session, change: &ProposalView) -> Option<Task> {
    let stack = change.status.stack.as_ref()?;
    let (kind, reason) = match (&stack.obstacle, &stack.step) {
        _ if stack.is_stuck_below => return None,
        // Only the author of the lower change can act, so no command would end the task.
        (_, ChangeStep::Status(_)) => return None,
        (Some(why), _) => (TaskKind::ProposeAgain, why.clone()),
        (None, ChangeStep::Sync) => (TaskKind::Propose, String::new()),
        (None, _) => return None,
    };
    let step = task_step(session, stack.step.clone(), change)?;
    Some(Task {
        grounds: vec![stack.waits_for.to_string()],
        ..Task::of(kind, change, reason, step)
    })
}

/// Returns one task for each thing that is in the way, however many changes it holds up.
pub(super) fn unblock_tasks(
    session: &Session,
    member: &MemberName,
    blocked: &[(&ProposalView, &Impediment)],
) -> Result<Vec<Task>> {
    let mut tasks: Vec<Task> = Vec::new();
    for (change, impediment) in blocked {
        let reason = impediment.reason();
        // Each change needs an agent of its own.
        if matches!(impediment, Impediment::AgentGone(_))
            || tasks.iter().all(|task| task.reason != reason)
        {
            let step = step_to_unblock(session, change.change_id, impediment);
            tasks.push(Task {
                reason,
                ..Task::of(TaskKind::Unblock, change, String::new(), step)
            });
        }
    }
    if !is_approver(session.charter()?.1, member) {
        return Ok(tasks);
    }
    // Such a ref refuses every proposal, so there may be no change that waits for it.
    for bypass in session.bypasses()? {
        let subject = Subject::Ref(bypass.name.clone());
        let title = bypass.name.short().to_owned();
        let impediment = Impediment::RefMoved(bypass.name);
        let reason = impediment.reason();
        if let Some(slot) = session.loaded.tally.next_slot(&subject)
            && bypass.proposal.is_none()
            && tasks.iter().all(|task| task.reason != reason)
        {
            let step = step_to_unblock(session, slot.base, &impediment);
            tasks.push(Task {
                reason,
                ..Task::new(TaskKind::Unblock, slot.base, &title, member, step)
            });
        }
    }
    Ok(tasks)
}

/// One task for several proposals, because one command serves all of them. `None` if there are
/// none.
pub(super) fn shared_task(
    kind: TaskKind,
    step: ChangeStep,
    proposals: &[&ProposalView],
) -> Option<Task> {
    let (first, others) = proposals.split_first()?;
    let reason = match others.len() {
        0 => String::new(),
        more => format!("and {more} more"),
    };
    Some(Task::of(kind, first, reason, step))
}

fn person_reason(why: &str) -> String {
    format!("needs the owner; {why}")
}

/// The checks that a proposal touches and that have not passed.
pub(super) fn missing_checks(proposal: &ProposalView) -> Vec<&ConditionReport> {
    let conditions = proposal.conditions.iter();
    conditions
        .filter(|condition| condition.kind == ConditionKind::Check && !condition.satisfied)
        .collect()
}
