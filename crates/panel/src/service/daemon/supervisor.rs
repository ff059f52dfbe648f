//! Runs the panels of the service. They come, go and fail one by one, and the others keep their jobs.
//!
//! `start` and the service talk through two files of a panel. `start` writes a new `request`. The
//! service then opens the panel again, completes its proof, and writes `report.json`.
//!
//! The service looks for new requests once a second. Its panels share only the limit of jobs.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use git_quorum_core::id::Digest;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::file::{directory_of, json_line};
use git_quorum_team::{Context, Error, Result, Session, WriteOptions};

use crate::service::forge::{DryPush, MirrorState, Standby};
use crate::service::panel::opening::{fetched_session, open_clone};
use crate::service::panel::proof::{Bench, Proof};
use crate::service::panel::report::{Report, context_of_panel, request_in};
use crate::service::panel::settings::Settings;
use crate::service::panel::{
    Link, LoopEnd, Panel, PanelNews, Polling, Publisher, Runner, Serve, Wake, Wakers,
    unlock_repositories,
};
use crate::service::restore::ensure_may_sign;
use crate::service::state::signed::{SignedSettings, unsigned};
use crate::service::state::{MachineState, PanelHome, StateFile, check_signature};

/// How often the service looks for new panels and requests.
const POLL: Duration = Duration::from_secs(1);

/// The first and the longest pause before a panel that has failed is opened again.
const RETRY: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(60));

/// How long a new panel waits for the request of `start`, which would end a trial that has begun.
const FIRST_REQUEST: Duration = Duration::from_secs(60);

/// A panel that the service should run.
pub(crate) struct Supervised {
    pub name: String,
    /// Its settings file.
    pub file: PathBuf,
}

/// Runs the `wanted` panels until that is `None`, `report` breaks, or the process is asked to end.
pub(crate) fn supervise(
    context: &Context,
    (serve, wakers): (&Serve, &Wakers),
    wanted: impl Fn() -> Option<Vec<Supervised>>,
    mut report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    std::thread::scope(|scope| {
        let mut runner = Runner::new(scope, serve, wakers.clone());
        // The request for which each panel runs.
        let mut requests: BTreeMap<PathBuf, String> = BTreeMap::new();
        while let Some(panels) = wanted() {
            requests.retain(|file, request| {
                let is_wanted = panels.iter().any(|panel| panel.file == *file);
                if !is_wanted || *request != request_in(directory_of(file)) {
                    wakers.send(file, Wake::Stop);
                }
                runner.is_running(file)
            });
            for Supervised { name, file } in panels {
                if requests.contains_key(&file) {
                    continue;
                }
                let keeper = Keeper {
                    context: context_of_panel(context, directory_of(&file)),
                    request: request_in(directory_of(&file)),
                    name,
                    file: file.clone(),
                    serve,
                    link: runner.link(),
                    verified: OnceCell::new(),
                };
                requests.insert(file.clone(), keeper.request.clone());
                runner.spawn(&file, keeper.link.queue.waker.clone(), move || {
                    keeper.keep();
                    Ok(())
                });
            }
            if runner.pass_on_news(POLL, &mut report).is_break() {
                break;
            }
        }
        runner.stop(report)
    })
}

/// Keeps one panel running.
struct Keeper<'a> {
    name: String,
    file: PathBuf,
    request: String,
    context: Context,
    serve: &'a Serve,
    link: Link,
    /// The settings, once their signature is checked. Only then may their `notify` run.
    verified: OnceCell<Settings>,
}

impl Keeper<'_> {
    fn keep(&self) {
        // Without the last report, the trials run again.
        let last = Report::read(self.directory());
        let mut report = last.ok().flatten().unwrap_or_default();
        if report.basis.is_none() && self.request.is_empty() {
            self.rest(FIRST_REQUEST);
        }
        let (mut pause, mut told) = (RETRY.0, None);
        while !self.has_ended()
            && let Err(error) = lazily_despite_damage(|| self.run(&mut report))
            && !self.has_ended()
        {
            report.failure = Some(error.message);
            // A full disk loses the report. The event still shows the failure.
            let _ = self.save(&mut report);
            if told != report.failure {
                self.tell(report.failure.clone().unwrap_or_default());
                told.clone_from(&report.failure);
            }
            self.rest(pause);
            pause = pause.saturating_mul(2).min(RETRY.1);
        }
    }

    /// Waits for a time, unless the panel is ended before.
    fn rest(&self, pause: Duration) {
        let started = Instant::now();
        while started.elapsed() < pause && !self.has_ended() {
            self.link
                .queue
                .wait(pause.saturating_sub(started.elapsed()));
        }
    }

    fn directory(&self) -> &Path {
        directory_of(&self.file)
    }

    fn home(&self) -> PanelHome {
        PanelHome(self.directory().to_owned())
    }

    /// Returns whether the ledger's home is in the panel's directory, and not on a team's server.
    fn is_home(&self) -> bool {
        self.directory().join("repo.git").exists()
    }

    fn has_ended(&self) -> bool {
        self.link.queue.waker.stop_flag().load(Ordering::Relaxed) || (self.serve.is_interrupted)()
    }

    fn run(&self, report: &mut Report) -> Result<()> {
        let Some(signed) = SignedSettings::read(&self.file)? else {
            return Err(unsigned(
                "The signed copy of the panel's settings is missing",
            ));
        };
        let mut settings = Settings::parse(signed.text(), &self.file, &self.serve.host)?;
        settings.name.clone_from(&self.name);
        unlock_repositories(&self.home())?;
        self.prove(&signed, &settings, report)?;
        if self.home().is_untried() {
            report.failure = None;
            self.save(report)?;
            // The next request of `start` opens the panel.
            self.rest(Duration::MAX);
            return Ok(());
        }
        ensure_may_sign(
            self.directory(),
            settings.mirror.as_ref(),
            &self.context,
            &self.serve.git,
        )?;
        // Forges lock out an address after many failed logins. A login that has worked may work again.
        if let Some(mirror) = &mut settings.mirror
            && matches!(report.proof.mirror, Some(DryPush::Denied { .. }))
            && MirrorState::read(self.directory())?
                .is_none_or(|it| it.url != mirror.url || it.mirrored.is_none())
        {
            mirror.paused = true;
        }
        let polling = if self.is_home() {
            Polling::OnPush
        } else {
            Polling::Every(self.serve.interval)
        };
        loop {
            self.stand_by(&settings, report)?;
            if self.has_ended() {
                return Ok(());
            }
            let panel = Panel::open(&settings, &self.context, self.serve, &self.link)?;
            report.failure = None;
            if panel.run(&self.link, polling, Some(&mut || self.save(report)))? == LoopEnd::Stopped
            {
                return Ok(());
            }
        }
    }

    /// Blocks while this is a machine that the charter does not list, unless the panel is ended.
    fn stand_by(&self, settings: &Settings, report: &mut Report) -> Result<()> {
        let Some(mut of_driver) = settings.of_driver().filter(|it| it.requests.is_some()) else {
            return Ok(());
        };
        // Until the admission, the charter may give these names to another machine.
        of_driver.members.clear();
        let repo = Repo::at(&settings.clone, settings.git(&self.serve.git)?)?;
        let read_ledger = || fetched_session(&repo, &self.context, &WriteOptions::default());
        let mut session = read_ledger()?;
        let mut standby = Standby::new(&of_driver, &session, &self.context)?;
        while !self.has_ended()
            && let Some(state) = MachineState::of(&self.home(), session.charter()?.1)
            && state != MachineState::Admitted
        {
            report.failure = None;
            self.save(report)?;
            if state == MachineState::Removed {
                standby.publish_lanes(&session)?;
                self.tell("An owner has removed this machine, so it signs nothing.".to_owned());
                self.rest(Duration::MAX);
            } else {
                self.rest(standby.poll_interval);
                let has_news = standby.take_lanes(&session)?;
                if has_news {
                    session = read_ledger()?;
                }
            }
        }
        Ok(())
    }

    /// Fails if the panel cannot run with the team's settings. It then polls the forge in the place
    /// of the panel's relay, or an owner's correction would never arrive.
    fn check_team_settings(&self, settings: &Settings, session: &Session) -> Result<()> {
        let Err(error) = settings.under(&session.loaded.tally, &self.serve.host) else {
            return Ok(());
        };
        if let Some(of_driver) = settings.of_driver() {
            let repo = Repo::at(&settings.clone, settings.git(&self.serve.git)?)?;
            let session = Session::open(repo, &self.context)?;
            Standby::new(&of_driver, &session, &self.context)?.take_lanes(&session)?;
        }
        Err(error)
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
        let repo = Repo::discover_with(&clone, self.serve.git.clone())?;
        let session = fetched_session(&repo, &self.context, &WriteOptions::default())?;
        check_signature(signed, &self.home(), &session, self.is_home())?;
        self.verified.get_or_init(|| settings.clone());
        self.check_team_settings(settings, &session)?;
        let commands = json_line(&session.charter()?.1.workflow().steps)?;
        let basis = Some(Digest::of((commands + signed.text()).as_bytes()));
        let host = settings.host(&self.serve.host);
        let (repo, isolation) = open_clone(settings, &self.context, &host, &self.serve.git)?;
        if report.basis == basis && report.request == self.request {
            // The machine may have booted another kernel since the trials.
            report.proof.record_limits(settings, &isolation);
            return Ok(());
        }
        if std::mem::take(&mut report.basis) != basis {
            report.proof = Proof::default();
        }
        report.proof.complete(&Bench {
            settings: &settings.under(&session.loaded.tally, &self.serve.host)?,
            session: &Session::open(repo, &self.context)?,
            host: &host,
            isolation: &isolation,
            stop: self.link.queue.waker.stop_flag(),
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
        let names = (self.name.clone(), self.directory().to_owned());
        let mut publisher = Publisher::new(names, &self.context, self.serve.is_interrupted);
        if let Some(settings) = self.verified.get()
            && let Err(error) = publisher.notify_as_set(settings, &settings.host(&self.serve.host))
        {
            tracing::warn!(%error, "only the log has this failure");
        }
        publisher.publish_stop(&self.link, failure);
    }
}
