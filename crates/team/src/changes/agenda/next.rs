//! What waits for one member, in the order in which to do it; and how much waits for others.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ConditionReport, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::store::holds_first_versions;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use super::authors_in_turn::{AuthorsInTurn, Place};
use super::unanswered::comments_for;
use crate::answer::Answer;
use crate::approver::is_approver;
use crate::change_step::ChangeStep;
use crate::changes::attention::{Need, NeedKind};
use crate::changes::checks::disputes::disputes;
use crate::changes::discussion::comments::oldest_questions;
use crate::changes::discussion::earlier_rejections::{Link, RejectionSearch};
use crate::changes::discussion::findings::SignedFinding;
use crate::changes::discussion::former_members::is_removed;
use crate::changes::discussion::late_rejections::note_on_late_rejections;
use crate::changes::discussion::spot_checks::due_spot_checks;
use crate::changes::forge::request::RequestView;
use crate::changes::planning::needed_rebase::needed_rebase;
use crate::changes::planning::proposal_step::{
    is_left_to_watcher, should_land, step_for, task_step,
};
use crate::changes::reading::cited_lines::findings_at_lines;
use crate::changes::reading::unchanged_levels::step_to_unchanged_levels;
use crate::changes::standing::check_steps::{is_unsafe_to_run, note_on_unsafe_checks};
use crate::changes::standing::conflicts::reviews_behind_approved;
use crate::changes::standing::dormant::Dormant;
use crate::changes::standing::lists::{lost_changes, lost_here};
use crate::changes::standing::lost::{MERGES_TRIED, lost_proposal};
use crate::changes::standing::origins::Origins;
use crate::changes::standing::outvotable::Outvotable;
use crate::changes::standing::private_stack::stacks;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::status::Duty;
use crate::changes::standing::tests_first::awaits_tests;
use crate::changes::versions::blocker::Blocker;
use crate::changes::versions::replacements::{commented_before, judged_before, replaced_changes};
use crate::changes::versions::request_versions::standing_reviews;
use crate::changes::versions::second_person::{consents_due, missing_consent};
use crate::changes::versions::stacks::waits_for_lower;
use crate::changes::workspace::commits::has_commit_of;
use crate::error::{Error, Result};
use crate::excerpt::REASON;
pub use crate::excerpt::start_of;
use crate::input::known_author;
use crate::list::{Bounded, SHOWN};
use crate::note::Note;
use crate::session::Session;
use crate::session::identity::{how_to_go_on, replacement};
use crate::{Code, hints};

/// How many tasks a response lists, unless the caller asks for all.
pub const TASKS_SHOWN: usize = 4;

/// What waits for a member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Agenda {
    /// The member.
    pub member: MemberName,
    /// What the member can do now, in the order in which to do it.
    pub tasks: Bounded<Task>,
    /// How many open proposals wait for other members only.
    pub waiting: usize,
    /// The member's changes that wait for the change that they are built on.
    pub stacked: Vec<ProposalView>,
    /// The changes that the member is to review once their tests have passed. `waiting` counts them.
    #[serde(skip)]
    pub untested: BTreeSet<EntryId>,
}

/// Something that a member can do now.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Task {
    /// What to do.
    pub kind: TaskKind,
    /// The proposal, or the question.
    pub proposal: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
    /// The branch that its author has named. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// Why it is due, in a few words. Empty if the kind says everything.
    pub reason: String,
    /// What reviewers found, if the task is to revise.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<SignedFinding>,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestView>,
    /// The next step.
    #[serde(skip)]
    pub(crate) step: ChangeStep,
    /// What `reason` is about, as ids and kinds. Only a task about an own change has them.
    #[serde(skip)]
    pub(crate) grounds: Vec<String>,
    /// The entry with the comment, if the task is to read one, or to run a check because of one.
    #[serde(skip)]
    pub comment: Option<EntryId>,
}

/// A kind of task. The order is the one in which to do them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaskKind {
    /// Judge the proposal.
    Review,
    /// Run a check on the proposal, and report the result.
    Check,
    /// Propose the answer to a question.
    Answer,
    /// Fix the member's own proposal, which was rejected or failed a check.
    Revise,
    /// Propose the member's own work again, because a rival was decided or the ref has moved on.
    ProposeAgain,
    /// Cast the votes that are due.
    Vote,
    /// Move the ref to the decision.
    Land,
    /// Read a comment, and reply if it asks for that.
    Comment,
    /// Read a question that has no answer.
    Question,
    /// Look at a decided change that was sampled at random, and that the member has not reviewed.
    SpotCheck,
    /// Propose a stacked change whose lower change is decided. Any sync does that.
    Propose,
}

impl TaskKind {
    /// Returns the heading under which a page shows such a task.
    pub fn label(self) -> &'static str {
        match self {
            Self::Review => "Your review",
            Self::Check => "Your check",
            Self::Answer => "Your answer",
            Self::Revise | Self::ProposeAgain => "Your revision",
            Self::Vote | Self::Propose => "Your sync",
            Self::Land => "Your landing",
            Self::Comment => "New comment",
            Self::Question => "Open question",
            Self::SpotCheck => "Your spot check",
        }
    }
}

/// Reads what waits for a member: the one that is asked for, else the one of this clone. `limit`
/// bounds the list.
pub fn next(session: &Session, asked: Option<&str>, limit: usize) -> Result<Answer<Agenda>> {
    let member = match asked {
        Some(typed) => known_author(session.loaded.tally.dag(), typed)?,
        None => own_name(session)?,
    };
    let open = session.open_proposals(usize::MAX)?.shown;
    let mut agenda = agenda_by_hand(session, &member, &open)?;
    agenda.tasks = Bounded::first(agenda.tasks.shown, limit);
    describe_reviews(session, &member, &mut agenda.tasks.shown);
    let next = agenda.tasks.shown.first().map(Task::hint);
    let departure = match replacement(&session.loaded.tally, &member) {
        Some(new) => Some(how_to_go_on(&session.loaded.tally, &member, new).text),
        None if session.charter()?.1.member(&member).is_none() => {
            Some(format!("{member} is not a member any more."))
        }
        None => None,
    };
    Ok(Answer::yes(agenda)
        .next(next)
        .notes(departure.map(Note::ToDo))
        .notes(note_on_late_rejections(&session.loaded.tally, &member))
        .notes(session.notes_on_forge()?)
        .notes(session.notes_on_watchers())
        .notes(note_on_unsafe_checks(session, &member, &open))
        .notes(session.daily_notes(Some(&member))))
}

/// The member of this clone.
pub(crate) fn own_name(session: &Session) -> Result<MemberName> {
    if let Some(member) = session.member()? {
        return Ok(member);
    }
    let message = "This clone is not set up for a member, and none was named.";
    let next = session.backend.step_to_a_member(&session.repo);
    Err(Error::new(Code::NoMember, message).hint(next))
}

impl Session {
    /// What waits for a member: its turns in the `open` proposals, its own lost ones, and questions.
    pub(crate) fn agenda(&self, member: &MemberName, open: &[ProposalView]) -> Result<Agenda> {
        let to_answer = self.questions_for(member).into_iter();
        let mut tasks = Vec::from_iter(to_answer.filter_map(|id| answer_task(self, id)));
        let origins = Origins::of(self)?;
        let lost = lost_here(self, &origins, member, usize::MAX, Dormant::Hidden)?.shown;
        for (index, proposal) in lost.iter().enumerate() {
            tasks.extend(lost_task(self, proposal, index < MERGES_TRIED));
        }
        let mut stacked = stacks(self, Some(member), Some(member), 0)?.shown;
        stacked.retain(|it| !origins.is_elsewhere(it.id));
        tasks.extend(stacked.iter().filter_map(|it| stacked_task(self, it)));
        let (mut to_review, mut to_vote, mut to_land) = (Vec::new(), Vec::new(), Vec::new());
        let mut waiting = 0;
        let mut untested = BTreeSet::new();
        let mut comments = answers_to_rejections(self, member)?;
        let votes = self.charter()?.1.votes(member);
        for proposal in open {
            if proposal.proposer != *member || !origins.is_elsewhere(proposal.change_id) {
                comments.extend(comment_tasks(self, proposal, member));
            } else if !votes {
                // Only a voter has duties in the change of another working tree.
                waiting += 1;
                continue;
            }
            let reruns = rerun_tasks(self, proposal, member);
            let mut is_own_turn = !reruns.is_empty();
            tasks.extend(reruns);
            for duty in proposal.status.duties_of(member) {
                let Some(step) = step_for(self, proposal, member, duty) else {
                    continue;
                };
                if *duty == Duty::Review && !is_worth_a_review(self, proposal) {
                    continue;
                }
                if *duty == Duty::Review && awaits_tests(self, proposal, member) {
                    untested.insert(proposal.change_id);
                    continue;
                }
                is_own_turn = true;
                match duty {
                    Duty::Review => to_review.push(proposal),
                    Duty::Vote | Duty::Renew => to_vote.push(proposal),
                    Duty::Check { .. } => {
                        tasks.push(Task::of(TaskKind::Check, proposal, String::new(), step));
                    }
                    Duty::ProposeAgain if proposal.status.is_for_forge => {
                        tasks.extend(lost_task(self, proposal, true));
                    }
                    Duty::Revise | Duty::ProposeAgain => {
                        let step = task_step(self, step, proposal);
                        tasks.extend(step.map(|it| revise_task(self, proposal, it)));
                        // Whatever else is due is about a version that she is to replace.
                        break;
                    }
                }
            }
            if proposal.status.blocker == Some(Blocker::Landing) {
                to_land.push(proposal);
            } else if !is_own_turn {
                waiting += 1;
            }
        }
        // Within a turn, revisions of changes that the member has reviewed come first, because they
        // are quick to review. Proposals that passed their checks come next.
        to_review.sort_by_cached_key(|proposal| {
            (
                waits_for_lower(&self.loaded.tally, proposal.id),
                judged_before(&self.loaded.tally, proposal.id, member).is_none(),
                !missing_checks(proposal).is_empty(),
                self.loaded.tally.age(proposal.id),
            )
        });
        let behind = reviews_behind_approved(self, member, open)?;
        let mut last = Vec::new();
        to_review.sort_by_key(|proposal| !proposal.failures.is_empty());
        for proposal in to_review {
            let ahead = behind.get(&proposal.change_id).copied();
            let task = review_task(self, proposal, member, ahead);
            if ahead.is_some() || !proposal.failures.is_empty() {
                last.push(task);
            } else {
                tasks.push(task);
            }
        }
        tasks.extend(shared_task(TaskKind::Vote, ChangeStep::Sync, &to_vote));
        to_land.retain(|it| should_land(self, it));
        tasks.extend(shared_task(
            TaskKind::Land,
            ChangeStep::Land(None),
            &to_land,
        ));
        tasks.extend(comments);
        tasks.extend(question_tasks(self, member));
        tasks.extend(consent_tasks(self, member));
        // One at a time, so that spot checks never crowd out changes that wait.
        if let Some(drawn) = due_spot_checks(self, member)?.first() {
            let step = ChangeStep::Other(hints::read_patch(drawn.change_id));
            let (title, proposer) = (&drawn.title, &drawn.proposer);
            tasks.push(Task {
                proposal: drawn.proposal,
                ..Task::new(TaskKind::SpotCheck, drawn.change_id, title, proposer, step)
            });
        }
        let mut ordered = in_order(self, member, tasks);
        // These changes will probably go back to their authors, and then need new reviews.
        ordered.extend(last);
        // A revision of a lower change revises all above it, and may be what they need.
        for kinds in [
            &[TaskKind::Review][..],
            &[TaskKind::Revise, TaskKind::ProposeAgain],
        ] {
            ordered = lower_changes_first(&self.loaded.tally, ordered, kinds);
        }
        Ok(Agenda {
            member: member.clone(),
            tasks: Bounded::first(ordered, usize::MAX),
            waiting,
            untested,
            stacked,
        })
    }
}

/// Returns the agenda that every list shows: all tasks that no watcher does for the member.
pub fn agenda_by_hand(
    session: &Session,
    member: &MemberName,
    open: &[ProposalView],
) -> Result<Agenda> {
    let mut agenda = session.agenda(member, open)?;
    let tasks = &mut agenda.tasks.shown;
    tasks.retain(|task| !is_left_to_watcher(session, &task.step, member));
    // The voters land for an approver, who would otherwise be called for each decision.
    if is_approver(session.charter()?.1, member) {
        tasks.retain(|task| task.kind != TaskKind::Land);
    }
    Ok(agenda)
}

/// Sorts tasks by their kind, and takes the authors of reviews and checks in turn.
fn in_order(session: &Session, member: &MemberName, tasks: Vec<Task>) -> Vec<Task> {
    let mut turns = BTreeMap::new();
    let mut placed = Vec::new();
    for task in tasks {
        let place = match task.kind {
            TaskKind::Review | TaskKind::Check => turns
                .entry(task.kind)
                .or_insert_with(|| AuthorsInTurn::for_member(&session.loaded.tally, member))
                .take(&task.proposer),
            _ => Place::default(),
        };
        placed.push((place, task));
    }
    placed.sort_by_key(|(place, task)| (place.is_backlog(), task.kind, *place));
    placed.into_iter().map(|(_, task)| task).collect()
}

/// Returns `false` for the answer of a removed member, and for a change whose commit no server has
/// until its author renews it.
fn is_worth_a_review(session: &Session, proposal: &ProposalView) -> bool {
    let tally = &session.loaded.tally;
    if let Subject::Question(_) = proposal.subject {
        return !is_removed(tally, &proposal.proposer);
    }
    holds_first_versions(tally)
        || tally.slot_for_renewal(proposal.id).is_none()
        || has_commit_of(session, proposal.id)
}

/// Returns the tasks to revise that their author may also leave, by their proposals.
pub fn outvotable_among(
    session: &Session,
    tasks: &[Task],
) -> Result<BTreeMap<EntryId, Outvotable>> {
    let mut found = BTreeMap::new();
    for task in tasks.iter().filter(|it| it.kind == TaskKind::Revise) {
        if let Some(it) = session.outvotable(&session.view_without_rivals(task.proposal)?) {
            found.insert(task.proposal, it);
        }
    }
    Ok(found)
}

/// Adds to each review what only its commits show. That takes time, so it is done only for the
/// tasks that are shown.
pub(crate) fn describe_reviews(session: &Session, member: &MemberName, tasks: &mut [Task]) {
    let tally = &session.loaded.tally;
    let mut search = RejectionSearch::new(tally, session.loaded.objects());
    for task in tasks.iter_mut().filter(|it| it.kind == TaskKind::Review) {
        let rejections = search.applying(task.proposal);
        let mut reasons = Vec::from_iter(contained_in_words(session, task));
        // Any member can propose a copy of a change and reject that.
        let mut by_others = rejections.iter().filter(|it| !it.is_by_author(tally));
        if let Some(same) = by_others.find(|it| it.link == Link::SameChange) {
            reasons.push(format!("rejected before as {}", same.change_id.short()));
        }
        if !task.reason.is_empty() {
            reasons.push(task.reason.clone());
        }
        task.reason = reasons.join(", ");
        // If the other levels cannot be read, the step to this one still works.
        if let Ok(Some(step)) = step_to_unchanged_levels(session, task.proposal, member) {
            task.step = ChangeStep::Other(step);
        }
    }
}

/// Names the other changes that would land with a proposal. `None` if there are none.
fn contained_in_words(session: &Session, task: &Task) -> Option<String> {
    let from = session.loaded.tally.ref_change(task.proposal)?.from;
    let Ok(mut inside) = session.loaded.changes_inside(task.proposal, from) else {
        return Some("may contain other changes".to_owned());
    };
    for old in replaced_changes(&session.loaded.tally, task.change_id) {
        inside.remove(&old);
    }
    let more = if inside.len() > 1 { " and more" } else { "" };
    Some(format!("contains {}{more}", inside.first()?.short()))
}

/// Asks a tester to run a check again, because the author has commented on her failure.
fn rerun_tasks(session: &Session, proposal: &ProposalView, member: &MemberName) -> Vec<Task> {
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

/// Returns the tasks to read what authors have answered, where the member's rejection has taken
/// their changes out of the open ones.
fn answers_to_rejections(session: &Session, member: &MemberName) -> Result<Vec<Task>> {
    let tally = &session.loaded.tally;
    let rejected = lost_changes(session, usize::MAX, Dormant::Hidden, |it| {
        it.author != *member && tally.opinion(member, it.id) == Some(Verdict::Reject)
    })?;
    let changes = rejected.shown.iter();
    Ok(Vec::from_iter(
        changes.flat_map(|it| comment_tasks(session, it, member)),
    ))
}

fn comment_tasks(session: &Session, proposal: &ProposalView, member: &MemberName) -> Vec<Task> {
    let mut tasks = Vec::new();
    for comment in comments_for(session, proposal, member) {
        let reason = format!("{}: {}", comment.entry.member, comment.start);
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
    if let Some(why) = &proposal.status.needs_person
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

/// The questions that a member who approves answers should know of, beside those that it is to
/// answer.
fn question_tasks(session: &Session, member: &MemberName) -> Vec<Task> {
    if !session
        .charter()
        .is_ok_and(|(_, charter)| charter.approval_of_changes().has_holder(member))
    {
        return Vec::new();
    }
    let to_answer = session.questions_for(member);
    oldest_questions(session)
        .into_iter()
        .filter(|id| !to_answer.contains(id))
        .filter_map(|id| answer_task(session, id))
        .map(|task| Task {
            kind: TaskKind::Question,
            step: ChangeStep::Other(Hint::command(format!(
                "git quorum questions {}",
                task.proposal.short()
            ))),
            ..task
        })
        .collect()
}

/// Asks a member to judge the charters that one other person has decided.
fn consent_tasks(session: &Session, member: &MemberName) -> Vec<Task> {
    let tally = &session.loaded.tally;
    let mut tasks = Vec::new();
    for missing in consents_due(tally, member) {
        if let Some(proposal) = tally.proposal(missing.charter) {
            let title = tally.content(proposal).title();
            tasks.push(Task {
                reason: format!("in force, but {}", missing_consent(&missing)),
                ..Task::to_review(proposal.id, title, &proposal.author)
            });
        }
    }
    tasks
}

/// `ahead` is an approved change that the proposal conflicts with.
fn review_task(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
    ahead: Option<EntryId>,
) -> Task {
    let conflict = ahead.map(|it| format!("conflicts with the approved {}", it.short()));
    let mut reasons = Vec::from_iter(conflict);
    if let Some(stack) = &proposal.status.stack {
        reasons.push(format!("built on {}", stack.waits_for.short()));
    }
    if proposal.status.others_work.is_some() && *member == proposal.proposer {
        reasons.push("yours, with another member's work".to_owned());
    }
    if !proposal.rejections.is_empty() || proposal.status.blocker == Some(Blocker::Objection) {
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

fn answer_task(session: &Session, id: EntryId) -> Option<Task> {
    let (title, asker) = (
        &session.loaded.tally.question(id)?.title,
        session.asker(id)?,
    );
    let step = ChangeStep::Other(hints::answer(id));
    Some(Task::new(TaskKind::Answer, id, title, asker, step))
}

fn revise_task(session: &Session, proposal: &ProposalView, step: ChangeStep) -> Task {
    let (reason, step) = match &proposal.status.needs_person {
        Some(why) => (
            person_reason(why),
            ChangeStep::Other(hints::ask_owner(proposal.change_id)),
        ),
        None => (session.objection(proposal.id), step),
    };
    let mut findings = session.findings(proposal.id);
    let mut grounds = Vec::new();
    if proposal.status.needs_person.is_some() {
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

fn lost_task(session: &Session, proposal: &ProposalView, tries_merge: bool) -> Option<Task> {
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
    let needs_revision = proposal.status.due_from(&Duty::Revise).next().is_some();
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
fn stacked_task(session: &Session, change: &ProposalView) -> Option<Task> {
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

/// How a list shows what to do about a task.
pub struct Instructions {
    /// One line for a shell.
    pub command: String,
    /// The command in a sentence. `None` if it needs no words.
    pub advice: Option<String>,
    /// What the command deletes or drops.
    pub warning: Option<String>,
}

impl Task {
    /// Returns the task to review a first version.
    pub fn to_review(id: EntryId, title: &str, by: &MemberName) -> Self {
        Self::new(TaskKind::Review, id, title, by, ChangeStep::Review(id))
    }

    /// Returns whether a list with this need leaves the task out, because that would say the same.
    pub fn is_covered_by(&self, need: &Need) -> bool {
        // An author can still revise a change whose check she could waive.
        need.change_id == Some(self.change_id) && need.kind != NeedKind::Waive
    }

    /// Returns what to do about the task.
    pub fn hint(&self) -> Hint {
        self.step.hint()
    }

    /// Returns the hint in the form for lists, where each task has a command.
    pub fn instructions(&self) -> Instructions {
        let hint = self.hint();
        let show = hints::show(self.change_id).text;
        let (command, words) = match (&self.step, hint.command) {
            (_, None) => (show, hint.text),
            // Only its author can say that she has given a proposal up.
            (ChangeStep::Withdraw(_), Some(withdraw)) => {
                let words =
                    format!("repeat the command that made it, and close the old one: {withdraw}");
                (show, words)
            }
            (ChangeStep::Repeat(repeat), Some(command)) => (command, repeat.advice()),
            (ChangeStep::CatchUp { .. } | ChangeStep::Other(_), Some(command)) => {
                (command, hint.text)
            }
            (_, Some(command)) => (command.clone(), command),
        };
        Instructions {
            advice: Some(words).filter(|it| *it != command),
            command,
            warning: hint.warning,
        }
    }

    /// Returns a task about a first version or a question, without a reason.
    fn new(kind: TaskKind, id: EntryId, title: &str, by: &MemberName, step: ChangeStep) -> Self {
        Self {
            kind,
            proposal: id,
            change_id: id,
            title: title.to_owned(),
            proposer: by.clone(),
            branch: None,
            reason: String::new(),
            findings: Vec::new(),
            request: None,
            step,
            grounds: Vec::new(),
            comment: None,
        }
    }

    fn of(kind: TaskKind, view: &ProposalView, mut reason: String, step: ChangeStep) -> Self {
        // The title of a batch only counts its parts.
        if !view.parts.is_empty() {
            let parts = with_and(view.parts.iter().map(|part| part.short()));
            let separator = if reason.is_empty() { "" } else { "; " };
            reason = format!("a batch of {parts}{separator}{reason}");
        }
        Self {
            proposal: view.id,
            request: view.status.request.clone(),
            branch: view.branch.clone(),
            reason,
            ..Self::new(kind, view.change_id, &view.title, &view.proposer, step)
        }
    }
}

/// Moves each task of these kinds behind those for the changes below its own.
fn lower_changes_first(tally: &Tally, tasks: Vec<Task>, kinds: &[TaskKind]) -> Vec<Task> {
    let mut positions = BTreeMap::new();
    for (position, task) in tasks.iter().enumerate() {
        if kinds.contains(&task.kind) {
            positions.insert(task.change_id, position);
        }
    }
    let mut numbered = Vec::from_iter(tasks.into_iter().enumerate());
    numbered.sort_by_cached_key(|(position, task)| {
        if !kinds.contains(&task.kind) {
            return (*position, 0);
        }
        let below = Vec::from_iter(tally.undecided_below(task.change_id));
        let last = below.iter().filter_map(|it| positions.get(it)).max();
        (*position.max(last.unwrap_or(&0)), below.len())
    });
    numbered.into_iter().map(|(_, task)| task).collect()
}

fn person_reason(why: &str) -> String {
    format!("needs the owner; {why}")
}

/// One task for several proposals, because one command serves all of them. `None` if there are
/// none.
fn shared_task(kind: TaskKind, step: ChangeStep, proposals: &[&ProposalView]) -> Option<Task> {
    let (first, others) = proposals.split_first()?;
    let reason = match others.len() {
        0 => String::new(),
        more => format!("and {more} more"),
    };
    Some(Task::of(kind, first, reason, step))
}

/// The checks that a proposal touches and that have not passed.
fn missing_checks(proposal: &ProposalView) -> Vec<&ConditionReport> {
    let conditions = proposal.conditions.iter();
    conditions
        .filter(|condition| condition.kind == ConditionKind::Check && !condition.satisfied)
        .collect()
}
