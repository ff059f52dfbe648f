//! Keeps the state of a mirror up to date, and starts its visits and merges.

use std::path::PathBuf;
use std::sync::mpsc::{Receiver, TryRecvError};
use std::time::Duration;

use super::landed::{LandedBranch, refuse_forge_branch};
use super::merge::ForgeMerger;
use super::removal::ForgeMemory;
use super::state::{MirrorState, RecentMerge};
use super::visit::{SyncResult, Visit, VisitReport, contains};
use crate::backoff::time_between;
use crate::client::runtime::events::{Event, EventKind};
use crate::client::runtime::jobs::Alarm;
use crate::client::session::Session;
use crate::client::{Context, Error, NextStep, Result, WriteOptions};
use crate::id::Oid;
use crate::service::forge::condition::MirrorCondition;
use crate::service::forge::pace::PushPace;
use crate::service::forge::publish::{Publication, Publisher};
use crate::service::forge::remote::ForgeRemote;
use crate::service::forge::schedule::Schedule;
use crate::service::forge::settings::MirrorSettings;
use crate::service::state::StateFile;
use crate::time::rfc3339_of_millis;

/// The setting of the panel's clone which shows that its mirror has had a memory.
const HAS_RUN_KEY: &str = "quorum.mirrored";

/// For how long the state names a merge of foreign commits.
const RECENT: Duration = Duration::from_secs(24 * 3600);

/// The longest delay of a push that an author still waits for.
const SHORT_DELAY: Duration = Duration::from_secs(2);

/// What a mirror is made of.
#[derive(Clone)]
pub(crate) struct Setup<'a> {
    pub settings: MirrorSettings,
    /// The directory of the panel.
    pub directory: PathBuf,
    pub context: &'a Context,
    /// How the member of the mirror writes.
    pub options: WriteOptions,
    pub pace: PushPace,
}

/// A mirror whose branch is known.
pub(crate) struct Tracker<'a> {
    setup: Setup<'a>,
    forge: ForgeRemote,
    merger: ForgeMerger<'a>,
    pub schedule: Schedule,
    landed: LandedBranch,
    publisher: Publisher,
    /// What the last visit was to publish.
    offered: Publication,
    /// How many entries the ledger had when `landed` was read.
    entries: usize,
    state: MirrorState,
    /// The state as the file has it.
    saved: MirrorState,
    visit: Option<Receiver<VisitReport>>,
    /// The commit that had landed when the last visit began.
    visited: Option<Oid>,
    /// The last landed commit that the panel may have pushed. Without its memory, it pushes none.
    maybe_pushed: Oid,
    /// Whether the forge has refused the last push.
    was_refused: bool,
    /// The foreign commit at which the last visit found the branch.
    foreign: Option<Oid>,
}

impl<'a> Tracker<'a> {
    /// Takes up the state in the panel's directory.
    pub fn open(setup: &Setup<'a>, session: &Session) -> Result<Self> {
        let (settings, directory, context) = (&setup.settings, &setup.directory, setup.context);
        let landed = LandedBranch::read(session, settings)?;
        let earlier = MirrorState::stored(directory)?;
        let has_run = session.repo.local_config(HAS_RUN_KEY)?.is_some();
        let is_damaged = StateFile::MIRROR.path(directory).exists();
        let memory = match &earlier {
            Some(earlier) => earlier.memory_of(&settings.url, &landed.branch),
            None if has_run || is_damaged || session.succession()?.is_some() => ForgeMemory::Lost,
            None => ForgeMemory::Empty,
        };
        // Another address may lead to the same forge.
        let last_push = earlier.as_ref().and_then(|it| it.last_push);
        let saved = earlier.filter(|it| it.url == settings.url && it.branch == landed.branch);
        let mut state = saved.unwrap_or_else(|| MirrorState {
            url: settings.url.clone(),
            branch: landed.branch.clone(),
            landed: landed.commit,
            condition: MirrorCondition::Pending,
            since: rfc3339_of_millis(context.clock.now()),
            mirrored: None,
            memory: None,
            last_push,
            is_push_delayed: false,
            recent_merge: None,
        });
        state.memory = Some(memory);
        state.write(directory)?;
        if !has_run {
            session.repo.set_config(HAS_RUN_KEY, "true")?;
        }
        let (polls, pushes) = (settings.poll_interval(), settings.push_interval());
        Ok(Self {
            setup: setup.clone(),
            forge: ForgeRemote::new(&session.repo, settings)?.paced(&setup.pace),
            merger: ForgeMerger::new(context, settings.member.clone(), setup.options.clone()),
            schedule: Schedule::new(polls, pushes, last_push),
            maybe_pushed: landed.commit,
            landed,
            publisher: Publisher::default(),
            offered: Publication::default(),
            entries: 0,
            was_refused: matches!(state.condition, MirrorCondition::Refused { .. }),
            saved: state.clone(),
            state,
            visit: None,
            visited: None,
            foreign: None,
        })
    }

    /// Does what is due, and publishes a new condition with the owner's next step. `alarm`
    /// wakes the panel when a visit ends.
    pub fn step(
        &mut self,
        session: &Session,
        alarm: &Alarm,
        publish: impl FnOnce(Event, Option<NextStep>),
    ) -> Result<()> {
        let (before, now) = (self.state.condition.clone(), self.setup.context.clock.now());
        if let Err(error) = self.update(session, now) {
            let words = error.to_string();
            self.state.condition = MirrorCondition::Failed { words };
            // A merge that the gate refuses leaves entries behind, so it is repeated seldom.
            if self.schedule.may_push(now) {
                self.schedule.refuse(now);
            }
        }
        if self.state.condition.is_news_after(&before) {
            self.state.since = rfc3339_of_millis(now);
            if let MirrorCondition::Merging { change, .. } = self.state.condition {
                self.state.recent_merge = Some(RecentMerge { change, time: now });
            }
            // The event comes before the file. So a crash can repeat it, and cannot lose it.
            if let Some(event) = self.event(session) {
                publish(event, self.state.next_step());
            }
        }
        let recent = &mut self.state.recent_merge;
        recent.take_if(|it| time_between(it.time, now) > RECENT);
        // Only a forge that gets pushes needs a visit for new entries.
        if self.state.condition == MirrorCondition::Current
            && self.offered != *self.publisher.publication()
        {
            self.schedule.entries_since.get_or_insert(now);
        }
        let pause = self.pause();
        let is_due = pause.is_some_and(|pause| pause.is_zero());
        self.state.is_push_delayed = self.state.condition == MirrorCondition::Pending
            && pause.is_some_and(|pause| pause > SHORT_DELAY);
        if is_due {
            // The visit may push, and a crash would hide that from the next process.
            self.state.last_push = Some(now);
        } else if self.visit.is_none() {
            self.state.last_push = self.schedule.last_push;
        }
        if let Err(error) = self.save() {
            // A push that no file remembers could be repeated after a removal.
            if is_due {
                self.schedule.fail(now);
            }
            return Err(error);
        }
        if is_due {
            if self.state.memory != Some(ForgeMemory::Lost) {
                self.maybe_pushed = self.landed.commit;
            }
            self.offered = self.publisher.publication().clone();
            self.schedule.entries_since = None;
            self.visit = Some(self.next_visit(now).start(alarm.clone()));
        }
        Ok(())
    }

    /// Returns how long it takes until the next visit is due. `None` if no timer leads to one.
    pub fn pause(&self) -> Option<Duration> {
        if self.setup.settings.paused || !self.landed.is_decided || self.visit.is_some() {
            return None;
        }
        let has_news = self.visited != Some(self.landed.commit);
        let now = self.setup.context.clock.now();
        Some(self.schedule.until_visit(now, has_news))
    }

    /// Brings the state up to date with the ledger, and with a visit that has ended.
    fn update(&mut self, session: &Session, now: i64) -> Result<()> {
        let report = self.take_report()?;
        let mut has_news = report.is_some();
        if let Some(report) = report {
            self.record(session, report, now)?;
        }
        has_news |= self.read_ledger(session)?;
        if self.setup.settings.publish_ledger && !session.is_fetch_incomplete() {
            self.publisher.update(session)?;
        }
        if self.setup.settings.paused {
            self.state.condition = MirrorCondition::Paused;
        } else if !self.landed.is_decided {
            (self.state.condition, self.visited) = (MirrorCondition::Undecided, None);
        } else if let Some(forge) = self.foreign {
            if has_news {
                self.merge(session, forge, now)?;
            }
        } else if self.is_outdated() {
            self.state.condition = MirrorCondition::Pending;
        }
        Ok(())
    }

    /// Reads what has landed, if the ledger or the branch has changed. Returns whether one has.
    fn read_ledger(&mut self, session: &Session) -> Result<bool> {
        if let Err(error) = refuse_forge_branch(session, &self.landed.branch) {
            // No visit may push the value that had landed before the mode changed.
            self.landed.is_decided = false;
            return Err(error);
        }
        let entries = session.loaded.tally.dag().entries().len();
        let value = session.ref_value(self.landed.branch.as_str())?;
        let is_unchanged = entries == self.entries && value == Some(self.landed.commit);
        // Without all entries, nobody can say whether the value of the branch is decided.
        if is_unchanged || session.is_fetch_incomplete() {
            return Ok(false);
        }
        let landed = LandedBranch::read(session, &self.setup.settings)?;
        if landed.commit != self.landed.commit && self.state.is_only_ledger_refused() {
            // The forge has nothing against the branch.
            self.state.condition = MirrorCondition::Pending;
            self.schedule.forget_refusals();
        }
        self.landed = landed;
        (self.state.landed, self.entries) = (self.landed.commit, entries);
        Ok(true)
    }

    /// Returns whether the condition no longer holds, although no visit has said so.
    fn is_outdated(&self) -> bool {
        match self.state.condition {
            MirrorCondition::Current => self.state.mirrored != Some(self.landed.commit),
            MirrorCondition::Paused | MirrorCondition::Off | MirrorCondition::Undecided => true,
            _ => false,
        }
    }

    fn take_report(&mut self) -> Result<Option<VisitReport>> {
        let received = match self.visit.as_ref().map(Receiver::try_recv) {
            None | Some(Err(TryRecvError::Empty)) => return Ok(None),
            Some(received) => received,
        };
        self.visit = None;
        let crashed = |_| Error::internal("The visit to the forge crashed.");
        received.map(Some).map_err(crashed)
    }

    fn record(&mut self, session: &Session, report: VisitReport, now: i64) -> Result<()> {
        (self.visited, self.foreign) = (Some(report.landed), None);
        self.state.mirrored = report.mirrored.or(self.state.mirrored);
        self.state.memory = Some(report.memory);
        if report.has_pushed {
            self.schedule.last_push = Some(now);
            self.was_refused = matches!(
                report.result,
                SyncResult::Stuck(MirrorCondition::Refused { .. })
            );
        }
        match report.result {
            SyncResult::Current => {
                self.schedule.look(now);
                self.merger.withdraw(session)?;
                self.schedule.forget_refusals();
                self.was_refused = false;
                self.state.condition = MirrorCondition::Current;
            }
            SyncResult::Behind => self.schedule.look(now),
            SyncResult::Foreign(forge) => {
                self.schedule.look(now);
                self.foreign = Some(forge);
            }
            SyncResult::AcceptsAgain | SyncResult::Stuck(MirrorCondition::Pending) => {
                self.schedule.succeed(now);
                (self.state.condition, self.visited) = (MirrorCondition::Pending, None);
            }
            SyncResult::Stuck(condition) => {
                match condition {
                    MirrorCondition::Refused { .. } => self.schedule.refuse(now),
                    _ if condition.words().is_some() => self.schedule.fail(now),
                    _ => self.schedule.succeed(now),
                }
                self.state.condition = condition;
            }
        }
        Ok(())
    }

    fn merge(&mut self, session: &Session, forge: Oid, now: i64) -> Result<()> {
        let has_failed = matches!(self.state.condition, MirrorCondition::Failed { .. });
        if contains(session.loaded.objects(), self.landed.commit, forge)? {
            (self.state.condition, self.foreign) = (MirrorCondition::Pending, None);
        } else if !has_failed || self.schedule.may_push(now) {
            self.state.condition = self.merger.advance(session, &self.landed, forge)?;
            self.schedule.forget_refusals();
        }
        Ok(())
    }

    fn next_visit(&self, now: i64) -> Visit {
        Visit {
            forge: self.forge.clone(),
            landed: self.landed.clone(),
            publication: self.offered.clone().with_landed(self.landed.commit),
            memory: self.state.memory.unwrap_or(ForgeMemory::Lost),
            maybe_pushed: self.maybe_pushed,
            fetched: self.foreign,
            may_push: self.schedule.may_push(now),
            was_refused: self.was_refused,
        }
    }

    /// Returns the event that announces the condition. A push that is due is no news.
    fn event(&self, session: &Session) -> Option<Event> {
        let reason = self.state.describe();
        Some(match self.state.condition {
            MirrorCondition::Pending => return None,
            MirrorCondition::Current => Event::of_remote(EventKind::Mirrored, reason),
            MirrorCondition::Merging { change, .. } => {
                Event::of_proposal(session, change, EventKind::Diverged, reason)
            }
            MirrorCondition::MergeRejected { change, .. } => {
                Event::of_proposal(session, change, EventKind::Unmirrored, reason)
            }
            _ => Event::of_remote(EventKind::Unmirrored, reason),
        })
    }

    fn save(&mut self) -> Result<()> {
        if self.saved != self.state {
            self.state.write(&self.setup.directory)?;
            self.saved = self.state.clone();
        }
        Ok(())
    }
}
