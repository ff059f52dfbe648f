//! One step of a member: sync, collect jobs, vote, renew, start jobs, land.
//!
//! A tick never sleeps, and reaches the outside only through a [`Node`]. So commands and the
//! simulator run the same code, with one policy for outages, landing and pauses.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_repository::backoff::{Backoff, time_between};

use super::events::{Event, EventKind};
pub use crate::changes::landing::renew::Merges;
use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_repository::repo::is_past_deadline;

use crate::changes::landing::renew::vote_and_renew;
use crate::changes::versions::open::open_changes;
use crate::error::{Error, Result};
use crate::session::remote::Remote;
use crate::session::writer::Writer;
use crate::{Code, Retry};

/// The pause after news, because members answer each other.
const SOON: Duration = Duration::from_millis(250);

/// The first and the longest pause after a failure.
const BACKOFF: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(60));

/// The same after a host has answered that it gets too many requests.
const RATE_LIMIT_BACKOFF: (Duration, Duration) =
    (Duration::from_secs(60), Duration::from_secs(900));

/// What a tick acts on: a clone, or a machine of the simulator.
pub trait Node {
    /// The member's copy of the ledger.
    type Workspace: Merges;
    /// The remote of that copy.
    type Remote: Remote<Self::Workspace>;

    /// Fetches. With `may_skip`, returns `false` instead if nothing has changed since the last tick.
    fn sync(&mut self, may_skip: bool) -> Result<bool>;

    /// Returns the member's writer after a sync. `None` if this node signs nothing.
    fn writer(&mut self) -> Option<&mut Writer<Self::Workspace, Self::Remote>>;

    /// Returns everything that is known, judged.
    fn tally(&self) -> &Tally;

    /// Signs the results of the jobs that have ended.
    fn collect_jobs(&mut self) -> Result<Vec<Event>>;

    /// Proposes the stacked changes whose turn has come. Returns whether there was one.
    fn propose_stacked(&mut self) -> Result<bool> {
        Ok(false)
    }

    /// Starts the jobs that are due. Starts none in the slots that await a batch or renewal.
    fn start_jobs(&mut self, _awaited: &BTreeSet<Slot>) -> Result<Vec<Event>> {
        Ok(Vec::new())
    }

    /// Returns whether a job runs, or can become due although no entry arrives.
    fn has_jobs(&self) -> bool {
        false
    }

    /// Moves protected refs to their decisions, if this node lands.
    fn land(&mut self) -> Result<()> {
        Ok(())
    }

    /// Returns how long the last [`Node::land`] has left a decision to another member, if it has.
    fn time_until_landing(&self) -> Option<Duration> {
        None
    }

    /// Returns whether a failure can pass without a change of settings or members.
    fn may_pass(&self, error: &Error) -> bool {
        error.retry() != Retry::Never
    }
}

/// What came of a tick.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Tick {
    /// What the jobs did, and what has begun to fail or works again.
    pub events: Vec<Event>,
    /// Why the sync or the landing failed. A later tick tries again.
    pub failure: Option<Error>,
    /// Whether nothing had changed, so that nothing was done.
    pub is_skipped: bool,
    /// When the next tick is due, from now.
    pub pause: Duration,
    /// When it is due even if no news arrives. `None` if nothing waits for a timer.
    pub timer: Option<Duration>,
}

/// Something that fails, and is tried again.
#[derive(Debug)]
pub struct Trouble {
    /// Why the last attempt failed.
    pub message: String,
    /// When the first attempt failed, in milliseconds since 1970.
    pub since: i64,
    code: Code,
    backoff: Backoff,
}

/// A part of a member's work that can fail by itself.
#[derive(Debug, Clone, Copy)]
pub(super) enum Stage {
    Sync,
    Landing,
    /// Reading what has happened, which a watcher does after the tick.
    Events,
}

/// What one tick leaves to the next one.
#[derive(Debug, Default)]
pub struct Ticker {
    /// The longest pause while nothing fails.
    interval: Duration,
    /// Shortens the longest pause after a failure other than a rate limit.
    pub(crate) longest_backoff: Option<Duration>,
    pub outage: Option<Trouble>,
    pub(crate) landing: Option<Trouble>,
    pub(super) events: Option<Trouble>,
    entries: usize,
    /// When the last entry arrived or was signed.
    last_news: i64,
    has_open_changes: bool,
    /// Whether the last tick found nothing new, and nothing waits for a timer.
    is_idle: bool,
}

impl Ticker {
    /// Creates the state for a first tick. `interval` is the longest pause while nothing fails.
    pub fn new(interval: Duration) -> Self {
        Self {
            interval,
            ..Self::default()
        }
    }

    /// Does everything that is due from a node. `now` is in milliseconds since 1970.
    ///
    /// # Errors
    /// When a retry cannot help, for example because the member was removed.
    pub fn tick(&mut self, node: &mut impl Node, now: i64) -> Result<Tick> {
        let mut tick = Tick::default();
        let may_skip = std::mem::take(&mut self.is_idle);
        let timer = match do_duties(node, may_skip, &mut tick) {
            Ok(timer) => timer,
            Err(error) if node.may_pass(&error) => {
                tick.pause = self.record_failure(Stage::Sync, error, now, &mut tick);
                tick.timer = Some(tick.pause);
                return Ok(tick);
            }
            Err(error) => return Err(error),
        };
        self.record_success(Stage::Sync, &mut tick);
        let retry = self.land(node, now, &mut tick);

        let tally = node.tally();
        let has_news = tally.dag().entries().len() != self.entries;
        if has_news {
            (self.entries, self.last_news) = (tally.dag().entries().len(), now);
            self.has_open_changes = open_changes(tally).next().is_some();
        }
        let timer = timer.into_iter().chain(retry).min();
        self.is_idle = !has_news && timer.is_none() && !node.has_jobs();
        tick.pause = self.usual_pause(now).min(timer.unwrap_or(Duration::MAX));
        tick.timer = timer;
        Ok(tick)
    }

    /// Returns why the last sync and the last landing failed, if they did.
    pub fn failures(&self) -> impl Iterator<Item = &str> {
        let troubles = self.outage.iter().chain(&self.landing);
        troubles.map(|trouble| trouble.message.as_str())
    }

    /// Makes sure that the next tick is not skipped.
    pub fn wake(&mut self) {
        self.is_idle = false;
    }

    /// Lands, unless an attempt has just failed. Returns when the next attempt is due, if one is.
    ///
    /// No failure ends the loop: the decision stays, and another member may be able to land it.
    fn land(&mut self, node: &mut impl Node, now: i64, tick: &mut Tick) -> Option<Duration> {
        let left = self.landing.as_ref().map(|it| it.backoff.left(now));
        if tick.is_skipped || left.is_some_and(|left| !left.is_zero()) {
            return left;
        }
        match node.land() {
            Ok(()) => {
                self.record_success(Stage::Landing, tick);
                node.time_until_landing()
            }
            Err(error) => Some(self.record_failure(Stage::Landing, error, now, tick)),
        }
    }

    /// Reports a failure unless the stage's last one had the same cause, or another stage has reported
    /// it. Returns the pause after it.
    pub(super) fn record_failure(
        &mut self,
        stage: Stage,
        error: Error,
        now: i64,
        tick: &mut Tick,
    ) -> Duration {
        let last = self.trouble_of(stage).take();
        let since = last.as_ref().map_or(now, |it| it.since);
        let is_rate_limit = error.code == Code::RateLimited;
        // One outage shows in many ways. A refusal or a rate limit is news beside it.
        let is_refusal = matches!(
            error.code,
            Code::Refused | Code::Agent | Code::CannotLand | Code::AgreementBroken
        );
        let earlier = last.filter(|it| it.code == error.code || !(is_rate_limit || is_refusal));
        let mut message = error.message.clone();
        if is_past_deadline(&error) {
            message += ". Nothing is lost: run `git quorum sync`, or wait with a longer --timeout";
        }
        if earlier.is_none() && !self.has_trouble(&message) {
            tick.events
                .push(Event::of_remote(EventKind::Failed, error.to_string()));
        }
        let mut backoff = earlier.map_or_else(Backoff::default, |earlier| earlier.backoff);
        let (first, longest) = if is_rate_limit {
            RATE_LIMIT_BACKOFF
        } else {
            (BACKOFF.0, self.longest_backoff.unwrap_or(BACKOFF.1))
        };
        backoff.fail(now, first, longest);
        *self.trouble_of(stage) = Some(Trouble {
            message,
            since,
            code: error.code,
            backoff,
        });
        tick.failure = Some(error);
        backoff.left(now)
    }

    /// Reports the end of a stage's trouble, unless another stage still has the same one.
    pub(super) fn record_success(&mut self, stage: Stage, tick: &mut Tick) {
        if let Some(ended) = self.trouble_of(stage).take()
            && !self.has_trouble(&ended.message)
        {
            tick.events
                .push(Event::of_remote(EventKind::Recovered, String::new()));
        }
    }

    fn trouble_of(&mut self, stage: Stage) -> &mut Option<Trouble> {
        match stage {
            Stage::Sync => &mut self.outage,
            Stage::Landing => &mut self.landing,
            Stage::Events => &mut self.events,
        }
    }

    fn has_trouble(&self, message: &str) -> bool {
        let troubles = [&self.outage, &self.landing, &self.events];
        troubles
            .into_iter()
            .flatten()
            .any(|it| it.message == message)
    }

    /// The pause grows with the time since the last news: it doubles from poll to poll while no
    /// change is open, and grows by a quarter otherwise.
    fn usual_pause(&self, now: i64) -> Duration {
        let quiet = time_between(self.last_news, now);
        let share = if self.has_open_changes {
            quiet / 4
        } else {
            quiet
        };
        SOON.saturating_add(share).min(self.interval)
    }
}

/// Returns when the first timer ends that something waits for.
fn do_duties(node: &mut impl Node, may_skip: bool, tick: &mut Tick) -> Result<Option<Duration>> {
    if !node.sync(may_skip)? {
        tick.is_skipped = true;
        return Ok(None);
    }
    // Results come first: they can decide a slot or free it.
    tick.events.extend(node.collect_jobs()?);
    let Some(writer) = node.writer() else {
        return Ok(None);
    };
    let mut renewals = vote_and_renew(writer)?;
    let has_proposed = node.propose_stacked()?;
    let Some(writer) = node.writer() else {
        return Ok(None);
    };
    if has_proposed {
        renewals = vote_and_renew(writer)?;
    }
    let votes = writer.waiting().iter().map(|vote| vote.left);
    let timer = votes.chain(renewals.awaited.values().copied()).min();
    let awaited = renewals.awaited.into_keys().collect();
    tick.events.extend(node.start_jobs(&awaited)?);
    Ok(timer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_fault_of_two_stages_is_reported_once_in_whatever_order_it_begins_and_ends() {
        let orders = [
            [Stage::Landing, Stage::Events],
            [Stage::Events, Stage::Landing],
        ];
        for beginning in orders {
            for ending in orders {
                let mut ticker = Ticker::default();
                let mut tick = Tick::default();
                for stage in beginning.repeat(2) {
                    let error = Error::new(Code::Git, "The branch cannot be read.");
                    ticker.record_failure(stage, error, 0, &mut tick);
                }
                for stage in ending {
                    assert_eq!(tick.events.len(), 1, "{beginning:?}, {ending:?}");
                    ticker.record_success(stage, &mut tick);
                }
                let kinds = Vec::from_iter(tick.events.iter().map(|it| it.kind));
                assert_eq!(kinds, [EventKind::Failed, EventKind::Recovered]);
            }
        }
    }
}
