//! The duties about the dates of commits (`ledger-spec/duties.md`, "Dates").
//!
//! A renewal is dated one second after the value that it builds on. So the date of one approved commit
//! can make every later renewal a commit that Git refuses.

use git_quorum_core::id::{EntryId, Oid};

use crate::repo::Objects;
use crate::store::read::loaded::Loaded;

/// The last second of the year 9999.
const END_OF_9999: u64 = 253_402_300_799;

/// The latest time that `git fsck` accepts.
pub(super) const GITS_LAST_SECOND: u64 = i64::MAX.unsigned_abs();

/// Returns whether the commit `to` is dated after `limit`, and later than a tool would date a commit
/// on top of `from`. A commit that is not here, or has no time, is not.
pub fn is_dated_after(objects: &Objects, from: Option<Oid>, to: Oid, limit: u64) -> bool {
    let time_of = |value| objects.commit_time(objects.peel(value).ok()?).ok();
    let Some(time) = time_of(to).filter(|time| *time > limit) else {
        return false;
    };
    from.and_then(time_of)
        .is_none_or(|base| time > base.saturating_add(1))
}

/// The same with the limit beyond which no member votes for a commit.
pub fn is_dated_too_late(objects: &Objects, from: Option<Oid>, to: Oid) -> bool {
    is_dated_after(objects, from, to, END_OF_9999)
}

impl Loaded {
    /// Returns whether the first version of a proposal, or of a part of it, is dated too late.
    pub fn has_late_date(&self, id: EntryId) -> bool {
        let tally = &self.tally;
        let changes = tally.parts_or_itself(tally.first_version(id));
        changes.into_iter().any(|first| {
            let Some(change) = tally.ref_change(first) else {
                return false;
            };
            change.to.is_some_and(|to| is_dated_too_late(self.objects(), change.from, to))
                // A new ref may name a renewal that a branch has already.
                && self.named_commit(first).is_none_or(|it| it.in_history_of.is_none())
        })
    }

    /// Returns whether the dates let a tool carry a change onto a value.
    pub fn dates_permit_renewal(&self, id: EntryId, onto: Option<Oid>) -> bool {
        let time = onto.and_then(|it| self.objects().commit_time(it).ok());
        time.is_none_or(|it| it < GITS_LAST_SECOND) && !self.has_late_date(id)
    }
}
