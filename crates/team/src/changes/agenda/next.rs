//! What waits for one member, in the order in which to do it; and how much waits for others.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use super::authors_in_turn::{AuthorsInTurn, Place};
use super::change_tasks::{missing_checks, review_task, shared_task, stacked_task, unblock_tasks};
use super::member_turns::MemberTurns;
use super::task::{Task, TaskKind};
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::discussion::comments::oldest_questions;
use crate::changes::discussion::earlier_rejections::{Link, RejectionSearch};
use crate::changes::discussion::late_rejections::note_on_late_rejections;
use crate::changes::discussion::spot_checks::{Drawn, due_spot_checks, unread_trusted_changes};
use crate::changes::reading::unchanged_levels::step_to_unchanged_levels;
use crate::changes::standing::check_steps::note_on_unsafe_checks;
use crate::changes::standing::conflicts::reviews_behind_approved;
use crate::changes::standing::lists::held_up_changes;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::outvotable::Outvotable;
use crate::changes::standing::pending::note_on_stopped_watchers;
use crate::changes::standing::private_stack::stacks;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::replacements::{judged_before, replaced_changes};
use crate::changes::versions::second_person::{consents_due, missing_consent};
use crate::changes::versions::stacks::waits_for_lower;
use crate::error::{Error, Result};
pub use crate::excerpt::start_of;
use crate::input::known_author;
use crate::list::Bounded;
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
    /// The latest changes that have landed by their trusted paths, and on which this approver has given
    /// no verdict. They are no tasks. Only `next` has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unread: Option<Bounded<Drawn>>,
    /// The changes that the member is to review once their tests have passed. `waiting` counts them.
    #[serde(skip)]
    pub untested: BTreeSet<EntryId>,
}

/// Reads what waits for a member: the one that is asked for, else the one of this clone. `limit`
/// bounds the list.
pub fn next(session: &Session, asked: Option<&str>, limit: usize) -> Result<Answer<Agenda>> {
    let member = match asked {
        Some(typed) => known_author(session.loaded.tally.dag(), typed)?,
        None => own_name(session)?,
    };
    let open = session.open_proposals(usize::MAX)?.shown;
    let mut agenda = session.agenda(&member, &open)?;
    agenda.tasks = Bounded::first(agenda.tasks.shown, limit);
    describe_reviews(session, &member, &mut agenda.tasks.shown);
    let unread = unread_trusted_changes(session, &member)?;
    agenda.unread = (!unread.is_empty()).then(|| Bounded::first(unread, limit));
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
        .notes(note_on_stopped_watchers(session, &open))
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
    /// Returns what waits for a member: her turns, and the comments and questions for her. `open` has
    /// all open proposals.
    pub fn agenda(&self, member: &MemberName, open: &[ProposalView]) -> Result<Agenda> {
        let to_answer = self.questions_for(member).into_iter();
        let mut tasks = Vec::from_iter(to_answer.filter_map(|id| answer_task(self, id)));
        let origins = Origins::of(self)?;
        let mut stacked = stacks(self, Some(member), Some(member), 0)?.shown;
        stacked.retain(|it| !origins.is_elsewhere(it.id));
        let held_up = held_up_changes(self)?;
        let mut turns = MemberTurns::new(self, &origins, member);
        for change in &held_up {
            turns.add_held_up(change)?;
        }
        for change in open {
            turns.add_open(change)?;
        }
        tasks.append(&mut turns.tasks);
        tasks.extend(stacked.iter().filter_map(|it| stacked_task(self, it)));
        tasks.extend(unblock_tasks(self, member, &turns.to_unblock)?);
        // Within a turn, revisions of changes that the member has reviewed come first, because they
        // are quick to review. Proposals that passed their checks come next.
        let tally = &self.loaded.tally;
        turns.to_review.sort_by_cached_key(|proposal| {
            (
                !proposal.failures.is_empty(),
                waits_for_lower(tally, proposal.id),
                judged_before(tally, proposal.id, member).is_none(),
                !missing_checks(proposal).is_empty(),
                tally.age(proposal.id),
            )
        });
        let behind = reviews_behind_approved(self, member, open)?;
        let mut last = Vec::new();
        for proposal in turns.to_review {
            let ahead = behind.get(&proposal.change_id).copied();
            let task = review_task(self, proposal, member, ahead);
            if ahead.is_some() || !proposal.failures.is_empty() {
                last.push(task);
            } else {
                tasks.push(task);
            }
        }
        tasks.extend(shared_task(
            TaskKind::Vote,
            ChangeStep::Sync,
            &turns.to_vote,
        ));
        tasks.extend(shared_task(
            TaskKind::Land,
            ChangeStep::Land(None),
            &turns.to_land,
        ));
        tasks.extend(turns.comments);
        tasks.extend(question_tasks(self, member));
        tasks.extend(consent_tasks(self, member));
        // One at a time, so that spot checks never crowd out changes that wait.
        if let Some(drawn) = due_spot_checks(self, member)?.first() {
            let step = ChangeStep::Other(hints::read_patch(drawn.change_id));
            let title = &drawn.title;
            let proposer = &drawn.proposer;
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
            waiting: turns.waiting,
            untested: turns.untested,
            stacked,
            unread: None,
        })
    }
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
        reasons.extend(
            tally
                .doubt_about(task.proposal)
                .map(|doubt| doubt.to_string()),
        );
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

fn answer_task(session: &Session, id: EntryId) -> Option<Task> {
    let title = &session.loaded.tally.question(id)?.title;
    let asker = session.asker(id)?;
    let step = ChangeStep::Other(hints::answer(id));
    Some(Task::new(TaskKind::Answer, id, title, asker, step))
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
