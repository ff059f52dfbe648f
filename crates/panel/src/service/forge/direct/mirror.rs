//! Keeps the state of a mirror up to date, and prepares its visits and merges.

use std::time::Duration;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::Oid;
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::time::rfc3339_of_millis;
use git_quorum_team::Result;

use super::landed::{LandedBranch, refuse_forge_branch};
use super::removal::ForgeMemory;
use super::state::{MirrorState, RecentMerge};
use super::visit::{MirrorReport, MirrorVisit, SyncResult};
use crate::service::forge::condition::MirrorCondition;
use crate::service::forge::connection::Commits;
use crate::service::forge::publication::Offer;
use crate::service::forge::publishing::{Publishing, Reception};
use crate::service::forge::schedule::Schedule;
use crate::service::forge::settings::MirrorSettings;

/// For how long the state names a merge of foreign commits.
const RECENT: Duration = Duration::from_secs(24 * 3600);

/// The longest delay of a push that an author still waits for.
const SHORT_DELAY: Duration = Duration::from_secs(2);

/// What direct mode needs from a panel's clone and files.
pub(crate) trait MirrorClone {
    fn commits(&self) -> &dyn Commits;

    fn landed(&self) -> Result<LandedBranch>;

    /// Returns whether [`MirrorClone::landed`] can tell more than when it returned `known`.
    fn has_news(&self, known: &LandedBranch) -> Result<bool>;

    /// Returns `None` if there is no state, or a damaged one.
    fn stored_state(&self) -> Result<Option<MirrorState>>;

    /// Returns whether this panel, or one that it continues, has had a state.
    fn has_had_state(&self) -> Result<bool>;

    fn store_state(&mut self, state: &MirrorState) -> Result<()>;

    /// Tells the owner about a new condition.
    fn announce(&mut self, state: &MirrorState);

    /// Takes the merge of the forge's commit a step further, and returns where it stands.
    fn advance_merge(&mut self, landed: &LandedBranch, forge: Oid) -> Result<MirrorCondition>;

    /// Withdraws a merge that has no more use.
    fn withdraw_merge(&mut self) -> Result<()>;
}

/// A branch in direct mode.
pub(in crate::service::forge) struct Mirror {
    settings: MirrorSettings,
    landed: LandedBranch,
    state: MirrorState,
    /// The state as the file has it.
    saved: MirrorState,
    /// The condition at the end of the last update.
    announced: MirrorCondition,
    /// Whether a visit has ended since the last update.
    has_report: bool,
    /// The landed commit for which the last visit has left nothing to push.
    visited: Option<Oid>,
    /// The last landed commit that the panel may have pushed. Without its memory, it pushes none.
    maybe_pushed: Oid,
    /// Whether the forge has refused the last push.
    was_refused: bool,
    /// The foreign commit at which the last visit found the branch.
    foreign: Option<Oid>,
}

impl Mirror {
    /// Takes up the stored state.
    pub(crate) fn open(
        clone: &mut impl MirrorClone,
        settings: &MirrorSettings,
        schedule: &mut Schedule,
        now: i64,
    ) -> Result<Self> {
        let landed = clone.landed()?;
        let earlier = clone.stored_state()?;
        let memory = match &earlier {
            Some(earlier) => earlier.memory_of(&settings.url, &landed.branch),
            None if clone.has_had_state()? => ForgeMemory::Lost,
            None => ForgeMemory::Empty,
        };
        // Another address may lead to the same forge.
        let last_push = schedule
            .last_push()
            .or(earlier.as_ref().and_then(|it| it.last_push));
        if let Some(time) = last_push {
            schedule.record_push(time);
        }
        let saved = earlier.filter(|it| it.url == settings.url && it.branch == landed.branch);
        let mut state = saved.unwrap_or_else(|| MirrorState {
            url: settings.url.clone(),
            branch: landed.branch.clone(),
            landed: landed.commit,
            condition: MirrorCondition::Pending,
            since: rfc3339_of_millis(now),
            mirrored: None,
            memory: None,
            last_push,
            is_push_delayed: false,
            recent_merge: None,
        });
        state.memory = Some(memory);
        clone.store_state(&state)?;
        Ok(Self {
            settings: settings.clone(),
            maybe_pushed: landed.commit,
            landed,
            was_refused: matches!(state.condition, MirrorCondition::Refused { .. }),
            saved: state.clone(),
            announced: state.condition.clone(),
            state,
            has_report: false,
            visited: None,
            foreign: None,
        })
    }

    /// Brings the state up to date, and announces a new condition. A failure is a condition too.
    pub(crate) fn update(
        &mut self,
        clone: &mut impl MirrorClone,
        tally: &Tally,
        schedule: &mut Schedule,
        now: i64,
    ) {
        if let Err(error) = self.update_condition(clone, tally, schedule, now) {
            let words = error.to_string();
            self.state.condition = MirrorCondition::Failed { words };
            // A merge that the gate refuses leaves entries behind, so it is repeated seldom.
            if schedule.until_retry(now).is_zero() {
                schedule.refuse(now);
            }
        }
        if self.state.condition.is_news_after(&self.announced) {
            self.state.since = rfc3339_of_millis(now);
            if let MirrorCondition::Merging { change, .. } = self.state.condition {
                self.state.recent_merge = Some(RecentMerge { change, time: now });
            }
            // The event comes before the file. So a crash can repeat it, and cannot lose it.
            clone.announce(&self.state);
        }
        self.announced = self.state.condition.clone();
        let recent = &mut self.state.recent_merge;
        recent.take_if(|it| time_between(it.time, now) > RECENT);
    }

    /// Returns whether the branch has a value that a visit may push.
    pub(crate) fn is_decided(&self) -> bool {
        self.landed.is_decided
    }

    /// Returns whether the forge is known to have what has landed.
    pub(crate) fn is_delivered(&self) -> bool {
        self.state.mirrored == Some(self.landed.commit)
    }

    /// Says why the forge denies access. Unlike a lost network, that does not pass by itself.
    pub(crate) fn denial(&self) -> Option<String> {
        match &self.state.condition {
            denied @ MirrorCondition::Denied { .. } => {
                Some(denied.error("push to the forge").message)
            }
            _ => None,
        }
    }

    /// Returns the time until a visit has something to push.
    pub(crate) fn until_work(
        &self,
        schedule: &Schedule,
        publishing: &Publishing,
        now: i64,
    ) -> Option<Duration> {
        if self.visited != Some(self.landed.commit) {
            Some(schedule.until_publishing(now))
        } else if self.state.condition == MirrorCondition::Current {
            // New entries wait, so that a landing which follows them need not wait for their push.
            publishing.pause(schedule, self.settings.push_interval(), now)
        } else {
            None
        }
    }

    pub(crate) fn begin_visit(&mut self, offer: &Offer) -> MirrorVisit {
        if self.state.memory != Some(ForgeMemory::Lost) {
            self.maybe_pushed = self.landed.commit;
        }
        let mut offer = offer.clone();
        offer.publication.add_landed(self.landed.commit);
        MirrorVisit {
            landed: self.landed.clone(),
            offer,
            memory: self.state.memory.unwrap_or(ForgeMemory::Lost),
            maybe_pushed: self.maybe_pushed,
            fetched: self.foreign,
            was_refused: self.was_refused,
        }
    }

    pub(crate) fn record(&mut self, report: &MirrorReport, schedule: &mut Schedule) {
        self.has_report = true;
        self.visited = Some(report.landed);
        self.foreign = None;
        self.state.mirrored = report.mirrored.or(self.state.mirrored);
        self.state.memory = Some(report.memory);
        let is_refused = matches!(report.reception, Some(Reception::Failed(_)));
        if report.contact.has_pushed {
            self.was_refused = is_refused;
        }
        match &report.result {
            SyncResult::Current => {
                self.was_refused = false;
                self.state.condition = MirrorCondition::Current;
            }
            SyncResult::Behind => self.visited = None,
            SyncResult::Foreign(forge) => self.foreign = Some(*forge),
            SyncResult::Stuck(condition) => {
                if !is_refused {
                    schedule.forget_refusals();
                }
                if *condition == MirrorCondition::Pending {
                    self.visited = None;
                }
                self.state.condition = condition.clone();
            }
        }
    }

    /// Stores the state if it has changed. `pause` is the time until the next visit.
    pub(crate) fn save(
        &mut self,
        clone: &mut impl MirrorClone,
        last_push: Option<i64>,
        pause: Option<Duration>,
    ) -> Result<()> {
        self.state.last_push = last_push;
        self.state.is_push_delayed = self.state.condition == MirrorCondition::Pending
            && pause.is_some_and(|pause| pause > SHORT_DELAY);
        if self.saved != self.state {
            clone.store_state(&self.state)?;
            self.saved = self.state.clone();
        }
        Ok(())
    }

    fn update_condition(
        &mut self,
        clone: &mut impl MirrorClone,
        tally: &Tally,
        schedule: &mut Schedule,
        now: i64,
    ) -> Result<()> {
        if let Err(error) = refuse_forge_branch(tally, &self.landed.branch) {
            // No visit may push the value that had landed before the mode changed.
            self.landed.is_decided = false;
            return Err(error);
        }
        let has_report = std::mem::take(&mut self.has_report);
        if has_report && self.foreign.is_none() && self.state.condition == MirrorCondition::Current
        {
            clone.withdraw_merge()?;
        }
        let has_news = clone.has_news(&self.landed)?;
        if has_news {
            self.landed = clone.landed()?;
        }
        if self.landed.commit != self.state.landed && self.state.is_only_ledger_refused() {
            // The forge has nothing against the branch.
            self.state.condition = MirrorCondition::Pending;
            schedule.forget_refusals();
        }
        self.state.landed = self.landed.commit;
        if self.settings.paused {
            self.state.condition = MirrorCondition::Paused;
        } else if !self.landed.is_decided {
            self.state.condition = MirrorCondition::Undecided;
            self.visited = None;
        } else if let Some(forge) = self.foreign {
            if has_report || has_news {
                self.merge(clone, forge, schedule, now)?;
            }
        } else if self.is_outdated() {
            self.state.condition = MirrorCondition::Pending;
        }
        Ok(())
    }

    /// Returns whether the condition no longer holds, although no visit has said so.
    fn is_outdated(&self) -> bool {
        match self.state.condition {
            MirrorCondition::Current => self.state.mirrored != Some(self.landed.commit),
            MirrorCondition::Paused | MirrorCondition::Off | MirrorCondition::Undecided => true,
            _ => false,
        }
    }

    fn merge(
        &mut self,
        clone: &mut impl MirrorClone,
        forge: Oid,
        schedule: &mut Schedule,
        now: i64,
    ) -> Result<()> {
        let has_failed = matches!(self.state.condition, MirrorCondition::Failed { .. });
        if clone.commits().includes(self.landed.commit, forge)? {
            self.state.condition = MirrorCondition::Pending;
            self.foreign = None;
        } else if !has_failed || schedule.until_retry(now).is_zero() {
            self.state.condition = clone.advance_merge(&self.landed, forge)?;
            schedule.forget_refusals();
        }
        Ok(())
    }
}
