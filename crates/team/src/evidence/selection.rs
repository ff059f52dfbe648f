//! Which refs and which time a report is about.

use std::collections::BTreeSet;
use std::sync::Arc;

use git_quorum_audit::account::sightings::Sighted;
use git_quorum_audit::account::{Acceptance, Row};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::time::parse_date;

use super::merges::commits::MergeView;
use super::period::{Moment, Moments, Period};
use super::records::record::{ChangeRecord, ChangeState};
use crate::Result;
use crate::session::Session;

pub(crate) struct Selection<'a> {
    pub session: &'a Session,
    /// Empty for all refs.
    pub names: BTreeSet<RefName>,
    pub period: Period,
    pub moments: Moments<'a>,
}

/// What dates a move without a decision. Nothing records the push itself.
pub(crate) struct MoveDates<'a> {
    /// Its oldest commit.
    pub commit: Option<Oid>,
    /// The decision that follows it.
    pub next: Option<EntryId>,
    pub accepted: Option<&'a Acceptance>,
    pub sightings: &'a [Arc<Sighted>],
}

impl<'a> Selection<'a> {
    pub(crate) fn new(
        session: &'a Session,
        names: BTreeSet<RefName>,
        from: Option<&str>,
        to: Option<&str>,
    ) -> Result<Self> {
        let moments = Moments::new(&session.loaded.tally);
        let period = Period::read(&moments, from, to)?;
        Ok(Self {
            session,
            names,
            period,
            moments,
        })
    }

    pub(crate) fn has_ref(&self, name: &RefName) -> bool {
        self.names.is_empty() || self.names.contains(name)
    }

    pub(crate) fn has_all_times(&self) -> bool {
        self.period == Period::default()
    }

    /// Returns whether a decision, or else an entry, is in the period. Those of earlier ledgers count
    /// as older than this ledger's genesis.
    pub(crate) fn has_entry(&self, id: EntryId) -> bool {
        if self.has_all_times() {
            return true;
        }
        match self.moment_of(id) {
            Some(moment) => self.period.contains(moment),
            None => self.period.overlaps(Moment::FIRST, self.genesis()),
        }
    }

    /// Returns whether something was in force in the period that began with one decision or entry,
    /// and ended with another. `None` means that it has not ended.
    pub(crate) fn has_term(&self, begin: EntryId, end: Option<EntryId>) -> bool {
        let first = self.moment_of(begin).unwrap_or(Moment::FIRST);
        let last = end.and_then(|it| self.moment_of(it));
        self.period.overlaps(first, last.unwrap_or(Moment::LAST))
    }

    /// Returns whether a proposal was made in the period.
    pub(crate) fn has_proposal(&self, id: EntryId) -> bool {
        self.moments
            .of_entry(id)
            .is_none_or(|it| self.period.contains(it))
    }

    /// Returns whether a time is in the period. An end that is an entry excludes no time.
    pub(crate) fn has_time(&self, time: u64) -> bool {
        self.period.overlaps(
            Moment { place: 0, time },
            Moment {
                place: usize::MAX,
                time,
            },
        )
    }

    /// A request can be merged long after its clearance. Either of the two puts it in a period.
    pub(crate) fn has_merge(&self, merge: &MergeView) -> bool {
        self.has_entry(merge.proposal)
            || self
                .moments
                .of_decision(merge.proposal)
                .is_some_and(|cleared| {
                    let time = cleared.time.max(self.time_of(merge.commit).unwrap_or(0));
                    self.period.contains(Moment { time, ..cleared })
                })
    }

    /// Returns whether a move without a decision can have lasted into the period.
    ///
    /// It lasts until it is accepted, or else until the next decision. It began after the decision
    /// before, and not before the time that its commit claims, unless that time is impossible or
    /// members saw it earlier. So no claim hides it from the periods of its sighting and of its end.
    pub(crate) fn has_move(&self, dates: &MoveDates<'_>) -> bool {
        if self.has_all_times() {
            return true;
        }
        let Some(ending) = dates.accepted.map(|it| it.entry).or(dates.next) else {
            return true;
        };
        let end = self.moment_of(ending).unwrap_or_else(|| self.genesis());
        let next = dates.next.and_then(|it| self.moment_of(it));
        let latest_push = next.map_or(end.time, |it| it.time.min(end.time));

        let tally = &self.session.loaded.tally;
        let change = dates.next.and_then(|it| tally.ref_change(it));
        let base = change.and_then(|it| self.moment_of(it.base));
        let mut claimed = match dates.commit.and_then(|it| self.time_of(it)) {
            Some(time) if time <= latest_push => time,
            _ => 0,
        };
        for sighted in dates.sightings.iter().filter(|it| it.is_established) {
            claimed = claimed.min(sighted.time);
        }
        let earliest = Moment {
            place: base.map_or(0, |it| it.place + 1).min(end.place),
            time: base.map_or(0, |it| it.time).max(claimed).min(latest_push),
        };
        self.period.overlaps(earliest, end)
    }

    /// The same for the move that brought the commit of a row.
    pub(crate) fn has_undecided(&self, row: &Row) -> bool {
        self.has_move(&MoveDates {
            commit: Some(row.commit),
            next: row.cause.decision,
            accepted: row.accepted.as_ref(),
            sightings: &row.sightings,
        })
    }

    /// Returns whether one of the witnesses saw a value in the period.
    pub(crate) fn has_sighting(&self, sighted: &Sighted) -> bool {
        sighted.signed.values().any(|it| self.has_entry(*it))
            || sighted.seen_here.is_some_and(|it| self.has_time(it))
    }

    /// Returns whether a record is a gap that was acknowledged before the period, or that came in
    /// and was acknowledged after it.
    pub(crate) fn is_settled_outside(&self, record: &ChangeRecord) -> bool {
        let Some(accepted) = record.gap().and_then(|it| it.acknowledged.as_ref()) else {
            return false;
        };
        let is_later = !self.has_term(accepted.entry, None);
        let may_be_inside = parse_date(&record.time).is_none_or(|(time, _)| self.has_time(time));
        let was_open_in_period = is_later && may_be_inside;
        !self.has_entry(accepted.entry) && !was_open_in_period
    }

    /// Gaps belong to every period.
    pub(crate) fn has_time_of(&self, record: &ChangeRecord) -> bool {
        if self.has_all_times() || record.state == ChangeState::Gap {
            return true;
        }
        let is_own = record.ledger == self.session.ledger();
        match (record.merge(), record.decision) {
            (Some(merge), _) if is_own => self.has_merge(merge),
            (None, Some(id)) if is_own && record.state != ChangeState::Rejected => {
                self.has_entry(id)
            }
            _ => {
                let proposed = record.proposal.and_then(|id| self.moments.of_entry(id));
                let place = proposed.map_or(0, |it| it.place);
                parse_date(&record.time)
                    .is_none_or(|(time, _)| self.period.contains(Moment { place, time }))
            }
        }
    }

    /// Returns the moment of a decision, or else of an entry. `None` unless this ledger has it.
    fn moment_of(&self, id: EntryId) -> Option<Moment> {
        let batch = self.session.loaded.tally.deciding_batch(id);
        self.moments.of_decision_or_entry(batch.unwrap_or(id))
    }

    fn genesis(&self) -> Moment {
        self.moment_of(self.session.ledger())
            .unwrap_or(Moment::FIRST)
    }

    /// Returns `None` if the commit is gone, or names no valid time.
    fn time_of(&self, commit: Oid) -> Option<u64> {
        self.session.loaded.objects().commit_time(commit).ok()
    }
}
