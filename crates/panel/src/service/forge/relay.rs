//! Polls the forge for what members have pushed there
//! ([ADR 0025](../../../../../docs/internals/adr/ledger-on-a-forge.md)).
//!
//! A poll runs beside the visits, and never calls the API. If it finds no news, it reads nothing but
//! one listing. If a visit has just listed the refs, the poll uses that listing in place of its own.

use std::time::Duration;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_repository::backoff::time_left;
use git_quorum_repository::store::charter_in_force;
use git_quorum_team::Result;
use git_quorum_team::session::machines::Machine;

use super::connection::{Connection, Listing};
use super::intake::Findings;
use super::remote::LEDGERS;
use super::schedule::{Pace, Schedule};

/// For how long the lanes count as current after a poll. It covers two idle pauses.
const CURRENT: Duration = Duration::from_secs(180);

/// What the driver remembers of the relay's polls.
#[derive(Default)]
pub(super) struct Relay {
    /// The next poll.
    poll: RelayPoll,
    activity: Activity,
    /// Whether a poll has listed the refs while the last visit ran.
    has_overtaken_visit: bool,
    /// When the last two polls ended, the older first. `None` for one that has failed.
    read_at: [Option<i64>; 2],
    pub findings: Findings,
}

#[derive(Default, PartialEq, Eq)]
enum Activity {
    #[default]
    Idle,
    /// A poll runs, and lists the refs itself.
    Listing,
    /// A poll runs with the listing of a visit.
    Reusing,
}

#[derive(Clone, Default)]
pub(crate) struct RelayPoll {
    /// What a visit has listed since the last poll began.
    listed: Option<Listing>,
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
    /// Has the polls bring the forge branches of a ledger too.
    pub(super) fn follow_branches(&mut self, tally: &Tally) {
        self.branches = tally.periods().into_iter().map(|it| it.name).collect();
    }

    fn list(&self, connection: &dyn Connection) -> Result<Listing> {
        if let Some(listed) = &self.listed {
            return Ok(listed.clone());
        }
        let mut patterns = Vec::from_iter(self.branches.iter().map(RefName::as_str));
        patterns.push(LEDGERS);
        connection
            .list(&patterns)
            .map_err(|condition| condition.error("list the ledger on the forge"))
    }

    pub(super) fn run(&self, connection: &dyn Connection) -> Result<Option<RelayNews>> {
        let listed = self.list(connection)?;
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
    /// Takes charge of the gate's branches while other machines can sign newer values of them.
    pub(crate) fn choose_branches(&mut self, tally: &Tally) {
        if charter_in_force(tally).is_some_and(|it| !Machine::all_in(it).is_empty()) {
            self.poll.follow_branches(tally);
        } else {
            self.poll.branches.clear();
        }
    }

    /// Returns the time until the next poll. `None` while one runs, and after a rival was found.
    pub(crate) fn pause(&self, schedule: &Schedule, mut pace: Pace, now: i64) -> Option<Duration> {
        if self.activity != Activity::Idle || self.findings.rival.is_some() {
            return None;
        }
        if self.poll.listed.is_some() {
            return Some(Duration::ZERO);
        }
        if self.findings.has_open_change || self.findings.has_relayed {
            pace = pace.max(Pace::Busy);
        }
        Some(schedule.until_relay(pace, now))
    }

    /// Returns whether the panel knows the lanes on the forge. That takes two polls, because what
    /// the first one brings must still get from the gate into the panel's clone.
    pub(crate) fn is_current(&self, now: i64) -> bool {
        self.read_at
            .iter()
            .all(|it| !time_left(*it, CURRENT, now).is_zero())
    }

    pub(crate) fn begin_visit(&mut self) {
        self.has_overtaken_visit = self.activity == Activity::Listing;
    }

    /// Gives the next poll the listing of the visit that has just ended. Drops one that may be
    /// older than the relay's own, or lacks a branch: the gate's branch would look rewritten.
    pub(crate) fn end_visit(&mut self, mut listed: Listing) {
        let branches = Vec::from_iter(self.poll.branches.iter().map(RefName::as_str));
        if self.has_overtaken_visit || !branches.iter().all(|it| listed.contains_key(*it)) {
            return;
        }
        listed.retain(|name, _| {
            !name.starts_with("refs/heads/") || branches.contains(&name.as_str())
        });
        self.poll.listed = Some(listed);
    }

    pub(crate) fn begin_poll(&mut self) -> RelayPoll {
        let listed = self.poll.listed.take();
        if listed.is_some() {
            self.activity = Activity::Reusing;
        } else {
            self.activity = Activity::Listing;
            self.has_overtaken_visit = true;
        }
        RelayPoll {
            listed,
            ..self.poll.clone()
        }
    }

    pub(crate) fn record(
        &mut self,
        polled: Result<Option<RelayNews>>,
        schedule: &mut Schedule,
        now: i64,
    ) {
        self.activity = Activity::Idle;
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

#[cfg(test)]
mod tests {
    use git_quorum_core::id::Oid;

    use super::*;
    use crate::service::forge::testing::MAIN;

    const LANE: &str = "refs/quorum/1/lane/a";

    fn listing(names: &[&str]) -> Listing {
        names
            .iter()
            .map(|it| ((*it).to_owned(), Oid::new([1; 20])))
            .collect()
    }

    fn end_poll(relay: &mut Relay) {
        relay.record(Ok(None), &mut Schedule::new(CURRENT, CURRENT), 0);
    }

    #[test]
    fn a_visits_listing_serves_one_poll_with_exactly_the_relays_branches() {
        let mut relay = Relay::default();
        relay.poll.branches.push(MAIN.parse().unwrap());
        relay.begin_visit();
        relay.end_visit(listing(&[MAIN, LANE, "refs/heads/other"]));
        assert_eq!(relay.begin_poll().listed, Some(listing(&[MAIN, LANE])));
        end_poll(&mut relay);
        relay.begin_visit();
        relay.end_visit(listing(&[LANE]));
        assert_eq!(relay.begin_poll().listed, None);
    }

    #[test]
    fn a_listing_that_may_be_older_than_the_relays_own_is_dropped() {
        for is_poll_first in [false, true] {
            let mut relay = Relay::default();
            if is_poll_first {
                relay.begin_poll();
                relay.begin_visit();
            } else {
                relay.begin_visit();
                relay.begin_poll();
            }
            end_poll(&mut relay);
            relay.end_visit(listing(&[LANE]));
            assert_eq!(relay.begin_poll().listed, None);
        }
    }
}
