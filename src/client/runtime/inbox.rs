//! Waiting until something new needs a member's judgement. Everything else that is due happens
//! meanwhile: exchanges, votes, renewals and landings.

use std::collections::BTreeMap;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::renew::finish_and_renew;
use super::sync::{Pace, SHORTEST};
use super::watch_mark::{CheckOf, Duty, given_up, is_watching};
use crate::charter::MemberName;
use crate::client::answer::Answer;
use crate::client::changes::land::land;
use crate::client::changes::next::{Agenda, Task, TaskKind};
use crate::client::changes::pending::record_owed;
use crate::client::changes::proposal::ProposalView;
use crate::client::error::{Error, Result};
use crate::client::session::participant::Participant;
use crate::client::session::{Session, choose_remote};
use crate::client::{
    Bounded, Context, Identity, NextStep, Retry, SeenTasks, WriteOptions, rfc3339,
};
use crate::consensus::{State, Subject};
use crate::id::{Digest, Oid};
use crate::repo::Repo;
use crate::store::shown_refs;

/// The longest pause between two listings of the remote's refs.
const POLL: Duration = Duration::from_secs(4);

/// How often a queued change is looked at while no ref moves. Its turn can come by the clock alone.
const QUEUE_POLL: Duration = Duration::from_secs(10);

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
    /// The new tasks. There are none if the time is over.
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
    /// Why exchanges fail. `None` if the last one worked.
    pub outage: Option<Outage>,
    /// Why a landing failed. `None` if none did.
    pub not_landed: Option<String>,
}

/// Exchanges that failed in a row.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Outage {
    /// When the first one of this wait failed.
    pub since: String,
    /// Why the last one failed.
    pub reason: String,
}

/// Waits until the member has a new task that needs judgement, or until the time is over. Both
/// answers are yes. Only reads while a `watch` of the member runs in the same clone.
///
/// # Errors
/// When a retry cannot help, for example because the member was removed.
pub fn await_tasks(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: &AwaitTasks,
) -> Result<Answer<Inbox>> {
    let mut session = Session::open(repo.clone(), context)?;
    let mut waiter = Waiter {
        repo: &repo.polling(),
        context,
        options,
        request,
        member: Identity::resolve(repo, options)?.member,
        remote: if options.local {
            None
        } else {
            choose_remote(repo, options.remote.as_deref())?
        },
        started: context.clock.now(),
        next_duty: None,
        outage: None,
        not_landed: None,
    };
    let mut pace = Pace::default();
    let mut before = None;
    loop {
        let answer = waiter.look()?;
        if !answer.view.agenda.tasks.shown.is_empty() {
            return Ok(answer);
        }
        session.reload_if_moved()?;
        let entries = session.loaded.tally.dag().entries().len();
        // A look starts many processes. So the next one waits until a ref moves or a timer ends.
        loop {
            if waiter.time_until(request.timeout).is_zero() {
                return Ok(answer);
            }
            waiter.sleep(pace.after(entries, POLL));
            let now = waiter.list_refs(&session).ok();
            if now.is_none() || now != before || waiter.has_duty() {
                before = now;
                break;
            }
        }
    }
}

struct Waiter<'a> {
    repo: &'a Repo,
    context: &'a Context,
    options: &'a WriteOptions,
    request: &'a AwaitTasks,
    member: MemberName,
    remote: Option<String>,
    /// When the wait began, in milliseconds since 1970.
    started: i64,
    /// How long after the beginning a look is due even if no ref moves.
    next_duty: Option<Duration>,
    outage: Option<Outage>,
    not_landed: Option<Error>,
}

/// What tasks depend on.
#[derive(PartialEq)]
struct Listing {
    given_up: Vec<CheckOf>,
    here: BTreeMap<String, Oid>,
    /// `None` without a remote, and beside a `watch`.
    remote: Option<BTreeMap<String, Oid>>,
}

impl Waiter<'_> {
    fn elapsed(&self) -> Duration {
        // A clock that is set back must not make the wait endless.
        Duration::from_millis(self.context.clock.now().abs_diff(self.started))
    }

    fn time_until(&self, moment: Duration) -> Duration {
        moment.saturating_sub(self.elapsed())
    }

    fn has_duty(&self) -> bool {
        self.outage.is_some() || self.next_duty.is_some_and(|due| due <= self.elapsed())
    }

    fn sleep(&self, longest: Duration) {
        let end = self
            .request
            .timeout
            .min(self.next_duty.unwrap_or(Duration::MAX));
        self.context
            .clock
            .sleep(self.time_until(end).min(longest).max(SHORTEST));
    }

    fn list_refs(&self, session: &Session) -> Result<Listing> {
        let prefix = session.loaded.refs.prefix();
        let remote = match &self.remote {
            Some(remote) if !is_watching(self.repo, &self.member, Duty::Exchanges) => {
                Some(shown_refs(self.repo, &session.loaded, remote)?)
            }
            _ => None,
        };
        Ok(Listing {
            given_up: given_up(self.repo, &self.member),
            here: self.repo.list(&[prefix])?,
            remote,
        })
    }

    /// Does the member's duties, unless a `watch` does them, and reads the tasks.
    fn look(&mut self) -> Result<Answer<Inbox>> {
        self.next_duty = None;
        let earlier = self.outage.take();
        if !is_watching(self.repo, &self.member, Duty::Exchanges) {
            match self.do_duties() {
                // The participant ends here, and with it the lock on the sign state.
                Ok(participant) => return self.answer(participant.session()),
                Err(error) if error.retry() == Retry::Never => return Err(error),
                Err(error) => {
                    let now = rfc3339(self.context.clock.entry_time());
                    self.outage = Some(Outage {
                        since: earlier.map_or(now, |outage| outage.since),
                        reason: error.message,
                    });
                }
            }
        }
        self.answer(&Session::open(self.repo.clone(), self.context)?)
    }

    fn do_duties(&mut self) -> Result<Participant> {
        let opened = Session::open(self.repo.clone(), self.context)?;
        let mut participant = Participant::open(opened, self.context, self.options)?;
        finish_and_renew(&mut participant)?;
        participant.fetch_landings()?;
        self.land_if_due(&mut participant)?;

        let session = participant.session();
        let tally = &session.loaded.tally;
        let mut timers: Vec<_> = participant.waiting().iter().map(|vote| vote.left).collect();
        let has_queue = tally
            .unsettled()
            .any(|proposal| tally.state(proposal.id) == Some(State::Queued));
        if has_queue || session.is_exchange_incomplete() {
            timers.push(QUEUE_POLL);
        }
        self.next_duty = timers
            .into_iter()
            .min()
            .map(|left| self.elapsed().saturating_add(left));
        Ok(participant)
    }

    /// Lands what is decided. A refusal does not end the wait: another member may be able to land.
    fn land_if_due(&mut self, participant: &mut Participant) -> Result<()> {
        let session = participant.session();
        let open = session.open_proposals(usize::MAX)?.shown;
        let tasks = session.agenda(&self.member, &open, &[], usize::MAX)?.tasks;
        self.not_landed = None;
        if tasks.shown.iter().any(|task| task.kind == TaskKind::Land) {
            match land(participant, None) {
                Ok(_) => {}
                Err(error) if error.retry() == Retry::Never => self.not_landed = Some(error),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn answer(&self, session: &Session) -> Result<Answer<Inbox>> {
        let open = session.open_proposals(usize::MAX)?.shown;
        let lost = session.lost_proposals(&self.member, usize::MAX)?.shown;
        record_owed(session, &*self.context.clock, &open);
        let all = session.agenda(&self.member, &open, &lost, usize::MAX)?;

        let mut seen = SeenTasks::default();
        let mut tasks = Bounded::default();
        let mut still_due = 0;
        let has_checker = is_watching(self.repo, &self.member, Duty::Checks);
        let unchecked = given_up(self.repo, &self.member);
        for task in all.tasks.shown {
            if has_checker && runs_by_itself(session, &open, &unchecked, &task) {
                continue;
            }
            match identify(session, &self.member, &task) {
                None => still_due += usize::from(task.kind == TaskKind::Land),
                Some(digest) if self.request.since.contains(digest) => {
                    seen.insert(digest);
                    still_due += 1;
                }
                Some(digest) if tasks.shown.len() < self.request.limit => {
                    seen.insert(digest);
                    tasks.shown.push(task);
                }
                Some(_) => tasks.more += 1,
            }
        }
        let state = InboxState {
            seen: seen.to_string(),
            still_due,
            outage: self.outage.clone(),
            not_landed: self.not_landed.as_ref().map(|error| error.message.clone()),
        };
        let next = NextStep::AwaitTasks(Some(state.seen.clone()));
        let agenda = Agenda { tasks, ..all };
        Ok(Answer::yes(Inbox { agenda, state })
            .next(next)
            .notes(session.notes.clone()))
    }
}

/// Returns whether `watch --checks` will do a task. Without a runner it waits for approvals, so a
/// check that comes before them is still the member's. So is one that it has left `unchecked`.
fn runs_by_itself(
    session: &Session,
    open: &[ProposalView],
    unchecked: &[CheckOf],
    task: &Task,
) -> bool {
    let NextStep::RunCheck { name, .. } = &task.step else {
        return false;
    };
    let Some(proposal) = open.iter().find(|proposal| proposal.id == task.proposal) else {
        return false;
    };
    let blocks_reviews =
        proposal.open_steps.reviewers.is_empty() && !session.loaded.tally.is_reviewed(proposal.id);
    !unchecked.contains(&(proposal.id, name.clone())) && proposal.to.is_some() && !blocks_reviews
}

/// Returns a digest that stays the same while a task asks for the same judgement, also across
/// renewals. Returns `None` for a task that needs no judgement.
///
/// The member's own last word is part of it. So a task that was done and is due again is new.
fn identify(session: &Session, member: &MemberName, task: &Task) -> Option<Digest> {
    let tally = &session.loaded.tally;
    let matter = match task.kind {
        TaskKind::Vote | TaskKind::Land => return None,
        TaskKind::Review => match session.last_review(task.proposal, member) {
            Some(entry) => format!("review after {entry}"),
            None => "review".to_owned(),
        },
        TaskKind::Check => {
            let (NextStep::Check { name, .. } | NextStep::RunCheck { name, .. }) = &task.step
            else {
                return None;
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
        TaskKind::Revise => format!("revise for {}", task.reason),
        TaskKind::ProposeAgain => "propose again".to_owned(),
        TaskKind::SpotCheck => "spot check".to_owned(),
        TaskKind::Comment => format!("read {}", task.comment?),
    };
    Some(Digest::of(
        format!("{} {matter}", task.change_id).as_bytes(),
    ))
}
