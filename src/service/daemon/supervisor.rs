//! Runs the panels of the service. They come, go and fail one by one, and the others keep their jobs.
//!
//! `start` and the service talk through two files of a panel. `start` writes a new `request`. The
//! service then opens the panel again, completes its proof, and writes `report.json`.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};

use crate::client::file::{directory_of, json_line};
use crate::client::runtime::events::{Event, EventKind};
use crate::client::{Context, Error, Result, WriteOptions};
use crate::id::Digest;
use crate::service::mirror::DryPush;
use crate::service::panel::proof::{Bench, Proof};
use crate::service::panel::report::{Report, context_of_panel, request_in};
use crate::service::panel::serve::{
    Panel, PanelEvent, PanelNews, Serve, fetched_session, open_clone,
};
use crate::service::panel::settings::Settings;
use crate::service::panel::slots::Slots;
use crate::service::state::StateFile;
use crate::service::state::directory::append_to_log;
use crate::service::state::signed::{SignedSettings, unsigned};

/// How often the service looks for new panels and requests.
const POLL: Duration = Duration::from_secs(1);

/// The longest pause between two polls of a panel's own repository. Each push wakes the panel anyway.
const LOCAL_INTERVAL: Duration = Duration::from_secs(120);

/// The first and the longest pause before a panel that has failed is opened again.
const RETRY: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(60));

/// A panel that the service should run.
pub(crate) struct Supervised {
    pub name: String,
    /// Its settings file.
    pub file: PathBuf,
}

/// The thread of one panel, for one request.
struct Worker<'a> {
    request: String,
    signals: Signals,
    thread: ScopedJoinHandle<'a, ()>,
}

#[derive(Clone, Default)]
struct Signals {
    stop: Arc<AtomicBool>,
    alarm: Arc<AtomicBool>,
}

impl Signals {
    fn end(&self) {
        self.stop.store(true, Ordering::Relaxed);
        self.alarm.store(true, Ordering::Relaxed);
    }
}

/// Runs the `wanted` panels until that is `None`, `report` breaks, or the process is asked to end.
pub(crate) fn supervise(
    context: &Context,
    serve: &Serve,
    wanted: impl Fn() -> Option<Vec<Supervised>>,
    mut report: impl FnMut(PanelNews) -> ControlFlow<()>,
) {
    let (slots, (sender, news)) = (Slots::new(serve.jobs), channel());
    std::thread::scope(|scope| {
        let mut workers: BTreeMap<PathBuf, Worker<'_>> = BTreeMap::new();
        while let Some(panels) = wanted()
            && !(serve.is_interrupted)()
        {
            workers.retain(|file, worker| {
                let is_wanted = panels.iter().any(|panel| panel.file == *file);
                if !is_wanted || worker.request != request_in(directory_of(file)) {
                    worker.signals.end();
                }
                !worker.thread.is_finished()
            });
            for panel in panels {
                let directory = directory_of(&panel.file);
                workers.entry(panel.file.clone()).or_insert_with(|| {
                    let keeper = Keeper {
                        context: context_of_panel(context, directory),
                        request: request_in(directory),
                        name: panel.name,
                        file: panel.file.clone(),
                        serve,
                        slots: slots.clone(),
                        sender: sender.clone(),
                        signals: Signals::default(),
                    };
                    Worker {
                        request: keeper.request.clone(),
                        signals: keeper.signals.clone(),
                        thread: scope.spawn(move || keeper.keep()),
                    }
                });
            }
            let first = news.recv_timeout(POLL).into_iter();
            if first.chain(news.try_iter()).any(|it| report(it).is_break()) {
                break;
            }
        }
        for worker in workers.values() {
            worker.signals.end();
        }
    });
}

/// Keeps one panel running.
struct Keeper<'a> {
    name: String,
    file: PathBuf,
    request: String,
    context: Context,
    serve: &'a Serve,
    slots: Slots,
    sender: Sender<PanelNews>,
    signals: Signals,
}

impl Keeper<'_> {
    fn keep(&self) {
        // Without the last report, the trials run again.
        let last = Report::read(self.directory());
        let mut report = last.ok().flatten().unwrap_or_default();
        let (mut pause, mut told) = (RETRY.0, None);
        while let Err(error) = self.run(&mut report)
            && !self.has_ended()
        {
            report.failure = Some(error.message);
            // A full disk loses the report. The event still shows the failure.
            let _ = self.save(&mut report);
            if told != report.failure {
                self.tell(report.failure.clone().unwrap_or_default());
                told.clone_from(&report.failure);
            }
            let failed = Instant::now();
            while failed.elapsed() < pause && !self.has_ended() {
                std::thread::sleep(POLL);
            }
            pause = pause.saturating_mul(2).min(RETRY.1);
        }
    }

    fn directory(&self) -> &Path {
        directory_of(&self.file)
    }

    /// Returns whether the ledger's home is in the panel's directory, and not on a team's server.
    fn is_home(&self) -> bool {
        self.directory().join("repo.git").exists()
    }

    fn has_ended(&self) -> bool {
        self.signals.stop.load(Ordering::Relaxed) || (self.serve.is_interrupted)()
    }

    fn run(&self, report: &mut Report) -> Result<()> {
        let Some(signed) = SignedSettings::read(&self.file)? else {
            return Err(unsigned(
                "The signed copy of the panel's settings is missing",
            ));
        };
        let user = self.serve.host.variable("HOME").map(Path::new);
        let mut settings = Settings::parse(signed.text(), &self.file, user)?;
        settings.name.clone_from(&self.name);
        self.prove(&signed, &settings, report)?;
        if let (Some(mirror), Some(DryPush::Denied { .. })) =
            (&mut settings.mirror, &report.proof.mirror)
        {
            mirror.paused = true;
        }
        let (slots, sender) = (self.slots.clone(), self.sender.clone());
        let mut panel = Panel::open(&settings, &self.context, self.serve, slots, sender)?;
        panel.alarm = self.signals.alarm.clone();
        report.failure = None;
        let _ = self.save(report);
        let interval = if self.is_home() {
            LOCAL_INTERVAL
        } else {
            self.serve.interval
        };
        panel.run(interval, &self.signals.stop)
    }

    /// Checks the signature. Completes the proof if the settings are new, or `start` has asked.
    fn prove(
        &self,
        signed: &SignedSettings,
        settings: &Settings,
        report: &mut Report,
    ) -> Result<()> {
        // The unchecked settings must not say where the charter comes from.
        let clone = self.directory().join("clone");
        let repo = crate::repo::Repo::discover_with(&clone, self.serve.git.clone())?;
        let session = fetched_session(&repo, &self.context, &WriteOptions::default())?;
        signed.check(&session, self.is_home())?;
        let commands = json_line(&session.charter()?.1.workflow().steps)?;
        let basis = Some(Digest::of((commands + signed.text()).as_bytes()));
        if report.basis == basis && report.request == self.request {
            return Ok(());
        }
        let host = settings.host(&self.serve.host);
        let (_, isolation) = open_clone(settings, &self.context, &host, &self.serve.git)?;
        if std::mem::take(&mut report.basis) != basis {
            report.proof = Proof::default();
        }
        report.proof.complete(&Bench {
            settings,
            session: &session,
            host: &host,
            isolation: &isolation,
            stop: &self.signals.stop,
        })?;
        if self.has_ended() {
            return Err(Error::internal("The trials were interrupted."));
        }
        report.basis = basis;
        Ok(())
    }

    fn save(&self, report: &mut Report) -> Result<()> {
        (report.request, report.process) = (self.request.clone(), std::process::id());
        StateFile::REPORT.write(self.directory(), report)
    }

    fn tell(&self, failure: String) {
        let event = Event::of_remote(EventKind::Stopped, failure);
        let event = PanelEvent::now(&self.name, &self.context, event);
        let line = serde_json::to_string(&event).unwrap_or_default();
        append_to_log(self.directory(), &line);
        let _ = self.sender.send(PanelNews::Event(event));
    }
}
