//! What the ledger says about changes that must not hold up others: their runs took too long, or
//! their files cannot be fetched (`ledger-spec/steps.md`, "Giving way").

use std::collections::BTreeMap;
use std::time::Duration;

use git_quorum_core::charter::{Charter, Condition, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::charter_in_force;

use super::no_result::CANNOT_FETCH;
use crate::changes::messages::notice_format::Notice;

/// Returns how long a run may keep others waiting, after its change has given way `yields` times.
pub fn allowed_time(usual: Duration, extra: Duration, yields: u32) -> Duration {
    let first = usual.saturating_mul(3).saturating_add(extra);
    first.saturating_mul(2_u32.saturating_pow(yields))
}

/// Returns the cause in the notice of a run that gives way. `run` counts from 1.
pub fn cause(run: u32, took: Duration) -> String {
    format!(
        "run {run} gave way to other changes after {} s. Reject it if it hangs.",
        took.as_secs()
    )
}

/// Returns the number of the run in a [`cause`]. `None` for any other cause.
pub(crate) fn run_in(cause: &str) -> Option<u32> {
    let (number, _) = cause.strip_prefix("run ")?.split_once(" gave way")?;
    number.parse().ok()
}

/// Returns how often a change or a batch has given way, as far as a member believes that.
pub(crate) fn yields(tally: &Tally, member: &MemberName, id: EntryId) -> u32 {
    believed(tally, member, id, run_in)
}

/// Returns whether a member believes that a change or a batch has given way, or cannot get its files.
fn has_stalled(tally: &Tally, member: &MemberName, id: EntryId) -> bool {
    let either = |cause: &str| run_in(cause).or(cause.starts_with(CANNOT_FETCH).then_some(1));
    believed(tally, member, id, either) > 0
}

/// Reads a number from the cause in a notice. `None` if the notice is about something else.
type Claim = fn(&str) -> Option<u32>;

/// Returns the highest number that the member itself has claimed, or enough holders of a check.
fn believed(tally: &Tally, member: &MemberName, id: EntryId, claim: Claim) -> u32 {
    let Some(charter) = charter_in_force(tally) else {
        return 0;
    };
    let mut most = 0;
    for check in &charter.rules().checks {
        let claims = claims(tally, charter, check, id, claim);
        let mut runs = Vec::from_iter(claims.values());
        runs.sort();
        let confirmed = runs.into_iter().nth_back(spare_holders(charter, check));
        most = most.max(*confirmed.max(claims.get(member)).unwrap_or(&0));
    }
    most
}

/// Returns whether any holder says that a change or a batch has given way.
pub fn is_called_slow(tally: &Tally, id: EntryId) -> bool {
    charter_in_force(tally).is_some_and(|charter| {
        let checks = &charter.rules().checks;
        checks
            .iter()
            .any(|check| !claims(tally, charter, check, id, run_in).is_empty())
    })
}

/// Returns whether a change must be tested alone, or a batch carries such a change.
pub(crate) fn is_set_apart(tally: &Tally, member: &MemberName, id: EntryId) -> bool {
    tally
        .parts_or_itself(tally.first_version(id))
        .into_iter()
        .any(|change| {
            has_stalled(tally, member, change)
                || tally
                    .batches_with(change)
                    .any(|batch| is_unexplained(tally, member, batch))
        })
}

/// Returns whether a batch has stalled, and none of its parts has done so alone.
fn is_unexplained(tally: &Tally, member: &MemberName, batch: EntryId) -> bool {
    has_stalled(tally, member, batch)
        && tally
            .parts(batch)
            .iter()
            .all(|part| !has_stalled(tally, member, *part))
}

/// Returns whether a renewal or a batch leaves its slot to other changes.
pub(crate) fn holds_no_slot(tally: &Tally, member: &MemberName, id: EntryId) -> bool {
    if tally.parts(id).is_empty() {
        has_stalled(tally, member, id)
    } else {
        is_set_apart(tally, member, id)
    }
}

/// Returns the highest number that each holder of a check claims.
fn claims<'a>(
    tally: &'a Tally,
    charter: &Charter,
    check: &Condition,
    id: EntryId,
    claim: Claim,
) -> BTreeMap<&'a MemberName, u32> {
    // The notice about a batch stands on each of its parts.
    let commented = *tally.parts(id).first().unwrap_or(&id);
    let mut claims = BTreeMap::new();
    for (entry, comment) in tally.versions(commented).flat_map(|it| tally.comments(it)) {
        if let Some(Notice::CouldNotCheck {
            check: Some(name),
            cause,
            tested,
        }) = Notice::parse(&comment.text)
            && let Some(run) = claim(cause)
            && let Some(signer) = charter.member(&entry.member)
            && name == check.name
            && check.by.include(signer)
            && tally.first_version(tested) == tally.first_version(id)
        {
            let highest = claims.entry(&entry.member).or_default();
            *highest = run.max(*highest);
        }
    }
    claims
}

/// Returns how many holders of a check may lie, while the others can still give all passes.
fn spare_holders(charter: &Charter, check: &Condition) -> usize {
    let holders = charter
        .members()
        .iter()
        .filter(|it| check.by.include(it) && !charter.is_owner(&it.name))
        .count();
    holders
        .saturating_sub(check.count)
        .min(charter.threshold().f)
}
