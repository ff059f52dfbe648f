//! Polls the forge for what members have pushed there
//! ([ADR 0025](../../../docs/internals/adr/0025-members-on-the-forge.md)).
//!
//! The relay has a thread of its own in both modes. It wakes the panel only if it has news, and a
//! poll that finds none reads nothing but one listing.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, TryRecvError, channel};
use std::time::{Duration, Instant};

use super::condition::MirrorCondition;
use super::intake::Intake;
use super::pace::PushPace;
use super::remote::ForgeRemote;
use super::settings::MirrorSettings;
use crate::charter::MemberName;
use crate::client::runtime::jobs::Alarm;
use crate::client::session::Session;
use crate::client::{Context, Result, choose_remote};
use crate::id::Oid;
use crate::repo::Repo;
use crate::service::state::Rival;

/// The pauses between two polls while a change is open, and otherwise.
const BUSY: Duration = Duration::from_secs(15);
const IDLE: Duration = Duration::from_secs(60);

/// How long a panel that opens waits for the first poll. A silent forge must not stop it.
const FIRST_POLL: Duration = Duration::from_secs(5);

/// The least pause between two deletions, in push intervals. A forge may refuse them for ever, and
/// the mirror needs its turn.
const TIDY_PUSHES: u32 = 3;

/// What the thread has found.
#[derive(Clone, Default, PartialEq, Eq)]
struct Findings {
    /// Why entries of members do not reach the panel.
    failures: Vec<String>,
    rival: Option<Rival>,
}

/// The relay as a running panel sees it. Its thread ends when this is dropped.
pub(crate) struct Relay {
    _stop: Sender<()>,
    reports: Receiver<Findings>,
    findings: Findings,
}

impl Relay {
    /// Starts the relay. Returns `None` unless the forge gets the ledger, which members need there.
    ///
    /// `home` is the panel's remote, if its settings name one, and `own` are its members. `alarm` is
    /// called when the gate has taken entries, or when the findings have changed.
    ///
    /// Waits briefly for the first poll, so that an old copy of a panel finds its rival before it
    /// signs.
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
        let least_pause = settings.push_interval().saturating_mul(TIDY_PUSHES);
        let poller = Poller {
            forge: ForgeRemote::new(&session.repo.polling(), settings)?.paced(pace),
            clone: session.repo.clone(),
            home,
            own,
            context: context.clone(),
            prefix: session.loaded.refs.prefix().to_owned(),
            mirror_interval: settings.poll_interval(),
            tidy_interval: settings.poll_interval().max(least_pause),
            settled: None,
            is_busy: false,
            tidied_at: None,
            findings: Findings::default(),
        };
        let (stop, stopped) = channel();
        let (sender, reports) = channel();
        std::thread::spawn(move || poller.run(&stopped, &sender, &alarm));
        // A later report arrives like any other.
        let findings = reports.recv_timeout(FIRST_POLL).unwrap_or_default();
        Ok(Some(Self {
            _stop: stop,
            reports,
            findings,
        }))
    }

    /// Takes the thread's reports.
    pub fn collect_reports(&mut self) {
        loop {
            match self.reports.try_recv() {
                Ok(findings) => self.findings = findings,
                Err(TryRecvError::Empty) => return,
                Err(TryRecvError::Disconnected) => {
                    let crash = "The thread that polls the forge crashed.";
                    self.findings.failures = vec![crash.to_owned()];
                    return;
                }
            }
        }
    }

    /// Returns why entries of members do not reach the panel.
    pub fn failures(&self) -> &[String] {
        &self.findings.failures
    }

    /// Returns an entry that another copy of the panel has signed. The polls end with it.
    pub fn rival(&self) -> Option<&Rival> {
        self.findings.rival.as_ref()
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
    /// The pause between two pushes of deletions.
    tidy_interval: Duration,
    /// The last listing that has left nothing to do.
    settled: Option<BTreeMap<String, Oid>>,
    is_busy: bool,
    tidied_at: Option<Instant>,
    findings: Findings,
}

impl Poller {
    fn run(mut self, stopped: &Receiver<()>, reports: &Sender<Findings>, alarm: &Alarm) {
        let mut reported = None;
        let mut failed_polls = 0;
        loop {
            let polled = self.poll();
            if let Err(error) = &polled {
                // The mirror reaches the same forge, and reports its outages.
                tracing::info!(%error, "the lanes on the forge were not read");
            }
            failed_polls = if polled.is_ok() { 0 } else { failed_polls + 1 };
            if matches!(polled, Ok(true)) || reported.as_ref() != Some(&self.findings) {
                reported = Some(self.findings.clone());
                // Only a panel that has ended no longer listens.
                let _ = reports.send(self.findings.clone());
                alarm();
            }
            if self.findings.rival.is_some() {
                return;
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
        self.findings.failures = outcome.refusals;
        if let Some(rival) = outcome.rival
            && !self.is_at_home(&rival)?
        {
            self.findings.rival = Some(rival);
            return Ok(false);
        }
        let mut is_settled = !outcome.must_repeat;
        if !outcome.deletions.is_empty() {
            // Deletions share the forge's limit of pushes with the mirror, so they are rare.
            if self
                .tidied_at
                .is_none_or(|at| at.elapsed() >= self.tidy_interval)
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

    /// Returns whether only the panel's clone lacks an entry. A rival stops the panel for good, so
    /// a damaged clone must not pass for one.
    fn is_at_home(&self, rival: &Rival) -> Result<bool> {
        let mut session = Session::open(self.clone.clone(), &self.context)?;
        session.fetch(&self.home)?;
        Ok(session.loaded.tally.dag().find(rival.entry).is_some())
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
