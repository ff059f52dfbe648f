//! The one state machine that decides what a panel does next with its forge.
//!
//! It has no thread, clock or repository. Its caller runs the tasks, and returns their reports.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_forge::Kind;
use git_quorum_team::{Code, Error, Result};

use super::condition::MirrorCondition;
use super::direct::mirror::{Mirror, MirrorClone};
use super::publication::{Offer, Publication};
use super::publishing::{Publishing, Reception};
use super::relay::Relay;
use super::requests::tracker::{RequestClone, RequestTracker};
use super::requests::{RequestSettings, SigningPlan};
use super::schedule::{Contact, Pace, Schedule};
use super::settings::MirrorSettings;
use super::task::{Report, Task};
use crate::service::state::Rival;

/// A panel's clone and files: real ones, or models in the simulator.
pub(crate) trait PanelClone: MirrorClone + RequestClone {
    /// Returns the protected branch that the settings mean.
    fn branch(&self) -> Result<RefName>;

    /// Returns what the forge should have of the ledger.
    fn publication(&mut self) -> Result<&Publication>;
}

/// What the settings of a panel say about its forge.
#[derive(Clone)]
pub(crate) struct DriverSettings {
    pub mirror: MirrorSettings,
    pub requests: Option<RequestSettings>,
    /// The members whose keys the panel has.
    pub members: Vec<MemberName>,
}

/// The panel at one step.
pub(crate) struct Step<'a> {
    pub tally: &'a Tally,
    /// The proposals that a reviewer is reading.
    pub reading: BTreeSet<EntryId>,
    /// Milliseconds since 1970.
    pub now: i64,
}

/// What the panel does after a step.
#[derive(Default)]
pub(crate) struct Effects {
    pub signing: SigningPlan,
    pub task: Option<Task>,
    /// What has failed in this step, and what still fails.
    pub errors: Vec<Error>,
}

enum Mode {
    /// The branch has not been read, or does not exist yet. Reviews go on meanwhile.
    Unknown,
    Direct(Box<Mirror>),
    Requests(Box<RequestTracker>),
}

/// The running task that may write to the forge.
struct Writing {
    since: i64,
    /// `None` for a deletion.
    offer: Option<Offer>,
}

pub(crate) struct Driver {
    settings: DriverSettings,
    schedule: Schedule,
    mode: Mode,
    publishing: Publishing,
    /// `None` unless members can push to the forge.
    relay: Option<Relay>,
    writing: Option<Writing>,
}

impl Driver {
    /// Without a gate, nothing would take the lanes of others, so there is no relay.
    pub(crate) fn new(settings: DriverSettings, has_gate: bool) -> Self {
        let mirror = &settings.mirror;
        let mut schedule = Schedule::new(mirror.poll_interval(), mirror.push_interval());
        if let Some(requests) = &settings.requests
            && requests.forge.kind == Kind::GitHub
        {
            schedule.limit_writes();
        }
        let has_relay = has_gate && mirror.publish_ledger && !mirror.paused;
        Self {
            settings,
            schedule,
            mode: Mode::Unknown,
            publishing: Publishing::default(),
            relay: has_relay.then(Relay::default),
            writing: None,
        }
    }

    /// Compares the ledger with what the forge showed last, and begins a task if one is due.
    pub(crate) fn step(&mut self, clone: &mut impl PanelClone, step: Step<'_>) -> Effects {
        let now = step.now;
        let mut effects = Effects::default();
        self.prepare_relay(step.tally);
        // A visit is due despite these errors, because it may fetch what is missing.
        match self.update_mode(clone, step) {
            Ok(signing) => effects.signing = signing,
            Err(error) => effects.errors.push(error),
        }
        if self.settings.mirror.publish_ledger {
            match clone.publication() {
                Ok(publication) => self.publishing.set(publication, now),
                Err(error) => {
                    // The last one may have commits that a rewrite has removed since.
                    self.publishing.set(&Publication::default(), now);
                    effects.errors.push(error);
                }
            }
        }
        effects.task = self.begin_writing(now);
        if let Err(error) = self.save(clone, now) {
            effects.errors.push(error);
            // A push that no file remembers could be repeated after a removal.
            if effects.task.take().is_some() {
                self.finish(Report::Aborted, now);
            }
        }
        if let Some(requests) = self.requests() {
            effects
                .errors
                .extend(requests.failures(&self.schedule, now));
        }
        for why in self.relay.iter().flat_map(|it| &it.findings.refusals) {
            effects.errors.push(Error::new(Code::Refused, why));
        }
        effects
    }

    /// Tells the relay what to poll for. Each step does that, but the first poll comes earlier.
    pub(crate) fn prepare_relay(&mut self, tally: &Tally) {
        if let Some(relay) = &mut self.relay {
            relay.choose_branches(tally);
        }
    }

    /// Begins a poll of the relay if one is due. It needs no step, so it goes on while steps fail.
    pub(crate) fn begin_relay(&mut self, now: i64) -> Option<Task> {
        if self.until_relay(now) != Some(Duration::ZERO) {
            return None;
        }
        Some(Task::Relay(self.relay.as_mut()?.begin_poll()))
    }

    /// Takes the report of a task. A step should follow.
    pub(crate) fn finish(&mut self, report: Report, now: i64) {
        match report {
            Report::Mirror(report) => {
                if let Mode::Direct(mirror) = &mut self.mode {
                    mirror.record(&report, &mut self.schedule);
                }
                self.end_visit(report.contact, report.reception, now);
            }
            Report::Requests(report) => {
                if let Mode::Requests(requests) = &mut self.mode {
                    requests.record(report.observed, report.reception.as_ref(), now);
                }
                if let Some(relay) = &mut self.relay
                    && let Some(listed) = report.listed
                {
                    relay.end_visit(listed);
                }
                self.end_visit(report.contact, report.reception, now);
            }
            Report::Aborted => {
                let contact = Contact {
                    has_failed: true,
                    has_pushed: true,
                    writes: 0,
                };
                self.end_visit(contact, None, now);
            }
            Report::Delete(pushed) => {
                self.writing = None;
                self.schedule.record_push(now);
                if pushed != Err(MirrorCondition::Pending) {
                    self.schedule.record_deletion(now);
                }
                if let Err(condition) = pushed {
                    tracing::info!(?condition, "refs on the forge were not deleted");
                }
            }
            Report::Relay(polled) => {
                if let Some(relay) = &mut self.relay {
                    relay.record(polled, &mut self.schedule, now);
                }
            }
        }
    }

    /// Returns the time until a step would begin a task. `None` if no timer leads to one.
    pub(crate) fn until_step(&self, now: i64) -> Option<Duration> {
        if self.writing.is_some() {
            return None;
        }
        let pauses = [self.until_visit(now), self.until_deletion(now)];
        pauses.into_iter().flatten().min()
    }

    /// The same for [`Driver::begin_relay`].
    pub(crate) fn until_relay(&self, now: i64) -> Option<Duration> {
        let pace = self.requests().map_or(Pace::Idle, |it| it.pace(now));
        self.relay.as_ref()?.pause(&self.schedule, pace, now)
    }

    /// Brings the next poll forward.
    pub(crate) fn poll_soon(&mut self) {
        self.schedule.poll_soon();
    }

    /// Returns `None` unless the branch is in pull-request mode.
    pub(crate) fn requests(&self) -> Option<&RequestTracker> {
        match &self.mode {
            Mode::Requests(requests) => Some(requests),
            Mode::Unknown | Mode::Direct(_) => None,
        }
    }

    /// Returns an entry that another copy of the panel has signed. The panel must stop then.
    pub(crate) fn rival(&self) -> Option<&Rival> {
        self.relay.as_ref()?.findings.rival.as_ref()
    }

    /// Returns the ledgers on the forge that claim to continue this one.
    pub(crate) fn rival_ledgers(&self) -> Vec<EntryId> {
        self.relay
            .as_ref()
            .map_or_else(Vec::new, |it| it.findings.rival_ledgers.clone())
    }

    /// Says what keeps all changes from the forge. `None` if nothing is known to.
    pub(crate) fn outage(&self) -> Option<String> {
        match &self.mode {
            Mode::Unknown => None,
            Mode::Direct(mirror) => mirror.denial(),
            Mode::Requests(_) if self.settings.mirror.paused => {
                Some("The mirror is paused, so the panel reads no pull request.".to_owned())
            }
            Mode::Requests(requests) => requests.outage().map(|it| it.message.clone()),
        }
    }

    /// Says which proposed commits the forge refuses.
    pub(crate) fn unpublished(&self) -> Option<String> {
        self.publishing.describe_refused()
    }

    fn update_mode(&mut self, clone: &mut impl PanelClone, step: Step<'_>) -> Result<SigningPlan> {
        // A mirror stays, because it must learn what its running visit has pushed. It meets the same
        // error itself.
        if let Err(error) = self.choose_mode(clone, &step)
            && !matches!(self.mode, Mode::Direct(_))
        {
            self.mode = Mode::Unknown;
            return Err(error);
        }
        match &mut self.mode {
            Mode::Unknown => {}
            Mode::Direct(mirror) => mirror.update(clone, step.tally, &mut self.schedule, step.now),
            Mode::Requests(requests) => {
                requests.set_has_lanes(
                    self.relay
                        .as_ref()
                        .is_some_and(|it| it.is_current(step.now)),
                );
                return requests.update(clone, step.tally, step.reading, step.now);
            }
        }
        Ok(SigningPlan::default())
    }

    /// Follows the charter, which can change the mode while the panel runs.
    fn choose_mode(&mut self, clone: &mut impl PanelClone, step: &Step<'_>) -> Result<()> {
        let settings = &self.settings;
        if let Some(table) = &settings.requests
            && step.tally.period(&clone.branch()?).is_some()
        {
            let periods = step.tally.periods();
            if self.requests().is_none_or(|it| it.periods != periods) {
                let proposer = &settings.mirror.member;
                let requests = RequestTracker::new(table, periods, proposer, &settings.members);
                self.mode = Mode::Requests(Box::new(requests));
                self.schedule.begin_mode();
            }
        } else if !matches!(self.mode, Mode::Direct(_)) {
            let mirror = Mirror::open(clone, &settings.mirror, &mut self.schedule, step.now)?;
            self.mode = Mode::Direct(Box::new(mirror));
            self.schedule.begin_mode();
        }
        Ok(())
    }

    fn poll_interval(&self, now: i64) -> Duration {
        match self.requests() {
            Some(requests) => requests.poll_interval(now),
            None => self.settings.mirror.poll_interval(),
        }
    }

    fn until_visit(&self, now: i64) -> Option<Duration> {
        let schedule = &self.schedule;
        let work = match &self.mode {
            _ if self.settings.mirror.paused => return None,
            Mode::Unknown => return None,
            Mode::Direct(mirror) if !mirror.is_decided() => return None,
            Mode::Direct(mirror) => mirror.until_work(schedule, &self.publishing, now),
            Mode::Requests(requests) => requests.until_work(schedule, &self.publishing, now),
        };
        Some(schedule.until_visit(self.poll_interval(now), work, now))
    }

    fn until_deletion(&self, now: i64) -> Option<Duration> {
        if self.relay.as_ref()?.findings.deletions.is_empty() {
            return None;
        }
        Some(self.schedule.until_deletion(now))
    }

    fn begin_writing(&mut self, now: i64) -> Option<Task> {
        if self.until_step(now) != Some(Duration::ZERO) {
            return None;
        }
        // Deletions go first. They are rare, and a busy panel would never get to them.
        if self.until_deletion(now) == Some(Duration::ZERO) {
            let deletions = std::mem::take(&mut self.relay.as_mut()?.findings.deletions);
            self.writing = Some(Writing {
                since: now,
                offer: None,
            });
            return Some(Task::Delete(deletions));
        }
        let is_poll = self.schedule.begin_visit(self.poll_interval(now), now);
        if matches!(&self.mode, Mode::Direct(mirror) if !mirror.is_delivered()) {
            self.publishing.put_trial_off();
        }
        let offer = self.publishing.offer(&self.schedule, now);
        let task = match &mut self.mode {
            Mode::Unknown => return None,
            Mode::Direct(mirror) => Task::Mirror(Box::new(mirror.begin_visit(&offer))),
            Mode::Requests(requests) => {
                if let Some(relay) = &mut self.relay {
                    relay.begin_visit();
                }
                let visit = requests.begin_visit(&self.schedule, &offer, is_poll, now);
                Task::Requests(Box::new(visit))
            }
        };
        self.writing = Some(Writing {
            since: now,
            offer: Some(offer),
        });
        Some(task)
    }

    fn end_visit(&mut self, contact: Contact, reception: Option<Reception>, now: i64) {
        self.schedule.end_visit(contact, now);
        let offer = self.writing.take().and_then(|it| it.offer);
        if let (Some(offer), Some(reception)) = (offer, reception) {
            self.publishing
                .record(&offer, reception, &mut self.schedule, now);
        }
    }

    /// Writes what the next process must know. Pull-request mode needs no file.
    fn save(&mut self, clone: &mut impl PanelClone, now: i64) -> Result<()> {
        let pause = self.until_step(now);
        let last_push = match &self.writing {
            // The task may push, and a crash would hide that.
            Some(writing) => Some(writing.since),
            None => self.schedule.last_push(),
        };
        match &mut self.mode {
            Mode::Direct(mirror) => mirror.save(clone, last_push, pause),
            Mode::Unknown | Mode::Requests(_) => Ok(()),
        }
    }
}
