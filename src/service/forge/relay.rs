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
use crate::client::Result;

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
    /// The last listing that has left nothing to do.
    settled: Option<Listing>,
}

/// What a poll has found in a listing that was not settled.
pub(crate) struct RelayNews {
    listed: Listing,
    pub findings: Findings,
}

impl RelayPoll {
    pub(super) fn run(self, connection: &dyn Connection) -> Result<Option<RelayNews>> {
        let listed = connection.list(&[&self.pattern]);
        let listed = listed.map_err(|condition| condition.error("list the ledger on the forge"))?;
        if self.settled.as_ref() == Some(&listed) {
            return Ok(None);
        }
        let findings = connection.take_lanes(&listed)?;
        Ok(Some(RelayNews { listed, findings }))
    }
}

impl Relay {
    /// `prefix` is what the names of the ledger's refs begin with.
    pub fn new(prefix: &str) -> Self {
        Self {
            poll: RelayPoll {
                pattern: format!("{prefix}*"),
                settled: None,
            },
            is_polling: false,
            read_at: [None; 2],
            findings: Findings::default(),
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
            Ok(Some(RelayNews { listed, findings })) => {
                let is_settled = !findings.must_repeat && findings.deletions.is_empty();
                self.poll.settled = is_settled.then_some(listed);
                self.findings = findings;
            }
            // Visits reach the same forge, and report its outages.
            Err(error) => tracing::info!(%error, "the lanes on the forge were not read"),
        }
        // They rest on this listing, so a later poll must find them again.
        if !schedule.is_deletion_near(now) {
            self.findings.deletions.clear();
        }
    }
}
