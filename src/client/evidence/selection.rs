//! Which refs and which time a report is about.

use std::collections::BTreeSet;

use super::merges::commits::MergeView;
use super::period::{Moment, Moments, Period};
use super::records::record::{ChangeRecord, ChangeState};
use crate::audit::account::sightings::Sighted;
use crate::charter::RefName;
use crate::client::Result;
use crate::client::session::Session;
use crate::id::{EntryId, Oid};
use crate::time::parse_date;

pub(crate) struct Selection<'a> {
    pub session: &'a Session,
    /// Empty for all refs.
    pub names: BTreeSet<RefName>,
    pub period: Period,
    pub moments: Moments<'a>,
}

impl<'a> Selection<'a> {
    pub fn new(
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

    pub fn has_ref(&self, name: &RefName) -> bool {
        self.names.is_empty() || self.names.contains(name)
    }

    pub fn has_all_times(&self) -> bool {
        self.period == Period::default()
    }

    /// Returns whether a decision, or else an entry, is in the period. Those of earlier ledgers count
    /// as older than this ledger's genesis.
    pub fn has_entry(&self, id: EntryId) -> bool {
        if self.has_all_times() {
            return true;
        }
        match self
            .moments
            .of_decision_or_entry(self.session.loaded.tally.deciding_batch(id).unwrap_or(id))
        {
            Some(moment) => self.period.contains(moment),
            None => self.has_move(None, Some(self.session.ledger())),
        }
    }

    /// Returns whether a proposal was made in the period.
    pub fn has_proposal(&self, id: EntryId) -> bool {
        self.moments
            .of_entry(id)
            .is_none_or(|it| self.period.contains(it))
    }

    /// Returns whether a time is in the period. An end that is an entry excludes no time.
    pub fn has_time(&self, time: u64) -> bool {
        self.period.overlaps(
            Moment { place: 0, time },
            Moment {
                place: usize::MAX,
                time,
            },
        )
    }

    /// A request can be merged long after its clearance. Either of the two puts it in a period.
    pub fn has_merge(&self, merge: &MergeView) -> bool {
        self.has_entry(merge.proposal)
            || self
                .moments
                .of_decision(merge.proposal)
                .is_some_and(|cleared| {
                    let time = cleared.time.max(self.time_of(merge.commit).unwrap_or(0));
                    self.period.contains(Moment { time, ..cleared })
                })
    }

    /// Returns whether an undecided move to a commit can have lasted into the period.
    ///
    /// Nothing records the push. It came before the `next` decision, and after both the decision before
    /// that and the time that its commit claims, if that time is possible. So no claim hides it from
    /// the next decision's period.
    pub fn has_move(&self, commit: Option<Oid>, next: Option<EntryId>) -> bool {
        let Some(next) = next.filter(|_| !self.has_all_times()) else {
            return true;
        };
        let tally = &self.session.loaded.tally;
        let decided = self
            .moments
            .of_decision(tally.deciding_batch(next).unwrap_or(next));
        let Some(end) = decided.or(self.moments.of_entry(self.session.ledger())) else {
            return true;
        };
        let base = tally
            .ref_change(next)
            .and_then(|it| self.moments.of_decision_or_entry(it.base));
        let claimed = commit
            .and_then(|it| self.time_of(it))
            .filter(|time| *time <= end.time);
        let earliest = Moment {
            place: base.map_or(0, |it| it.place + 1).min(end.place),
            time: base
                .map(|it| it.time)
                .max(claimed)
                .unwrap_or(0)
                .min(end.time),
        };
        self.period.overlaps(earliest, end)
    }

    /// Returns whether one of the witnesses saw a value in the period.
    pub fn has_sighting(&self, sighted: &Sighted) -> bool {
        sighted.signed.values().any(|it| self.has_entry(*it))
            || sighted.seen_here.is_some_and(|it| self.has_time(it))
    }

    /// Gaps belong to every period.
    pub fn has_time_of(&self, record: &ChangeRecord) -> bool {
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

    /// Returns `None` if the commit is gone, or names no valid time.
    fn time_of(&self, commit: Oid) -> Option<u64> {
        self.session.loaded.objects().commit_time(commit).ok()
    }
}
