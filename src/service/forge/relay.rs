//! Polls the forge for what members have pushed there
//! ([ADR 0025](../../../docs/internals/adr/0025-members-on-the-forge.md)).
//!
//! A poll runs beside the visits, and never calls the API. If it finds no news, it reads nothing but
//! one listing.

use std::time::Duration;

use super::connection::{Connection, Listing};
use super::intake::Findings;
use super::schedule::Schedule;
use crate::client::Result;

/// What the driver remembers of the relay's polls.
pub(super) struct Relay {
    /// The next poll.
    poll: RelayPoll,
    is_polling: bool,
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
            findings: Findings::default(),
        }
    }

    /// Returns the time until the next poll. `None` while one runs, and after a rival was found.
    pub fn pause(&self, schedule: &Schedule, now: i64) -> Option<Duration> {
        if self.is_polling || self.findings.rival.is_some() {
            return None;
        }
        let is_busy = self.findings.has_open_change || self.findings.has_relayed;
        Some(schedule.until_relay(is_busy, now))
    }

    pub fn begin_poll(&mut self) -> RelayPoll {
        self.is_polling = true;
        self.poll.clone()
    }

    pub fn record(&mut self, polled: Result<Option<RelayNews>>, schedule: &mut Schedule, now: i64) {
        self.is_polling = false;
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
