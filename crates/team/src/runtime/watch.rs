//! `watch`: ticks for ever, and reports what happens. Never judges a proposal.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::awaited_members::{AwaitedMembers, KnownWaits};
use super::bookmark::Bookmark;
use super::closed_changes::withdraw_closed_changes;
use super::events::{Details, Happening, Withdrawal};
pub use super::events::{Event, EventKind};
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Digest;
use git_quorum_repository::repo::Repo;

use super::inbox::identify;
use super::jobs::Checker;
use super::landing::Lander;
use super::member_loop::{AfterTick, CloneNode, LoopOptions};
use super::moment::Moment;
use super::shared_polls::SharedPolls;
use super::tick::{Node, Stage};
use crate::answer::Answer;
use crate::changes::agenda::next::describe_reviews;
use crate::changes::agenda::task::Task;
use crate::changes::forge::request::RequestView;
use crate::changes::standing::pending::record_owed;
use crate::error::Result;
use crate::note::Note;
use crate::session::settings::team_author;
use crate::session::watch_mark::{Mark, mark_landing_account, mark_watching};
use crate::session::watch_report::WatchReport;
use crate::{Code, Context, Identity, Session, WriteOptions};

/// How to watch.
#[derive(Debug, Clone, Copy)]
pub struct Watch {
    /// The longest pause between two looks at the remote.
    pub interval: Duration,
    /// Whether to move protected refs to their decisions.
    pub land: bool,
    /// Whether to look only once.
    pub once: bool,
}

/// One report of [`watch`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum News {
    /// Something happened.
    Event(Event),
    /// A note about this clone or the remote. Each note is reported once.
    Note(Note),
}

/// What was watched.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Watched {
    /// How many events there were.
    pub events: usize,
}

/// Exchanges entries and casts due votes, again and again. Calls `report` with everything that has
/// happened since the last sync of this clone. Ends when `report` breaks or, with `once`, after
/// the first sync.
///
/// # Errors
/// When the member was removed, the ledger needs a newer program, or the directory is gone. Also when
/// a setting or the key is wrong from the start. Other failures are events.
/// With `once`, every failure is an error.
pub fn watch(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: Watch,
    mut report: impl FnMut(News) -> ControlFlow<()>,
) -> Result<Answer<Watched>> {
    let duties = Duties {
        interval: request.interval,
        once: request.once,
        lander: request.land.then(Lander::default),
        checker: None,
        polls: SharedPolls::default(),
        since: None,
        on_task: None,
    };
    let mut events = 0;
    watch_in_full(repo, context, options, duties, |found| match found {
        Found::Event(it) => {
            events += 1;
            report(News::Event(it.event))
        }
        Found::Note(note) => report(News::Note(note)),
        Found::Withdrawal(_) | Found::Waiting(_) | Found::Bookmark(_) => ControlFlow::Continue(()),
    })?;
    Ok(Answer::yes(Watched { events }))
}

/// What a watcher does beside voting, and how often.
pub struct Duties {
    /// The longest pause between two polls of the remote.
    pub interval: Duration,
    pub once: bool,
    pub lander: Option<Lander>,
    pub checker: Option<Checker>,
    /// The polls of the other members that this process watches for.
    pub polls: SharedPolls,
    /// Where the events begin. Without a bookmark of this ledger, that is the last sync of the clone.
    pub since: Option<Bookmark>,
    /// Gets each new task that needs the member's judgement. Without it, tasks are not worked out.
    pub on_task: Option<OnTask>,
}

pub(crate) type OnTask = Box<dyn Fn(&MemberName, Task)>;

/// One report of [`watch_in_full`].
pub enum Found {
    Note(Note),
    Event(Box<WatchedEvent>),
    Withdrawal(Withdrawal),
    /// Only the watcher of a voter reports this, and only if it reports tasks.
    Waiting(AwaitedMembers),
    /// Everything before this bookmark has been reported.
    Bookmark(Bookmark),
}

/// Something that happened.
#[derive(Debug, Serialize, JsonSchema)]
pub struct WatchedEvent {
    #[serde(flatten)]
    pub event: Event,
    #[serde(flatten)]
    pub details: Details,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestView>,
}

impl Found {
    fn of(happening: Happening, session: &Session, moment: &Moment) -> Self {
        match happening {
            Happening::Withdrawal(withdrawal) => Self::Withdrawal(withdrawal),
            Happening::Event(event) => Self::Event(Box::new(WatchedEvent {
                details: Details::of(&session.loaded.tally, &event),
                request: event
                    .change_id
                    .and_then(|id| moment.requests.get(&id).cloned()),
                event,
            })),
        }
    }
}

/// The same as [`watch`], with all that the command line reports.
pub fn watch_in_full(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    duties: Duties,
    mut report: impl FnMut(Found) -> ControlFlow<()>,
) -> Result<()> {
    let Duties {
        interval,
        once,
        mut lander,
        checker,
        polls,
        since,
        on_task,
    } = duties;
    if checker.is_some() {
        // An observer would wait for ever.
        Identity::resolve(repo, options)?;
    }
    // Each tick opens the key, and nobody sits there to type its passphrase again.
    let context = &Context {
        passphrase: Arc::new(context.passphrase.asking_once()),
        terminal: None,
        ..context.clone()
    };
    // An observer has no name.
    let signer = Identity::resolve(repo, options).ok().map(|it| it.member);
    if signer.is_none() && lander.is_some() {
        mark_landing_account(repo);
    }
    let mut marks = Vec::new();
    if !once {
        // With the mark, the report of the last watcher would pass for that of this one.
        WatchReport::default().publish(repo, signer.as_ref());
        let mark = |mark| mark_watching(repo, signer.as_ref(), mark);
        marks.extend(mark(Mark::Runs));
        // With `--local` or `--remote`, it might not sync with the default remote.
        if signer.is_some() && !options.local && options.remote.is_none() {
            marks.extend(mark(Mark::Exchanges));
            if lander.is_some() {
                marks.extend(mark(Mark::Lands));
            }
            if checker.is_some() {
                marks.extend(mark(Mark::Checks));
            }
        }
        lander = lander.map(Lander::in_turns);
    }
    let plan = LoopOptions {
        interval,
        lander,
        checker: checker.map(|it| it.on_machine(context)),
        persists: !once,
        polls,
        ..LoopOptions::default()
    };
    let member = CloneNode::open(&repo.yielding_to_fetches(), context, options, plan)?;
    if member.plan.lander.is_some() && team_author(repo)?.is_some() {
        // The last watcher may have ended before her files followed a landing. If they cannot follow
        // now, her next `sync` says why.
        let _ = member.session.follow_landings();
    }
    let mut moment = Moment::of(&member.session)?;
    match since {
        Some(since) if since.lanes.ledger == member.session.ledger() => moment.bookmark = since,
        // The first sync must not get ahead of the first bookmark.
        _ => {
            if report(Found::Bookmark(moment.bookmark.clone())).is_break() {
                return Ok(());
            }
        }
    }
    let mut marked = moment.bookmark.clone();
    let addressee = signer.as_ref().zip(on_task);
    let mut known_tasks = KnownTasks::default();
    if let Some((name, _)) = addressee {
        new_tasks(&member.session, name, &moment, &mut known_tasks);
    }
    let mut known_waits = KnownWaits::at(&moment);
    let mut noted = Vec::new();
    let mut was_away = false;
    member.run(|mut step| {
        if !once {
            report_of(&step).publish(repo, signer.as_ref());
            if step.tick.failure.is_some() {
                // The tick's own failure is reported, and the next tick tries this again.
                let _ = step.member.reread_settings();
            }
        }
        let session = &step.member.session;
        // A ref that no decision can move is for `verify`, and no failure of this command.
        let mut failure = step.tick.failure.take().filter(|error| {
            once && !matches!(error.code, Code::CannotLand | Code::AgreementBroken)
        });
        if step.outage.is_some()
            && let Some(error) = failure.take()
        {
            return Err(error);
        }
        let mut tasks = Vec::new();
        let mut waits = Vec::new();
        let mut in_ledger = Vec::new();
        let may_have_news = step.ticker.events.is_some() || !step.tick.is_skipped;
        if (may_have_news || known_tasks.has_untested) && step.outage.is_none() {
            match moment.advance(session, step.member.name.as_ref()) {
                Ok(news) => {
                    step.ticker.record_success(Stage::Events, &mut step.tick);
                    in_ledger = news;
                    if let Some((name, _)) = addressee {
                        tasks = new_tasks(session, name, &moment, &mut known_tasks);
                        if session.charter().is_ok_and(|(_, it)| it.votes(name)) {
                            waits = known_waits.update(&moment);
                        }
                    }
                }
                Err(error) if once || !step.member.may_pass(&error) => return Err(error),
                // Votes and landings go on without the events.
                Err(error) => {
                    let now = context.clock.now();
                    step.ticker
                        .record_failure(Stage::Events, error, now, &mut step.tick);
                }
            }
            record_owed(session, &*context.clock, moment.open.values());
        }
        let mut events = Vec::from_iter(step.tick.events.into_iter().map(Happening::Event));
        events.retain(|event| event.kind() != Some(EventKind::Failed) || failure.is_none());
        events.extend(in_ledger);
        // The end of an outage comes first. A report causes the other events, and a new run or a
        // landing follows from them.
        let ends_outage = std::mem::replace(&mut was_away, step.outage.is_some());
        events.sort_by_key(|event| match event.kind() {
            Some(EventKind::Recovered) if ends_outage => 0,
            Some(EventKind::Checking | EventKind::Failed | EventKind::Recovered) => 2,
            _ => 1,
        });
        let mut notes = if step.tick.is_skipped {
            session.notes.clone()
        } else {
            step.member.daily_notes(step.member.name.as_ref())
        };
        // Votes and landings go on without that withdrawal, and the next news tries it again.
        if !step.tick.is_skipped
            && step.outage.is_none()
            && let Err(error) = withdraw_closed_changes(step.member, options)
        {
            let why = error.message;
            notes.push(Note::ToDo(format!(
                "A closed change could not be withdrawn: {why}"
            )));
        }
        notes.retain(|note| !noted.contains(note));
        noted.extend(notes.iter().cloned());
        let mut found = Vec::from_iter(notes.into_iter().map(Found::Note));
        found.extend(events.into_iter().map(|it| Found::of(it, session, &moment)));
        found.extend(waits.into_iter().map(Found::Waiting));
        if marked != moment.bookmark {
            marked = moment.bookmark.clone();
            found.push(Found::Bookmark(marked.clone()));
        }
        if found.into_iter().try_for_each(&mut report).is_break() {
            return Ok(ControlFlow::Break(()));
        }
        if let Some((name, on_task)) = &addressee {
            tasks.into_iter().for_each(|task| on_task(name, task));
        }
        let is_checking = step
            .member
            .plan
            .checker
            .as_ref()
            .is_some_and(Checker::is_busy);
        match failure {
            Some(error) => Err(error),
            None if once && !is_checking => Ok(ControlFlow::Break(())),
            None => Ok(ControlFlow::Continue(())),
        }
    })
}

/// What the member was last told of.
#[derive(Default)]
struct KnownTasks {
    digests: BTreeSet<Digest>,
    /// Whether a review waits for tests.
    has_untested: bool,
}

/// Returns the tasks that need the member's judgement and are not `known`, and updates `known`.
fn new_tasks(
    session: &Session,
    member: &MemberName,
    moment: &Moment,
    known: &mut KnownTasks,
) -> Vec<Task> {
    let mut open = Vec::from_iter(moment.open.values().cloned());
    // A tester can end without a new entry, and the views of the moment do not show that.
    if known.has_untested {
        open = session.open_without_rivals().unwrap_or(open);
    }
    // Votes must go on. The tasks stay new until they can be read, and `next` reports the cause.
    let Ok(agenda) = session.agenda(member, &open) else {
        return Vec::new();
    };
    known.has_untested = !agenda.untested.is_empty();
    let before = std::mem::take(&mut known.digests);
    let mut tasks = Vec::new();
    for task in agenda.tasks.shown {
        if let Some(digest) = identify(session, member, &task)
            && known.digests.insert(digest)
            && !before.contains(&digest)
        {
            tasks.push(task);
        }
    }
    describe_reviews(session, member, &mut tasks);
    tasks
}

/// Returns what other commands of this clone should know after a tick.
fn report_of(step: &AfterTick<'_, '_>) -> WatchReport {
    let failure = match &step.outage {
        Some(outage) => Some(format!(
            "has failed since {}: {}",
            outage.since, outage.reason
        )),
        None => step
            .not_landed
            .as_ref()
            .map(|why| format!("cannot land: {why}")),
    };
    let checker = step.member.plan.checker.as_ref();
    let code = step.tick.failure.as_ref().map(|it| it.code);
    WatchReport {
        failure,
        lacks_agent: matches!(code, Some(Code::Agent | Code::Passphrase)),
        is_denied: code == Some(Code::AccessDenied),
        runs: checker.map(Checker::running).unwrap_or_default(),
    }
}
