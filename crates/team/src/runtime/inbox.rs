//! `next --wait`: ticks until something new needs a member's judgement.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::held_reviews::held_reviews;
use super::inbox_memory::InboxMemory;
use super::landing::Lander;
pub use super::member_loop::Outage;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::repo::Repo;

use super::member_loop::{AfterTick, CloneNode, LoopOptions};
use super::waiting::following_new_key;
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::agenda::feedback::Feedback;
use crate::changes::agenda::next::{Agenda, describe_reviews, outvotable_among};
use crate::changes::agenda::task::{Task, TaskKind};
use crate::changes::discussion::comments::last_review;
use crate::changes::landing::queue_refresh::refresh_queue;
use crate::changes::planning::proposal_step::should_land;
use crate::changes::standing::check_steps::note_on_unsafe_checks;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::outvotable::Outvotable;
use crate::changes::standing::pending::{Knowledge, Waits};
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::changes::standing::view::open_ids;
use crate::changes::versions::stacks::waits_for_lower;
use crate::error::Result;
use crate::session::Session;
use crate::session::speaker::people_here;
use crate::{Bounded, Context, Identity, SeenTasks, WriteOptions, hints};

/// The longest pause between two polls of the remote.
const INTERVAL: Duration = Duration::from_secs(4);

/// What to wait for.
#[derive(Debug, Clone)]
pub struct AwaitTasks {
    /// The tasks that do not end the wait.
    pub since: SeenTasks,
    /// How long to wait at most.
    pub timeout: Duration,
    /// How many tasks to list. The others are still new for the next call.
    pub limit: usize,
}

/// What a wait found.
#[derive(Debug, Clone)]
pub struct Inbox {
    /// The new tasks. There are none if the time is over, or the member's last change has ended.
    pub agenda: Agenda,
    /// What else the caller should know.
    pub state: InboxState,
}

/// The state in which a wait ended.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct InboxState {
    /// Stands for the tasks that were shown and are still due. Pass it to the next wait.
    pub seen: String,
    /// How many tasks are due and not listed: those shown before, and a landing that is left.
    pub still_due: usize,
    /// Why syncs fail. `None` if the last one worked.
    pub outage: Option<Outage>,
    /// Why a landing failed. `None` if none did.
    pub not_landed: Option<String>,
}

/// What a wait found about changes that need no judgement.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct News {
    /// The member's changes that have landed since the last wait in this clone.
    pub landed: Vec<LandedChange>,
    /// How many of the member's changes are on their way.
    pub own_open: usize,
    /// Whether a decided change has yet to land. `still_due` counts that too.
    #[serde(skip)]
    pub is_landing_left: bool,
    /// Whether the wait took its whole time, and no change of any member was open during it.
    pub was_idle: bool,
}

/// A change that has landed.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LandedChange {
    /// The id of its first version.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
}

/// All that a wait found.
pub struct WaitResult {
    pub answer: Answer<Inbox>,
    /// The rejections among the tasks that others can outvote.
    pub outvotable: BTreeMap<EntryId, Outvotable>,
    pub news: News,
    /// What others have written about the member's changes.
    pub feedback: Feedback,
    /// The open proposals at its end.
    pub open: Vec<ProposalView>,
}

/// Waits until the member has a new task that needs judgement, until the last of her open changes
/// ends, or until the time is over. It also ends at a comment that is no task, so the caller must mark
/// the feedback as shown. Only reads while a `watch` of the member does the work in the same clone.
///
/// # Errors
/// When a retry cannot help, for example because the member was removed.
pub fn await_news(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: &AwaitTasks,
) -> Result<WaitResult> {
    following_new_key(repo, context, options, |repo, spent| {
        let plan = LoopOptions {
            interval: INTERVAL,
            timeout: Some(request.timeout.saturating_sub(spent)),
            lander: Some(Lander::of_member()),
            ..LoopOptions::default()
        };
        let member = CloneNode::open_waiting(repo, context, options, plan)?;
        let name = Identity::resolve(repo, options)?.member;
        until_news(member, name, context, request)
    })
}

fn until_news(
    member: CloneNode<'_>,
    name: MemberName,
    context: &Context,
    request: &AwaitTasks,
) -> Result<WaitResult> {
    let open_at_start = open_ids(&member.session)?;
    let mut memory = InboxMemory::read(&member.session, &name)?;
    let mut had_own = memory.track(&member.session, &open_at_start);
    let mut was_idle = open_at_start.is_empty() && !request.timeout.is_zero();
    // Time alone can end the hold on a review. And a watcher or an agent ends without a new entry.
    let is_person = people_here(&member.session)?.contains(&name);
    let mut is_holding = false;
    member.run(|step| {
        if step.tick.is_skipped && !step.is_last && !is_holding {
            return Ok(ControlFlow::Continue(()));
        }
        let session = &step.member.session;
        refresh_queue(session)?;
        let open = session.open_proposals(usize::MAX)?.shown;
        let knowledge = Knowledge::after_sync(step.outage.is_none());
        Waits::record(session, &*context.clock, &open, knowledge);
        let held = held_reviews(session, &name, &open, context.clock.now())?;
        step.member.plan.longest_pause = held.values().min().copied();
        let mut answer = new_tasks(&step, &name, &open, &held, request)?;
        let agenda = &answer.view.agenda;
        is_holding = !held.is_empty() || (is_person && agenda.waiting > 0);
        memory.origins = Origins::of(session)?;
        let under_way = under_way(&open);
        let mut own = memory.own_changes(session, under_way.iter().copied());
        own.extend(agenda.stacked.iter().map(|it| it.id));
        let own_open = own.len();
        let has_ended = had_own && own_open == 0;
        had_own = own_open > 0;
        was_idle &= open.is_empty() && step.outage.is_none();
        own.extend(memory.changes_since_last_wait(session));
        own.extend(agenda.tasks.shown.iter().map(|it| it.change_id));
        let mut feedback = Feedback::on(session, &name, &Vec::from_iter(own))?;
        if !step.is_last
            && !has_ended
            && agenda.tasks.shown.is_empty()
            && feedback.interruption().is_none()
        {
            return Ok(ControlFlow::Continue(()));
        }
        let ended = memory.finish_wait(session, &under_way, &answer.view.state.seen);
        // A comment on an open change stays a task until it has a reply.
        feedback.repeat_only(&ended);
        let news = News {
            landed: landed_among(session, &ended)?,
            own_open,
            is_landing_left: open.iter().any(should_land),
            was_idle: was_idle && step.is_last,
        };
        let is_due = answer.view.state.still_due > 0 || !agenda.tasks.shown.is_empty();
        if news.was_idle && own_open == 0 && !is_due {
            // An agent follows each next step, and would wait for ever.
            answer.next = None;
        }
        Ok(ControlFlow::Break(WaitResult {
            outvotable: outvotable_among(session, &agenda.tasks.shown)?,
            answer,
            news,
            feedback,
            open,
        }))
    })
}

/// Returns the proposals that have not landed. A list has only the batch once that is decided.
fn under_way(open: &[ProposalView]) -> Vec<EntryId> {
    let mut ids = Vec::new();
    for proposal in open {
        ids.push(proposal.id);
        if proposal.state == ProposalState::Decided {
            ids.extend(&proposal.parts);
        }
    }
    ids
}

fn landed_among(session: &Session, changes: &[EntryId]) -> Result<Vec<LandedChange>> {
    let mut landed = Vec::new();
    for &change_id in changes {
        let view = session.view_without_rivals(session.latest_version(change_id))?;
        let has_landed = matches!(view.state, ProposalState::Landed | ProposalState::Contained);
        if has_landed && view.status.replaced_by.is_none() {
            let title = view.title;
            landed.push(LandedChange { change_id, title });
        }
    }
    Ok(landed)
}

/// Reads the tasks of a member, and leaves out those that it was shown before or that are `held`.
fn new_tasks(
    step: &AfterTick<'_, '_>,
    member: &MemberName,
    open: &[ProposalView],
    held: &BTreeMap<EntryId, Duration>,
    request: &AwaitTasks,
) -> Result<Answer<Inbox>> {
    let session = &step.member.session;
    let mut all = session.agenda(member, open)?;

    let mut seen = SeenTasks::default();
    let mut tasks = Bounded::default();
    let mut still_due = usize::from(open.iter().any(should_land));
    for task in all.tasks.shown {
        match identify(session, member, &task) {
            None => {}
            Some(digest) if request.since.contains(digest) => {
                seen.insert(digest);
                still_due += 1;
            }
            Some(_) if task.kind == TaskKind::Review && held.contains_key(&task.change_id) => {
                all.waiting += 1;
            }
            Some(digest) if tasks.shown.len() < request.limit => {
                seen.insert(digest);
                tasks.shown.push(task);
            }
            Some(_) => tasks.more += 1,
        }
    }
    describe_reviews(session, member, &mut tasks.shown);
    let state = InboxState {
        seen: seen.to_string(),
        still_due,
        outage: step.outage.clone(),
        not_landed: step.not_landed.clone(),
    };
    let next = hints::await_tasks(Some(&state.seen));
    let agenda = Agenda { tasks, ..all };
    Ok(Answer::yes(Inbox { agenda, state })
        .next(next)
        .notes(note_on_unsafe_checks(session, member, open))
        .notes(step.member.daily_notes(Some(member))))
}

/// Returns a digest that stays the same while a task asks for the same judgement, also across
/// renewals. Returns `None` for a task that needs no judgement.
///
/// The member's own last word is part of it. So a task that was done and is due again is new.
/// It covers only ids and kinds, so that new wording does not make an old task new.
pub(crate) fn identify(session: &Session, member: &MemberName, task: &Task) -> Option<Digest> {
    let tally = &session.loaded.tally;
    let matter = match task.kind {
        TaskKind::Vote | TaskKind::Land | TaskKind::Propose => return None,
        TaskKind::Review => match last_review(session, task.proposal, member) {
            Some(entry) => format!("review after {entry}"),
            None => "review".to_owned(),
        },
        TaskKind::Check if task.comment.is_some() => format!("check again for {}", task.comment?),
        TaskKind::Check => {
            let ChangeStep::Check { name, .. } = &task.step else {
                return Some(Digest::of(format!("{} waive", task.change_id).as_bytes()));
            };
            let reports = tally
                .versions(task.proposal)
                .flat_map(|version| tally.check_results(version))
                .filter(|result| result.member == *member && result.check == *name);
            format!("check {name} after {}", reports.count())
        }
        TaskKind::Answer | TaskKind::Question => {
            let slot = tally.next_slot(&Subject::Question(task.proposal))?;
            format!("answer after {}", tally.rival_count(&slot))
        }
        TaskKind::Revise => format!("revise for {}", task.grounds.join(", ")),
        TaskKind::ProposeAgain
            if tally.proposal(task.proposal).is_none() || waits_for_lower(tally, task.proposal) =>
        {
            format!("stacked, and {}", task.grounds.join(", "))
        }
        TaskKind::ProposeAgain => "propose again".to_owned(),
        TaskKind::Unblock => format!("unblock {}", task.reason),
        TaskKind::SpotCheck => "spot check".to_owned(),
        TaskKind::Comment => format!("read {}", task.comment?),
    };
    Some(Digest::of(
        format!("{} {matter}", task.change_id).as_bytes(),
    ))
}
