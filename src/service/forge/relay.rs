//! Polls the forge for what members have pushed there
//! ([ADR 0025](../../../docs/internals/adr/0025-members-on-the-forge.md)).
//!
//! A poll runs beside the visits, and never calls the API. If it finds no news, it reads nothing but
//! one listing.

use std::time::Duration;

use super::connection::{Connection, Listing};
use super::intake::Findings;
use super::schedule::{Pace, Schedule};
use crate::backoff::time_left;
use crate::charter::RefName;
use crate::client::Result;
use crate::client::session::machines::Machine;
use crate::consensus::Tally;
use crate::store::charter_in_force;

/// For how long the lanes count as current after a poll. It covers two idle pauses.
const CURRENT: Duration = Duration::from_secs(180);

/// What the driver remembers of the relay's polls.
pub(super) struct Relay {
    /// The next poll.
    poll: RelayPoll,
    is_polling: bool,
    /// When the last two polls ended, the older first. `None` for one that has failed.
    read_at: [Option<i64>; 2],
    pub findings: Findings,
}

#[derive(Clone)]
pub(crate) struct RelayPoll {
    /// Matches the refs of the ledger.
    pattern: String,
    /// The branches that the gate gets together with the lanes.
    branches: Vec<RefName>,
    /// The last listing that has left nothing to do.
    settled: Option<Listing>,
}

/// What a poll has found in a listing that was not settled.
pub(crate) struct RelayNews {
    listed: Listing,
    pub findings: Findings,
}

impl RelayPoll {
    /// `prefix` is what the names of the ledger's refs begin with.
    pub(super) fn new(prefix: &str) -> Self {
        Self {
            pattern: format!("{prefix}*"),
            branches: Vec::new(),
            settled: None,
        }
    }

    /// Has the polls bring the forge branches of a ledger too.
    pub(super) fn follow_branches(&mut self, tally: &Tally) {
        self.branches = tally.periods().into_iter().map(|it| it.name).collect();
    }

    pub(super) fn run(&self, connection: &dyn Connection) -> Result<Option<RelayNews>> {
        let mut patterns = Vec::from_iter(self.branches.iter().map(RefName::as_str));
        patterns.push(&self.pattern);
        let listed = connection.list(&patterns);
        let listed = listed.map_err(|condition| condition.error("list the ledger on the forge"))?;
        if self.settled.as_ref() == Some(&listed) {
            return Ok(None);
        }
        let findings = connection.take_lanes(&listed)?;
        Ok(Some(RelayNews { listed, findings }))
    }

    /// Remembers a listing that needs no further look, and returns what was found in it.
    pub(super) fn settle(&mut self, RelayNews { listed, findings }: RelayNews) -> Findings {
        let is_settled = !findings.must_repeat && findings.deletions.is_empty();
        self.settled = is_settled.then_some(listed);
        findings
    }
}

impl Relay {
    /// `prefix` is what the names of the ledger's refs begin with.
    pub fn new(prefix: &str) -> Self {
        Self {
            poll: RelayPoll::new(prefix),
            is_polling: false,
            read_at: [None; 2],
            findings: Findings::default(),
        }
    }

    /// Takes charge of the gate's branches while other machines can sign newer values of them.
    pub fn choose_branches(&mut self, tally: &Tally) {
        if charter_in_force(tally).is_some_and(|it| !Machine::all_in(it).is_empty()) {
            self.poll.follow_branches(tally);
        } else {
            self.poll.branches.clear();
        }
    }

    /// Returns the time until the next poll. `None` while one runs, and after a rival was found.
    pub fn pause(&self, schedule: &Schedule, mut pace: Pace, now: i64) -> Option<Duration> {
        if self.is_polling || self.findings.rival.is_some() {
            return None;
        }
        if self.findings.has_open_change || self.findings.has_relayed {
            pace = pace.max(Pace::Busy);
        }
        Some(schedule.until_relay(pace, now))
    }

    /// Returns whether the panel knows the lanes on the forge. That takes two polls, because what
    /// the first one brings must still get from the gate into the panel's clone.
    pub fn is_current(&self, now: i64) -> bool {
        self.read_at
            .iter()
            .all(|it| !time_left(*it, CURRENT, now).is_zero())
    }

    pub fn begin_poll(&mut self) -> RelayPoll {
        self.is_polling = true;
        self.poll.clone()
    }

    pub fn record(&mut self, polled: Result<Option<RelayNews>>, schedule: &mut Schedule, now: i64) {
        self.is_polling = false;
        self.read_at = [self.read_at[1], polled.is_ok().then_some(now)];
        schedule.end_relay(polled.is_err(), now);
        match polled {
            Ok(None) => {}
            Ok(Some(news)) => self.findings = self.poll.settle(news),
            // Visits reach the same forge, and report its outages.
            Err(error) => tracing::info!(%error, "the lanes on the forge were not read"),
        }
        // They rest on this listing, so a later poll must find them again.
        if !schedule.is_deletion_near(now) {
            self.findings.deletions.clear();
        }
    }
}
