//! The driver in a running panel. Its tasks run in two threads, so a silent forge delays no review,
//! and a slow API does not delay the relay.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_team::runtime::events::Event;
use git_quorum_team::runtime::jobs::Alarm;
use git_quorum_team::session::Session;
use git_quorum_team::{Error, Result, choose_remote};

use super::clone::{CloneState, OpenClone};
use super::driver::{Driver, Step};
use super::network::Network;
use super::requests::SigningPlan;
use super::task::{Report, Task};

/// How long a panel that opens waits for the relay's first poll. A silent forge must not stop it.
const FIRST_POLL: Duration = Duration::from_secs(5);

/// What wakes the panel when a task has ended.
#[derive(Clone)]
pub(crate) struct Alarms {
    /// Is called if the gate has taken entries.
    pub relayed: Alarm,
    pub other: Alarm,
}

pub(crate) struct RunningDriver<'a> {
    pub driver: Driver,
    clone: CloneState<'a>,
    writer: Worker,
    relay: Worker,
}

impl<'a> RunningDriver<'a> {
    /// Starts the threads. `home` is the panel's remote, if its settings name one.
    ///
    /// Waits briefly for the relay, so that an old copy of a panel finds its rival before it signs.
    pub(crate) fn start(
        clone: CloneState<'a>,
        session: &Session,
        home: Option<&str>,
        alarms: &Alarms,
    ) -> Result<Self> {
        let home = choose_remote(&session.repo, home)?;
        let connect = || Network::new(&clone.settings, &session.repo, home.clone(), clone.context);
        let mut running = Self {
            driver: Driver::new(clone.settings.clone(), home.is_some()),
            writer: Worker::start(connect()?, alarms.clone()),
            relay: Worker::start(connect()?, alarms.clone()),
            clone,
        };
        running.driver.prepare_relay(&session.loaded.tally);
        if let Some(task) = running.driver.begin_relay(running.now()) {
            running.relay.run(task);
            // A later report arrives like any other.
            if let Some(report) = running.relay.report(FIRST_POLL) {
                running.driver.finish(report, running.now());
            }
        }
        Ok(running)
    }

    /// Takes the reports of the tasks that have ended, and keeps the relay polling.
    pub(crate) fn collect_reports(&mut self) {
        let now = self.now();
        for worker in [&mut self.writer, &mut self.relay] {
            if let Some(report) = worker.report(Duration::ZERO) {
                self.driver.finish(report, now);
            }
        }
        if let Some(task) = self.driver.begin_relay(now) {
            self.relay.run(task);
        }
    }

    /// Takes a step, and returns what the members sign. `reading` are the proposals that a reviewer
    /// is reading. `announce` gets each new condition of the mirror, with the owner's next step.
    pub(crate) fn step(
        &mut self,
        session: &Session,
        reading: BTreeSet<EntryId>,
        errors: &mut Vec<Error>,
        mut announce: impl FnMut(Event, Option<Hint>),
    ) -> SigningPlan {
        let step = Step {
            tally: &session.loaded.tally,
            reading,
            now: self.now(),
        };
        let mut clone = OpenClone {
            state: &mut self.clone,
            session,
            announce: &mut announce,
        };
        let effects = self.driver.step(&mut clone, step);
        if let Some(task) = effects.task {
            self.writer.run(task);
        }
        errors.extend(effects.errors);
        if self.writer.has_crashed || self.relay.has_crashed {
            errors.push(crash());
        }
        effects.signing
    }

    fn now(&self) -> i64 {
        self.clone.context.clock.now()
    }
}

/// A thread that runs one task at a time. It ends when this is dropped, and nobody waits for that.
struct Worker {
    tasks: Sender<Task>,
    /// An error is the report that stands in for that of a task which has panicked.
    reports: Receiver<std::result::Result<Report, Report>>,
    stop: Arc<AtomicBool>,
    /// Whether its last task has panicked.
    has_crashed: bool,
}

impl Worker {
    fn start(network: Network, alarms: Alarms) -> Self {
        let (tasks, received) = channel::<Task>();
        let (sender, reports) = channel();
        let stop = network.stop.clone();
        std::thread::spawn(move || {
            for task in received {
                let if_crashed = match task {
                    Task::Relay(_) => Report::Relay(Err(crash())),
                    Task::Mirror(_) | Task::Requests(_) | Task::Delete(_) => Report::Aborted,
                };
                let ended = catch_unwind(AssertUnwindSafe(|| task.run(&network)));
                let alarm = match &ended {
                    Ok(report) if report.has_relayed() => &alarms.relayed,
                    _ => &alarms.other,
                };
                // Only a panel that has ended no longer listens.
                let _ = sender.send(ended.or(Err(if_crashed)));
                alarm();
            }
        });
        Self {
            tasks,
            reports,
            stop,
            has_crashed: false,
        }
    }

    fn run(&self, task: Task) {
        // The thread listens for as long as this sender exists.
        let _ = self.tasks.send(task);
    }

    /// Returns `None` if no task ends within the limit.
    fn report(&mut self, limit: Duration) -> Option<Report> {
        let ended = self.reports.recv_timeout(limit).ok()?;
        self.has_crashed = ended.is_err();
        let (Ok(report) | Err(report)) = ended;
        Some(report)
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

fn crash() -> Error {
    Error::internal("The visit to the forge crashed.")
}
