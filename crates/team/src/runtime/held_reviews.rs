//! Holds back the review of a change that conflicts with an approved one, because that change will
//! probably go back to its author (`ledger-spec/duties.md`, "Tasks and floods").

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::backoff::time_between;

use crate::changes::standing::conflicts::reviews_behind_approved;
use crate::changes::standing::proposal::ProposalView;
use crate::error::Result;
use crate::session::Session;
use crate::session::timer_file::TimerFile;

/// For how many round timeouts a review is held back at most.
const ROUND_TIMEOUTS: u32 = 10;

/// Returns the changes whose reviews wait, each with the time that is left.
///
/// A file of the clone has the time at which each wait began, so a change is held back only once.
pub(super) fn held_reviews(
    session: &Session,
    member: &MemberName,
    open: &[ProposalView],
    now: i64,
) -> Result<BTreeMap<EntryId, Duration>> {
    let conflicting = reviews_behind_approved(session, member, open)?;
    let mut held = BTreeMap::new();
    if conflicting.is_empty() {
        return Ok(held);
    }
    let repo = &session.repo;
    let path = repo.git_dir().join("quorum").join(format!("held-{member}"));
    let before = read(&path);
    let mut starts = before.clone();
    starts.retain(|id, _| open.iter().any(|it| it.change_id == *id));
    for id in conflicting.keys() {
        // A clock that was set back must not prolong the wait.
        starts.insert(*id, starts.get(id).map_or(now, |start| now.min(*start)));
    }
    if starts != before
        && let Ok(bytes) = serde_json::to_vec(&starts)
    {
        repo.write_cache(&path, &bytes);
    }
    let (_, timers) = TimerFile::open(repo, session.ledger(), member)?;
    let round_timeout = timers.patience(session.charter()?.1, now).unit;
    let limit = round_timeout.saturating_mul(ROUND_TIMEOUTS);
    // Only a start that is on the disk counts, because any other wait would never end.
    for (id, start) in read(&path) {
        let left = limit.saturating_sub(time_between(start, now));
        if conflicting.contains_key(&id) && !left.is_zero() {
            held.insert(id, left);
        }
    }
    Ok(held)
}

/// The file is a cache. If it is missing or damaged, every wait starts now.
fn read(path: &Path) -> BTreeMap<EntryId, i64> {
    let bytes = std::fs::read(path).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}
