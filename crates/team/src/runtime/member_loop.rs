//! The one loop of a member: ticks in a clone, and sleeps between them.
//!
//! A sleeping loop reads the times of a few directories ten times a second. So it notices a local
//! remote, or another command in its clone, without a request.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Slot, Tally, Waiting};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{LedgerStamps, shown_refs};
use git_quorum_repository::time::rfc3339_of_millis;
use schemars::JsonSchema;
use serde::Serialize;

use super::events::Event;
use super::jobs::{CheckNews, Checker};
use super::landing::{Lander, needs_repair};
use super::old_logs::drop_old_logs;
use super::own_watcher::{OwnWatcher, Syncer};
use super::shared_polls::SharedPolls;
use super::subscription::Subscription;
use super::tick::{Node, Tick, Ticker};
use crate::changes::proposing::stacking::propose_stacked;
use crate::changes::standing::private_stack::stacked_changes;
use crate::changes::versions::open::open_changes;
use crate::changes::workspace::commits::changes_below;
use crate::error::{Error, Result};
use crate::session::author::Author;
use crate::session::participant::Participant;
use crate::session::settings::configured_member;
use crate::session::wait_mark::WaitMark;
use crate::session::watch_mark::given_up_path;
use crate::session::{Session, backend, choose_remote};
use crate::{Code, Context, GitRemote, Identity, MemberClone, Note, Retry, WriteOptions, Writer};

/// How often a sleeping loop looks at its jobs, and at the times of files on this machine: after an
/// eighth of the time that it has slept, within these limits. Most news follows other news closely.
const GLANCE: (Duration, Duration) = (Duration::from_millis(10), Duration::from_millis(100));

/// After a sleep of this length, the loop looks only this often.
const IDLE_GLANCE: (Duration, Duration) = (Duration::from_secs(10), Duration::from_millis(500));

/// The shortest sleep between two ticks.
pub const SHORTEST: Duration = Duration::from_millis(20);

/// The shortest pause between two polls of an author after a failure.
const SHORTEST_POLL: Duration = Duration::from_secs(1);

/// How often a subscriber fetches without news, in case a wake-up was lost.
const SLOW_POLL: Duration = Duration::from_secs(60);

/// How often a subscriber looks whether its request has ended.
const REQUEST_GLANCE: Duration = Duration::from_millis(50);

/// How long a tick may take even if the caller's time is over. So `--timeout 0` syncs once.
pub(super) const SHORTEST_DEADLINE: Duration = Duration::from_secs(5);

/// A member without a vote rests as long as its tick took for each other open change, but at most
/// this many times, and at most this long.
///
/// Why: on a busy ledger each entry wakes every waiting author. On one machine their ticks would
/// slow the voters down, so that ever more authors wait.
const REST: (usize, Duration) = (15, Duration::from_secs(5));

/// The longest pause of a watcher after a failure. So changes land within a minute after an outage.
pub const WATCHER_BACKOFF: Duration = Duration::from_secs(30);

/// Syncs that failed in a row.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Outage {
    /// When the first one of this wait failed.
    pub since: String,
    /// Why the last one failed.
    pub reason: String,
}

/// What a loop does beside syncs, votes and renewals.
#[derive(Default)]
pub struct LoopOptions {
    /// The longest pause between two polls of the remote.
    pub interval: Duration,
    /// When the time is over. `None` means never.
    pub timeout: Option<Duration>,
    /// Lands decisions.
    pub lander: Option<Lander>,
    /// Runs the checks that are due.
    pub checker: Option<Checker>,
    /// The loop only reads while this watcher does its work.
    pub own_watcher: Option<OwnWatcher>,
    /// Whether the loop signs nothing, even in the clone of a member.
    pub is_observer: bool,
    /// Whether the command has just fetched and pushed, so that a subscriber's first tick need not.
    pub has_synced: bool,
    /// Whether the next tick is due without a sleep.
    pub ticks_at_once: bool,
    /// Whether the loop outlasts every failure but the end of its member, as a watcher does.
    pub persists: bool,
    /// The polls of the other members that this process watches for.
    pub polls: SharedPolls,
    /// Limits the next sleep.
    pub longest_pause: Option<Duration>,
}

/// A member or an observer in a clone, as a [`Node`].
pub struct CloneNode<'a> {
    repo: Repo,
    context: &'a Context,
    options: WriteOptions,
    remote: Option<String>,
    pub plan: LoopOptions,
    /// The ledger after the last tick.
    pub session: Session,
    /// The member of the last tick. `None` for an observer.
    pub name: Option<MemberName>,
    /// What the member's votes wait for.
    pub waiting: Vec<Waiting>,
    /// Open during a tick only, because it locks the key.
    participant: Option<Participant>,
    /// The refs of the remote after the last tick. `None` if that tick did not sync all of them.
    shown: Option<BTreeMap<String, Oid>>,
    /// The member, if it can wait without its key.
    author: Option<Author>,
    /// Whether that author needs her key in the next tick, to push what she has signed before.
    has_unsent_entries: bool,
    /// Whether a tick has succeeded, so that the settings and the key are known to be right.
    has_worked: bool,
    subscription: Subscription,
    /// Tells others that an agent is there, if this is the loop of a command that waits.
    pub(super) wait_mark: Option<WaitMark>,
}

/// What an idle loop finds at the start of a tick.
enum Poll {
    /// Neither the remote nor this clone has changed since the last tick.
    Unchanged,
    /// The remote has just listed these refs, which differ from those of the last tick.
    Changed(BTreeMap<String, Oid>),
    SyncIsDue,
}

/// What a command sees after each tick.
pub struct AfterTick<'s, 'a> {
    pub member: &'s mut CloneNode<'a>,
    pub ticker: &'s mut Ticker,
    pub tick: Tick,
    pub outage: Option<Outage>,
    /// Why the last landing failed.
    pub not_landed: Option<String>,
    /// Whether the tick's failure is that of a landing, and waiting will not cure it.
    pub landing_needs_repair: bool,
    /// Whether the time is over. Then the command must stop.
    pub is_last: bool,
}

impl<'a> CloneNode<'a> {
    pub fn open(
        repo: &Repo,
        context: &'a Context,
        options: &WriteOptions,
        plan: LoopOptions,
    ) -> Result<Self> {
        Self::of(
            Session::open(repo.clone(), context)?,
            context,
            options,
            plan,
        )
    }

    /// The same for a ledger that is read already.
    pub fn of(
        session: Session,
        context: &'a Context,
        options: &WriteOptions,
        plan: LoopOptions,
    ) -> Result<Self> {
        let repo = &session.repo;
        let mut author = None;
        if !plan.is_observer && plan.checker.is_none() {
            author = Author::of(&session, options)?;
        }
        Ok(Self {
            // After a sync, unsent entries are those of a worktree that is about to push them.
            has_unsent_entries: !plan.has_synced
                && author
                    .as_ref()
                    .is_some_and(|it| it.has_unsent_entries(&session)),
            name: author.as_ref().map(|it| it.name.clone()),
            author,
            has_worked: false,
            wait_mark: None,
            subscription: Subscription::new(),
            repo: repo.polling(),
            context,
            options: options.clone(),
            remote: if options.local {
                None
            } else {
                choose_remote(repo, options.remote.as_deref())?
            },
            plan,
            session,
            waiting: Vec::new(),
            participant: None,
            shown: None,
        })
    }

    /// Ticks until `after_tick` breaks. It is also called without a tick: when the time is over, and
    /// after the longest pause of its options.
    pub fn run<T>(
        mut self,
        mut after_tick: impl FnMut(AfterTick<'_, 'a>) -> Result<ControlFlow<T>>,
    ) -> Result<T> {
        let (clock, timeout) = (self.context.clock.clone(), self.plan.timeout);
        let started = clock.now();
        let time_left =
            || timeout.map(|all| all.saturating_sub(time_between(started, clock.now())));
        let mut ticker = Ticker::new(self.plan.interval);
        if self.plan.persists {
            ticker.longest_backoff = Some(WATCHER_BACKOFF);
        }
        let polling = self.repo.clone();
        let (mut until_tick, mut stamps) = (Duration::ZERO, self.stamps());
        loop {
            let mut tick = Tick {
                is_skipped: true,
                ..Tick::default()
            };
            let mut rest = Duration::ZERO;
            if until_tick.is_zero() {
                let begun = Instant::now();
                let limit = time_left().map(|left| left.max(SHORTEST_DEADLINE));
                if let Some(end) = limit.and_then(|limit| Instant::now().checked_add(limit)) {
                    self.repo = polling.with_deadline(end);
                }
                stamps = self.stamps();
                tick = self.tick(&mut ticker)?;
                if !tick.is_skipped && self.only_waits() {
                    rest = self.rest_after(begun.elapsed());
                }
                until_tick = self.pause_after(&tick).max(rest);
            }
            let is_last = time_left().is_some_and(|left| left.is_zero());
            if let ControlFlow::Break(result) = after_tick(self.step(&mut ticker, tick, is_last))? {
                return Ok(result);
            }
            if std::mem::take(&mut self.plan.ticks_at_once) {
                until_tick = Duration::ZERO;
            }
            let own_timer = self.plan.longest_pause.take().map(|it| it.max(SHORTEST));
            let limits = time_left().into_iter().chain(own_timer);
            let pause = limits.fold(until_tick, Duration::min);
            match self.sleep(pause, &stamps, ticker.outage.is_none().then_some(rest)) {
                // A subscriber has skipped the news that did not end its wait, and now reports them.
                Some(_) if self.is_subscribed() && time_left() == Some(Duration::ZERO) => {
                    until_tick = Duration::ZERO;
                }
                Some(slept) => until_tick -= slept,
                None => {
                    ticker.wake();
                    until_tick = Duration::ZERO;
                }
            }
        }
    }

    /// Runs one tick, and releases the key.
    pub fn tick(&mut self, ticker: &mut Ticker) -> Result<Tick> {
        let tick = ticker.tick(self, self.context.clock.now())?;
        let participant = self.participant.take();
        if let Some(participant) = &participant
            && let Some(member) = participant.member()
        {
            self.name = Some(member.clone());
            self.waiting = participant.waiting().to_vec();
        }
        self.has_worked |= ticker.outage.is_none();
        self.adopt(participant, tick.failure.is_some());
        if !tick.is_skipped && tick.failure.is_none() {
            let note = self.session.do_upkeep();
            self.session.notes.extend(note);
        }
        if self.name.is_some() && tick.failure.is_none() && ticker.outage.is_none() {
            let now = self.context.clock.entry_time();
            drop_old_logs(&self.session, self.remote.as_deref(), now);
        }
        self.has_unsent_entries = tick.failure.is_some()
            && self
                .author
                .as_ref()
                .is_some_and(|it| it.has_unsent_entries(&self.session));
        tracing::debug!(skipped = tick.is_skipped, pause = ?tick.pause, "tick");
        Ok(tick)
    }

    fn pause_after(&self, tick: &Tick) -> Duration {
        if self.is_subscribed() && tick.failure.is_none() {
            SLOW_POLL
        } else if self.author.is_some() {
            tick.pause.max(SHORTEST_POLL)
        } else {
            tick.pause.max(SHORTEST)
        }
    }

    /// Returns whether the service tells this loop when to tick.
    pub(crate) fn is_subscribed(&self) -> bool {
        self.author.is_some()
    }

    /// Lets a subscriber sleep until one change has news for its author. A stacked change stands for
    /// the proposal that it waits for.
    pub(crate) fn await_change(&mut self, id: EntryId) -> Result<()> {
        let session = &self.session;
        let change = match changes_below(session, id)?.pop() {
            Some(lowest) if session.loaded.tally.proposal(lowest).is_some() => {
                Some(session.change_id(lowest))
            }
            _ => None,
        };
        self.subscription.follow(change);
        Ok(())
    }

    /// Lists the refs of the remote without Git from now on. See [`Repo::polling_by_files`].
    pub fn poll_by_files(&mut self) -> Result<()> {
        if let Some(remote) = &self.remote {
            self.repo = self.repo.polling_by_files(remote)?;
        }
        Ok(())
    }

    /// Returns the notes of the last tick, and the advice after a landing that the host has refused.
    pub(crate) fn daily_notes(&self, member: Option<&MemberName>) -> Vec<Note> {
        let mut notes = self.session.daily_notes(member);
        notes.extend(self.plan.lander.as_ref().and_then(Lander::advice));
        notes
    }

    /// Reads the settings again, because somebody may have cured a failure there. Keeps the old ones
    /// if the new ones would make the loop sign for another member, or decide without its remote.
    pub(crate) fn reread_settings(&mut self) -> Result<()> {
        let repo = self.repo.with_present_settings();
        if self.remote.is_some()
            && configured_member(&repo)? == configured_member(&self.repo)?
            && let Some(remote) = choose_remote(&repo, self.options.remote.as_deref())?
        {
            self.repo = repo;
            self.remote = Some(remote);
        }
        Ok(())
    }

    /// Opens this clone for a member, and fetches.
    pub fn open_writer(&self, options: &WriteOptions) -> Result<Writer> {
        let session = Session::open(self.repo.clone(), self.context)?;
        Writer::open(session, self.context, options)
    }

    fn step<'s>(
        &'s mut self,
        ticker: &'s mut Ticker,
        tick: Tick,
        is_last: bool,
    ) -> AfterTick<'s, 'a> {
        let landing_needs_repair = match (&tick.failure, &ticker.landing) {
            (Some(error), Some(landing)) if ticker.outage.is_none() => {
                needs_repair(error, time_between(landing.since, self.context.clock.now()))
            }
            _ => false,
        };
        AfterTick {
            member: self,
            tick,
            outage: ticker.outage.as_ref().map(|outage| Outage {
                since: rfc3339_of_millis(outage.since),
                reason: outage.message.clone(),
            }),
            not_landed: ticker.landing.as_ref().map(|it| it.message.clone()),
            landing_needs_repair,
            is_last,
            ticker,
        }
    }

    /// Returns whether the member has no vote and runs no checks, so that few wait for its ticks.
    fn only_waits(&self) -> bool {
        let (Some(name), Ok((_, charter))) = (&self.name, self.session.charter()) else {
            return false;
        };
        !charter.votes(name) && self.plan.checker.is_none()
    }

    fn rest_after(&self, tick: Duration) -> Duration {
        let others = open_changes(&self.session.loaded.tally).skip(1);
        let times = u32::try_from(others.take(REST.0).count()).unwrap_or(u32::MAX);
        tick.saturating_mul(times).min(REST.1)
    }

    /// Releases the key of a participant, and keeps its ledger for readers.
    pub fn adopt(&mut self, participant: Option<Participant>, has_failed: bool) {
        if let Some(participant) = participant {
            self.shown = participant.remote_refs().cloned();
            self.session = participant.into_session();
        }
        if has_failed || self.session.is_exchange_incomplete() {
            self.shown = None;
        }
        // Votes that did not reach the remote are in memory only, and must not be shown. If the
        // ledger cannot be read now, the next tick reports that.
        if has_failed {
            let _ = self.session.reload();
        }
    }

    /// Sleeps, and returns for how long. After `wakes_after`, news ends the sleep,
    /// for which it returns `None`: see [`Self::has_news`].
    fn sleep(
        &mut self,
        pause: Duration,
        before: &LedgerStamps,
        wakes_after: Option<Duration>,
    ) -> Option<Duration> {
        let mut slept = Duration::ZERO;
        while slept < pause {
            let left = pause - slept;
            let nap = match wakes_after {
                Some(_) if self.is_subscribed() => left.min(REQUEST_GLANCE),
                Some(_) => left.min(glance_after(slept)),
                None => left,
            };
            self.context.clock.sleep(nap);
            slept += nap;
            let may_wake = wakes_after.is_some_and(|rest| slept >= rest);
            if may_wake && self.has_news(before) {
                return None;
            }
        }
        Some(slept)
    }

    /// Returns whether the service has news, a check has ended, or a lane on this machine has moved.
    fn has_news(&mut self, before: &LedgerStamps) -> bool {
        if let Some(author) = &self.author {
            return self.subscription.poll(&self.repo, &author.remote);
        }
        self.plan.checker.as_mut().is_some_and(Checker::has_ended) || before.have_changed()
    }

    /// Returns whether a tick needs a participant, which locks the key of a member.
    fn needs_participant(&self) -> bool {
        self.author.is_none() || self.has_unsent_entries
    }

    /// Syncs for an author. The panel renews and lands, so only a stacked change can need her key.
    fn sync_without_key(&mut self) -> Result<()> {
        if !std::mem::take(&mut self.plan.has_synced)
            && let Some(remote) = &self.remote
        {
            self.session = Session::open(self.repo.clone(), self.context)?;
            self.session.share_fetch(remote)?;
        }
        // A new charter may have removed her, or given her a vote.
        self.author = Author::of(&self.session, &self.options)?;
        if let Some(author) = &self.author
            && !stacked_changes(&self.session, Some(&author.name))?.is_empty()
        {
            let mut session = Session::open(self.repo.clone(), self.context)?;
            session.notes.clone_from(&self.session.notes);
            let (_, writer) = author.act(session, self.context, &self.options, propose_stacked)?;
            self.session = writer.into_session();
        }
        Ok(())
    }

    /// Reads the times of the files that change when a lane on this machine moves.
    pub fn stamps(&self) -> LedgerStamps {
        let watcher = self.plan.own_watcher.as_ref();
        let given_up = watcher.map(|it| given_up_path(&self.repo, &it.member));
        LedgerStamps::read(
            &self.repo,
            &self.session.loaded.refs,
            self.remote.as_deref(),
            given_up,
        )
    }

    /// Polls the remote, unless a sync is due anyway.
    fn poll(&mut self) -> Result<Poll> {
        let (Some(remote), Some(shown)) = (&self.remote, &self.shown) else {
            return Ok(Poll::SyncIsDue);
        };
        if self.repo.has_postponed_tracking() || self.session.has_moved()? {
            return Ok(Poll::SyncIsDue);
        }
        // The last sync may have left a ref out for a lock that was not stale yet.
        if self.session.has_notes_on_fetch() && self.repo.remove_stale_locks() {
            return Ok(Poll::SyncIsDue);
        }
        let repo = backend::of(&self.repo)?.with_limits_for(&self.repo, remote);
        let mut is_own = false;
        let listing = self.plan.polls.get_or_list(&repo, remote, || {
            is_own = true;
            Ok(shown_refs(&repo, &self.session.loaded, remote)?)
        })?;
        Ok(if listing == *shown {
            Poll::Unchanged
        } else if is_own {
            Poll::Changed(listing)
        } else {
            // Another member's listing can be older than what this clone has fetched.
            Poll::SyncIsDue
        })
    }

    /// Reads the ledger for a sync, which lists the remote's refs unless a poll has just done so.
    fn open_session(&self, listing: Option<BTreeMap<String, Oid>>) -> Result<Session> {
        let Some(listing) = listing else {
            return Session::open(self.repo.clone(), self.context);
        };
        let session = Session::open(self.repo.with_listing(listing), self.context)?;
        // Another command has synced during the poll, and may have seen later values.
        if self.session.has_moved()? {
            session.repo.forget_listing();
        }
        Ok(session)
    }

    /// Returns whether a watcher tries again after a failure that would end another command.
    fn outlasts(&self, error: &Error) -> bool {
        if !self.plan.persists || ends_watching(error) {
            return false;
        }
        // At the start, somebody is there to correct a wrong option or key.
        match error.code {
            _ if self.has_worked => true,
            Code::Refused => true,
            Code::Agent => Identity::resolve(&self.repo, &self.options)
                .is_ok_and(|it| it.signer(&self.session, self.context).is_ok()),
            _ => false,
        }
    }

    /// Lets the checker act for the member. Does nothing without one of them.
    fn with_checker(
        &mut self,
        act: impl FnOnce(&mut Checker, &mut Writer, i64) -> Result<Vec<CheckNews>>,
    ) -> Result<Vec<Event>> {
        let now = self.context.clock.now();
        let writer = self.participant.as_mut().and_then(Participant::writer);
        let (Some(checker), Some(writer)) = (&mut self.plan.checker, writer) else {
            return Ok(Vec::new());
        };
        let all_news = act(checker, writer, now)?.into_iter();
        Ok(all_news
            .map(|news| Event::of_check(writer.session(), news))
            .collect())
    }
}

/// Returns whether no later attempt of this program can work for the member.
pub fn ends_watching(error: &Error) -> bool {
    matches!(
        error.code,
        Code::MemberRemoved | Code::NotAMember | Code::UpgradeNeeded
    )
}

/// Returns when a loop that has slept for so long looks at files again.
pub fn glance_after(slept: Duration) -> Duration {
    if slept >= IDLE_GLANCE.0 {
        return IDLE_GLANCE.1;
    }
    (slept / 8).clamp(GLANCE.0, GLANCE.1)
}

impl Node for CloneNode<'_> {
    type Workspace = MemberClone;
    type Remote = GitRemote;

    fn sync(&mut self, may_skip: bool) -> Result<bool> {
        if !self.needs_participant() {
            self.sync_without_key()?;
            if !self.needs_participant() {
                return Ok(true);
            }
        }
        self.plan.has_synced = false;
        let syncer = match &mut self.plan.own_watcher {
            Some(watcher) => watcher.begin_tick(&self.session, self.plan.lander.is_some())?,
            None => Syncer::Command,
        };
        if syncer == Syncer::Watcher {
            self.shown = None;
            return Ok(self.session.reload_if_moved()? || !may_skip);
        }
        let mut listing = None;
        if may_skip {
            match self.poll()? {
                Poll::Unchanged => return Ok(false),
                Poll::Changed(refs) => listing = Some(refs),
                Poll::SyncIsDue => {}
            }
        }
        let session = self.open_session(listing)?;
        self.participant = Some(if self.plan.is_observer {
            Participant::observe(session, &self.options)?
        } else {
            Participant::open(session, self.context, &self.options)?
        });
        Ok(true)
    }

    fn writer(&mut self) -> Option<&mut Writer> {
        self.participant.as_mut()?.writer()
    }

    fn tally(&self) -> &Tally {
        let session = self.participant.as_ref().map(Participant::session);
        &session.unwrap_or(&self.session).loaded.tally
    }

    fn collect_jobs(&mut self) -> Result<Vec<Event>> {
        self.with_checker(Checker::collect)
    }

    fn propose_stacked(&mut self) -> Result<bool> {
        self.writer().map_or(Ok(false), propose_stacked)
    }

    fn start_jobs(&mut self, awaited: &BTreeSet<Slot>) -> Result<Vec<Event>> {
        self.with_checker(|checker, writer, now| checker.start(writer, awaited, now))
    }

    fn has_jobs(&self) -> bool {
        self.plan.checker.as_ref().is_some_and(Checker::has_work)
    }

    fn land(&mut self) -> Result<()> {
        let Some(participant) = &mut self.participant else {
            return Ok(());
        };
        participant.fetch_landings()?;
        match &mut self.plan.lander {
            Some(lander) => lander.land(participant, self.context.clock.now()),
            None => Ok(()),
        }
    }

    fn time_until_landing(&self) -> Option<Duration> {
        self.plan.lander.as_ref()?.time_until_turn
    }

    fn may_pass(&self, error: &Error) -> bool {
        // Only the caller can look for a directory that has moved.
        if self.plan.persists && self.repo.is_gone() {
            return false;
        }
        match error.code {
            _ if self.outlasts(error) => true,
            // A host in maintenance answers in these ways too. A wrong address has never answered.
            Code::AccessDenied | Code::NoRemoteRepository => {
                let kept = self.session.kept_remotes(&self.session.loaded.tips);
                matches!((kept, &self.remote), (Ok(kept), Some(remote)) if kept.holds(remote))
            }
            // Nothing starts the service by itself, so whoever waits must hear of it.
            Code::ServiceDown => false,
            _ => {
                error.retry() != Retry::Never
                    || (error.may_be_full_disk() && self.context.sign_state.is_ok())
            }
        }
    }
}
