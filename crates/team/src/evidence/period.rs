//! The period of a report: between two dates, or between two entries.

use std::cell::OnceCell;
use std::collections::HashMap;

use git_quorum_audit::account::dates::date_of;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::EntryIndex;
use git_quorum_repository::time::parse_date;

use crate::Code;
use crate::error::{Error, Result};
use crate::session::find_id;

/// When something happened: its place in the history of entries, and the time that a member claims.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    /// The place of the entry among all entries. An entry comes after everything that it cites.
    pub place: usize,
    /// The time in seconds since 1970.
    pub time: u64,
}

impl Moment {
    /// Earlier than every entry.
    pub(crate) const FIRST: Self = Self { place: 0, time: 0 };

    /// Later than every entry.
    pub(crate) const LAST: Self = Self {
        place: usize::MAX,
        time: u64::MAX,
    };
}

/// The moments of all entries.
pub(crate) struct Moments<'a> {
    tally: &'a Tally,
    places: OnceCell<HashMap<EntryIndex, usize>>,
}

impl<'a> Moments<'a> {
    pub(crate) fn new(tally: &'a Tally) -> Self {
        Self {
            tally,
            places: OnceCell::new(),
        }
    }

    /// The moment of an entry.
    pub(crate) fn of_entry(&self, id: EntryId) -> Option<Moment> {
        let index = self.tally.dag().find(id)?;
        let places = self
            .places
            .get_or_init(|| self.tally.dag().history().into_iter().zip(0..).collect());
        Some(Moment {
            place: *places.get(&index)?,
            time: self.tally.dag().entry(index).time,
        })
    }

    /// The moment at which a quorum had precommitted the proposal. `None` if it is not decided.
    pub(crate) fn of_decision(&self, id: EntryId) -> Option<Moment> {
        let decision = self.tally.decision(id)?;
        let entries = decision.precommits.values();
        let mut votes: Vec<_> = entries.filter_map(|id| self.of_entry(*id)).collect();
        votes.sort_unstable();
        let charter = self.tally.dag().charter(decision.charter)?;
        let last = charter.charter.threshold().q.checked_sub(1)?;
        Some(Moment {
            place: votes.get(last)?.place,
            time: date_of(self.tally, id)?,
        })
    }

    /// The moment of the decision for a decided proposal, and otherwise that of the entry.
    pub(crate) fn of_decision_or_entry(&self, id: EntryId) -> Option<Moment> {
        match self.tally.decision(id) {
            Some(_) => self.of_decision(id),
            None => self.of_entry(id),
        }
    }
}

/// One end of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Bound {
    Time(u64),
    Place(usize),
}

/// The period of a report. Both ends belong to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Period {
    from: Option<Bound>,
    to: Option<Bound>,
}

impl Period {
    /// Reads both ends as the caller names them.
    pub(crate) fn read(
        moments: &Moments<'_>,
        from: Option<&str>,
        to: Option<&str>,
    ) -> Result<Self> {
        let period = Self {
            from: from
                .map(|text| read_bound(moments, text, false))
                .transpose()?,
            to: to.map(|text| read_bound(moments, text, true)).transpose()?,
        };
        if period.is_reversed() {
            return Err(
                Error::new(Code::Usage, "--from is after --to, so the period is empty.")
                    .hint("swap the two values"),
            );
        }
        Ok(period)
    }

    /// Whether the period ends before it begins.
    fn is_reversed(&self) -> bool {
        match (self.from, self.to) {
            (Some(Bound::Time(from)), Some(Bound::Time(to))) => to < from,
            (Some(Bound::Place(from)), Some(Bound::Place(to))) => to < from,
            _ => false,
        }
    }

    /// Whether the caller has named a time as its end, and that is later than this one.
    pub(crate) fn ends_after(&self, time: u64) -> bool {
        matches!(self.to, Some(Bound::Time(end)) if end > time)
    }

    /// Whether a moment belongs to the period.
    pub(crate) fn contains(&self, moment: Moment) -> bool {
        self.overlaps(moment, moment)
    }

    /// Whether some moment from `first` to `last` belongs to the period.
    pub(crate) fn overlaps(&self, first: Moment, last: Moment) -> bool {
        let is_after_start = match self.from {
            None => true,
            Some(Bound::Time(time)) => time <= last.time,
            Some(Bound::Place(place)) => place <= last.place,
        };
        let is_before_end = match self.to {
            None => true,
            Some(Bound::Time(time)) => first.time <= time,
            Some(Bound::Place(place)) => first.place <= place,
        };
        is_after_start && is_before_end
    }
}

/// Reads a date, a time, or the id of an entry. A date ends with its last second.
fn read_bound(moments: &Moments<'_>, text: &str, is_end: bool) -> Result<Bound> {
    if let Some((first, last)) = parse_date(text) {
        return Ok(Bound::Time(if is_end { last } else { first }));
    }
    if text.bytes().any(|byte| !byte.is_ascii_hexdigit()) {
        let message = format!("{text:?} is neither a date nor an id.");
        let next = "write it as 2026-01-31, 2026-01-31T12:00:00Z, or an id of `git quorum log`";
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    let tally = moments.tally;
    let ids = tally.dag().ids_beginning_with(text).into_iter();
    let id = find_id(text, "entry", ids)?;
    match moments.of_decision_or_entry(id) {
        Some(moment) => Ok(Bound::Place(moment.place)),
        None => Err(Error::internal(format!(
            "Entry {id} has no position in the ledger."
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_ends_belong_to_a_period() {
        let moment = |place| Moment { place, time: 0 };
        let period = Period {
            from: Some(Bound::Place(2)),
            to: Some(Bound::Place(3)),
        };
        let inside: Vec<_> = (0..6).filter(|p| period.contains(moment(*p))).collect();
        assert_eq!(inside, [2, 3]);
        assert!(!period.is_reversed());
        assert!(
            Period {
                from: period.to,
                to: period.from
            }
            .is_reversed()
        );
        assert!(Period::default().contains(moment(9)));
    }
}
