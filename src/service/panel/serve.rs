//! `serve`: runs panels, each in a thread of its own, so that a silent remote stops only its panel.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::checks::Checks;
use super::notify::Notifier;
use super::reviews::Reviews;
use super::round::Round;
use super::seats::{Seats, options_of};
use super::settings::Settings;
use super::slots::Slots;
use super::testers::Testers;
use crate::client::changes::proposal::ProposalView;
use crate::client::note::Note;
use crate::client::runtime::events::{Event, EventKind, Moment};
use crate::client::runtime::landing::Lander;
use crate::client::runtime::member_loop::{Member, Plan, Step};
use crate::client::session::Session;
use crate::client::{
    Code, Context, Error, Identity, NextStep, Participant, Result, Retry, WriteOptions, rfc3339,
};
use crate::consensus::State;
use crate::id::EntryId;
use crate::repo::{Environment, Repo};
use crate::service::mirror::Mirror;
use crate::service::reviewer::isolation::{Host, Isolation};
use crate::service::reviewer::program::Program;
use crate::service::state::directory::{Directory, home_in};
use crate::service::state::health::Health;

/// The longest pause while something waits for a timer of the panel, or for a slot.
const GLANCE: Duration = Duration::from_secs(1);

/// How often the main thread looks whether the process was asked to end.
const LOOK: Duration = Duration::from_millis(100);

/// What to serve.
pub(crate) struct Serve {
    /// The settings files, as absolute paths.
    pub files: Vec<PathBuf>,
    /// How many jobs run at once.
    pub jobs: usize,
    /// The longest pause between two polls of a remote.
    pub interval: Duration,
    pub host: Host,
    /// The environment of `git`.
    pub git: Environment,
    /// Returns whether the process was asked to end.
    pub is_interrupted: fn() -> bool,
}

/// Something that happened in a panel.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct PanelEvent {
    /// The name of the panel's settings file, without its ending. In the service, of its repository.
    pub panel: String,
    /// When it happened, in RFC 3339 form.
    pub time: String,
    #[serde(flatten)]
    pub event: Event,
}

impl PanelEvent {
    pub(crate) fn now(panel: &str, context: &Context, event: Event) -> Self {
        Self {
            panel: panel.to_owned(),
            time: rfc3339(u64::try_from(context.clock.now() / 1000).unwrap_or(0)),
            event,
        }
    }
}

/// One report of [`serve`].
pub(crate) enum PanelNews {
    Event(PanelEvent),
    /// Each note is reported once.
    Note(Note),
}

/// Serves panels until `report` breaks, or the process is asked to end.
///
/// # Errors
/// If the settings of any panel cannot work: then none starts. Also if every panel has failed.
pub(crate) fn serve(
    context: &Context,
    request: &Serve,
    mut report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    let (slots, (sender, news)) = (Slots::new(request.jobs), channel());
    let home = request.host.variable("HOME").map(Path::new);
    let mut panels = Vec::new();
    for file in &request.files {
        let settings = Settings::read(file, home)?;
        let panel = Panel::open(&settings, context, request, slots.clone(), sender.clone());
        panels.push(panel.map_err(|error| settings.blame(error))?);
    }
    drop(sender);
    let stop = AtomicBool::new(false);
    let alarms: Vec<_> = panels.iter().map(|panel| panel.alarm.clone()).collect();
    std::thread::scope(|scope| {
        let threads: Vec<_> = panels
            .into_iter()
            .map(|panel| scope.spawn(|| panel.run(request.interval, &stop)))
            .collect();
        loop {
            let goes_on = match news.recv_timeout(LOOK) {
                Ok(item) => report(item).is_continue(),
                Err(RecvTimeoutError::Timeout) => true,
                Err(RecvTimeoutError::Disconnected) => break,
            };
            if !goes_on || (request.is_interrupted)() {
                stop.store(true, Ordering::Relaxed);
                for alarm in &alarms {
                    alarm.store(true, Ordering::Relaxed);
                }
            }
        }
        threads.into_iter().try_for_each(|thread| {
            let ended = thread.join();
            ended.unwrap_or_else(|_| Err(Error::internal("The thread of a panel crashed.")))
        })
    })
}

/// Opens the clone of a panel, and finds out what confines its jobs.
pub(crate) fn open_clone(
    settings: &Settings,
    context: &Context,
    host: &Host,
    git: &Environment,
) -> Result<(Repo, Isolation)> {
    let repo = Repo::discover_with(&settings.clone, git.clone())?;
    let secrets = settings.secrets().chain(context.sign_state.clone());
    let isolation = Isolation::probe(host, &repo, secrets.collect())?;
    Ok((repo, isolation))
}

pub(crate) struct Panel<'a> {
    name: String,
    context: &'a Context,
    repo: Repo,
    options: WriteOptions,
    lands: bool,
    seats: Seats,
    reviews: Reviews,
    checks: Checks,
    mirror: Option<Mirror<'a>>,
    slots: Slots,
    /// Setting it ends a sleep.
    pub alarm: Arc<AtomicBool>,
    is_interrupted: fn() -> bool,
    /// How many entries the ledger had in the last round.
    entries: usize,
    /// The open changes that match their objects.
    bound: BTreeSet<EntryId>,
    /// The failures of the last round, which were reported.
    failures: BTreeSet<String>,
    noted: Vec<Note>,
    notifier: Option<Notifier>,
    sender: Sender<PanelNews>,
    /// Dropped last, because jobs run in it.
    directory: Directory,
}

impl<'a> Panel<'a> {
    pub fn open(
        settings: &Settings,
        context: &'a Context,
        request: &Serve,
        slots: Slots,
        sender: Sender<PanelNews>,
    ) -> Result<Self> {
        let mut host = settings.host(&request.host);
        let (repo, isolation) = open_clone(settings, context, &host, &request.git)?;
        let options = WriteOptions {
            remote: settings.remote.clone(),
            ..WriteOptions::default()
        };
        let session = fetched_session(&repo, context, &options)?;
        check_members(settings, &session, context)?;
        let directory = Directory::open(&settings.directory, &host.options.scratch)?;
        host.options.scratch = directory.scratch().to_owned();
        let mut programs = BTreeMap::new();
        for (name, reviewer) in &settings.reviewers {
            let paths = (settings.base(), home_in(&settings.directory, name));
            let program = Program::new(reviewer.clone(), paths, &host, &isolation)?;
            programs.insert(name.clone(), Arc::new(program));
        }
        let notifier = match &settings.notify {
            Some(words) => Some(Notifier::start(words, settings.base().to_owned(), &host)?),
            None => None,
        };
        let mirror = settings.mirror.as_ref();
        let mirror = mirror.map(|it| (it, options_of(settings, &it.member)));
        let panel = Self {
            name: settings.name.clone(),
            context,
            repo,
            options,
            lands: settings.land,
            seats: Seats::new(settings),
            reviews: Reviews::new(settings, programs)?,
            checks: Checks::new(Testers::new(settings, &host, &isolation)?),
            mirror: Mirror::of(mirror, &settings.directory, context),
            slots,
            alarm: Arc::default(),
            is_interrupted: request.is_interrupted,
            entries: 0,
            bound: BTreeSet::new(),
            failures: BTreeSet::new(),
            noted: Vec::new(),
            notifier,
            sender,
            directory,
        };
        let mut reason = isolation.describe();
        if settings.testers.is_empty() && has_commands(&session)? {
            reason += ". The panel has no [testers.NAME], so other members must run the checks";
        }
        panel.publish([Event::of_remote(EventKind::Started, reason)]);
        Ok(panel)
    }

    pub fn run(mut self, interval: Duration, stop: &AtomicBool) -> Result<()> {
        let plan = Plan {
            interval,
            lander: self.lands.then(Lander::default),
            is_observer: true,
            alarm: self.alarm.clone(),
            ..Plan::default()
        };
        let member = Member::open(&self.repo, self.context, &self.options, plan)?;
        let mut moment = Moment::of(&member.session)?;
        let result = member.run(|step| {
            if stop.load(Ordering::Relaxed) || (self.is_interrupted)() {
                return Ok(ControlFlow::Break(()));
            }
            let mut failures = BTreeSet::new();
            if let Err(error) = self.step(step, &mut moment, &mut failures) {
                failures.insert(error.to_string());
            }
            failures.extend(self.notifier.iter().flat_map(Notifier::failures));
            let new = failures.difference(&self.failures).cloned();
            self.publish(new.map(|why| Event::of_remote(EventKind::Failed, why)));
            self.failures = failures;
            Ok(ControlFlow::Continue(()))
        });
        if let Err(error) = &result {
            self.publish([Event::of_remote(EventKind::Stopped, error.to_string())]);
        }
        result
    }

    /// Does what is due after a tick of the observer.
    fn step(
        &mut self,
        step: Step<'_, '_>,
        moment: &mut Moment,
        failures: &mut BTreeSet<String>,
    ) -> Result<()> {
        let member = step.member;
        self.publish(step.tick.events);
        if step.outage.is_some() {
            return Ok(());
        }
        let entries = member.session.loaded.tally.dag().entries().len();
        if !step.tick.is_skipped || entries != self.entries {
            self.publish(moment.advance(&member.session, None)?);
            self.reviews.set_paused(member.session.paused_reviewers());
            self.entries = entries;
        }
        if !step.tick.is_skipped {
            for note in member.session.daily_notes(None) {
                if !self.noted.contains(&note) {
                    self.noted.push(note.clone());
                    let _ = self.sender.send(PanelNews::Note(note));
                }
            }
        }
        let slots = self.slots.clone();
        let mut round = Round {
            session: &member.session,
            now: self.context.clock.now(),
            date: i64::try_from(self.context.clock.entry_time() * 1000).unwrap_or(0),
            slots: &slots,
            alarm: &member.plan.alarm,
            statements: BTreeMap::new(),
            events: Vec::new(),
            is_waiting: false,
        };
        let errors = self.plan(&mut round, moment);
        failures.extend(errors.iter().map(Error::to_string));
        let (statements, is_waiting) = (round.statements, round.is_waiting);
        self.publish(round.events);
        let failed_ticks = self.seats.tick(member, statements);
        self.publish(failed_ticks);
        failures.extend(
            self.step_mirror(&member.session)
                .err()
                .map(|it| it.to_string()),
        );
        let next_visit = self.mirror.as_ref().and_then(Mirror::pause);
        let timers = self.seats.pause().into_iter().chain(next_visit);
        member.plan.longest_pause = timers.chain(is_waiting.then_some(GLANCE)).min();
        Ok(())
    }

    fn step_mirror(&mut self, session: &Session) -> Result<()> {
        let Some(mut mirror) = self.mirror.take() else {
            return Ok(());
        };
        let result = mirror.step(session, &self.alarm, |event, next| {
            self.publish([event]);
            if let Some(next) = next {
                let _ = self.sender.send(PanelNews::Note(Note::ForOwner(next)));
            }
        });
        self.mirror = Some(mirror);
        result
    }

    /// Collects and starts jobs, the oldest change first. An error stops only its own change.
    fn plan(&mut self, round: &mut Round<'_>, moment: &Moment) -> Vec<Error> {
        let session = round.session;
        let mut errors = Vec::new();
        self.bound.retain(|id| moment.open.contains_key(id));
        let mut open: Vec<&ProposalView> = Vec::new();
        for view in moment.open.values().filter(|view| view.state.is_open()) {
            if view.parts.is_empty() && !self.bound.contains(&view.change_id) {
                if let Err(mut error) = session.check_bound(view.change_id) {
                    error.message = format!("{}: {}", view.change_id.short(), error.message);
                    // A gate drops the commits of a version that has lost its slot. Its renewal
                    // brings them again.
                    let is_current = session.loaded.tally.state(view.id) == Some(State::Open);
                    if is_current || error.code != Code::Incomplete {
                        errors.push(error);
                    }
                    continue;
                }
                self.bound.insert(view.change_id);
            }
            open.push(view);
        }
        open.sort_by_cached_key(|view| session.loaded.tally.age(view.id));
        self.checks.collect(round, &open);
        self.reviews.collect(round, &open);
        errors.extend(self.checks.test_for_landing(round).err());
        for view in open {
            let tests = self.checks.test_early(round, view);
            let advanced = tests.and_then(|tests| self.reviews.advance(round, view, tests));
            errors.extend(advanced.err());
        }
        self.reviews.end_loops(round);
        errors.extend(self.checks.test_main(round).err());
        let health = Health {
            reviewers: self.reviews.health(round),
            jobs: self
                .reviews
                .jobs()
                .chain(self.checks.jobs())
                .cloned()
                .collect(),
            main: self.checks.results_on_main().cloned().collect(),
        };
        errors.extend(self.directory.record(health).err());
        errors
    }

    fn publish(&self, events: impl IntoIterator<Item = Event>) {
        // A signal also makes jobs and git fail. That is not news.
        if (self.is_interrupted)() {
            return;
        }
        for event in events {
            let event = PanelEvent::now(&self.name, self.context, event);
            let line = serde_json::to_string(&event).unwrap_or_default();
            self.directory.log(&line);
            if let Some(notifier) = &self.notifier {
                notifier.send(line);
            }
            let _ = self.sender.send(PanelNews::Event(event));
        }
    }
}

/// Reads the ledger after a fetch, because the team may just have added a member. A panel also starts
/// while its remote is away.
pub(crate) fn fetched_session(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
) -> Result<Session> {
    match Participant::observe(Session::open(repo.polling(), context)?, options) {
        Ok(observer) => Ok(observer.into_session()),
        Err(error) if error.retry() == Retry::Never => Err(error),
        Err(_) => Session::open(repo.clone(), context),
    }
}

fn has_commands(session: &Session) -> Result<bool> {
    let mut steps = session.charter()?.1.workflow().steps.iter();
    Ok(steps.any(|step| step.run.is_some()))
}

/// Fails unless the ledger has comments, and lists each member with its key.
fn check_members(settings: &Settings, session: &Session, context: &Context) -> Result<()> {
    let (_, charter) = session.charter()?;
    if !charter.version().has_comments {
        let message = "A panel needs a ledger of format version 2 or later.";
        return Err(Error::new(Code::WouldNotCount, message).next(NextStep::ProposeUpgrade));
    }
    for name in settings.keys.keys() {
        let identity = Identity::resolve(&session.repo, &options_of(settings, name))?;
        identity.signer(session, context).map_err(|error| {
            let next = format!("correct the name and the key of {name} in the file");
            error.next(NextStep::Do(next))
        })?;
    }
    Ok(())
}
