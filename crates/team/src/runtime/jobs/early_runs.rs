//! What a tester does about the changes that have no result before their reviews
//! (`ledger-spec/steps.md`, "Renewals for a test").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Slot;
use git_quorum_core::id::EntryId;
use git_quorum_repository::backoff::time_between;

use super::schedule::{Tester, is_worth_a_run};
use crate::changes::checks::giving_way::yields;
use crate::changes::standing::missing_runs::{has_reviews_last, missing_runs, slot_for_test};
use crate::changes::versions::stacks::is_tested_as_it_is;
use crate::error::Result;
use crate::session::Session;
use crate::session::speaker::team_key;
use crate::session::watch_mark::CheckOf;
use crate::session::writer::Writer;

/// What becomes of the runs that unapproved changes lack.
#[derive(Default)]
pub(super) struct EarlyRuns {
    /// Those that the tester will not make before the approvals.
    pub declined: Vec<CheckOf>,
    /// The changes that it must renew first, the oldest first.
    pub to_renew: Vec<Overtaken>,
}

/// A change that has lost its slot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Overtaken {
    pub change: EntryId,
    /// The open slot of its ref.
    pub slot: Slot,
}

/// Returns the runs that reviewers wait for from a tester, the oldest change first.
pub(super) fn awaited_runs(session: &Session, tester: &MemberName) -> Vec<CheckOf> {
    let tally = &session.loaded.tally;
    if !has_reviews_last(tally) {
        return Vec::new();
    }
    let mut changes = Vec::from_iter(tally.unsettled().map(|proposal| proposal.id));
    changes.retain(|id| tally.first_version(*id) == *id && tally.parts(*id).is_empty());
    changes.sort_by_cached_key(|id| tally.age(*id));
    let runs = changes
        .into_iter()
        .flat_map(|change| missing_runs(session, change, tester));
    runs.collect()
}

impl EarlyRuns {
    /// Sorts the [awaited runs](awaited_runs). It asks what the schedule asks, and declines each run for
    /// which it finds no way. So a new obstacle cannot leave an approver waiting.
    pub(super) fn of(
        session: &Session,
        member: &MemberName,
        tester: &mut impl Tester,
        awaited: Vec<CheckOf>,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut early = Self::default();
        for run in awaited {
            let version = run.0;
            let change = tally.first_version(version);
            let may_run = tester.runs_unapproved()
                && !tester.is_paused(&run)
                && is_worth_a_run(tally, member, version)
                && yields(tally, member, version) == 0;
            if !may_run {
                early.declined.push(run);
            } else if let Some(slot) = slot_for_test(session, change, member) {
                early.to_renew.push(Overtaken { change, slot });
            } else if !is_tested_as_it_is(tally, version) || !tester.verify(version)? {
                early.declined.push(run);
            }
        }
        Ok(early)
    }
}

/// Since when a tester has waited for its turn to renew each change, in milliseconds since 1970.
///
/// Why not the timer of the slot: that one orders the batches of approved changes. If it began earlier,
/// the turns of all voters would be over by the time that a change is approved.
#[derive(Default)]
pub(super) struct RenewalTurns(BTreeMap<Overtaken, i64>);

impl RenewalTurns {
    /// Starts or continues the wait for these changes, and returns the first one whose turn has come.
    /// Leaves out the `awaited` slots.
    pub(super) fn next(
        &mut self,
        writer: &Writer,
        changes: Vec<Overtaken>,
        awaited: &BTreeSet<Slot>,
        now: i64,
    ) -> Result<Option<Overtaken>> {
        self.0.retain(|known, _| changes.contains(known));
        let round_timeout = writer.round_timeout()?;
        for overtaken in changes {
            // The slot is about to be decided, and the renewal would lose it too.
            if awaited.contains(&overtaken.slot) || writer.is_under_vote(&overtaken.slot) {
                continue;
            }
            let since = *self.0.entry(overtaken.clone()).or_insert(now);
            let turns = turns_before(writer, &overtaken)?;
            if time_between(since, now) >= round_timeout.saturating_mul(turns) {
                return Ok(Some(overtaken));
            }
        }
        Ok(None)
    }
}

/// Returns how many members may renew a change before the tester does.
fn turns_before(writer: &Writer, overtaken: &Overtaken) -> Result<u32> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let (_, charter) = session.charter()?;
    let mut turns = tally
        .turn_for_renewal(&overtaken.slot, writer.member())
        .unwrap_or(usize::MAX);
    // An author in this clone sees that the watcher runs, and leaves the renewal to it.
    if let Some(first) = tally.proposal(overtaken.change)
        && !charter.votes(&first.author)
        && team_key(&session.repo, &first.author)?.is_some()
    {
        turns -= 1;
    }
    Ok(u32::try_from(turns).unwrap_or(u32::MAX))
}
