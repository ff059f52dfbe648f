//! The runs of reviewers: which are under way, what they gave, and the pauses after failures.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Opinion;
use git_quorum_core::id::Digest;
use git_quorum_repository::backoff::Backoff;
use git_quorum_team::changes::versions::replacements::replaced_changes;

use super::history::rejecters;
use super::plan::{JobId, Planning, ReviewId};
use super::situation::Situation;
use crate::reviewer::no_result::{Lack, NoResult, Reaction};
use crate::reviewer::prompt::review_key;
use crate::reviewer::reading::Reading;
use crate::service::state::memory::Rejection;
use crate::service::state::{ReviewerHealth, ReviewerState, Usage};

/// The first pause after a lack of quota, after a lack of a login, and the longest pause. The unit
/// is the first pause after any other failure, which is 20 seconds by default.
const QUOTA_PAUSE: u32 = 15;
const LOGIN_PAUSE: u32 = 3;
const LONGEST_PAUSE: u32 = 180;

/// The runs of all reviewers.
#[derive(Default)]
pub(super) struct Attempts {
    attempts: BTreeMap<ReviewId, Attempt>,
    /// The reviewers that lack quota or a login.
    outages: BTreeMap<MemberName, Failure>,
    /// Why the last run of a reviewer had no result.
    causes: BTreeMap<MemberName, NoResult>,
}

/// One reviewer's runs on one change.
#[derive(Default)]
pub(super) struct Attempt {
    /// The uptime at which its first run was due.
    pub since: Duration,
    pub is_running: bool,
    pub stand_in: StandInRun,
    /// Also on disk, unless that is full.
    pub reading: Option<Reading>,
    pub failure: Option<Failure>,
}

/// The one run of a reviewer's stand-in on a change.
#[derive(Default, Clone, Copy, PartialEq, Eq)]
pub(super) enum StandInRun {
    #[default]
    NotStarted,
    Running,
    Ended,
}

/// Runs in a row without a result.
pub(super) struct Failure {
    pub last: NoResult,
    pub backoff: Backoff,
}

impl Failure {
    pub(crate) fn is_first_of_provider(&self) -> bool {
        self.last.reaction == Reaction::RetryProvider && self.backoff.failures == 1
    }
}

/// Returns the key of the runs that judge the findings of a rejection.
pub(super) fn hearing_key(rejection: &Opinion) -> Digest {
    Digest::of(format!("dispute {}", rejection.entry).as_bytes())
}

impl Attempts {
    pub(crate) fn get(&self, id: &ReviewId) -> Option<&Attempt> {
        self.attempts.get(id)
    }

    pub(crate) fn is_running(&self, id: &ReviewId) -> bool {
        self.get(id).is_some_and(|attempt| attempt.is_running)
    }

    /// Returns an attempt, which begins now if it is new.
    pub(crate) fn begin(&mut self, id: &ReviewId, uptime: Duration) -> &mut Attempt {
        self.attempts.entry(id.clone()).or_insert_with(|| Attempt {
            since: uptime,
            ..Attempt::default()
        })
    }

    /// Returns the failure of a reviewer on all changes, and then that on this one.
    pub(crate) fn failures(&self, id: &ReviewId) -> impl DoubleEndedIterator<Item = &Failure> {
        let own = self.get(id).and_then(|it| it.failure.as_ref());
        self.outages.get(&id.reviewer).into_iter().chain(own)
    }

    /// Returns whether a reviewer waits for its quota or for the owner.
    pub(crate) fn has_outage(&self, name: &MemberName, now: i64) -> bool {
        let outage = self.outages.get(name);
        outage.is_some_and(|it| !it.backoff.left(now).is_zero())
    }

    pub(crate) fn finish(
        &mut self,
        planning: &Planning<'_>,
        id: &ReviewId,
        result: Result<Reading, NoResult>,
    ) {
        let (Some(attempt), name) = (self.attempts.get_mut(id), &id.reviewer) else {
            return;
        };
        attempt.is_running = false;
        if attempt.stand_in == StandInRun::Running {
            // It says nothing about the reviewer's own program, so no pause begins or ends.
            if let Err(failure) = &result {
                let mut shown = failure.clone();
                shown.cause = format!("its stand-in: {}", failure.cause);
                self.causes.insert(name.clone(), shown);
            }
            (attempt.stand_in, attempt.reading) = (StandInRun::Ended, result.ok());
            return;
        }
        let last = match result {
            Ok(reading) => {
                self.outages.remove(name);
                self.causes.remove(name);
                (attempt.reading, attempt.failure) = (Some(reading), None);
                return;
            }
            Err(last) => last,
        };
        self.causes.insert(name.clone(), last.clone());
        let unit = (planning.roster.wait_for_reviewer / 30).max(Duration::from_secs(1));
        let (earlier, first) = match last.reaction {
            Reaction::WaitForQuota => (self.outages.remove(name), unit * QUOTA_PAUSE),
            Reaction::TellPerson(_) => (self.outages.remove(name), unit * LOGIN_PAUSE),
            _ => (attempt.failure.take(), unit),
        };
        let mut backoff = earlier.map(|it| it.backoff).unwrap_or_default();
        let now = planning.situation.now;
        // Runs that fail side by side count as one failure.
        if backoff.left(now).is_zero() {
            backoff.fail(now, first, unit.saturating_mul(LONGEST_PAUSE));
        }
        if let Reaction::WaitForQuota | Reaction::TellPerson(_) = last.reaction {
            self.outages.insert(name.clone(), Failure { last, backoff });
        } else {
            attempt.failure = Some(Failure { last, backoff });
        }
    }

    /// Ends the runs that no change has a use for, and those of paused reviewers. After a pause, a
    /// reviewer starts afresh.
    pub(crate) fn end_unwanted(&mut self, planning: &mut Planning<'_>, rejected: &[&Rejection]) {
        let (tally, situation) = (planning.tally, planning.situation);
        let mut ids = Vec::from_iter(situation.changes.iter().map(|it| it.id));
        ids.extend(&situation.conflicting);
        ids.extend(rejected.iter().map(|it| it.change));
        ids.retain(|id| planning.is_for_reviewers(*id));
        let mut wanted = BTreeSet::new();
        for id in ids {
            let versions = replaced_changes(tally, id).chain([id]);
            wanted.extend(versions.filter_map(|it| review_key(tally, it)));
            wanted.extend(rejecters(tally, id).map(|it| hearing_key(&it)));
        }
        let paused = &situation.paused;
        self.outages.retain(|name, _| !paused.contains(name));
        self.attempts.retain(|id, attempt| {
            let is_paused = paused.contains(&id.reviewer)
                && attempt.reading.is_none()
                && (attempt.stand_in == StandInRun::NotStarted
                    || (attempt.stand_in == StandInRun::Ended && attempt.is_running));
            let is_wanted = wanted.contains(&id.content) && !is_paused;
            if !is_wanted && attempt.is_running {
                planning.plan.end.push(JobId::Review(id.clone()));
            }
            is_wanted
        });
    }

    /// Returns whether no verdict can be expected in a reviewer's name.
    fn is_down(&self, situation: &Situation<'_>, name: &MemberName, has_stand_in: bool) -> bool {
        let unread = Vec::from_iter(
            self.attempts
                .iter()
                .filter(|(id, it)| id.reviewer == *name && it.reading.is_none())
                .map(|(_, it)| it),
        );
        // A quota comes back by itself, and an idle panel would never notice that.
        let is_out = self.outages.get(name).is_some_and(|it| {
            it.last.reaction != Reaction::WaitForQuota
                || self.has_outage(name, situation.now)
                || !unread.is_empty()
        });
        if is_out || situation.paused.contains(name) {
            return !has_stand_in || unread.iter().any(|it| it.stand_in == StandInRun::Ended);
        }
        // One malformed answer or one huge change says little about a reviewer.
        self.causes.contains_key(name)
            && unread
                .iter()
                .filter_map(|it| it.failure.as_ref())
                .any(|it| it.backoff.failures > 1 && it.last.reaction != Reaction::LeaveToPerson)
    }

    /// The executor adds what only it knows: the use of today, and whether there is a login.
    pub(crate) fn health(
        &self,
        situation: &Situation<'_>,
        name: &MemberName,
        has_stand_in: bool,
    ) -> ReviewerHealth {
        let outage = self.outages.get(name);
        let mut running = self.attempts.iter().filter(|(_, it)| it.is_running);
        let is_running = running.any(|(id, _)| id.reviewer == *name);
        let state = match outage.map(|it| &it.last) {
            _ if situation.paused.contains(name) => ReviewerState::Paused,
            _ if is_running => ReviewerState::Reviewing,
            Some(last) if last.reaction == Reaction::WaitForQuota => ReviewerState::OutOfQuota,
            Some(last) if last.lacks(Lack::Login) => ReviewerState::NeedsLogin,
            Some(_) => ReviewerState::CannotStart,
            None => ReviewerState::Ready,
        };
        ReviewerHealth {
            state,
            cause: self.causes.get(name).map(|it| it.cause.clone()),
            message: self.causes.get(name).and_then(NoResult::message),
            retry_at: outage.and_then(|it| u64::try_from(it.backoff.end() / 1000).ok()),
            today: Usage::default(),
            has_login: false,
            is_down: self.is_down(situation, name, has_stand_in),
        }
    }
}
