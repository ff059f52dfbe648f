//! Polls the forge for what members have pushed there
//! ([ADR 0025](../../../docs/internals/adr/0025-members-on-the-forge.md)).
//!
//! The relay has a thread of its own in both modes. It wakes the panel only if it has news, and a
//! poll that finds none reads nothing but one listing.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, TryRecvError, channel};
use std::time::{Duration, Instant};

use super::condition::MirrorCondition;
use super::forge::ForgeRemote;
use super::intake::Intake;
use super::pace::PushPace;
use super::settings::MirrorSettings;
use crate::charter::MemberName;
use crate::client::runtime::jobs::Alarm;
use crate::client::session::Session;
use crate::client::{Context, Result, choose_remote};
use crate::id::Oid;
use crate::repo::Repo;

/// The pauses between two polls while a change is open, and otherwise.
const BUSY: Duration = Duration::from_secs(15);
const IDLE: Duration = Duration::from_secs(60);

/// The relay as a running panel sees it. Its thread ends when this is dropped.
pub(crate) struct Relay {
    _stop: Sender<()>,
    reports: Receiver<Vec<String>>,
    failures: Vec<String>,
}

impl Relay {
    /// Starts the relay. Returns `None` unless the forge gets the ledger, which members need there.
    ///
    /// `home` is the panel's remote, if its settings name one, and `own` are its members. `alarm` is
    /// called when the gate has taken entries, or when the failures have changed.
    pub fn start(
        (settings, pace): (&MirrorSettings, &PushPace),
        (session, home): (&Session, Option<&str>),
        own: Vec<MemberName>,
        context: &Context,
        alarm: Alarm,
    ) -> Result<Option<Self>> {
        if !settings.publish_ledger || settings.paused {
            return Ok(None);
        }
        let Some(home) = choose_remote(&session.repo, home)? else {
            return Ok(None);
        };
        let poller = Poller {
            forge: ForgeRemote::new(&session.repo.polling(), settings)?.paced(pace),
            clone: session.repo.clone(),
            home,
            own,
            context: context.clone(),
            prefix: session.loaded.refs.prefix().to_owned(),
            mirror_interval: settings.poll_interval(),
            settled: None,
            is_busy: false,
            tidied_at: None,
            refusals: Vec::new(),
        };
        let (stop, stopped) = channel();
        let (sender, reports) = channel();
        std::thread::spawn(move || poller.run(&stopped, &sender, &alarm));
        Ok(Some(Self {
            _stop: stop,
            reports,
            failures: Vec::new(),
        }))
    }

    /// Takes the thread's reports. Returns why entries of members do not reach the panel.
    pub fn collect_failures(&mut self) -> &[String] {
        loop {
            match self.reports.try_recv() {
                Ok(failures) => self.failures = failures,
                Err(TryRecvError::Empty) => return &self.failures,
                Err(TryRecvError::Disconnected) => {
                    self.failures = vec!["The thread that polls the forge crashed.".to_owned()];
                    return &self.failures;
                }
            }
        }
    }
}

struct Poller {
    forge: ForgeRemote,
    /// The panel's clone, and its remote with the gate.
    clone: Repo,
    home: String,
    /// The members whose keys the panel has.
    own: Vec<MemberName>,
    context: Context,
    /// What the names of the ledger's refs begin with.
    prefix: String,
    /// The mirror's `poll_interval`.
    mirror_interval: Duration,
    /// The last listing that has left nothing to do.
    settled: Option<BTreeMap<String, Oid>>,
    is_busy: bool,
    tidied_at: Option<Instant>,
    refusals: Vec<String>,
}

impl Poller {
    fn run(mut self, stopped: &Receiver<()>, reports: &Sender<Vec<String>>, alarm: &Alarm) {
        let mut reported = Vec::new();
        let mut failed_polls = 0;
        loop {
            let polled = self.poll();
            if let Err(error) = &polled {
                // The mirror reaches the same forge, and reports its outages.
                tracing::info!(%error, "the lanes on the forge were not read");
            }
            failed_polls = if polled.is_ok() { 0 } else { failed_polls + 1 };
            if matches!(polled, Ok(true)) || reported != self.refusals {
                reported.clone_from(&self.refusals);
                // Only a panel that has ended no longer listens.
                let _ = reports.send(reported.clone());
                alarm();
            }
            let pause = pause(self.is_busy, failed_polls, self.mirror_interval);
            if stopped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                return;
            }
        }
    }

    /// Returns whether the gate has taken something.
    fn poll(&mut self) -> Result<bool> {
        let listed = self.forge.poll(&self.prefix)?;
        if self.settled.as_ref() == Some(&listed) {
            return Ok(false);
        }
        let session = Session::open(self.clone.clone(), &self.context)?;
        self.is_busy = !session.open_proposals(1)?.shown.is_empty();
        let outcome = Intake::new(session, &self.forge, &self.home, &listed)?.run(&self.own)?;
        self.is_busy |= outcome.has_relayed;
        self.refusals = outcome.refusals;
        let mut is_settled = !outcome.must_repeat;
        if !outcome.deletions.is_empty() {
            // Deletions share the forge's limit of pushes with the mirror, so they are rare.
            if self
                .tidied_at
                .is_none_or(|at| at.elapsed() >= self.mirror_interval)
            {
                let pushed = self.forge.push(&outcome.deletions);
                if pushed != Err(MirrorCondition::Pending) {
                    self.tidied_at = Some(Instant::now());
                }
                if let Err(condition) = pushed {
                    tracing::info!(?condition, "refs on the forge were not deleted");
                }
            }
            is_settled = false;
        }
        self.settled = is_settled.then_some(listed);
        Ok(outcome.has_relayed)
    }
}

/// Returns the pause before the next poll. It doubles with each failure in a row, and is never
/// longer than that of the mirror.
fn pause(is_busy: bool, failed_polls: u32, mirror_interval: Duration) -> Duration {
    let usual = if is_busy { BUSY } else { IDLE };
    let factor = 2_u32.saturating_pow(failed_polls);
    usual.saturating_mul(factor).min(mirror_interval)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_are_quick_while_a_change_is_open_and_slow_down_in_an_outage() {
        let mirror = Duration::from_secs(300);
        let seconds = [0, 1, 2, 5, 99].map(|failed| pause(true, failed, mirror).as_secs());
        assert_eq!(seconds, [15, 30, 60, 300, 300]);
        assert_eq!(pause(false, 0, mirror).as_secs(), 60);
        assert_eq!(pause(false, 0, Duration::from_secs(1)).as_secs(), 1);
    }
}
