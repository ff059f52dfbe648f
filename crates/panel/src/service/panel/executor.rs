//! The loop of one panel: it syncs, asks the planner, does what the plan says, and waits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::store::LedgerStamps;
use git_quorum_team::note::Note;
use git_quorum_team::runtime::events::{Event, EventKind, Happening};
use git_quorum_team::runtime::jobs::Job;
use git_quorum_team::runtime::landing::Lander;
use git_quorum_team::runtime::member_loop::{CloneNode, LoopOptions, SHORTEST, glance_after};
use git_quorum_team::runtime::moment::Moment;
use git_quorum_team::runtime::tick::{Tick, Ticker};
use git_quorum_team::{Context, Error, Result, Session, WriteOptions};

use super::guards::Guards;
use super::jobs::{Jobs, Permit, Surroundings};
use super::keys::CloneKeys;
use super::members::Members;
use super::model_marks::ModelMarks;
use super::opening::{check_members, fetched_session, open_clone, open_programs, start_driver};
use super::overlaps::Overlaps;
use super::planner::{OpenChange, Plan, Planner, Roster, checks_with_commands, pause_after_step};
use super::publisher::Publisher;
use super::queue::Wake;
use super::readiness::assess;
use super::runner::{Link, PanelNews, Serve};
use super::settings::Settings;
use super::survey::{Sources, Survey, date, main_branch};
use super::team_settings::TeamDuties;
use super::testers::Testers;
use super::watchdog::Watchdog;
use crate::service::forge::RunningDriver;
use crate::service::forge::driver::Driver;
use crate::service::state::directory::Directory;
use crate::service::state::memory::Memory;
use crate::service::state::{Health, Limits, Rival, StateFile};

/// How often a panel looks at its own repository although no push has come. Somebody may have
/// written there by its path.
const RARE_POLL: Duration = Duration::from_secs(120);

/// The longest pause after a step in which something failed.
const RETRY: Duration = Duration::from_secs(5);

/// How often the models of a team look whether the tests still hold a change. A tester can give up
/// without a new entry.
const LOOK_AT_TESTS: Duration = Duration::from_secs(2);

/// How a panel learns of new entries.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Polling {
    /// It polls its remote, with pauses up to this length.
    Every(Duration),
    /// This process serves its remote, and sends an event for each push.
    OnPush,
}

/// Why the loop of a panel has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LoopEnd {
    Stopped,
    /// The ledger has changed its settings or its members, so it must be opened again.
    Reassigned,
}

type Ready<'a> = Option<&'a mut dyn FnMut() -> Result<()>>;

pub(crate) struct Panel<'a> {
    settings: Settings,
    /// What the ledger has contributed to these settings.
    assignment: Option<TeamDuties>,
    /// The models that the charter had when the panel was opened.
    models: Vec<MemberName>,
    marks: ModelMarks,
    context: &'a Context,
    /// Syncs and lands, and has no key.
    observer: CloneNode<'a>,
    /// The changes of the observer's ledger, and how many entries that had.
    moment: (Moment, usize),
    roster: Roster,
    survey: Survey,
    overlaps: Overlaps,
    guards: Guards,
    planner: Planner,
    memory: Memory,
    jobs: Jobs,
    members: Members,
    /// `None` if the settings name no forge.
    forge: Option<RunningDriver<'a>>,
    publisher: Publisher<'a>,
    /// The proposed commits whose files of Git LFS were copied from the sources.
    copied: BTreeSet<Oid>,
    /// The changes whose turns were announced.
    holders: BTreeSet<EntryId>,
    watchdog: Watchdog,
    opened: Instant,
    is_interrupted: fn() -> bool,
    /// Exports the main branch for the reviewers, while no change waits for that.
    _first_export: Option<Job<()>>,
    /// Dropped last, because jobs run in it.
    directory: Directory,
}

impl<'a> Panel<'a> {
    pub(crate) fn open(
        settings: &Settings,
        context: &'a Context,
        request: &Serve,
        link: &Link,
    ) -> Result<Self> {
        Rival::ensure_none(&settings.directory)?;
        let mut host = settings.host(&request.host);
        let (repo, isolation) = open_clone(settings, context, &host, &request.git)?;
        let options = WriteOptions {
            remote: settings.remote.clone(),
            ..WriteOptions::default()
        };
        let session = fetched_session(&repo, context, &options)?;
        let settings = &settings.under(&session.loaded.tally, &request.host)?;
        check_members(settings, &session, context)?;
        let directory = Directory::open(&settings.directory, &host.options.scratch)?;
        host.options.scratch = directory.scratch().to_owned();
        let (programs, stand_ins) = open_programs(settings, &host, &isolation)?;
        let mut first_export = None;
        if let Some(program) = programs.values().find(|it| it.shares_exports()).cloned()
            && let Some(main) = main_branch(&session)?
        {
            first_export = Some(Job::start(move |stop| {
                program.prepare_export(&repo, main.commit, stop)
            }));
        }
        let testers = Testers::new(settings, &host, &isolation)?;
        let roster = Roster {
            reviewers: settings.reviewers.keys().cloned().collect(),
            with_stand_in: stand_ins.keys().cloned().collect(),
            hears_disputes: settings.hear_disputes,
            reads_first: settings.reads_first,
            testers: testers.roles(),
            main_tester: testers.for_main().cloned(),
            mirror: settings.mirror.as_ref().map(|it| it.member.clone()),
            reviews_per_day: settings.reviews_per_day,
            wait_for_reviewer: Duration::from_secs(settings.wait_for_reviewer),
        };
        let names = (settings.name.clone(), settings.directory.clone());
        let mut publisher = Publisher::new(names, context, request.is_interrupted);
        publisher.notify_as_set(settings, &host)?;
        let mut reason = isolation.describe();
        if settings.testers.is_empty() && !checks_with_commands(session.charter()?.1).is_empty() {
            reason += ". The panel has no [testers.NAME], so other members must run the checks";
        }
        if settings.pull_requests.is_none() && !session.loaded.tally.periods().is_empty() {
            reason += ". The panel has no [pull_requests], so it reviews no pull request. To add a \
                       reviewer on another machine: git quorum machines -h";
        }
        let forge = start_driver(settings, &session, context, &link.queue.waker)?;
        let duties = LoopOptions {
            lander: settings.land.then(Lander::default),
            is_observer: true,
            ..LoopOptions::default()
        };
        let panel = Self {
            settings: settings.clone(),
            assignment: settings.assignment(&session.loaded.tally),
            models: settings.models_under(&session.loaded.tally),
            marks: ModelMarks::new(settings, &session.repo),
            context,
            moment: (Moment::of(&session)?, 0),
            observer: CloneNode::of(session, context, &options, duties)?,
            survey: Survey::default(),
            overlaps: Overlaps::default(),
            guards: Guards::new(settings.mirror.clone(), settings.guard_binaries),
            planner: Planner::new(roster.clone()),
            roster,
            memory: Memory::open(&settings.directory)?,
            jobs: Jobs::new(programs, stand_ins, testers),
            members: Members::new(settings.keys.keys().cloned()),
            forge,
            publisher,
            copied: BTreeSet::new(),
            holders: BTreeSet::new(),
            watchdog: Watchdog::default(),
            opened: Instant::now(),
            is_interrupted: request.is_interrupted,
            _first_export: first_export,
            directory,
        };
        let started = Event::of_remote(EventKind::Started, reason);
        panel.publisher.publish(link, [started]);
        Ok(panel)
    }

    /// Runs until the queue says stop, or until a sync fails for good. Calls `ready` after the
    /// first round: until then, the recorded health is that of an earlier run.
    pub(crate) fn run(
        mut self,
        link: &Link,
        polling: Polling,
        ready: Ready<'_>,
    ) -> Result<LoopEnd> {
        let result = self.run_loop(link, polling, ready);
        if let Err(error) = &result {
            let stopped = Event::of_remote(EventKind::Stopped, error.to_string());
            self.publisher.publish(link, [stopped]);
        }
        result
    }

    fn run_loop(&mut self, link: &Link, polling: Polling, mut ready: Ready<'_>) -> Result<LoopEnd> {
        let mut ticker = Ticker::new(match polling {
            Polling::Every(interval) => interval,
            Polling::OnPush => RARE_POLL,
        });
        if let Polling::OnPush = polling {
            self.observer.poll_by_files()?;
        }
        let (mut next_sync, mut stamps) = (Duration::ZERO, self.observer.stamps());
        loop {
            self.collect_reports()?;
            let mut has_synced = false;
            if self.opened.elapsed() >= next_sync {
                stamps = self.observer.stamps();
                let tick = self.observer.tick(&mut ticker)?;
                next_sync = self.opened.elapsed() + until_next_sync(&tick, polling);
                if self.observer.session.is_fetch_incomplete() {
                    ticker.wake();
                    next_sync = next_sync.min(self.opened.elapsed() + RETRY);
                }
                has_synced = !tick.is_skipped;
                self.publisher.publish(link, tick.events);
            }
            // A signal also ends jobs, and nothing may be signed about that.
            if (self.is_interrupted)() {
                return Ok(LoopEnd::Stopped);
            }
            if self.is_reassigned() {
                self.publish_news(link)?;
                return Ok(LoopEnd::Reassigned);
            }
            let mut pause = next_sync.saturating_sub(self.opened.elapsed());
            let mut errors = Vec::new();
            let mut failed_step = None;
            if ticker.outage.is_none() {
                match self.step(link, has_synced, &mut errors) {
                    Ok(timer) => pause = pause.min(timer.unwrap_or(pause)),
                    Err(error) => {
                        failed_step = Some(error.message.clone());
                        errors.push(error);
                    }
                }
            }
            // What a signal has made fail must not be recorded as damage.
            if (self.is_interrupted)() {
                return Ok(LoopEnd::Stopped);
            }
            if let Some(driver) = self.driver() {
                let until_relay = driver.until_relay(self.context.clock.now());
                pause = pause.min(until_relay.unwrap_or(pause));
            }
            if !errors.is_empty() {
                pause = pause.min(RETRY);
            }
            let clone = &self.observer.session.repo;
            pause = pause.min(
                self.watchdog
                    .inspect_if_due(&self.settings.directory, clone),
            );
            errors.extend(self.directory.keep_up(&self.observer.session).err());
            self.record_round(link, &ticker, failed_step, &errors);
            if let Some(ready) = ready.take() {
                ready()?;
            }
            // While the members have work for each other, their own syncs are enough.
            let is_watching = !pause.is_zero() && ticker.outage.is_none();
            let watched = is_watching.then_some(&stamps);
            match wait(link, pause, watched, polling) {
                Some(Wake::Stop) => return Ok(LoopEnd::Stopped),
                Some(wake @ (Wake::Pushed | Wake::ForgeMoved)) => {
                    if wake == Wake::ForgeMoved
                        && let Some(forge) = &mut self.forge
                    {
                        forge.driver.poll_soon();
                    }
                    self.watchdog.note_push();
                    ticker.wake();
                    next_sync = Duration::ZERO;
                }
                Some(Wake::JobEnded | Wake::Awaited) | None => {}
            }
        }
    }

    fn is_reassigned(&self) -> bool {
        let tally = &self.observer.session.loaded.tally;
        self.settings.assignment(tally) != self.assignment
            || self.settings.models_under(tally) != self.models
    }

    /// Returns whether a change may become due for the models of a team without a new entry.
    fn waits_for_tests(&self) -> bool {
        let mut statuses = self.moment.0.open.values().map(|view| &view.status);
        self.settings.reads_first
            && statuses
                .any(|status| !status.held_reviews.is_empty() && status.has_watcher_at_work())
    }

    /// Records and publishes the failures of a round, and the health that follows from them.
    fn record_round(
        &mut self,
        link: &Link,
        ticker: &Ticker,
        failed_step: Option<String>,
        errors: &[Error],
    ) {
        let session = &self.observer.session;
        let reviewers = &self.directory.health().reviewers;
        let mut readiness = assess(&session.loaded.tally, reviewers, self.driver());
        let of_ticks = ticker.failures().chain(self.members.failures());
        let mut blocking = BTreeSet::from_iter(of_ticks.map(str::to_owned).chain(failed_step));
        blocking.extend(self.watchdog.problem.clone());
        // The other failures may concern only one change, or pass by themselves.
        let mut failures = blocking.clone();
        failures.extend(errors.iter().map(|it| it.message.clone()));
        let unfetched = session.notes.iter().filter_map(Note::why_not_fetched);
        failures.extend(unfetched.map(str::to_owned));
        let of_checks = self.planner.obstacle_to_checks().map(str::to_owned);
        self.watchdog
            .record_round(!failures.is_empty() || of_checks.is_some());
        self.marks
            .set(&session.repo, !self.watchdog.keeps_failing());
        if self.watchdog.keeps_failing() {
            blocking.extend(failures.iter().cloned().chain(of_checks));
        }
        for problem in blocking {
            readiness.fail(problem);
        }
        self.directory.record_round(failures, readiness.clone());
        // Ticks have published their failures themselves.
        self.publisher.publish_failures(link, errors);
        self.publisher.publish_health(link, readiness);
    }

    /// Takes the reports from the forge. Fails if the relay has found another copy of the panel, and
    /// records that for every later run.
    fn collect_reports(&mut self) -> Result<()> {
        let Some(forge) = &mut self.forge else {
            return Ok(());
        };
        forge.collect_reports();
        let Some(rival) = forge.driver.rival() else {
            return Ok(());
        };
        StateFile::RIVAL.write(&self.settings.directory, rival)?;
        Err(rival.error())
    }

    /// Publishes the events for what the ledger has gained since the last call.
    fn publish_news(&mut self, link: &Link) -> Result<()> {
        let news = self.moment.0.advance(&self.observer.session, None)?;
        let events = news.into_iter().filter_map(Happening::into_event);
        self.moment.1 = self.entries();
        self.publisher.requests.clone_from(&self.moment.0.requests);
        self.publisher.publish(link, events);
        Ok(())
    }

    /// Plans, and does what the plan says. Returns when the next step is due even without news.
    fn step(
        &mut self,
        link: &Link,
        has_synced: bool,
        errors: &mut Vec<Error>,
    ) -> Result<Option<Duration>> {
        let entries = self.entries();
        if has_synced || entries != self.moment.1 || self.waits_for_tests() {
            self.publish_news(link)?;
        }
        if has_synced {
            let notes = self.observer.session.daily_notes(None);
            self.publisher.publish_notes(link, notes);
        }
        self.directory.keep_scratch()?;
        self.step_forge(link, errors);
        let (plan, health) = self.plan_and_start(link, errors)?;
        let waiters = &link.queue.waker.waiters;
        waiters.publish(&self.observer.session, &self.moment.0.open, &health.waiting);
        self.publisher.publish(link, plan.events);
        for rejection in plan.rejections {
            errors.extend(self.memory.add_rejection(rejection).err());
        }
        for (id, reading) in &plan.verdicts {
            errors.extend(
                self.memory
                    .record(id.content, &id.reviewer)
                    .save(reading)
                    .err(),
            );
        }
        let mut keys = CloneKeys {
            settings: &self.settings,
            observer: &mut self.observer,
        };
        let time = (self.context.clock.now(), self.opened.elapsed());
        self.members.set_queue(&plan.queue);
        let failures = self.members.tick(&mut keys, plan.statements, time);
        self.publisher.publish(link, failures);
        errors.extend(self.directory.record(health).err());
        let now = self.context.clock.now();
        let timers = [
            plan.wake_after,
            self.waits_for_tests().then_some(LOOK_AT_TESTS),
            self.guards.pause(now),
            self.members.pause(self.opened.elapsed()),
            self.driver().and_then(|it| it.until_step(now)),
        ];
        Ok(pause_after_step(self.entries() != entries, &timers))
    }

    /// Lets the driver take a step, and tells the members what to sign about pull requests.
    fn step_forge(&mut self, link: &Link, errors: &mut Vec<Error>) {
        let session = &self.observer.session;
        let Some(forge) = &mut self.forge else {
            return;
        };
        let mut reviews = self.jobs.descriptions();
        reviews.retain(|job| job.check.is_none());
        let reading = reviews.iter().filter_map(|job| job.change).collect();
        let signing = forge.step(session, reading, errors, |event, next| {
            self.publisher.publish(link, [event]);
            if let Some(next) = next {
                link.report(PanelNews::Note(Note::ForOwner(next)));
            }
        });
        self.members.assign(signing, &session.loaded.tally);
    }

    /// Collects the jobs that have ended, plans, and ends and starts jobs. Returns the rest of the plan,
    /// and the health to record when its statements are signed.
    fn plan_and_start(&mut self, link: &Link, errors: &mut Vec<Error>) -> Result<(Plan, Health)> {
        let (session, clock) = (&self.observer.session, &*self.context.clock);
        let tracker = self.driver().and_then(Driver::requests);
        let live = tracker.map_or_else(BTreeMap::new, |it| it.live().clone());
        let requests = tracker.map_or_else(Vec::new, |it| it.open_requests().to_vec());
        let mut around = Surroundings {
            session,
            live: &live,
            memory: &mut self.memory,
            clock,
            alarm: link.queue.waker.alarm(),
            events: Vec::new(),
        };
        let ended = self.jobs.collect(&mut around);
        self.publisher.publish(link, around.events.drain(..));
        let sources = Sources {
            session,
            moment: &self.moment.0,
            memory: around.memory,
            roster: &self.roster,
            live: &live,
            last_seen: link.queue.waker.waiters.last_seen(),
            clock,
        };
        let mut situation = self
            .survey
            .situation(&sources, self.opened.elapsed(), errors)?;
        // These serve a landing that no person approves. The guards also contact addresses that an
        // author has chosen, which a team does only after its approvals.
        if !self.settings.reads_first {
            let wake = (&around.alarm, situation.now);
            self.guards
                .advance(session, &mut situation.changes, wake, errors);
            keep_lfs_files(session, &situation.changes, &mut self.copied);
            self.overlaps.forget_outdated(situation.tally);
            self.planner.take_turns(&situation, |one, other| {
                self.overlaps.between(session, one, other)
            });
        }

        // No other panel starts a job between this plan and its permits.
        let mut load = link.load.lock();
        let room = load.with_own_reviews(self.settings.parallel_reviews, self.jobs.reviews());
        let mut plan = self
            .planner
            .plan(&situation, room, self.jobs.take_results());
        let mut permitted = Vec::new();
        for job in plan.start.drain(..) {
            permitted.push((Permit::new(&link.load, &mut load, &job), job.work));
        }
        drop(load);

        let mut reviewers = BTreeMap::new();
        for name in &self.roster.reviewers {
            reviewers.insert(name.clone(), self.planner.reviewer_health(&situation, name));
        }
        for id in &plan.end {
            self.jobs.end(id);
        }
        for (permit, work) in permitted {
            self.jobs.start(work, permit, &mut around);
        }
        self.publisher.publish(link, around.events);
        for (name, health) in &mut reviewers {
            let settings = self.settings.reviewers.get(name);
            health.has_login = settings.is_some_and(|it| it.login_args.is_some());
            health.today = self.memory.usage_today(name, date(clock));
        }
        let health = Health {
            reviewers,
            jobs: self.jobs.descriptions(),
            main: self.planner.results_on_main().cloned().collect(),
            waiting: std::mem::take(&mut plan.waiting),
            line: std::mem::take(&mut plan.conflict_queue),
            week: self.memory.usage_of_week(date(clock)),
            limits: Some(Limits {
                parallel_reviews: self.settings.parallel_reviews,
                reviews_per_day: self.settings.reviews_per_day,
                held_by_parallel_reviews: plan.without_room.len(),
                held_by_reviews_per_day: plan.over_budget.len(),
            }),
            requests,
            unpublished: self.driver().and_then(Driver::unpublished),
            rival_ledgers: self.driver().map_or_else(Vec::new, Driver::rival_ledgers),
        };
        // An author waits for all findings, so a review counts as running until it is signed.
        let mut unsigned = health.clone();
        unsigned.jobs.extend(ended);
        errors.extend(self.directory.record(unsigned).err());
        // A waiter that wakes gets the conflict queue from the recorded health.
        let holders = health.line.holders();
        for change in holders.difference(&self.holders) {
            link.queue.waker.waiters.announce(*change);
        }
        self.holders = holders;
        Ok((plan, health))
    }

    fn driver(&self) -> Option<&Driver> {
        Some(&self.forge.as_ref()?.driver)
    }

    fn entries(&self) -> usize {
        self.observer.session.loaded.tally.dag().entries().len()
    }
}

/// Copies the files of Git LFS that new changes name, before somebody prunes them in her clone.
fn keep_lfs_files(session: &Session, changes: &[OpenChange], copied: &mut BTreeSet<Oid>) {
    for open in changes {
        if let Some(change) = session.loaded.tally.ref_change(open.id)
            && let Some(to) = change.to
            && copied.insert(to)
            && let Err(error) = session.repo.keep_lfs_files(change.from, to)
        {
            // Checks and the mirror look into the sources again.
            tracing::warn!(%error, "files of Git LFS were not copied");
        }
    }
}

fn until_next_sync(tick: &Tick, polling: Polling) -> Duration {
    let pause = match polling {
        Polling::Every(_) => tick.pause,
        Polling::OnPush => tick.timer.unwrap_or(RARE_POLL),
    };
    pause.max(SHORTEST)
}

/// Waits for an event, no longer than `pause`. A lane that has moved on this machine since the
/// `stamps` counts as a push. Only a panel that polls looks for that again while it waits.
fn wait(
    link: &Link,
    pause: Duration,
    stamps: Option<&LedgerStamps>,
    polling: Polling,
) -> Option<Wake> {
    let mut waited = Duration::ZERO;
    loop {
        if stamps.is_some_and(LedgerStamps::have_changed) {
            return link.queue.wait(Duration::ZERO).max(Some(Wake::Pushed));
        }
        let nap = match polling {
            Polling::Every(_) => (pause - waited).min(glance_after(waited)),
            Polling::OnPush => pause,
        };
        let wake = link.queue.wait(nap);
        waited += nap;
        if wake.is_some() || waited >= pause {
            return wake;
        }
    }
}
